#include "deny/deny_policy.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "ca/model/names.h"
#include "deny/deny_marks.h"
#include "json/json.h"

#define WAYPOINTS "-waypoints"
/* Istio refuses a DENY policy without rules.  No namespace has this name. */
#define NOBODY "/ns/-/sa/-"
/* Annotations, each a log index: at which a rule was last removed, and after
 * which one was last written for a journal. */
#define REMOVED_AT "quorate.io/removed-at"
#define JOURNALED_AT "quorate.io/journaled-at"
#define MARKS "quorate.io/blocks" /* see deny_marks.h */
/* With this annotation or label, Istio may not enforce the policy. */
#define DRY_RUN "istio.io/dry-run"
#define REVISION "istio.io/rev"

/* A namespace is a prefix of principals, because Istio's field `namespaces`
 * would also match in federated trust domains. */
bool deny_rule_of(char out[DENY_RULE_SIZE], struct span trust_domain,
    enum ca_revoke_by by, struct span what)
{
	struct spiffe_id id = {.ns = what, .sa = span_str("*")};

	if (by == CA_REVOKE_IDENTITY
		? spiffe_parse(what, trust_domain, &id, NULL) != E_OK
		: by != CA_REVOKE_NAMESPACE || !name_is_label(what))
		return false;
	(void)snprintf(out, DENY_RULE_SIZE, "%.*s/ns/%.*s/sa/%.*s",
	    SPAN_ARG(trust_domain), SPAN_ARG(id.ns), SPAN_ARG(id.sa));
	return true;
}

static const char *namespace_rule(char out[DENY_RULE_SIZE], const char *rule)
{
	const char *account = strrchr(rule, '/');

	(void)snprintf(out, DENY_RULE_SIZE, "%.*s/*",
	    account != NULL ? (int)(account - rule) : 0, rule);
	return out;
}

bool deny_rule_includes(const char *rule, const char *other)
{
	char wide[DENY_RULE_SIZE];

	return strcmp(rule, other) == 0 ||
	       strcmp(rule, namespace_rule(wide, other)) == 0;
}

bool deny_rules_refuse(const json_t *rules, const char *rule)
{
	char wide[DENY_RULE_SIZE];

	return json_object_get(rules, rule) != NULL ||
	       json_object_get(rules, namespace_rule(wide, rule)) != NULL;
}

void deny_place_read(struct deny_place *out, const char *row)
{
	struct span rest = span_str(row);

	span_copy(
	    out->cluster, sizeof(out->cluster), name_next_part(&rest, '/'));
	span_copy(out->ns, sizeof(out->ns), name_next_part(&rest, '/'));
	span_copy(out->name, sizeof(out->name), rest);
}

/* ---- Reading a policy ---- */

static bool is_rule(struct span rest, struct span trust_domain)
{
	return span_eq(name_next_part(&rest, '/'), trust_domain) &&
	       span_eq_str(name_next_part(&rest, '/'), "ns") &&
	       name_is_label(name_next_part(&rest, '/')) &&
	       span_eq_str(name_next_part(&rest, '/'), "sa") &&
	       (span_eq_str(rest, "*") || name_is_object(rest));
}

static json_t *first_of(const json_t *o, const char *list)
{
	return json_array_get(json_object_get(o, list), 0);
}

static bool read_rules(json_t *rules, const json_t *spec, struct span domain)
{
	const json_t *from = first_of(first_of(spec, "rules"), "from");
	const json_t *list =
	    json_object_get(json_object_get(from, "source"), "principals");

	for (size_t i = 0; i < json_array_size(list); i++) {
		const char *rule = json_string_value(json_array_get(list, i));

		if (rule != NULL && is_rule(span_str(rule), domain) &&
		    json_object_set(rules, rule, json_true()) != 0)
			return false;
	}
	return rules != NULL;
}

static json_t *metadata_of(const json_t *policy, const char *member)
{
	return json_object_get(json_object_get(policy, "metadata"), member);
}

static json_t *annotation_of(const json_t *policy, const char *name)
{
	return json_object_get(metadata_of(policy, "annotations"), name);
}

/* ---- Writing one ---- */

struct content {
	json_t *rules, *marks;
	uint64_t removed_at, journaled_at;
};

static int compare_texts(const void *a, const void *b)
{
	return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Sorted, so that all writers agree: every change drains Envoy's listeners. */
static json_t *principals_of(json_t *rules, struct span domain)
{
	const char **all = calloc(json_object_size(rules) + 1, sizeof(*all));
	json_t *list, *value;
	const char *rule;
	size_t n = 0;

	if (all == NULL)
		return NULL;
	json_object_foreach(rules, rule, value)
	{
		all[n++] = rule;
	}
	qsort(all, n, sizeof(*all), compare_texts);
	list = json_pack("[o]", json_sprintf("%.*s" NOBODY, SPAN_ARG(domain)));
	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, json_string(all[i]));
	free(all);
	if (json_array_size(list) == n + 1)
		return list;
	json_decref(list);
	return NULL;
}

/* Waypoints take only policies with a target, and other proxies only those
 * without. */
static json_t *spec_of(
    const struct deny_place *at, json_t *rules, struct span domain)
{
	const char *suffix = strrchr(at->name, '-');
	json_t *list = json_pack("[{s:[{s:{s:o}}]}]", "from", "source",
	    "principals", principals_of(rules, domain));

	if (suffix == NULL || strcmp(suffix, WAYPOINTS) != 0)
		return json_pack("{s:s, s:o}", "action", "DENY", "rules", list);
	return json_pack("{s:s, s:o, s:[{s:s, s:s, s:s}]}", "action", "DENY",
	    "rules", list, "targetRefs", "group", "gateway.networking.k8s.io",
	    "kind", "GatewayClass", "name", "istio-waypoint");
}

static json_t *index_text(uint64_t index)
{
	return json_sprintf("%llu", (unsigned long long)index);
}

/* Other programs' metadata stays. */
static json_t *policy_of(const struct deny_place *at, const json_t *have,
    const struct content *c, struct span domain)
{
	json_t *had = json_deep_copy(json_object_get(have, "metadata"));
	json_t *o = json_pack("{s:s, s:s, s:{s:s, s:s, s:{s:o, s:o}}, s:o}",
	    "apiVersion", DENY_API, "kind", "AuthorizationPolicy", "metadata",
	    "name", at->name, "namespace", at->ns, "annotations", REMOVED_AT,
	    index_text(c->removed_at), JOURNALED_AT,
	    index_text(c->journaled_at), "spec", spec_of(at, c->rules, domain));

	json_object_update_missing(json_object_get(o, "metadata"), had);
	json_object_update_missing(
	    metadata_of(o, "annotations"), json_object_get(had, "annotations"));
	json_object_del(metadata_of(o, "annotations"), DRY_RUN);
	json_object_del(metadata_of(o, "labels"), REVISION);
	json_decref(had);
	if (json_object_size(c->marks) == 0) {
		json_object_del(metadata_of(o, "annotations"), MARKS);
	} else if (json_object_set_new(metadata_of(o, "annotations"), MARKS,
		       deny_marks_text(c->marks)) != 0) {
		json_decref(o);
		return NULL;
	}
	return o;
}

/* ---- The plan ---- */

static bool is_enforced(const struct deny_place *at, const json_t *have,
    json_t *rules, struct span domain)
{
	json_t *spec = spec_of(at, rules, domain);
	bool same = json_equal(spec, json_object_get(have, "spec"));

	json_decref(spec);
	return same && annotation_of(have, DRY_RUN) == NULL &&
	       json_object_get(metadata_of(have, "labels"), REVISION) == NULL;
}

/* An index beyond a confirmed log is from before a restore, or from a command
 * that knew none. */
static void limit_index(
    struct deny_plan *p, uint64_t *index, const struct deny_blocks *b)
{
	if (*index > b->applied && b->confirmed)
		*index = b->applied;
	p->unsure |= *index > b->applied;
}

static void remove_released(
    struct deny_plan *p, struct content *c, const struct deny_blocks *b)
{
	const char *rule;
	json_t *value;

	json_object_foreach(b->released, rule, value)
	{
		if (json_object_get(c->rules, rule) == NULL ||
		    json_object_get(b->accepted, rule) != NULL)
			continue;
		p->unsure |= !b->confirmed;
		if (b->confirmed) {
			json_object_del(c->rules, rule);
			c->removed_at = b->applied;
		}
	}
}

/* The log has every block and lift by now, and every node a CRL that is newer.
 * A writer that has not applied them must not act on what it knows. */
static void forget_marks(
    struct deny_plan *p, struct content *c, const struct deny_blocks *b)
{
	if (json_object_size(c->marks) == 0 ||
	    json_object_size(b->accepted) > 0 || b->merged < b->revoked)
		return;
	p->unsure |= !b->confirmed;
	if (b->confirmed) {
		json_object_clear(c->marks);
		c->removed_at = b->applied;
	}
}

static void remove_lifted(struct content *c, json_t *accepted)
{
	const char *rule;
	json_t *blocks;

	json_object_foreach(accepted, rule, blocks)
	{
		if (deny_marks_join(c->marks, rule, blocks))
			json_object_del(c->rules, rule);
	}
}

static void add_rules(struct deny_plan *p, struct content *c, json_t *rules)
{
	const char *rule;
	json_t *value;

	json_object_foreach(rules, rule, value)
	{
		if (deny_marks_end(c->marks, rule, value))
			continue;
		p->missing += json_object_get(p->in_force, rule) == NULL;
		if (json_object_get(c->rules, rule) == NULL &&
		    (json_object_size(c->rules) >= DENY_RULES_MAX ||
			json_object_set(c->rules, rule, json_true()) != 0))
			p->left_out++;
	}
}

static void revise(
    struct deny_plan *p, struct content *c, const struct deny_blocks *b)
{
	const char *rule;
	json_t *value;

	limit_index(p, &c->removed_at, b);
	limit_index(p, &c->journaled_at, b);
	if (b->journaled_at > c->journaled_at)
		c->journaled_at = b->journaled_at;
	p->foreign = p->unsure || c->journaled_at >= b->merged;
	if (!p->foreign && (b->lost == 0 || c->journaled_at < b->lost))
		remove_released(p, c, b);
	if (!p->foreign)
		forget_marks(p, c, b);
	remove_lifted(c, b->accepted);
	add_rules(p, c, b->accepted);
	/* Otherwise it would bring back what a newer node has removed. */
	if (c->removed_at <= b->applied)
		add_rules(p, c, b->logged);
	json_object_foreach(b->accepted, rule, value)
	{
		p->kept += json_object_get(c->rules, rule) != NULL;
	}
}

enum code deny_plan_make(struct deny_plan *out, const struct deny_place *at,
    const json_t *have, const struct deny_blocks *b, struct err *e)
{
	const struct content was = {.marks = deny_marks_read(json_string_value(
					annotation_of(have, MARKS))),
	    .removed_at = json_mark_number(annotation_of(have, REMOVED_AT)),
	    .journaled_at =
		json_mark_number(annotation_of(have, JOURNALED_AT))};
	struct content c = {json_object(), json_copy(was.marks), was.removed_at,
	    was.journaled_at};
	bool ok =
	    c.marks != NULL &&
	    read_rules(c.rules, json_object_get(have, "spec"), b->trust_domain);

	*out = (struct deny_plan){0};
	if (is_enforced(at, have, c.rules, b->trust_domain))
		out->in_force = json_copy(c.rules);
	revise(out, &c, b);
	if (ok && (!json_equal(c.rules, out->in_force) ||
		      !json_equal(c.marks, was.marks) ||
		      c.removed_at != was.removed_at ||
		      c.journaled_at != was.journaled_at)) {
		out->policy = policy_of(at, have, &c, b->trust_domain);
		ok = out->policy != NULL;
	}
	json_decref(c.rules);
	json_decref(c.marks);
	json_decref(was.marks);
	return ok ? E_OK : err_nomem(e);
}

void deny_plan_free(struct deny_plan *p)
{
	json_decref(p->policy);
	json_decref(p->in_force);
	*p = (struct deny_plan){0};
}
