#include "node/observe/unlisted.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/text.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"
#include "ca/query/search.h"
#include "json/json.h"
#include "node/core/node.h"
#include "node/issuance/publish.h"
#include "node/offline/lacking.h"

#define CHECK_MS 2000
#define ALARM_AFTER_MS 30000
/* The loop compares no more with a revocation, and counts the rest. */
#define COMPARED_MAX CA_CRL_ENTRIES_MAX

struct question {
	const struct ca_admin *commands; /* NULL: of any revocation */
	size_t n, compared;
	json_t *out;
};

/* ---- How many ---- */

/* One that has no record is in the journal, and counts. */
static bool is_meant(struct node *n, struct question *q, const uint8_t *serial)
{
	struct ca_record record;

	if (q->commands == NULL || q->compared++ >= COMPARED_MAX ||
	    ca_record_by_serial(n->ca, serial, &record, NULL) != E_OK)
		return true;
	for (size_t i = 0; i < q->n; i++)
		if (q->commands[i].kind == CA_ADMIN_REVOKE &&
		    revoker_names(n->ca, &q->commands[i].u.revoke, record.index,
			NULL) != E_NOTFOUND)
			return true;
	return false;
}

static enum code count(struct node *n, struct question *q,
    const struct ca_crl *c, uint64_t *out, struct err *e)
{
	struct crl_rows rows;
	enum code rc = lacking_rows(n, c, &rows, e);

	*out = 0;
	for (size_t i = 0; i < rows.n; i++)
		*out += is_meant(n, q, rows.v[i].serial);
	free(rows.v);
	return rc;
}

/* NULL if its CRL does not matter: the root's lists a revoked issuer. */
static const struct ca_issuer *issuer_of(
    const struct node *n, const struct ca_crl *c)
{
	const struct ca_issuer *is = ca_view_issuer(n->view, c->issuer);

	return is != NULL && c->number != 0 &&
		       ca_crl_goes_on(is, own_clock_steady_ms(n) / 1000)
		   ? is
		   : NULL;
}

/* ---- Why ---- */

static bool has_quorum(const struct node *n)
{
	return n->leader != 0 && n->offline.since_ms == 0 && !node_is_stuck(n);
}

/* Why this node does not sign that issuer's CRL; or empty. */
static const char *own_fault(const struct node *n, const struct ca_issuer *is)
{
	if (!has_quorum(n) && offline_crls_are_own(n, is))
		return n->offline.enforcement.why;
	if (is->node != n->id)
		return "";
	return n->offline.lost[0] != '\0'
		   ? "its node's journal is damaged, so revoke the issuer "
		     "(quorate issuer revoke)"
		   : n->clock.off;
}

static bool hsm_failed(struct node *n, uint64_t id)
{
	const struct peer *p = peers_find(n, id);

	return id == n->id ? n->hsm.failed : p != NULL && p->hsm_failed;
}

/* Has the HSM failed at every node that could sign that issuer's CRL? */
static bool awaits_hsm(struct node *n, const struct ca_issuer *is)
{
	bool some = false;

	if (!ca_is_shared(is))
		return hsm_failed(n, is->node);
	for (size_t i = 0; i < n->view->nodes_n; i++) {
		if (!ca_shared_holds(n->view, is, n->view->nodes[i].id))
			continue;
		if (!hsm_failed(n, n->view->nodes[i].id))
			return false;
		some = true;
	}
	return some && ca_custody_of(n->view, is)->hsm;
}

static bool is_pending(struct node *n, const struct ca_issuer *is)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);

	return has_quorum(n) && crl_signer_heard(n, is) && !awaits_hsm(n, is) &&
	       own_fault(n, is)[0] == '\0' &&
	       (owner == NULL || !owner->removed);
}

static const char *cause(struct node *n, const struct ca_issuer *is)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);

	if (is_pending(n, is))
		return "its next CRL is being signed";
	if (owner != NULL && owner->removed)
		return "its node was removed, so revoke the issuer (quorate "
		       "issuer revoke)";
	if (own_fault(n, is)[0] != '\0')
		return own_fault(n, is);
	if (peers_is_stuck(n, is->node))
		return "its node has a full disk or has stopped serving, so "
		       "repair that, or revoke the issuer (quorate issuer "
		       "revoke)";
	if (awaits_hsm(n, is))
		return "its HSM is unavailable, so restore that, or revoke the "
		       "issuer (quorate issuer revoke)";
	if (is->node == n->id || (owner == NULL && !has_quorum(n)))
		return "that CRL needs a quorum, so restore it";
	return has_quorum(n) ? "its node is not reachable, so bring that back, "
			       "or revoke the issuer (quorate issuer revoke)"
			     : "only its own node can sign that CRL, so bring "
			       "that back, or take the revocation there";
}

static void describe(struct node *n, const struct ca_issuer *is,
    uint64_t unlisted, char *out, size_t size)
{
	(void)snprintf(out, size,
	    "no CRL lists %llu revoked certificate%s of issuer %.*s: %s",
	    (unsigned long long)unlisted, unlisted == 1 ? "" : "s",
	    SPAN_ARG(is->name), cause(n, is));
}

/* ---- For monitoring ---- */

/* In a stream of revocations some are always pending, for a second each. */
static bool is_keeping_up(
    struct node *n, const struct ca_issuer *is, const struct ca_crl *c)
{
	return is_pending(n, is) &&
	       (c->this_s + CA_CRL_BACKDATE_S) * 1000 + ALARM_AFTER_MS >
		   clock_unix_ms();
}

void unlisted_check(struct node *n)
{
	struct unlisted_watch *w = &n->unlisted;
	uint64_t now_ms = clock_mono_ms(), all = 0;

	if (n->view == NULL || now_ms < w->next_ms)
		return;
	w->next_ms = now_ms + CHECK_MS;
	w->alarm[0] = '\0';
	for (size_t i = 0; i < n->view->crls_n; i++) {
		const struct ca_crl *c = &n->view->crls[i];
		const struct ca_issuer *is = issuer_of(n, c);
		struct err e = {0};
		uint64_t some;

		if (is == NULL || is_keeping_up(n, is, c))
			continue;
		if (count(n, &(struct question){0}, c, &some, &e) != E_OK) {
			(void)snprintf(w->alarm, sizeof(w->alarm),
			    "cannot check that the CRLs list every revocation: "
			    "%.200s",
			    e.text);
			return; /* the gauge keeps its value */
		}
		all += some;
		if (some > 0 && w->since_ms != 0 &&
		    (!is_pending(n, is) ||
			now_ms - w->since_ms >= ALARM_AFTER_MS))
			describe(n, is, some, w->alarm, sizeof(w->alarm));
	}
	if (all == 0 || w->since_ms == 0)
		w->since_ms = all == 0 ? 0 : now_ms;
	metric_set(M_revoked_unlisted, all);
}

/* ---- For one revocation ---- */

/* May its node have issued certificates that this one does not know? */
static bool is_open(struct node *n, const struct ca_issuer *is)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);
	uint64_t until_ms = ca_offline_until_ms(n->view, is->node);

	if (owner == NULL || owner->id == n->id || until_ms == 0)
		return false;
	if (!owner->removed)
		return !is_pending(n, is);
	return !removed_is_complete(n, owner->id) &&
	       own_clock_steady_ms(n) <
		   until_ms + n->view->policy.ttl_max_s * 1000;
}

static bool is_busy(struct node *n)
{
	return !publish_has_crls(n) ||
	       (has_quorum(n) && ca_revoking(n->ca, NULL) != E_NOTFOUND);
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

static void add_edition(json_t *o, const struct node *n, const struct ca_crl *c)
{
	struct ca_offline_crl held;
	bool holds = offline_crls_find(n, c->issuer, &held);
	uint8_t sum[SHA256_LEN];

	if (holds)
		sha256_of(sum, held.tbs);
	json_set(o, "number", json_u64(holds ? held.facts.number : c->number));
	json_set(o, "sha256", json_hex(holds ? sum : c->sha256, SHA256_LEN));
	json_set(o, "logged", json_boolean(!holds));
}

static enum code add_issuer(struct node *n, struct question *q,
    const struct ca_crl *c, json_t *rows, struct err *e)
{
	const struct ca_issuer *is = issuer_of(n, c);
	char why[sizeof(n->unlisted.alarm)];
	uint64_t some;
	json_t *o;
	enum code rc = is == NULL ? E_OK : count(n, q, c, &some, e);

	if (is == NULL || rc != E_OK)
		return rc;
	describe(n, is, some, why, sizeof(why));
	o = json_object();
	json_set(o, "issuer", json_hex(c->issuer, CA_KEY_ID_LEN));
	json_set(o, "name", json_span(is->name));
	json_set(
	    o, "node", ca_is_shared(is) ? json_null() : json_u64(is->node));
	add_edition(o, n, c);
	json_set(o, "unlisted", json_u64(some));
	json_set(o, "pending", json_boolean(some > 0 && is_pending(n, is)));
	json_set(o, "open", json_boolean(is_open(n, is)));
	json_set(o, "why", some > 0 ? json_span(span_str(why)) : json_null());
	return json_array_append_new(rows, o) != 0 || json_failed(o)
		   ? err_nomem(e)
		   : E_OK;
}

static enum code answer(struct node *n, void *arg, struct err *e)
{
	struct question *q = arg;
	json_t *rows;
	enum code rc = E_OK;

	if (n->view == NULL || n->ca == NULL)
		return err_set(
		    e, E_UNAVAILABLE, "this node has no replicated state yet");
	/* Without a preview, nothing in the journal would count. */
	if (n->offline.enforcement.due && n->offline.enforcement.why[0] != '\0')
		return err_set(
		    e, E_UNAVAILABLE, "%s", n->offline.enforcement.why);
	rows = json_array();
	for (size_t i = 0; i < n->view->crls_n && rc == E_OK; i++)
		rc = add_issuer(n, q, &n->view->crls[i], rows, e);
	json_set(q->out, "id", json_u64(n->id));
	json_set(q->out, "cluster", json_string(n->datadir.config.cluster));
	json_set(q->out, "applied", json_u64(ca_applied(n->ca)));
	json_set(q->out, "quorum", json_boolean(has_quorum(n)));
	json_set(q->out, "linked", json_boolean(hears_issuing_nodes(n)));
	json_set(q->out, "busy", json_boolean(is_busy(n)));
	json_set(q->out, "stands_by", json_boolean(publish_stands_by(n)));
	json_set(q->out, "merging",
	    json_boolean(has_quorum(n) && offline_waiting(n) > 0));
	json_set(q->out, "issuers", rows);
	json_set(q->out, "not_publishing", not_publishing(n));
	return rc;
}

enum code unlisted_report(void *ctx, const struct ca_admin *commands, size_t n,
    json_t *out, struct err *e)
{
	return inbox_call(ctx, answer,
	    &(struct question){.commands = commands, .n = n, .out = out}, e);
}
