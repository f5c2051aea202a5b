#include "node/observe/unlisted.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/metrics.h"
#include "base/shown.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"
#include "ca/query/search.h"
#include "node/core/node.h"
#include "node/offline/lacking.h"

#define REVOKE_ISSUER                                                          \
	"revoke the issuer (quorate issuer revoke NAME --dry-run shows the "   \
	"cost)"
#define CHECK_MS 2000
#define ALARM_AFTER_MS 30000
/* The loop compares no more with a revocation, and counts the rest. */
#define COMPARED_MAX CA_CRL_ENTRIES_MAX

/* ---- How many ---- */

/* One that has no record is in the journal, and counts. */
static bool is_meant(
    struct node *n, struct unlisted_filter *q, const uint8_t *serial)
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

enum code unlisted_count(struct node *n, struct unlisted_filter *q,
    const struct ca_crl *c, uint64_t *out, struct err *e)
{
	struct crl_rows rows;
	enum code rc = lacking_rows(n, c, &rows, e);

	*out = ca_crl_is_full(c); /* which ones it omits is not known */
	for (size_t i = 0; i < rows.n; i++)
		*out += is_meant(n, q, rows.v[i].serial);
	free(rows.v);
	return rc;
}

const struct ca_issuer *unlisted_issuer_of(
    const struct node *n, const struct ca_crl *c)
{
	const struct ca_issuer *is = ca_view_issuer(n->view, c->issuer);

	return is != NULL && c->number != 0 &&
		       ca_crl_goes_on(is, own_clock_steady_ms(n) / 1000)
		   ? is
		   : NULL;
}

/* ---- Why ---- */

bool unlisted_has_quorum(const struct node *n)
{
	return n->leader != 0 && n->offline.since_ms == 0 && !node_is_stuck(n);
}

/* Why this node will not sign or publish a complete CRL; or empty. */
static const char *own_fault(const struct node *n, const struct ca_issuer *is)
{
	const struct ca_crl *c = ca_view_crl(n->view, is->key_id);

	if (c != NULL && ca_crl_is_full(c))
		return "that CRL is full, so " REVOKE_ISSUER;
	if (c != NULL && n->clock.off[0] != '\0' &&
	    offline_crls_publishes_older(n, c))
		return "this node cannot log the last CRL of a lost node until "
		       "its clock is right";
	if (!unlisted_has_quorum(n) && offline_crls_are_own(n, is))
		return n->offline.enforcement.why;
	if (is->node != n->id)
		return "";
	return n->offline.lost[0] != '\0'
		   ? "its node's journal is damaged, so " REVOKE_ISSUER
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

bool unlisted_is_pending(struct node *n, const struct ca_issuer *is)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);

	return unlisted_has_quorum(n) && crl_signer_heard(n, is) &&
	       !awaits_hsm(n, is) && own_fault(n, is)[0] == '\0' &&
	       (owner == NULL || !owner->removed);
}

static const char *cause(struct node *n, const struct ca_issuer *is)
{
	const struct ca_node *owner = ca_view_node(n->view, is->node);

	if (unlisted_is_pending(n, is))
		return "its next CRL is being signed";
	if (suspended_here(n, is))
		return "it is suspended, so only verifiers outside the mesh "
		       "accept them";
	if (owner != NULL && owner->removed)
		return "its node was removed, so wait until they expire, "
		       "or " REVOKE_ISSUER;
	if (own_fault(n, is)[0] != '\0')
		return own_fault(n, is);
	if (peers_is_stuck(n, is->node))
		return "its node has a full disk or has stopped serving, so "
		       "repair that, or " REVOKE_ISSUER;
	if (awaits_hsm(n, is))
		return "its HSM is unavailable, so restore that, "
		       "or " REVOKE_ISSUER;
	if (is->node == n->id || (owner == NULL && !unlisted_has_quorum(n)))
		return "that CRL needs a quorum, so restore it";
	return unlisted_has_quorum(n)
		   ? "its node is not reachable, so bring that back, "
		     "or " REVOKE_ISSUER
		   : "only its own node can sign that CRL, so bring "
		     "that back, or take the revocation there";
}

void unlisted_describe(struct node *n, const struct ca_issuer *is,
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
	return unlisted_is_pending(n, is) &&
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
		const struct ca_issuer *is = unlisted_issuer_of(n, c);
		struct err e = {0};
		uint64_t some;

		if (is == NULL || is_keeping_up(n, is, c))
			continue;
		if (unlisted_count(n, &(struct unlisted_filter){0}, c, &some,
			&e) != E_OK) {
			text_fit(w->alarm, sizeof(w->alarm),
			    "cannot check that the CRLs list every revocation: "
			    "%s",
			    e.text);
			return; /* the gauge keeps its value */
		}
		all += some;
		if (some > 0 && w->since_ms != 0 &&
		    (!unlisted_is_pending(n, is) ||
			now_ms - w->since_ms >= ALARM_AFTER_MS))
			unlisted_describe(
			    n, is, some, w->alarm, sizeof(w->alarm));
	}
	if (all == 0 || w->since_ms == 0)
		w->since_ms = all == 0 ? 0 : now_ms;
	metric_set(M_revoked_unlisted, all);
}
