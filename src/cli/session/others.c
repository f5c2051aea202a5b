#include "cli/session/others.h"

#include <string.h>

#include "base/released_text.h"
#include "base/url.h"
#include "ca/model/restorable.h"
#include "cli/session/survey.h"
#include "cli/term/look.h"
#include "cli/term/output.h"
#include "verdict/health.h"
#include "json/json.h"

struct round {
	const char *path;
	uint64_t wanted[SESSION_SERVERS_MAX]; /* IDs of members */
	size_t wanted_n;
	atomic_uint_fast64_t heard;           /* a bit for each of those */
	json_t *answers[SESSION_SERVERS_MAX]; /* by server */
};

/* ---- Asking ---- */

static bool is_wanted(const json_t *member)
{
	return json_is_true(json_object_get(member, "reachable")) &&
	       !json_is_true(json_object_get(member, "self")) &&
	       strcmp(output_string(member, "state"), "removed") != 0;
}

/* Keeps a member's first answer.  True: all have answered. */
static bool ask(struct client *c, size_t server, void *arg)
{
	struct round *r = arg;
	uint64_t all = UINT64_MAX >> (SESSION_SERVERS_MAX - r->wanted_n);
	json_auto_t *o = NULL;

	if (client_get_json(c, r->path, &o, NULL) != E_OK)
		return false;
	for (size_t i = 0; i < r->wanted_n; i++) {
		uint64_t bit = 1ULL << i;

		if (r->wanted[i] == output_number(o, "id") &&
		    (atomic_fetch_or(&r->heard, bit) & bit) == 0)
			r->answers[server] = json_incref(o);
	}
	return atomic_load(&r->heard) == all;
}

/* ---- Merging ---- */

/* What alarm i of a node has in common with the same alarm of another node.  It
 * is empty for an alarm about the node itself. */
static struct span merge_key(const json_t *status, size_t i)
{
	const json_t *key = json_object_get(
	    json_array_get(json_object_get(status, "advice"), i), "merge_key");
	const char *message = json_string_value(
	    json_array_get(json_object_get(status, "alarms"), i));

	if (key == NULL && message != NULL)
		return released_alarm_merge_key(message);
	return span_of(json_string_value(key), json_string_length(key));
}

/* The key of a node of 1.3 or earlier may end sooner. */
static bool is_same_alarm(struct span a, struct span b)
{
	size_t len = a.len < b.len ? a.len : b.len;

	return len > 0 && memcmp(a.p, b.p, len) == 0;
}

static bool has_key(const json_t *keys, struct span key)
{
	for (size_t i = 0; i < json_array_size(keys); i++) {
		const char *had = json_string_value(json_array_get(keys, i));

		if (is_same_alarm(span_str(had), key))
			return true;
	}
	return false;
}

static json_t *merge_keys(const json_t *status)
{
	size_t n = json_array_size(json_object_get(status, "alarms"));
	json_t *keys = json_array();

	for (size_t i = 0; i < n; i++)
		(void)json_array_append_new(
		    keys, json_span(merge_key(status, i)));
	return keys;
}

/* keys: the merge keys of the alarms that status has so far. */
static void add_alarms(json_t *status, json_t *keys, const json_t *other)
{
	json_t *alarms = json_object_get(status, "alarms"), *one;
	size_t i;

	json_array_foreach(json_object_get(other, "alarms"), i, one)
	{
		json_t *advice =
		    json_array_get(json_object_get(other, "advice"), i);
		json_t *message;

		if (!json_is_string(one) || has_key(keys, merge_key(other, i)))
			continue;
		(void)json_array_append_new(
		    keys, json_span(merge_key(other, i)));
		message = json_sprintf("at node %llu (%s), %s",
		    (unsigned long long)output_number(other, "id"),
		    output_string(other, "cluster"), json_string_value(one));
		if (json_object_set(advice, "message", message) == 0)
			(void)json_array_append(
			    json_object_get(status, "advice"), advice);
		(void)json_array_append_new(alarms, message);
	}
}

static void add_reason(json_t *status, const json_t *other)
{
	json_t *m;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		if (other != NULL &&
		    output_number(m, "id") == output_number(other, "id"))
			(void)json_object_set(m, "issuing_why",
			    json_object_get(other, "issuing_why"));
	}
}

static json_t *held_of(const json_t *status)
{
	return json_object_get(json_object_get(status, "deny_rules"), "held");
}

static json_t *after_lift_of(const json_t *status)
{
	return json_object_get(
	    json_object_get(status, "deny_rules"), "after_lift");
}

/* Release 1.2 has the rules only in each policy, and earlier ones have none. */
static void gather_held(json_t *status)
{
	json_t *rules = json_object_get(status, "deny_rules"), *policy, *why;
	const char *rule;
	size_t i;

	if (status == NULL || held_of(status) != NULL)
		return;
	if (!json_is_object(rules))
		json_set(status, "deny_rules", json_object());
	rules = json_object_get(status, "deny_rules");
	json_set(rules, "held", json_array());
	json_array_foreach(json_object_get(rules, "policies"), i, policy)
	{
		json_object_foreach(json_object_get(policy, "held"), rule, why)
		{
			if (output_find(held_of(status), "rule", rule) == NULL)
				(void)json_array_append_new(held_of(status),
				    json_pack("{s:s, s:O}", "rule", rule, "why",
					why));
		}
	}
}

static void add_held(json_t *status, json_t *other)
{
	json_t *row;
	size_t i;

	gather_held(other);
	(void)json_object_set(json_object_get(status, "deny_rules"),
	    "after_lift", after_lift_of(other));
	json_array_foreach(held_of(other), i, row)
	{
		if (output_find(held_of(status), "rule",
			output_string(row, "rule")) == NULL)
			(void)json_array_append(held_of(status), row);
	}
}

/* It holds for the trust domain only if every node that publishes says so. */
static void add_suspension(json_t *status, const json_t *other)
{
	const json_t *all = json_object_get(status, "suspended"), *row;
	bool published = true;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, row)
	{
		if (json_is_true(json_object_get(row, "suspended")) ||
		    json_is_true(json_object_get(row, "witness")) ||
		    strcmp(output_string(row, "state"), "removed") == 0)
			continue;
		published &= json_is_true(json_object_get(row, "reachable"));
		if (other != NULL &&
		    output_number(row, "id") == output_number(other, "id"))
			published &= json_is_true(json_object_get(
					 other, "suspended_published")) &&
				     json_array_size(json_object_get(other,
					 "suspended")) >= json_array_size(all);
	}
	if (json_array_size(all) > 0 && !published)
		json_set(status, "suspended_published", json_false());
}

static void add_older_crls(json_t *status, const json_t *other)
{
	json_t *crl;
	size_t i;

	json_array_foreach(json_object_get(status, "crls"), i, crl)
	{
		(void)json_object_set(crl, "older_at",
		    json_object_get(output_find(json_object_get(other, "crls"),
					"key_id", output_string(crl, "key_id")),
			"older_at"));
	}
}

/* A node that joined after another was lost has no copy of its keys. */
static void add_key_copies(json_t *status, const json_t *other)
{
	json_t *row, *theirs;
	size_t i, k;

	json_array_foreach(json_object_get(status, "members"), i, row)
	{
		if (json_is_true(json_object_get(row, "reachable")) ||
		    restorable_of(json_text(row, "restorable")) !=
			RESTORABLE_NO_COPY)
			continue;
		json_array_foreach(json_object_get(other, "members"), k, theirs)
		{
			if (output_number(theirs, "id") !=
				output_number(row, "id") ||
			    restorable_of(json_text(theirs, "restorable")) !=
				RESTORABLE_YES)
				continue;
			json_set(row, "restorable",
			    json_string(restorable_word(RESTORABLE_YES)));
			(void)json_object_set(row, "key_copy",
			    json_object_get(theirs, "key_copy"));
		}
	}
}

static json_t *silent_members(const json_t *status, const struct round *r)
{
	json_t *list = json_array(), *m;
	size_t i, k = 0;

	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		if (is_wanted(m) && k < r->wanted_n &&
		    (atomic_load(&r->heard) & 1ULL << k++) == 0)
			(void)json_array_append(list, m);
	}
	return list;
}

/* The servers before the one that answered have cost a timeout already. */
static size_t list_untried(
    const struct session *s, const char *out[SESSION_SERVERS_MAX])
{
	const struct client *c = s->client;
	size_t n = 0;

	for (size_t i = 0; i < s->servers_n; i++) {
		bool tried = false;

		for (size_t k = 0; !tried && k < client_servers(c); k++) {
			tried = strcmp(client_server_name(c, k),
				    s->servers[i]) == 0;
			if (client_server_name(c, k) == client_answered(c))
				break;
		}
		if (!tried)
			out[n++] = s->servers[i];
	}
	return n;
}

enum code others_add(
    const struct session *s, json_t *status, const char *path, struct err *e)
{
	struct round r = {.path = path};
	const char *servers[SESSION_SERVERS_MAX];
	const struct survey all = {.servers = servers,
	    .servers_n = list_untried(s, servers),
	    .ask = ask,
	    .arg = &r};
	json_auto_t *keys = merge_keys(status);
	enum code rc = E_OK;
	const json_t *m;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		if (is_wanted(m) && r.wanted_n < SESSION_SERVERS_MAX)
			r.wanted[r.wanted_n++] = output_number(m, "id");
	}
	if (r.wanted_n > 0)
		rc = survey_run(s, &all, e);
	gather_held(status);
	add_suspension(status, NULL);
	for (i = 0; i < all.servers_n; i++) {
		add_alarms(status, keys, r.answers[i]);
		add_reason(status, r.answers[i]);
		add_held(status, r.answers[i]);
		add_suspension(status, r.answers[i]);
		add_key_copies(status, r.answers[i]);
		add_older_crls(status, r.answers[i]);
		json_decref(r.answers[i]);
	}
	json_set(status, "not_asked", silent_members(status, &r));
	return rc;
}

enum code others_merge(
    struct session *s, const struct node_status **st, struct err *e)
{
	json_auto_t *o = json_deep_copy((*st)->json);
	struct node_status *merged;
	enum code rc =
	    o != NULL ? others_add(s, o, STATUS_PATH, e) : err_nomem(e);

	if (rc == E_OK && (rc = node_status_read(&merged, o, e)) == E_OK)
		*st = session_keep_status(s, merged);
	return rc;
}

/* ---- Deny rules ---- */

static enum code ask_about(
    struct session *s, const char *rule, json_t **status, struct err *e)
{
	CLEANUP(buf_free) struct buf path = {0};
	enum code rc;

	*status = NULL;
	buf_printf(
	    &path, STATUS_PATH "?consistency=%s", session_consistency(s));
	if (rule != NULL)
		url_query_add(&path, "deny_rule", span_str(rule));
	(void)buf_add_u8(&path, 0);
	if ((rc = buf_check(&path, e)) == E_OK &&
	    (rc = session_get(s, (const char *)path.p, status, e)) == E_OK)
		rc = others_add(s, *status, (const char *)path.p, e);
	return rc;
}

enum code others_held_rules(
    struct session *s, const char *rule, json_t **out, struct err *e)
{
	json_t *status;
	enum code rc = ask_about(s, rule, &status, e);

	*out = held_of(status);
	return rc;
}

static void tell_cause(FILE *f, const json_t *row)
{
	char until[MINUTE_SIZE];

	if (minute_text(until, output_string(row, "until"))[0] != '\0')
		(void)fprintf(f, " until %s at the latest", until);
	(void)fputs(", because ", f);
	output_text(f, output_string(row, "why"));
	(void)fputs(".\n", f);
}

void others_tell_after_lift(FILE *f, struct session *s, const char *rule)
{
	json_t *status;

	if (ask_about(s, rule, &status, NULL) != E_OK ||
	    after_lift_of(status) == NULL)
		return;
	(void)fputs("Proxies would still refuse it by its deny rule", f);
	tell_cause(f, after_lift_of(status));
}

static void tell_held(FILE *f, const json_t *row)
{
	const char *issuer = output_string(row, "removed_issuer");
	char id[LOOK_HASH_LEN + 1];

	tell_cause(f, row);
	if (issuer[0] == '\0')
		return;
	(void)snprintf(id, sizeof(id), "%s", issuer);
	(void)fputs(
	    "Next: Wait, or revoke that node's issuer. To see whom that "
	    "cuts off: quorate issuer revoke ",
	    f);
	output_text(f, id);
	(void)fputs(" --dry-run\n", f);
}

void others_print_held(FILE *f, const json_t *rows)
{
	for (size_t i = 0; i < json_array_size(rows); i++) {
		const json_t *row = json_array_get(rows, i);
		json_auto_t *target =
		    health_rule_target(output_string(row, "rule"));

		(void)fputs("The block of ", f);
		output_text(
		    f, target != NULL ? json_string_value(target) : "one");
		(void)fputs(
		    " is lifted, but proxies refuse it by its deny rule", f);
		tell_held(f, row);
	}
}

void others_tell_unknown(FILE *f, struct err *why)
{
	(void)err_wrap(why, why->code,
	    "warning: it is not known whether a deny rule outlasts its block");
	output_error(f, why->text);
}
