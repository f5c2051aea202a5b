#include "node/observe/statement.h"

#include <stdarg.h>
#include <stdio.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/text.h"
#include "ca/model/listing.h"
#include "deny/deny_policy.h"
#include "json/json.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"
#include "node/kube/exposed.h"
#include "node/observe/unlisted.h"

struct asking {
	const struct front_question *q;
	struct unlisted_filter filter;
	bool has;     /* this node has the revocation */
	bool foreign; /* or it is of serials that this node has never seen */
	json_t *out;
};

struct statement {
	enum listing listing;
	bool soon;  /* it becomes complete without an operator */
	bool final; /* only the expiry of certificates completes it */
	char why[400];
};

/* ---- Does this node have the revocation? ---- */

static bool find_revoked(
    struct node *n, const uint8_t *serial, struct ca_revoked *out)
{
	for (size_t i = 0; i < n->view->crls_n; i++)
		if (ca_revoked_get(n->ca, n->view->crls[i].issuer, serial, out,
			NULL) == E_OK)
			return true;
	return false;
}

static bool is_revoked(struct node *n, const uint8_t *serial)
{
	struct ca_revoked row;

	return preview_revokes(n, NULL, serial, NULL) ||
	       find_revoked(n, serial, &row);
}

static bool is_foreign(struct node *n, const uint8_t *serial)
{
	struct ca_record record;
	size_t at;

	return !journal_find(n->offline.journal, serial, &at) &&
	       ca_record_by_serial(n->ca, serial, &record, NULL) == E_NOTFOUND;
}

static bool all_serials(struct node *n, const struct front_question *q,
    bool (*are)(struct node *, const uint8_t *))
{
	for (size_t i = 0; i < q->n; i++)
		if (q->commands[i].kind != CA_ADMIN_REVOKE ||
		    q->commands[i].u.revoke.by != CA_REVOKE_SERIAL ||
		    !are(n, q->commands[i].u.revoke.serial))
			return false;
	return true;
}

static void find_revocation(struct node *n, struct asking *a)
{
	const struct front_question *q = a->q;
	size_t at;

	if (q->index == 0 && q->delivered == NULL) {
		a->has = all_serials(n, q, is_revoked);
		return;
	}
	a->has =
	    (q->index != 0 && ca_applied(n->ca) >= q->index) ||
	    (q->delivered != NULL &&
		(journal_find(n->offline.journal, q->delivered->nonce, &at) ||
		    ca_envelope_find(n->ca, q->delivered, NULL) == E_OK));
	a->foreign = all_serials(n, q, is_foreign);
}

/* ---- One issuer ---- */

PRINTF_LIKE(4, 5)
static void say(
    struct statement *s, enum listing listing, bool soon, const char *fmt, ...)
{
	va_list ap;

	s->listing = listing;
	s->soon = soon;
	va_start(ap, fmt);
	(void)vsnprintf(s->why, sizeof(s->why), fmt, ap);
	va_end(ap);
}

/* Does the preview cover all that this offline node has issued and applied? */
static bool is_previewed(const struct node *n)
{
	const struct proposal *oldest = n->proposals.oldest;

	while (oldest != NULL && !oldest->offline)
		oldest = oldest->next;
	return !n->offline.enforcement.due &&
	       n->offline.preview.index == ca_applied(n->ca) &&
	       (oldest == NULL || oldest->id > n->offline.admitted);
}

static void judge_own(
    struct node *n, const struct ca_issuer *is, struct statement *s)
{
	bool offline = n->offline.since_ms != 0;

	if (n->offline.lost[0] != '\0')
		say(s, LISTING_PARTIAL, false,
		    "the journal of issuer %.*s is damaged, and may have had "
		    "more; see `quorate status`",
		    SPAN_ARG(is->name));
	else if (offline && !is_previewed(n))
		say(s, LISTING_PARTIAL, true,
		    "the node of issuer %.*s is still searching its journal",
		    SPAN_ARG(is->name));
	else if (!offline && !offline_is_complete(n))
		say(s, LISTING_PARTIAL, unlisted_has_quorum(n),
		    "the node of issuer %.*s is still merging its journal, "
		    "which may have more",
		    SPAN_ARG(is->name));
}

/* A node cannot have renewed what was revoked before its last statement, or
 * what was logged after its removal and came from no journal. */
static bool was_out_of_reach(
    struct node *n, const struct ca_admin *c, uint64_t owner)
{
	const uint8_t *serial = c->u.revoke.serial;
	struct ca_record record;
	struct ca_revoked row;

	if (c->kind != CA_ADMIN_REVOKE || c->u.revoke.by != CA_REVOKE_SERIAL ||
	    ca_record_by_serial(n->ca, serial, &record, NULL) != E_OK)
		return false;
	if (find_revoked(n, serial, &row) &&
	    (row.revoked_s + 1) * 1000 <= ca_complete_ms(n->view, owner))
		return true;
	return record.index > removed_at(n, owner) &&
	       record.time_ms > n->view->merged_ms;
}

static void judge_other(struct node *n, const struct asking *a,
    const struct ca_issuer *is, struct statement *s)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);
	uint64_t index = a->q->index != 0 ? a->q->index : UINT64_MAX;
	char until[32];

	if (owner == NULL ||
	    windows_complete_upto(n, ca_view_crl(n->view, is->key_id)) >=
		index ||
	    (a->q->n == 1 && was_out_of_reach(n, a->q->commands, owner->id)))
		return;
	(void)time_said(until, windows_expired_ms(n, owner->id) / 1000);
	if (owner->removed)
		say(s, LISTING_PARTIAL, false,
		    "the node of issuer %.*s may have issued more offline "
		    "before it was removed; those expire by %s",
		    SPAN_ARG(is->name), until);
	else
		say(s, LISTING_PARTIAL,
		    a->q->index != 0 && unlisted_is_pending(n, is),
		    "the node of issuer %.*s may have issued more offline, and "
		    "has not confirmed this revocation; bring it back, or take "
		    "the revocation there",
		    SPAN_ARG(is->name));
}

static void judge_lost_journal(struct node *n, const struct asking *a,
    const struct ca_issuer *is, struct statement *s)
{
	const struct lost_journal j = windows_lost_journal(n, is->node);
	uint64_t index = a->q->index != 0 ? a->q->index : UINT64_MAX;
	char until[32];

	if (j.complete_upto >= index ||
	    (a->q->n == 1 && was_out_of_reach(n, a->q->commands, j.node)))
		return;
	say(s, LISTING_PARTIAL, false,
	    "the node of issuer %.*s may have issued more offline before it "
	    "lost its volume; those expire by %s",
	    SPAN_ARG(is->name),
	    time_said(until, windows_expired_ms(n, j.node) / 1000));
	s->final = true;
}

static void judge(struct node *n, const struct asking *a,
    const struct ca_issuer *is, uint64_t unlisted, struct statement *s)
{
	*s = (struct statement){.listing = LISTING_COMPLETE};
	/* It cannot have renewed a certificate that it has never seen. */
	if (a->foreign && is->node == n->id)
		return;
	if (suspended_here(n, is)) /* proxies refuse all of its certificates */
		return;
	if (!a->has) {
		say(s, LISTING_UNAWARE, false,
		    "this node does not have the revocation");
	} else if (unlisted > 0) {
		s->listing = LISTING_UNLISTED;
		s->soon = unlisted_is_pending(n, is);
		unlisted_describe(n, is, unlisted, s->why, sizeof(s->why));
	} else if (n->offline.since_ms == 0 &&
		   ca_revoking(n->ca, NULL) != E_NOTFOUND) {
		say(s, LISTING_UNLISTED, unlisted_has_quorum(n),
		    "certificates are still being revoked");
	} else if (is->node == n->id) {
		judge_own(n, is, s);
	} else {
		judge_other(n, a, is, s);
	}
	if (s->listing == LISTING_COMPLETE)
		judge_lost_journal(n, a, is, s);
}

/* For the command of release 1.2, which infers the statement. */
static bool is_open(struct node *n, const struct ca_issuer *is)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);

	return owner != NULL && owner->id != n->id &&
	       windows_until_ms(n, owner->id) != 0 &&
	       !unlisted_is_pending(n, is) &&
	       !windows_has_run_out(n, owner->id);
}

static void add_edition(json_t *o, const struct node *n, const struct ca_crl *c)
{
	struct ca_offline_crl held;
	bool holds = offline_crls_published(n, c->issuer, &held);
	uint8_t sum[SHA256_LEN];

	if (holds)
		sha256_of(sum, held.tbs);
	json_set(o, "number", json_u64(holds ? held.facts.number : c->number));
	json_set(o, "sha256", json_hex(holds ? sum : c->sha256, SHA256_LEN));
	json_set(o, "logged", json_boolean(!holds));
	json_set(o, "logged_number", json_u64(c->number));
}

static json_t *statement_json(const struct statement *s)
{
	return json_pack("{s:s, s:b, s:b, s:o}", "listing",
	    listing_word(s->listing), "soon", s->soon, "final", s->final, "why",
	    s->why[0] != '\0' ? json_span(span_str(s->why)) : json_null());
}

static enum code add_issuer(struct node *n, struct asking *a,
    const struct ca_crl *c, json_t *rows, struct err *e)
{
	const struct ca_issuer *is = unlisted_issuer_of(n, c);
	struct statement s;
	uint64_t some;
	json_t *o;
	enum code rc =
	    is == NULL ? E_OK : unlisted_count(n, &a->filter, c, &some, e);

	if (is == NULL || rc != E_OK)
		return rc;
	judge(n, a, is, some, &s);
	o = json_object();
	json_set(o, "issuer", json_hex(c->issuer, CA_KEY_ID_LEN));
	json_set(o, "name", json_span(is->name));
	json_set(
	    o, "node", ca_is_shared(is) ? json_null() : json_u64(is->node));
	add_edition(o, n, c);
	json_set(o, "statement", statement_json(&s));
	json_set(o, "suspended", json_boolean(suspended_here(n, is)));
	json_set(o, "unlisted", json_u64(some));
	json_set(
	    o, "pending", json_boolean(some > 0 && unlisted_is_pending(n, is)));
	json_set(o, "open", json_boolean(is_open(n, is)));
	unlisted_describe(n, is, some, s.why, sizeof(s.why));
	json_set(o, "why", some > 0 ? json_span(span_str(s.why)) : json_null());
	return json_array_append_new(rows, o) != 0 || json_failed(o)
		   ? err_nomem(e)
		   : E_OK;
}

/* ---- What this node publishes ---- */

static bool is_busy(struct node *n)
{
	return !publish_has_crls(n) ||
	       (unlisted_has_quorum(n) &&
		   ca_revoking(n->ca, NULL) != E_NOTFOUND);
}

static json_t *not_publishing(struct node *n)
{
	struct buf roots = {0}, crls = {0};
	struct span rest, first;
	char why[400];
	bool fails = publish_failing(n, why, sizeof(why));

	publish_lacking(n, &roots, &crls);
	rest = buf_span(&crls);
	if (!fails && (fails = span_line(&rest, &first)))
		(void)snprintf(why, sizeof(why),
		    "not every namespace gets the CRLs (%.*s); see "
		    "docs/how-to/trust-distribution.md",
		    SPAN_ARG(first));
	buf_free(&roots);
	buf_free(&crls);
	return fails ? json_span(span_str(why)) : json_null();
}

/* With a witness node, a broken link need not cost anyone the quorum. */
static bool hears_issuing_nodes(struct node *n)
{
	for (size_t i = 0; i < n->view->nodes_n; i++) {
		const struct ca_node *other = &n->view->nodes[i];

		if (!other->removed && other->has_issuer &&
		    !peers_is_heard(n, other->id))
			return false;
	}
	return true;
}

static void add_node(json_t *o, struct node *n)
{
	bool quorum = unlisted_has_quorum(n);
	size_t to_merge = quorum ? offline_waiting(n) : 0;

	json_set(o, "id", json_u64(n->id));
	json_set(o, "cluster", json_string(n->datadir.config.cluster));
	json_set(o, "applied", json_u64(ca_applied(n->ca)));
	json_set(o, "quorum", json_boolean(quorum));
	json_set(o, "linked", json_boolean(hears_issuing_nodes(n)));
	json_set(o, "busy", json_boolean(is_busy(n)));
	json_set(o, "stands_by", json_boolean(publish_stands_by(n)));
	json_set(o, "merging", json_boolean(to_merge > 0));
	json_set(o, "records_behind", json_u64(to_merge));
	json_set(o, "objects_behind", json_u64(metric_get(M_objects_behind)));
	json_set(o, "not_publishing", not_publishing(n));
}

/* What a lift leaves of the block, and what would keep its deny rule. */
static enum code add_lift(
    struct node *n, const struct ca_revoke *r, json_t *o, struct err *e)
{
	char rule[DENY_RULE_SIZE];
	struct exposed x = {0};
	bool blocked;
	enum code rc = offline_is_blocked(n, r, &blocked, e);

	if (rc == E_OK &&
	    deny_rule_of(rule, n->view->trust_domain, r->by, r->what))
		rc = exposed_count(n, rule, &x, e);
	json_set(o, "lift",
	    json_pack("{s:b, s:o, s:o}", "blocked", blocked, "exposed",
		json_u64(x.certificates), "exposed_until",
		x.certificates > 0 ? json_time_s(x.until_s) : json_null()));
	return rc;
}

static enum code answer(struct node *n, void *arg, struct err *e)
{
	struct asking *a = arg;
	json_t *rows;
	enum code rc = E_OK;

	if (n->view == NULL || n->ca == NULL)
		return err_set(
		    e, E_UNAVAILABLE, "this node has no replicated state yet");
	/* Without a preview, nothing in the journal would count. */
	if (n->offline.enforcement.due && n->offline.enforcement.why[0] != '\0')
		return err_set(
		    e, E_UNAVAILABLE, "%s", n->offline.enforcement.why);
	find_revocation(n, a);
	rows = json_array();
	for (size_t i = 0; i < n->view->crls_n && rc == E_OK; i++)
		rc = add_issuer(n, a, &n->view->crls[i], rows, e);
	add_node(a->out, n);
	json_set(a->out, "issuers", rows);
	if (rc == E_OK && a->q->n == 1 &&
	    a->q->commands->kind == CA_ADMIN_LIFT_BLOCK)
		rc = add_lift(n, &a->q->commands->u.revoke, a->out, e);
	return rc;
}

enum code statement_answer(
    void *ctx, const struct front_question *q, json_t *out, struct err *e)
{
	return inbox_call(ctx, answer,
	    &(struct asking){.q = q,
		.filter = {.commands = q->commands, .n = q->n},
		.out = out},
	    e);
}
