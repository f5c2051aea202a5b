#include "node/offline/preview.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "ca/apply/offline_crl.h"
#include "ca/query/search.h"
#include "node/core/node.h"
#include "node/recovery/skip.h"

struct trial {
	struct node *n;
	uint64_t now_ms;
	struct merge_preview found;
	struct journaled *candidate; /* follows the journal; or NULL */
	struct ca_result *verdict;
	uint64_t issued_ms; /* the latest so far */
};

/* This node's signer made the signature, and the journal has a checksum. */
static bool leaf_is_ours(void *ctx, struct span raw, const struct ca_issue *i,
    const struct ca_issuer *issuer, struct buf *work)
{
	(void)ctx;
	(void)raw;
	(void)i;
	(void)issuer;
	(void)work;
	return true;
}

/* After a step back of the clock, the dates contradict the order of the
 * journal, and the merge cannot tell.  The order is right.  What that adds to
 * the CRL, the log then takes from there. */
static enum code keep_order(
    struct trial *t, struct ca *ca, const struct ca_entry *en, struct err *e)
{
	if (en->kind == CA_ADMIN)
		return t->issued_ms > en->offline_ms
			   ? ca_select_in_order(ca, &en->u.admin, e)
			   : E_OK;
	if (en->u.issue.offline_ms > t->issued_ms)
		t->issued_ms = en->u.issue.offline_ms;
	return E_OK;
}

static enum code apply_record(
    struct trial *t, struct ca *ca, struct journaled *r, struct err *e)
{
	struct ca_result result;
	enum code rc;

	if (r->entry.time_ms > t->now_ms)
		r->entry.time_ms = t->now_ms;
	rc = ca_apply(ca, ca_applied(ca) + 1, &r->entry, r->raw, &result, e);
	if (rc == E_OK && result.code == E_OK &&
	    t->n->view->level >= CA_LEVEL_1_2)
		rc = keep_order(t, ca, &r->entry, e);
	return rc;
}

static enum code apply_at(
    struct trial *t, struct ca *ca, size_t at, struct err *e)
{
	struct journaled *r;
	enum code rc = journaled_read(t->n->offline.journal, at, &r, e);

	if (rc == E_OK)
		rc = apply_record(t, ca, r, e);
	else if (rc == E_CORRUPT)
		rc = E_OK; /* the merge reports it */
	journaled_free(r);
	return rc;
}

/* All of it, because a logged revocation can cover a journaled certificate.
 * Lifts go first, as in the merge, and are then refused as repeats. */
static enum code apply_journal(struct trial *t, struct ca *ca, struct err *e)
{
	const struct offline_state *o = &t->n->offline;
	enum code rc = E_OK;

	for (size_t at = 0; rc == E_OK && offline_next_lift(t->n, at, &at);
	     at++)
		rc = apply_at(t, ca, at, e);
	for (size_t at = o->merged;
	     at < journal_count(o->journal) && rc == E_OK; at++)
		rc = apply_at(t, ca, at, e);
	return rc == E_OK ? ca_revoking_finish(ca, e) : rc;
}

static enum code collect(struct trial *t, const struct ca *ca, struct err *e)
{
	const struct ca_view *v = t->n->view;
	enum code rc = E_OK;

	t->found.made_ms = clock_unix_ms();
	t->found.index = ca_applied(t->n->ca);
	t->found.issuers = calloc(v->crls_n + 1, sizeof(*t->found.issuers));
	if (t->found.issuers == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < v->crls_n && rc == E_OK; i++) {
		const struct crl_rows had = preview_of(t->n, v->crls[i].issuer);
		struct previewed *p = &t->found.issuers[t->found.n++];

		memcpy(p->issuer, v->crls[i].issuer, CA_KEY_ID_LEN);
		rc = ca_revoked_alive(
		    ca, p->issuer, t->now_ms / 1000, &p->rows.v, &p->rows.n, e);
		for (size_t k = 0; k < p->rows.n; k++)
			t->found.added +=
			    crl_rows_find(&had, p->rows.v[k].serial) == NULL;
	}
	return rc;
}

static enum code judge(const struct trial *t, struct ca *ca, struct err *e)
{
	const struct ca_entry *en = &t->candidate->entry;

	return ca_may_revoke_late(
	    ca, t->n->id, en->offline_ms, &en->u.admin, t->verdict, e);
}

/* A selection's size includes the journal. */
static enum code apply_candidate(struct trial *t, struct ca *ca, struct err *e)
{
	enum code rc = judge(t, ca, e);

	if (rc == E_OK && t->verdict->code == E_OK)
		rc = apply_record(t, ca, t->candidate, e);
	return rc == E_OK ? ca_revoking_finish(ca, e) : rc;
}

static enum code try_merge(void *arg, struct err *e)
{
	struct trial *t = arg;
	struct ca_crypto crypto = t->n->crypto;
	struct ca *ca = NULL;
	enum code rc;

	crypto.leaf = leaf_is_ours;
	rc = ca_open(&ca, t->n->db, crypto, e);
	if (rc == E_OK)
		rc = apply_journal(t, ca, e);
	if (rc == E_OK && t->candidate != NULL)
		rc = apply_candidate(t, ca, e);
	if (rc == E_OK)
		rc = collect(t, ca, e);
	ca_close(ca);
	return rc;
}

static void release(struct merge_preview *p)
{
	for (size_t i = 0; i < p->n; i++)
		free(p->issuers[i].rows.v);
	free(p->issuers);
}

static void replace(
    struct node *n, struct merge_preview *p, struct merge_preview with)
{
	struct merge_preview old = *p;

	pthread_mutex_lock(&n->shared.lock);
	*p = with;
	pthread_mutex_unlock(&n->shared.lock);
	release(&old);
}

static enum code check_not_held(const struct node *n, struct err *e)
{
	return skip_held(n) ? err_set(e, E_UNAVAILABLE, "%s", n->diverged.why)
			    : E_OK;
}

enum code preview_update(struct node *n, struct err *e)
{
	struct trial t = {.n = n, .now_ms = own_clock_steady_ms(n)};
	enum code rc = check_not_held(n, e);

	if (rc != E_OK)
		return rc;
	skip_begin(n, SKIP_JOURNAL);
	rc = store_state_try(n->store, try_merge, &t, e);
	skip_end(n);
	if (rc == E_OK)
		replace(n, &n->offline.preview, t.found);
	else
		release(&t.found);
	return rc;
}

/* A crash here is not counted, because it does not recur at the next start. */
enum code preview_with(struct node *n, struct journaled *revocation,
    preview_keep_fn *keep, void *arg, struct err *e)
{
	struct ca_result verdict = {0};
	struct trial t = {.n = n,
	    .now_ms = own_clock_steady_ms(n),
	    .candidate = revocation,
	    .verdict = &verdict};
	enum code rc = check_not_held(n, e);

	if (rc == E_OK) /* a bad signature shall not cost a preview */
		rc = judge(&t, n->ca, e);
	if (rc == E_OK && verdict.code == E_OK)
		rc = store_state_try(n->store, try_merge, &t, e);
	if (rc == E_OK && verdict.code != E_OK)
		rc = err_set(e, verdict.code, "%s", verdict.why);
	if (rc == E_OK && (rc = keep(n, arg, e)) == E_OK)
		replace(n, &n->offline.preview, t.found);
	else
		release(&t.found);
	return rc;
}

void preview_clear(struct node *n)
{
	if (n->offline.preview.issuers != NULL)
		replace(n, &n->offline.preview, (struct merge_preview){0});
}

void preview_free(struct node *n)
{
	preview_clear(n);
	if (n->offline.listed.all.issuers != NULL)
		replace(n, &n->offline.listed.all, (struct merge_preview){0});
}

/* ---- What offline CRLs list ---- */

static bool is_logged_offline(const struct node *n, const struct ca_crl *c)
{
	return c->offline != 0 && c->frozen_next_s >= ca_time_ms(n->ca) / 1000;
}

static enum code add_listed(const struct node *n, const struct ca_crl *c,
    struct merge_preview *all, struct err *e)
{
	struct ca_offline_crl held;
	struct previewed *p = &all->issuers[all->n];
	bool holds = offline_crls_published(n, c->issuer, &held);

	if (!holds && !is_logged_offline(n, c))
		return E_OK;
	all->n++;
	memcpy(p->issuer, c->issuer, CA_KEY_ID_LEN);
	return holds ? ca_crl_add_entries(n->ca, held.tbs, &p->rows, e)
		     : ca_crl_add_signed(n->ca, c, &p->rows, e);
}

enum code preview_update_listed(struct node *n, struct err *e)
{
	const struct ca_view *v = n->view;
	struct offline_listed *l = &n->offline.listed;
	struct merge_preview all = {0};
	uint64_t indexes = 0;
	enum code rc = E_OK;

	for (size_t i = 0; i < v->crls_n; i++)
		if (is_logged_offline(n, &v->crls[i]))
			indexes = indexes * 1000003 + v->crls[i].signed_index;
	if (l->edition == n->offline.crls.edition && l->indexes == indexes)
		return E_OK;
	all.issuers = calloc(v->crls_n + 1, sizeof(*all.issuers));
	if (all.issuers == NULL)
		return err_nomem(e);
	for (size_t i = 0; i < v->crls_n && rc == E_OK; i++)
		rc = add_listed(n, &v->crls[i], &all, e);
	if (rc != E_OK) {
		release(&all);
		return rc;
	}
	replace(n, &l->all, all);
	l->edition = n->offline.crls.edition;
	l->indexes = indexes;
	return E_OK;
}

/* ---- Questions ---- */

struct crl_rows preview_of(
    const struct node *n, const uint8_t issuer[CA_KEY_ID_LEN])
{
	const struct merge_preview *p = &n->offline.preview;

	for (size_t i = 0; i < p->n; i++)
		if (memcmp(p->issuers[i].issuer, issuer, CA_KEY_ID_LEN) == 0)
			return p->issuers[i].rows;
	return (struct crl_rows){0};
}

void preview_lend(struct node *n, struct ca *ca)
{
	pthread_mutex_lock(&n->shared.lock);
	if (n->offline.preview.n + n->offline.listed.all.n > 0)
		search_add_journal(ca, preview_revokes, n);
	pthread_mutex_unlock(&n->shared.lock);
}

static const struct ca_revoked *find(
    const struct merge_preview *p, const uint8_t *issuer, const uint8_t *serial)
{
	const struct ca_revoked *row = NULL;

	for (size_t i = 0; i < p->n && row == NULL; i++)
		if (issuer == NULL ||
		    memcmp(p->issuers[i].issuer, issuer, CA_KEY_ID_LEN) == 0)
			row = crl_rows_find(&p->issuers[i].rows, serial);
	return row;
}

bool preview_revokes(void *ctx, const uint8_t *issuer,
    const uint8_t serial[CA_SERIAL_LEN], struct ca_revoked *out)
{
	struct node *n = ctx;
	const struct ca_revoked *row;

	pthread_mutex_lock(&n->shared.lock);
	row = find(&n->offline.preview, issuer, serial);
	if (row == NULL)
		row = find(&n->offline.listed.all, issuer, serial);
	if (row != NULL && out != NULL)
		*out = *row;
	pthread_mutex_unlock(&n->shared.lock);
	return row != NULL;
}
