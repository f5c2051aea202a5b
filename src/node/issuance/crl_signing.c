/* crl_signing.c -- CRLs by the clock: the leader has the content of each
 * issuer's next one fixed in the log, and the issuer's own node has it signed.
 * Every holder of a shared issuer signs, so that none has to be waited for. */
#include "node/core/node.h"
#include "ca/apply/restore.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/crl_signing.h"
#include "node/issuance/publish.h"
#include "node/raft/ordered.h"
#include "node/raft/proposals.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/descent.h"
#include "ca/apply/shared.h"

#define YOUNG_REFRESH_S 60
#define REFRESH_S 3600    /* though nothing was revoked */
#define UNSIGNED_MS 10000 /* then it is frozen anew */
#define PROPOSED_AGAIN_MS 2000

/* ---- The leader ---- */

static bool node_heard(struct node *n, uint64_t id)
{
	return peers_is_heard(n, id) && !peers_is_stuck(n, id);
}

bool crl_signer_heard(struct node *n, const struct ca_issuer *is)
{
	for (size_t i = 0; i < n->view->nodes_n; i++)
		if (ca_shared_holds(n->view, is, n->view->nodes[i].id) &&
		    node_heard(n, n->view->nodes[i].id))
			return true;
	return node_heard(n, is->node);
}

/* A node's offline window counts from its last CRL, so a short one needs more.
 */
static uint64_t refresh_ms(const struct ca_policy *p)
{
	uint64_t part_s = p->offline_window_s / 4;

	return (part_s != 0 && part_s < REFRESH_S ? part_s : REFRESH_S) * 1000;
}

/* With key copies, a young issuer has few numbers for offline CRLs, and each
 * new CRL at this interval doubles them. */
static uint64_t next_refresh_ms(const struct ca_policy *p,
    const struct ca_issuer *is, const struct ca_crl *c)
{
	uint64_t young_s = ca_crl_ceiling(is, c);

	if (young_s < YOUNG_REFRESH_S)
		young_s = YOUNG_REFRESH_S;
	return c->frozen_ms + (p->key_copies && !ca_is_shared(is) &&
					  young_s * 1000 < refresh_ms(p)
				      ? young_s * 1000
				      : refresh_ms(p));
}

/* A recovery removes nodes, which may have served CRLs that this log lacks.  A
 * new one has a higher number than those (ca_crl_next_number). */
static bool may_be_behind(
    struct node *n, const struct ca_issuer *is, const struct ca_crl *c)
{
	if (n->view->level < CA_LEVEL_1_2 || !ca_is_shared(is))
		return false;
	for (size_t i = 0; i < n->removed.nodes_n; i++)
		if (n->removed.nodes[i].index > c->frozen_index)
			return crl_signer_heard(n, is);
	return false;
}

static bool wants_statements(const struct ca_view *v, const struct ca_admin *c,
    const struct order_query *q)
{
	struct ca_select ended;

	(void)q;
	return c->kind == CA_ADMIN_REVOKE || c->kind == CA_ADMIN_LIFT_BLOCK ||
	       (v->level >= CA_LEVEL_1_4 && descent_select(&ended, v, c, 1));
}

/* With a new CRL, its node states that its journal hides nothing from what was
 * ordered until then. */
static bool owes_statement(const struct node *n, const struct ca_crl *c)
{
	uint64_t upto = windows_complete_upto(n, c);
	const struct order_query q = {
	    .after = upto > c->frozen_index ? upto : c->frozen_index,
	    .matches = wants_statements};

	return ordered_any(n, &q);
}

static bool due(struct node *n, const struct ca_issuer *is,
    const struct ca_crl *c, uint64_t now_ms)
{
	if (!ca_crl_goes_on(is, now_ms / 1000))
		return false;
	if (c == NULL || c->frozen_number == 0)
		return !ca_is_shared(is) || crl_signer_heard(n, is);
	if (c->dirty_index > c->frozen_index ||
	    removed_awaits_crl(n, is->node) > c->frozen_index ||
	    may_be_behind(n, is, c))
		return now_ms >= ca_crl_next_ms(c);
	if (c->number != c->frozen_number)
		return now_ms >= c->frozen_ms + UNSIGNED_MS &&
		       crl_signer_heard(n, is);
	if (owes_statement(n, c))
		return now_ms >= ca_crl_next_ms(c);
	return now_ms >= next_refresh_ms(&n->view->policy, is, c);
}

static enum code propose_freeze(struct node *n, const struct ca_issuer *is,
    const struct ca_crl *c, uint64_t now_ms, struct err *e)
{
	struct ca_freeze_crl f = {.number = 1,
	    .this_s = now_ms / 1000 - CA_CRL_BACKDATE_S,
	    .next_s = now_ms / 1000 + CA_CRL_LIFE_S};
	struct buf entry = {0};
	enum code rc;

	memcpy(f.issuer, is->key_id, CA_KEY_ID_LEN);
	if (c != NULL) {
		f.number = ca_crl_next_number(
		    n->view, is, ca_crl_last_number(c), now_ms / 1000);
		if (f.this_s < c->frozen_this_s)
			f.this_s = c->frozen_this_s;
	}
	rc = wire_freeze_encode(&entry, now_ms, n->id, &f, e);
	if (rc == E_OK)
		rc = proposals_propose(n, &entry, e);
	buf_free(&entry);
	return rc;
}

void crl_freeze_due(struct node *n)
{
	uint64_t now_ms = clock_unix_ms(), mono = clock_mono_ms();
	struct err e = {0};

	if (n->role != RAFT_LEADER || n->view == NULL ||
	    n->diverged.why[0] != '\0' || n->clock.off[0] != '\0')
		return;
	for (size_t i = 0; i < n->view->issuers_n; i++) {
		const struct ca_issuer *is = &n->view->issuers[i];
		const struct ca_crl *c = ca_view_crl(n->view, is->key_id);
		uint64_t number = c == NULL ? 1 : c->frozen_number + 1;
		struct crl_proposed *last =
		    &n->crls.proposed[i % NODE_CRL_PROPOSED];

		if (!due(n, is, c, now_ms) ||
		    (memcmp(last->issuer, is->key_id, CA_KEY_ID_LEN) == 0 &&
			last->number == number &&
			mono < last->at_ms + PROPOSED_AGAIN_MS))
			continue;
		if (propose_freeze(n, is, c, now_ms, &e) != E_OK) {
			log_event(EV_crl_freeze_failed, "why=\"%s\"", e.text);
			return;
		}
		memcpy(last->issuer, is->key_id, CA_KEY_ID_LEN);
		last->number = number;
		last->at_ms = mono;
	}
}

/* ---- The issuer's node ---- */

static enum code sign(struct node *n, const struct ca_freeze_crl *f,
    struct ca_revoked *rows, size_t rows_n, struct err *e)
{
	const struct signer_crl c = {.issuer = f->issuer,
	    .number = f->number,
	    .this_s = f->this_s,
	    .next_s = f->next_s,
	    .rows = rows,
	    .n = rows_n};
	struct ca_sign_crl s = {.number = f->number};
	uint8_t sig[CA_ANY_SIG_MAX];
	size_t sig_len = 0;
	struct buf entry = {0};
	enum code rc =
	    signer_sign_crl(n->signer, &c, sig, &sig_len, s.tbs_sha256, e);

	if (rc != E_OK)
		return rc;
	memcpy(s.issuer, f->issuer, CA_KEY_ID_LEN);
	s.signature = span_of(sig, sig_len);
	rc = wire_sign_crl_encode(&entry, clock_unix_ms(), n->id, &s, e);
	if (rc == E_OK)
		rc = proposals_propose(n, &entry, e);
	buf_free(&entry);
	return rc;
}

/* A CRL that the log refuses must not end the issuer's CRLs.  The leader
 * freezes another every UNSIGNED_MS, until one has a higher number. */
static enum code check_succeeds(struct node *n, const struct ca_freeze_crl *f,
    const struct crl_rows *rows, struct err *e)
{
	struct crl_rows listed = {0};
	struct ca_offline_crl held;
	bool keeps_all = true;
	enum code rc;

	if (!offline_crls_find(n, f->issuer, &held))
		return E_OK;
	if (!outbox_is_refused(n) || f->number <= held.facts.number)
		return err_set(e, E_CONFLICT,
		    "the log lacks a CRL that this node signed offline");
	rc = ca_crl_add_entries(n->ca, held.tbs, &listed, e);
	for (size_t i = 0; i < listed.n && keeps_all; i++)
		keeps_all = crl_rows_find(rows, listed.v[i].serial) != NULL;
	if (!keeps_all)
		offline_refuse(n, "it also refused the CRL that lists the "
				  "revoked certificates");
	free(listed.v);
	return rc;
}

void crl_frozen(struct node *n, const struct ca_freeze_crl *f)
{
	const struct ca_issuer *is =
	    n->view == NULL ? NULL : ca_view_issuer(n->view, f->issuer);
	struct crl_rows rows = {0};
	struct err e = {0};
	enum code rc;

	if (is == NULL || !shared_key_signs(n, is))
		return;
	if (n->clock.off[0] != '\0')
		rc = err_set(&e, E_CONFLICT, "%s", n->clock.off);
	/* With its own issuer, the signature would state that it has all. */
	else if (!ca_is_shared(is) && !outbox_is_empty(n))
		rc = err_set(&e, E_CONFLICT,
		    "the log lacks certificates or CRLs that this node signed "
		    "offline");
	else
		rc = ca_crl_rows(n->ca, f->issuer, &rows.v, &rows.n, &e);
	if (rc == E_OK)
		rc = check_succeeds(n, f, &rows, &e);
	if (rc == E_OK)
		rc = sign(n, f, rows.v, rows.n, &e);
	free(rows.v);
	/* A restart must not forget a policy or removal before the statement.
	 */
	if (rc == E_OK && ca_offline_window_s(n->view, n->id) != 0)
		n->next.commit_ms = clock_mono_ms();
	if (rc == E_UNAVAILABLE && !hsm_check(n))
		rc = E_CONFLICT; /* it is signed when the HSM is back */
	/* A conflict: at a start the log is gone through once more, or time is
	 * in doubt.  The leader has the next one made. */
	if (rc != E_OK)
		log_event(
		    rc == E_CONFLICT ? EV_crl_sign_skipped : EV_crl_sign_failed,
		    "number=%llu code=%s why=\"%s\"",
		    (unsigned long long)f->number, code_name(rc), e.text);
}

/* What was frozen before this node had a log is in the snapshot, the entry at
 * which it would have signed is not.  After a later revocation the content is
 * another one: then the leader freezes the next within a second.  The same
 * goes for what was frozen while this node merged its journal. */
void crl_sign_frozen(struct node *n)
{
	for (size_t i = 0; n->view != NULL && i < n->view->crls_n; i++) {
		const struct ca_crl *c = &n->view->crls[i];
		struct ca_freeze_crl f = {.number = c->frozen_number,
		    .this_s = c->frozen_this_s,
		    .next_s = c->frozen_next_s};

		memcpy(f.issuer, c->issuer, CA_KEY_ID_LEN);
		if (c->number != c->frozen_number &&
		    c->dirty_index <= c->frozen_index)
			crl_frozen(n, &f);
	}
}

/* ---- Who has which ---- */

size_t crl_published(struct node *n, struct span *out, size_t max)
{
	uint64_t upto = publish_upto(n), now_s = clock_unix_ms() / 1000;
	size_t k = 0;

	if (n->view == NULL)
		return 0;
	for (size_t i = 0; i < n->view->crls_n && k < max; i++)
		if (ca_crl_counts(n->view, &n->view->crls[i], now_s) &&
		    n->view->crls[i].signed_index <= upto)
			out[k++] =
			    span_of(n->view->crls[i].issuer, CA_KEY_ID_LEN);
	return k;
}

void crl_note_published(
    struct node *n, struct peer *p, const struct wire_status *s)
{
	const struct ca_issuer *mine = node_newest_issuer(n);

	for (size_t i = 0; mine != NULL && i < s->crl_published_n; i++)
		if (span_eq(s->crl_published[i],
			span_of(mine->key_id, CA_KEY_ID_LEN)))
			memcpy(p->has_crl, mine->key_id, CA_KEY_ID_LEN);
}
