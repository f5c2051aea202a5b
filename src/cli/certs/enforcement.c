/* enforcement.c -- From the nodes' answers to a verdict for each cluster. */
#include "cli/certs/enforcement.h"

#include <string.h>

#include "cli/certs/revoke_deny.h"
#include "cli/session/deliver.h"
#include "cli/term/output.h"
#include "json/deny_policy.h"
#include "json/json.h"

/* From the best to the worst. */
enum crl_state { PUBLISHED, PENDING, PARTIAL, MISSING, UNKNOWN };
static const char *const crl_states[] = {
    "published", "pending", "partial", "missing", "unknown"};

struct verdict {
	enum crl_state state;
	struct err why;
};

static bool is_true(const json_t *o, const char *key)
{
	return json_is_true(json_object_get(o, key));
}

static bool has_state(const json_t *o, const char *state)
{
	return strcmp(output_string(o, "state"), state) == 0;
}

/* ---- By CRL ---- */

static const json_t *answer_of(const struct session *s, uint64_t node)
{
	for (size_t i = 0; i < json_array_size(s->reports); i++)
		if (output_number(json_array_get(s->reports, i), "id") == node)
			return json_array_get(s->reports, i);
	return NULL;
}

static bool knows(const struct session *s, const struct enforcement_query *q,
    const json_t *answer)
{
	uint64_t id = output_number(answer, "id");

	return answer != NULL &&
	       ((q->index != 0 &&
		    output_number(answer, "applied") >= q->index) ||
		   id == q->node || deliver_outcome_is(s, id, "journaled"));
}

static const json_t *issuer_in(const json_t *answer, const json_t *row)
{
	return output_find(json_object_get(answer, "issuers"), "issuer",
	    output_string(row, "issuer"));
}

static bool is_stuck(const json_t *issuer)
{
	return output_number(issuer, "unlisted") > 0 &&
	       !is_true(issuer, "pending");
}

/* Did its merge end while it was asked?  Other nodes' answers may be older. */
static bool ended_merge(const json_t *answer)
{
	return is_true(answer, "was_merging") && !is_true(answer, "merging");
}

/* Of the nodes that have the revocation, the one that knows most of this
 * issuer's certificates: its own if that is offline, is stuck or has just
 * merged, or else the furthest in the log.  NULL: there is none. */
static const json_t *best_informed(const struct session *s,
    const struct enforcement_query *q, const json_t *own, const json_t *row)
{
	const json_t *best = answer_of(s, output_number(row, "node")), *other;
	size_t i;

	if (knows(s, q, best) &&
	    (!is_true(best, "quorum") || is_stuck(issuer_in(best, row)) ||
		ended_merge(best)))
		return best;
	best = knows(s, q, own) ? own : NULL;
	json_array_foreach(s->reports, i, other)
	{
		if (!is_true(best, "quorum") && knows(s, q, other) &&
		    output_number(other, "applied") >
			output_number(best, "applied"))
			best = other;
	}
	return best;
}

/* After a rollback of its disk, an offline node uses numbers again. */
static bool lacks_crl(
    const json_t *row, const json_t *best, const json_t *known)
{
	if (!is_true(known, "logged") && !is_true(best, "quorum") &&
	    output_number(best, "id") == output_number(row, "node") &&
	    strcmp(output_string(row, "sha256"),
		output_string(known, "sha256")) != 0)
		return true;
	return output_number(row, "number") < output_number(known, "number");
}

static struct verdict judge_issuer(const struct session *s,
    const struct enforcement_query *q, const json_t *own, const json_t *row)
{
	const json_t *best = best_informed(s, q, own, row);
	const json_t *known = issuer_in(best, row);
	bool linked = is_true(own, "quorum") && is_true(best, "quorum");
	const char *failure = output_string(own, "not_carried");
	struct verdict v = {.state = MISSING};

	if (best == NULL) {
		v.state = UNKNOWN;
		err_set(&v.why, E_UNAVAILABLE,
		    "no node that has the revocation answered; check with "
		    "`quorate cert show`");
	} else if (known == NULL) {
		err_set(&v.why, E_UNAVAILABLE,
		    "its node still trusts issuer %.70s, which has ended; "
		    "restore the quorum",
		    output_string(row, "name"));
	} else if (output_number(known, "unlisted") > 0) {
		v.state =
		    linked && is_true(known, "pending") ? PENDING : MISSING;
		err_set(
		    &v.why, E_UNAVAILABLE, "%s", output_string(known, "why"));
	} else if (lacks_crl(row, best, known)) {
		v.state = linked ? PENDING : MISSING;
		err_set(&v.why, E_UNAVAILABLE,
		    "its node lacks the newest CRL of issuer %.70s: %s",
		    output_string(row, "name"),
		    failure[0] != '\0' ? failure
		    : linked
			? "the log is bringing it"
			: "restore the quorum, or use `quorate crl upload`");
	} else if (q->sent && is_true(known, "open") &&
		   !knows(s, q, answer_of(s, output_number(row, "node")))) {
		v.state = PARTIAL;
		err_set(&v.why, E_UNAVAILABLE,
		    "the node of issuer %.70s may have issued more offline; if "
		    "it runs, take the revocation there, and if it is lost, "
		    "revoke the issuer",
		    output_string(row, "name"));
	} else if (is_true(
		       answer_of(s, output_number(row, "node")), "merging")) {
		v.state = PARTIAL;
		err_set(&v.why, E_UNAVAILABLE,
		    "the node of issuer %.70s is still merging its journal, "
		    "which may have more",
		    output_string(row, "name"));
	} else {
		v.state = PUBLISHED;
	}
	return v;
}

static struct verdict judge_node(
    const struct session *s, const struct enforcement_query *q, uint64_t node)
{
	const json_t *own = answer_of(s, node), *row;
	struct verdict worst = {.state = PUBLISHED};
	size_t i;

	if (own == NULL) {
		worst.state = UNKNOWN;
		err_set(&worst.why, E_UNAVAILABLE,
		    "its node does not answer, or runs an older release; see "
		    "`quorate status`");
	} else if (json_is_string(json_object_get(own, "not_publishing"))) {
		worst.state = MISSING;
		err_set(&worst.why, E_IO, "%s",
		    output_string(own, "not_publishing"));
	} else if (is_true(own, "busy") && !is_true(own, "quorum")) {
		worst.state = MISSING;
		err_set(&worst.why, E_UNAVAILABLE,
		    "its node has not written the newest CRLs yet; check again "
		    "with `quorate cert show`");
	} else if (is_true(own, "busy")) {
		worst.state = PENDING;
		err_set(&worst.why, E_UNAVAILABLE,
		    "its node is still revoking, or writing the CRLs");
	}
	json_array_foreach(json_object_get(own, "issuers"), i, row)
	{
		struct verdict v = judge_issuer(s, q, own, row);

		if (v.state > worst.state)
			worst = v;
	}
	return worst;
}

/* Any of a cluster's nodes can publish for it, but one that leaves the
 * ConfigMaps to another does not know what they hold. */
static json_t *crl_row(const struct session *s, const struct ca_view *v,
    const struct enforcement_query *q, const char *cluster)
{
	struct verdict best = {.state = UNKNOWN};

	if (enforcement_only_blocks(q))
		return json_null();
	err_set(&best.why, E_NOTFOUND, "it has no node");
	for (size_t i = 0; i < v->nodes_n; i++) {
		struct verdict one;

		if (v->nodes[i].removed ||
		    !span_eq_str(v->nodes[i].cluster, cluster) ||
		    is_true(answer_of(s, v->nodes[i].id), "stands_by"))
			continue;
		one = judge_node(s, q, v->nodes[i].id);
		if (one.state <= best.state)
			best = one;
	}
	return json_pack("{s:s, s:o}", "state", crl_states[best.state], "why",
	    best.state == PUBLISHED ? json_null()
				    : json_span(span_str(best.why.text)));
}

/* ---- A row for each cluster ---- */

static enum code add_rows(struct session *s, const struct enforcement_query *q,
    json_t *rows, struct err *e)
{
	const struct ca_view *v;
	json_t *rules, *rule;
	const char *cluster;
	enum code rc = enforcement_members(s, &v, e);

	if (rc != E_OK || (rc = revoke_deny_where(s, v, &rules, e)) != E_OK)
		return rc;
	json_object_foreach(rules, cluster, rule)
	{
		json_t *crl = crl_row(s, v, q, cluster);
		json_t *deny = q->rule != NULL ? rule : json_null();
		bool refuses =
		    has_state(crl, "published") || has_state(deny, "written");

		if (json_array_append_new(
			rows, json_pack("{s:s, s:b, s:o, s:O}", "cluster",
				  cluster, "refuses", refuses, "crl", crl,
				  "deny_rule", deny)) != 0)
			return err_nomem(e);
	}
	return E_OK;
}

static void find(struct session *s, const struct enforcement_query *q)
{
	json_t *rows = json_array();
	struct err e = {0};
	enum code rc = session_keep(s, rows, &e);

	if (rc == E_OK)
		rc = enforcement_ask(s, q, &e);
	if (rc == E_OK && json_array_size(s->reports) == 0)
		return; /* nodes before 1.2 do not say */
	if (rc == E_OK)
		rc = add_rows(s, q, rows, &e);
	s->enforcement = rc == E_OK ? rows : NULL;
	if (rc != E_OK) {
		err_wrap(&e, rc,
		    "warning: it is not known which clusters refuse it");
		output_error(s->err, e.text);
	}
}

void enforcement_find_cert(
    struct session *s, const uint8_t serial[CA_SERIAL_LEN], const json_t *cert)
{
	const json_t *told = json_object_get(cert, "enforcement");
	struct ca_admin c = {
	    .kind = CA_ADMIN_REVOKE, .u.revoke.by = CA_REVOKE_SERIAL};
	struct enforcement_query q = {
	    .commands = &c, .n = 1, .node = output_number(told, "id")};
	char rule[DENY_RULE_SIZE];

	memcpy(c.u.revoke.serial, serial, CA_SERIAL_LEN);
	if (!json_is_false(
		json_object_get(json_object_get(cert, "revoked"), "logged")))
		q.index = output_number(told, "applied");
	if (deny_rule_of(rule, buf_span(&s->trust_domain), CA_REVOKE_IDENTITY,
		span_str(output_string(cert, "uri"))))
		q.rule = rule;
	if (q.node != 0)
		find(s, &q);
}

static bool any_reports(const struct session *s, const char *key)
{
	for (size_t i = 0; i < json_array_size(s->reports); i++)
		if (is_true(json_array_get(s->reports, i), key))
			return true;
	return false;
}

void enforcement_follow(struct session *s, const struct ca_admin *commands,
    size_t n, uint64_t index)
{
	const struct ca_revoke *block = revoke_deny_block(s, commands, n);
	struct enforcement_query q = {
	    .commands = commands, .n = n, .index = index, .sent = true};
	char rule[DENY_RULE_SIZE];

	if (block != NULL && deny_rule_of(rule, buf_span(&s->trust_domain),
				 block->by, block->what))
		q.rule = rule;
	if (deliver_takes(commands, n))
		find(s, &q);
	if (any_reports(s, "was_merging"))
		output_error(s->err,
		    "warning: a node was merging its journal. The merge "
		    "revokes what matches there, but the count omits it; see "
		    "`quorate cert list --revoked`");
}

bool enforcement_awaits_merge(const struct session *s)
{
	return any_reports(s, "merging");
}

void enforcement_settled(struct session *s)
{
	json_t *row;
	size_t i;

	json_array_foreach(s->enforcement, i, row)
	{
		json_t *crl = json_object_get(row, "crl");

		if (!has_state(crl, crl_states[PENDING]))
			continue;
		json_set(crl, "state", json_string(crl_states[PUBLISHED]));
		json_set(crl, "why", json_null());
		json_set(row, "refuses", json_true());
	}
}

/* ---- In words ---- */

static const char *summary(const json_t *crl, const json_t *deny)
{
	if (has_state(deny, "written"))
		return has_state(crl, "published") ? "by deny rule and by CRL"
						   : "by deny rule";
	if (has_state(crl, "published"))
		return "by CRL";
	if (has_state(deny, "in-primary"))
		return "by deny rule, if it reaches the primary's istiod";
	if (has_state(crl, "partial"))
		return "by CRL, but only the known certificates";
	if (has_state(crl, "pending"))
		return "by CRL in a few seconds";
	return has_state(crl, "unknown") ? "not known" : "not yet";
}

static void print_why(FILE *f, const char *means, const json_t *row)
{
	if (!json_is_string(json_object_get(row, "why")))
		return;
	(void)fprintf(f, "    %s: ", means);
	output_text(f, output_string(row, "why"));
	(void)fputs(".\n", f);
}

void enforcement_print(FILE *f, const struct session *s)
{
	const json_t *row;
	size_t i;

	json_array_foreach(s->enforcement, i, row)
	{
		const json_t *crl = json_object_get(row, "crl");
		const json_t *deny = json_object_get(row, "deny_rule");
		bool listed =
		    has_state(crl, "published") || has_state(crl, "pending");

		if (json_is_null(crl) && json_is_null(deny))
			return;
		(void)fputs(i == 0 ? "Refused in each cluster:\n  " : "  ", f);
		output_text(f, output_string(row, "cluster"));
		(void)fprintf(f, ": %s.\n", summary(crl, deny));
		if (!listed)
			print_why(f, "CRL", crl);
		if (!listed || has_state(deny, "missing") ||
		    has_state(deny, "in-primary"))
			print_why(f, "Deny rule", deny);
	}
}
