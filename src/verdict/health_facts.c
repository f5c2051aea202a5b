#include "verdict/health_facts.h"

#include <string.h>

#include "json/suspension.h"
#include "verdict/lookup.h"

static const json_t *promise_of(const json_t *m, enum promise_kind kind)
{
	return json_object_get(
	    json_object_get(m, "promises"), promise_name(kind));
}

/* ---- Members ---- */

static bool is_away(const json_t *m)
{
	return has(m, "state", "voter") && !says(m, "reachable");
}

static bool is_to_start(const json_t *m)
{
	return is_away(m) && !says(m, "suspended");
}

/* A thief writes what a suspended node says. */
static bool is_believed(const json_t *m)
{
	return !has(m, "state", "removed") && !says(m, "suspended") &&
	       !says(m, "shunned");
}

static bool is_idle(const json_t *m)
{
	return (has(m, "state", "voter") || has(m, "state", "learner")) &&
	       says(m, "reachable") && !says(m, "witness") &&
	       !says(m, "shunned") && !says(m, "issuing");
}

static bool shares_cluster(const json_t *members, const json_t *with)
{
	const json_t *m;
	size_t i;

	json_array_foreach(members, i, m)
	{
		if (m != with && !has(m, "state", "removed") &&
		    has(m, "cluster", text(with, "cluster")))
			return true;
	}
	return false;
}

static bool name_nodes(struct health_nodes *out, const json_t *members,
    bool (*is)(const json_t *m))
{
	const json_t *m;
	size_t i, named = 0;

	json_array_foreach(members, i, m) out->n += is(m);
	json_array_foreach(members, i, m)
	{
		const char *gap = named == 0            ? ""
				  : named + 1 == out->n ? " and "
							: ", ";

		if (!is(m))
			continue;
		named++;
		buf_printf(&out->names, "%s%s", gap, text(m, "cluster"));
		if (shares_cluster(members, m))
			buf_printf(
			    &out->names, " (node %lld)", number(m, "id"));
		buf_printf(&out->numbered, "%snode %lld (%s)", gap,
		    number(m, "id"), text(m, "cluster"));
	}
	return buf_add_u8(&out->names, 0) && buf_add_u8(&out->numbered, 0) &&
	       !out->names.failed && !out->numbered.failed;
}

static bool read_members(struct health_facts *f, const json_t *members)
{
	const json_t *m;
	size_t i;

	json_array_foreach(members, i, m)
	{
		f->voters += has(m, "state", "voter");
		f->reachable +=
		    says(m, "reachable") && !has(m, "state", "removed");
		if (is_idle(m) && f->idle_why[0] == '\0') {
			f->idle_why = says(m, "self") ? f->issuing_why
						      : text(m, "issuing_why");
			if (f->idle_why[0] == '\0')
				f->idle_why = text(
				    promise_of(m, PROMISE_issuance), "cause");
			f->idle_why_node = (unsigned long long)number(m, "id");
		}
		f->any_issues |=
		    says(m, "issuing") && (says(m, "self") || is_believed(m));
		f->removed |= says(m, "self") && has(m, "state", "removed");
	}
	return name_nodes(&f->away, members, is_away) &&
	       name_nodes(&f->to_start, members, is_to_start) &&
	       name_nodes(&f->idle, members, is_idle);
}

/* ---- What hurts ---- */

/* Release 1.0 has only the messages. */
static void read_alarms(struct health_facts *f, const json_t *status)
{
	const json_t *alarms = json_object_get(status, "alarms"), *row;
	const char *first = json_string_value(json_array_get(alarms, 0));
	size_t i;

	f->alarms = json_array_size(alarms);
	f->worst = (struct health_alarm){
	    first != NULL ? first : "", "", "", EFFECT_NONE};
	json_array_foreach(json_object_get(status, "advice"), i, row)
	{
		enum alarm_effect effect = alarm_effect_of(text(row, "kind"));

		if (i == 0 || effect > f->worst.effect)
			f->worst = (struct health_alarm){text(row, "message"),
			    text(row, "action"), text(row, "runbook"), effect};
	}
}

/* ---- Promises ---- */

static bool is_silent(const json_t *status, const json_t *m)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(status, "not_asked"), i, row)
	{
		if (number(row, "id") == number(m, "id"))
			return !json_is_object(json_object_get(m, "promises"));
	}
	return false;
}

/* Deleted files come first, because other advice may be to restart the node. */
static void note_unknown(struct health_facts *f, struct health_promise one)
{
	const struct alarm_advice *files = alarm_advice(ALARM_files);

	if (f->unknown.alarm == files)
		return;
	if (f->unknown.node == 0 || one.alarm == files ||
	    (one.alarm != NULL && alarm_outranks(one.alarm, f->unknown.alarm)))
		f->unknown = one;
}

/* *other: the gravest that another node explains by an alarm. */
static void read_member_promises(
    struct health_facts *f, const json_t *m, struct health_promise *other)
{
	for (enum promise_kind k = 0; k < PROMISE_KINDS; k++) {
		const json_t *p = promise_of(m, k);
		const struct health_promise one = {
		    (unsigned long long)number(m, "id"), text(m, "cluster"),
		    text(p, "cause"), k, alarm_find(text(p, "reason"))};
		bool explained = has(p, "kept", "no") && one.alarm != NULL;

		if (p == NULL || has(p, "kept", "yes"))
			continue;
		if (explained && one.alarm->is_layer) {
			if (alarm_outranks(one.alarm, f->failed.alarm))
				f->failed = one;
		} else if (explained) {
			if (!says(m, "self") &&
			    alarm_outranks(one.alarm, other->alarm))
				*other = one;
		} else if (says(m, "reachable")) {
			note_unknown(f, one);
		}
	}
}

/* The node that answered sees most alarms itself, and the command has those of
 * each node that it reaches. */
static bool relay(struct health_facts *f, const struct health_promise *other)
{
	if (other->alarm == NULL ||
	    (f->alarms > 0 && other->alarm->effect <= f->worst.effect))
		return true;
	buf_printf(&f->relayed, "at node %llu (%s), %s", other->node,
	    other->cluster, other->cause);
	if (!buf_add_u8(&f->relayed, 0) || f->relayed.failed)
		return false;
	f->alarms++;
	f->worst = (struct health_alarm){(const char *)f->relayed.p,
	    other->alarm->action, other->alarm->runbook, other->alarm->effect};
	return true;
}

static bool read_promises(struct health_facts *f, const json_t *status)
{
	struct health_promise other = {0};
	const json_t *m;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		const json_t *proxies = promise_of(m, PROMISE_proxies);

		if (!is_believed(m) && !says(m, "self"))
			continue;
		read_member_promises(f, m, &other);
		if (is_silent(status, m))
			note_unknown(f, (struct health_promise){
					    (unsigned long long)number(m, "id"),
					    text(m, "cluster"),
					    "it did not answer this command, "
					    "and its release "
					    "tells the other nodes nothing",
					    PROMISE_KINDS, NULL});
		if (!says(m, "self") && !says(m, "witness") &&
		    (is_silent(status, m) ||
			(proxies != NULL && !has(proxies, "kept", "yes"))))
			f->suspended_published = false;
	}
	return relay(f, &other);
}

bool health_has_corporate_anchor(const json_t *status)
{
	const json_t *row;
	size_t i;

	json_array_foreach(json_object_get(status, "hierarchy"), i, row)
	{
		if (has(row, "role", "corporate root") &&
		    has(row, "of", "current") && says(row, "anchor"))
			return true;
	}
	return false;
}

static bool stops_mesh(const json_t *status, const json_t *end)
{
	return has(end, "what", "root") ||
	       (health_has_corporate_anchor(status) &&
		   !says(end, "other_chain") &&
		   (has(end, "what", "corporate CRL") ||
		       has(end, "what", "corporate CA certificate") ||
		       has(end, "what", "subordinate certificate")));
}

static void read_expiry(struct health_facts *f, const json_t *status)
{
	const json_t *row, *found = NULL;
	size_t i;

	json_array_foreach(json_object_get(status, "ends"), i, row)
	{
		if (found == NULL && says(row, "soon") &&
		    number(row, "ends_in_s") < 0 && stops_mesh(status, row))
			found = row;
	}
	f->expired = text(found, "what");
	f->expired_name = text(found, "name");
	f->expired_at = text(found, "ends");
}

static void read_held(struct health_facts *f, const json_t *status)
{
	const json_t *held =
	    json_object_get(json_object_get(status, "deny_rules"), "held");
	const json_t *first = json_array_get(held, 0);

	f->held = json_array_size(held);
	f->held_rule = text(first, "rule");
	f->held_why = text(first, "why");
	f->held_until = text(first, "until");
	f->held_issuer = text(first, "removed_issuer");
}

static void read_suspended(struct health_facts *f, const json_t *status)
{
	const json_t *rows = json_object_get(status, "suspended");
	const json_t *first = json_array_get(rows, 0), *m;
	size_t i;

	f->owed = json_array_size(json_object_get(status, "owed"));
	f->suspended = json_array_size(rows);
	f->suspended_id = (unsigned long long)number(first, "node");
	f->suspended_cluster = text(first, "cluster");
	f->suspended_since = text(first, "since");
	f->suspended_published = says(status, "suspended_published");
	json_array_foreach(json_object_get(status, "members"), i, m)
	{
		f->suspended_removed |=
		    number(m, "id") == number(first, "node") &&
		    has(m, "state", "removed");
	}
}

static bool is_stolen_and_open(const json_t *status, const char *cluster)
{
	const json_t *row;
	bool stolen = false, settled = false;
	size_t i;

	json_array_foreach(json_object_get(status, "members"), i, row)
	{
		if (has(row, "cluster", cluster)) {
			stolen = says(row, "suspended");
			settled |= !has(row, "state", "removed");
		}
	}
	json_array_foreach(json_object_get(status, "deliberate"), i, row)
	{
		settled |= has(row, "cluster", cluster);
	}
	return stolen && !settled;
}

static const char *find_stolen(const json_t *status, const json_t *cut_off)
{
	const json_t *pod;
	size_t i;

	json_array_foreach(json_object_get(cut_off, "pods"), i, pod)
	{
		if (is_stolen_and_open(status, text(pod, "cluster")))
			return text(pod, "cluster");
	}
	return "";
}

enum gravity { POSSIBLE, CERTAIN, HINDERS_RESTART };

static enum gravity gravity_of(const json_t *status, const json_t *unrenewed)
{
	const json_t *cut_off = json_object_get(status, "cut_off"), *pod;
	size_t i;

	if (has(unrenewed, "cause", "tokens"))
		return POSSIBLE;
	json_array_foreach(json_object_get(cut_off, "pods"), i, pod)
	{
		if (has(pod, "cluster", text(unrenewed, "cluster")))
			return HINDERS_RESTART;
	}
	return CERTAIN;
}

static const json_t *gravest_unrenewed(const json_t *status)
{
	const json_t *row, *gravest = NULL;
	size_t i;

	json_array_foreach(json_object_get(status, "unrenewed"), i, row)
	{
		if (gravest == NULL ||
		    gravity_of(status, row) > gravity_of(status, gravest))
			gravest = row;
	}
	return gravest;
}

static bool read_unrenewed(struct health_facts *f, const json_t *status)
{
	const json_t *row = gravest_unrenewed(status);
	const json_t *workloads = json_object_get(row, "workloads"), *ns;
	size_t i;

	f->unrenewed_first = json_string_value(json_array_get(workloads, 0));
	f->unrenewed =
	    f->unrenewed_first != NULL ? json_array_size(workloads) : 0;
	f->unrenewed_cluster = text(row, "cluster");
	f->unrenewed_cause = text(row, "cause");
	f->unrenewed_until = text(row, "until");
	f->restart_fails =
	    f->unrenewed > 0 && gravity_of(status, row) == HINDERS_RESTART;
	json_array_foreach(json_object_get(row, "needs_namespaces"), i, ns)
	{
		buf_printf(&f->unrenewed_needs, "%s%s", i > 0 ? "," : "",
		    json_is_string(ns) ? json_string_value(ns) : "");
	}
	return buf_add_u8(&f->unrenewed_needs, 0) && !f->unrenewed_needs.failed;
}

bool health_facts_read(struct health_facts *out, const json_t *status)
{
	const json_t *offline = json_object_get(status, "offline");
	const json_t *cut_off = json_object_get(status, "cut_off");
	const json_t *running =
	    json_array_get(json_object_get(status, "removed_running"), 0);

	*out = (struct health_facts){
	    .trust_domain = text(status, "trust_domain"),
	    .cluster = text(status, "cluster"),
	    .issuing_why = text(status, "issuing_why"),
	    .id = (unsigned long long)number(status, "id"),
	    .quorum = says(status, "quorum"),
	    .idle_why = "",
	    .split_brain = says(status, "split_brain"),
	    .removed =
		json_array_size(json_object_get(status, "removed_by")) > 0,
	    .removed_id = (unsigned long long)number(running, "id"),
	    .removed_cluster = text(running, "cluster"),
	    .not_asked = json_array_size(json_object_get(status, "not_asked")),
	    .has_window = number(offline, "window_s") > 0,
	    .offline_since = text(offline, "since"),
	    .offline_closes = text(offline, "closes"),
	    .has_unlogged_revocations = number(offline, "revocations") > 0,
	    .stolen_cluster = find_stolen(status, cut_off),
	    .cut_off = (size_t)number(cut_off, "workloads"),
	    .cut_off_why = text(status, "cut_off_why"),
	    .lack_root = says(cut_off, "all_lack_root"),
	    .cut_off_first = text(cut_off, "first"),
	    .cut_off_until = text(cut_off, "until")};
	read_alarms(out, status);
	read_expiry(out, status);
	read_held(out, status);
	read_suspended(out, status);
	return read_promises(out, status) && read_unrenewed(out, status) &&
	       read_members(out, json_object_get(status, "members"));
}

void health_facts_free(struct health_facts *f)
{
	buf_free(&f->relayed);
	buf_free(&f->unrenewed_needs);
	buf_free(&f->away.names);
	buf_free(&f->away.numbered);
	buf_free(&f->to_start.names);
	buf_free(&f->to_start.numbered);
	buf_free(&f->idle.names);
	buf_free(&f->idle.numbered);
}
