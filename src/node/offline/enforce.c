#include "node/offline/enforce.h"

#include <stdio.h>
#include <stdlib.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "base/shown.h"
#include "ca/apply/restore.h"
#include "node/core/node.h"
#include "node/recovery/skip.h"

#define RETRY_MS 5000
#define PREVIEW_MS (3600 * 1000ULL) /* to forget expired certificates */

static uint64_t larger(uint64_t a, uint64_t b)
{
	return a > b ? a : b;
}

static enum code save_signed(struct node *n, struct err *e)
{
	struct buf *der = &n->offline.enforcement.unsaved;
	enum code rc =
	    der->len > 0 ? offline_crls_add(n, buf_span(der), e) : E_OK;

	if (rc == E_OK || rc == E_EXISTS || rc == E_DENIED || rc == E_NOTFOUND)
		buf_free(der);
	return rc == E_EXISTS ? E_OK : rc;
}

/* If none is held, the file may be lost.  So the first one skips the numbers
 * that the journal's earlier revocations can have used, well below the signer's
 * limit. */
static uint64_t next_number(const struct node *n, const struct ca_issuer *is,
    const struct ca_crl *logged, const struct ca_crl *held)
{
	uint64_t next = larger(ca_crl_last_number(logged), held->number) + 1;
	uint64_t skipped = held == logged ? 2 * offline_revocations(n) : 0;
	uint64_t limit = n->view->policy.key_copies
			     ? ca_crl_ceiling(is, logged)
			     : own_clock_steady_ms(n) / 1000 - is->not_before_s;

	return next + 2 * skipped < limit ? next + skipped : next;
}

/* It rises with the number, because OpenSSL prefers the newer of two CRLs, but
 * stays before that of the next CRL that the log makes. */
static uint64_t this_update_s(
    const struct node *n, const struct ca_crl *logged, uint64_t number)
{
	uint64_t most_s = own_clock_steady_ms(n) / 1000 - CA_CRL_BACKDATE_S - 1;
	uint64_t this_s =
	    logged->frozen_this_s + (number - logged->frozen_number);

	return larger(logged->frozen_this_s, this_s < most_s ? this_s : most_s);
}

/* The frozen CRL is the last that this node can have signed through the log.
 * Its dates come from a quorum, so a wrong clock cannot spoil this one. */
static enum code sign(struct node *n, const struct ca_issuer *is,
    const struct ca_crl *held, const struct crl_rows *rows, struct err *e)
{
	const struct ca_crl *logged = ca_view_crl(n->view, is->key_id);
	uint64_t number = next_number(n, is, logged, held);
	const struct signer_crl c = {.issuer = is->key_id,
	    .number = number,
	    .this_s = larger(this_update_s(n, logged, number), held->this_s),
	    .next_s = larger(
		logged->frozen_next_s, larger(logged->next_s, held->next_s)),
	    .rows = rows->v,
	    .n = rows->n};
	struct buf tbs = {0}, *der = &n->offline.enforcement.unsaved;
	uint8_t sig[CA_ANY_SIG_MAX], sum[SHA256_LEN];
	size_t sig_len = 0;
	enum code rc;

	if (n->view->policy.key_copies && !ca_is_shared(is) &&
	    number > ca_crl_ceiling(is, logged))
		return err_set(e, E_EXHAUSTED,
		    "its issuer has used up the CRL numbers that it may use "
		    "without a quorum");
	rc = pki_crl_tbs(
	    &tbs, is->cert, c.number, c.this_s, c.next_s, c.rows, c.n, e);
	if (rc == E_OK)
		rc = signer_sign_crl(n->signer, &c, sig, &sig_len, sum, e);
	if (rc == E_OK)
		rc = pki_crl_der(der, buf_span(&tbs), span_of(sig, sig_len), e);
	buf_free(&tbs);
	if (rc != E_OK)
		buf_free(der);
	return rc == E_OK ? save_signed(n, e) : rc;
}

static enum code may_sign(
    const struct node *n, const struct crl_rows *rows, struct err *e)
{
	if (n->diverged.why[0] != '\0')
		return err_set(e, E_CONFLICT, "%s", n->diverged.why);
	if (n->view->level < CA_LEVEL_1_2)
		return err_set(e, E_UNSUPPORTED,
		    "a CRL needs a quorum until the upgrade to 1.2 is "
		    "finalized");
	if (rows->n > CA_OFFLINE_CRL_ROWS_MAX)
		return err_set(e, E_EXHAUSTED,
		    "the CRL would have %zu entries, and one with more than %d "
		    "needs a quorum",
		    rows->n, CA_OFFLINE_CRL_ROWS_MAX);
	return E_OK;
}

/* The log can be ahead of a held CRL if this node's disk was rolled back, or it
 * has taken another node's log.  A new one then joins the two. */
static enum code update_crl(struct node *n, const struct ca_issuer *is,
    const struct ca_crl *logged, struct err *e)
{
	const struct crl_rows revoked = preview_of(n, is->key_id);
	struct ca_offline_crl held;
	struct crl_rows rows = {0};
	bool holds = offline_crls_published(n, is->key_id, &held);
	const struct ca_crl *last =
	    holds && held.facts.number > logged->number ? &held.facts : logged;
	enum code rc =
	    holds ? ca_crl_add_entries(n->ca, held.tbs, &rows, e) : E_OK;

	if (rc == E_OK)
		rc = ca_crl_add_signed(n->ca, logged, &rows, e);
	if (rc == E_OK && n->offline.since_ms != 0)
		rc = crl_rows_add(&rows, &revoked, e);
	if (rc == E_OK &&
	    (rows.n > last->entries || logged->this_s > last->this_s) &&
	    (rc = may_sign(n, &rows, e)) == E_OK)
		rc = sign(n, is, last, &rows, e);
	free(rows.v);
	return rc;
}

static enum code update_crls(struct node *n, struct err *e)
{
	uint64_t now_s = own_clock_steady_ms(n) / 1000;
	enum code rc = save_signed(n, e);

	for (size_t i = 0;
	     i < n->view->crls_n && n->offline.enforcement.unsaved.len == 0;
	     i++) {
		const struct ca_crl *c = &n->view->crls[i];
		const struct ca_issuer *is = ca_view_issuer(n->view, c->issuer);
		struct err why = {0};

		if (is != NULL && c->number != 0 && ca_crl_goes_on(is, now_s) &&
		    shared_key_signs(n, is) &&
		    update_crl(n, is, c, &why) != E_OK)
			rc = err_set(e, why.code, "%s", why.text);
	}
	return rc;
}

/* With a quorum, the preview only keeps the node from renewing what its
 * journal revokes. */
static bool needs_preview(const struct node *n)
{
	return n->offline.since_ms != 0 || offline_revocations(n) > 0;
}

void enforce_now(struct node *n)
{
	struct enforcement *f = &n->offline.enforcement;
	struct err e = {0};
	enum code rc =
	    f->due && needs_preview(n) ? preview_update(n, &e) : E_OK;

	f->due = rc != E_OK;
	if (rc == E_OK)
		rc = update_crls(n, &e);
	if (rc != E_OK && f->why[0] == '\0')
		log_event(EV_offline_crl_failed, "why=\"%s\"", e.text);
	/* Each attempt uses up the number that the log would give the next. */
	f->retry_ms = rc == E_OK || (rc == E_DENIED && n->offline.since_ms == 0)
			  ? 0
			  : clock_mono_ms() + RETRY_MS;
	text_fit(f->why, sizeof(f->why), "%s", rc == E_OK ? "" : e.text);
}

/* Also after the clock went back.  A node that is catching up will merge soon.
 */
static bool is_outdated(const struct node *n)
{
	const struct merge_preview *p = &n->offline.preview;

	return clock_unix_ms() - p->made_ms >= PREVIEW_MS ||
	       (n->leader == 0 && ca_applied(n->ca) != p->index);
}

void enforce_if_due(struct node *n)
{
	struct enforcement *f = &n->offline.enforcement;

	if (n->view == NULL || n->ca == NULL)
		return;
	f->due |= n->offline.since_ms != 0 && is_outdated(n);
	if (n->offline.since_ms == 0 && offline_waiting(n) == 0) {
		preview_clear(n);
		skip_forget_journal(n);
	}
	if (f->retry_ms != 0 ? clock_mono_ms() >= f->retry_ms : f->due)
		enforce_now(n);
	(void)preview_update_listed(n, NULL); /* a renewal reports a failure */
}
