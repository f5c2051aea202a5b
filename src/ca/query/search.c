/* search.c -- Walks the log backward for the certificates that match a search.
 *
 * The tables can only be read forward, so the walk takes windows of log
 * indexes, each below the last.  It reads a window forward and notes the
 * records that may match, judging by their rows alone.  Only those are decoded,
 * last first.  A window leaves out the blocks whose summary excludes a match.
 * A batch of imported certificates is large, and is a step of its own. */
#include "ca/query/search.h"

#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "ca/query/search_block.h"
#include "ca/internal.h"
#include "ca/state/long_lived.h"

#define WINDOW_MIN 128
#define WINDOW_MAX 4096
#define CLOCK_SLACK_S 3600      /* between a notBefore and the log's time */
#define REVOKED_BITS (1U << 20) /* a power of two */
#define REVOKED_READ_MAX 200000 /* with more rows, each is looked up */
#define REVOKED_PLACED_MAX 5000 /* with more rows, any block may have one */
#define REVOKED_BLOCK_BITS (1U << 16)

struct walking {
	struct search_walk *w;
	const struct search *q;
	/* What a row can answer of q, and a certificate made from a row. */
	struct search by_row;
	struct ca_issue partial;
	struct search by_block; /* q, with the expiry of by_row */
	struct ca_entry entry;
	struct buf identity; /* not empty: its index is used */
	/* Issued certificates can match only in [first, end), and below `dense`
	 * only long-lived ones. */
	uint64_t first, dense, end;
	uint64_t window;
	uint64_t batch;      /* the newest import that is not done; 0: none */
	bool issuer_revoked; /* any */
	uint8_t *revoked;    /* a bit for each revoked serial; may be NULL */
	size_t revoked_n;
	/* If `placed`, a bit for each block with a revoked serial. */
	uint8_t revoked_blocks[REVOKED_BLOCK_BITS / 8];
	bool placed;
	uint64_t window_end, noted[WINDOW_MAX];
	size_t noted_n;
	struct imported *certs; /* of one batch */
	size_t certs_n, certs_cap;
};

/* ---- Listed entries ---- */

enum code search_listed_from(const struct ca *ca, enum ca_table t,
    uint64_t from, uint64_t *index, struct err *e)
{
	struct span key, val;
	uint8_t at[8];
	enum code rc = ca->db.ops->seek(
	    ca->db.ctx, t, number_key(at, from), false, &key, &val, e);

	*index = 0;
	if (rc == E_OK && key.len != sizeof(at))
		return err_set(e, E_CORRUPT, "a key of table %d", (int)t);
	if (rc == E_OK)
		*index = get_u64be(key.p);
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Bisects, after a look at the index just below: imports come in runs. */
enum code search_listed_before(const struct ca *ca, enum ca_table t,
    uint64_t before, uint64_t *index, struct err *e)
{
	uint64_t end =
	    before > ca->meta.applied ? ca->meta.applied + 1 : before;
	uint64_t from = end - 1, found;

	for (*index = 0; *index + 1 < end; from = *index + (end - *index) / 2) {
		enum code rc = search_listed_from(ca, t, from, &found, e);

		if (rc != E_OK)
			return rc;
		if (found != 0 && found < end)
			*index = found;
		else
			end = from;
	}
	return E_OK;
}

/* ---- Revoked serials ---- */

/* Serials are hashes. */
static uint32_t revoked_bit(const uint8_t *serial)
{
	return get_u32be(serial + 1) % REVOKED_BITS;
}

static enum code note_revoked(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct walking *g = arg;
	uint32_t bit;

	(void)t;
	(void)val;
	if (key.len != REVOKED_KEY_LEN)
		return err_set(e, E_CORRUPT, "a key of the revoked serials");
	bit = revoked_bit(key.p + CA_KEY_ID_LEN);
	g->revoked[bit / 8] |= (uint8_t)(1U << bit % 8);
	return ++g->revoked_n < REVOKED_READ_MAX ? E_OK : E_NOTFOUND;
}

static enum code place_revoked(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct walking *g = arg;
	struct record_row row;
	uint64_t bit;
	enum code rc = record_row_by_serial(
	    g->w->ca, span_of(key.p + CA_KEY_ID_LEN, CA_SERIAL_LEN), &row, e);

	(void)t;
	(void)val;
	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	bit = row.record.index / SEARCH_BLOCK_LEN % REVOKED_BLOCK_BITS;
	g->revoked_blocks[bit / 8] |= (uint8_t)(1U << bit % 8);
	return E_OK;
}

/* A lookup for each record would take longer than the rest of the walk. */
static enum code load_revoked(struct walking *g, struct err *e)
{
	const struct ca_view *v = g->w->view;
	enum code rc;

	for (size_t i = 0; i < v->issuers_n; i++)
		g->issuer_revoked |= v->issuers[i].state == CA_ISSUER_REVOKED;
	if ((g->revoked = calloc(1, REVOKED_BITS / 8)) == NULL)
		return err_nomem(e);
	rc = each_row(
	    g->w->ca->db, CA_T_REVOKED, SPAN_EMPTY, note_revoked, g, e);
	if (g->revoked_n == REVOKED_READ_MAX)
		memset(g->revoked, 0xff, REVOKED_BITS / 8);
	if (g->revoked_n == 0 && !g->issuer_revoked)
		g->end = 0;
	g->placed = rc == E_OK && g->revoked_n <= REVOKED_PLACED_MAX;
	return g->placed ? each_row(g->w->ca->db, CA_T_REVOKED, SPAN_EMPTY,
			       place_revoked, g, e)
			 : rc;
}

static bool block_may_be_revoked(
    const struct walking *g, uint64_t number, const struct search_block *b)
{
	const struct ca_view *v = g->w->view;
	uint64_t bit = number % REVOKED_BLOCK_BITS;
	struct search of = {
	    .select.issuers_n = 1, .expires_after_s = g->q->now_s};

	if ((g->revoked_blocks[bit / 8] & 1U << bit % 8) != 0)
		return true;
	for (size_t i = 0; i < v->issuers_n; i++) {
		if (v->issuers[i].state != CA_ISSUER_REVOKED)
			continue;
		memcpy(
		    of.select.issuers[0], v->issuers[i].key_id, CA_KEY_ID_LEN);
		if (b == NULL || search_block_may_match(b, &of))
			return true;
	}
	return false;
}

static bool may_be_revoked(
    const struct walking *g, const struct record_row *row)
{
	uint32_t bit = revoked_bit(row->serial.p);
	const struct ca_issuer *is;

	if ((g->revoked[bit / 8] & 1U << bit % 8) != 0)
		return true;
	if (!g->issuer_revoked || row->not_after_s < g->q->now_s)
		return false;
	is = ca_view_issuer(g->w->view, row->issuer.p);
	return is != NULL && is->state == CA_ISSUER_REVOKED;
}

/* ---- Where issued certificates can be ---- */

/* The filters that a row can answer.  A state implies a range of expiry. */
static void plan_rows(struct walking *g)
{
	const struct search *q = g->q;
	struct search *r = &g->by_row;

	*r = (struct search){.select = q->select,
	    .account = q->account,
	    .expires_after_s = q->expires_after_s,
	    .expires_before_s = q->expires_before_s};
	r->select.cluster = SPAN_EMPTY;
	r->select.since_ms = 0;
	if (q->state == CERT_VALID && r->expires_after_s < q->now_s)
		r->expires_after_s = q->now_s;
	if (q->state == CERT_EXPIRED &&
	    (r->expires_before_s == 0 || r->expires_before_s > q->now_s))
		r->expires_before_s = q->now_s;
	g->by_block = *q;
	g->by_block.expires_after_s = r->expires_after_s;
	g->by_block.expires_before_s = r->expires_before_s;
}

static enum code plan_identity(struct walking *g, struct err *e)
{
	const struct search *q = g->q;

	if (q->identity.len > 0)
		buf_add_span(&g->identity, q->identity);
	else if (q->select.ns.len > 0 && q->account.len > 0 &&
		 spiffe_format(&g->identity, g->w->view->trust_domain,
		     q->select.ns, q->account, NULL) == E_INVAL)
		g->end = 0;
	return buf_check(&g->identity, e);
}

/* Records' times only grow.  A certificate that was issued offline is older
 * than its record. */
static enum code plan_range(struct walking *g, struct err *e)
{
	const uint64_t life_s = CA_LEAF_LIFE_MAX_S + CLOCK_SLACK_S;
	const struct ca *ca = g->w->ca;
	uint64_t alive_s = g->by_row.expires_after_s;
	uint64_t until_ms = g->q->until_ms;
	enum code rc = index_since(ca, g->q->select.since_ms, &g->first, e);

	if (g->first <= ca->pruned + 1)
		g->first = 1;
	if (alive_s > CA_TIME_MAX_MS / 1000)
		alive_s = CA_TIME_MAX_MS / 1000;
	if (rc == E_OK)
		rc = index_since(ca,
		    alive_s > life_s ? (alive_s - life_s) * 1000 : 0, &g->dense,
		    e);
	g->end = ca->meta.applied + 1;
	if (rc != E_OK || until_ms == 0 || until_ms > CA_TIME_MAX_MS)
		return rc;
	if (until_ms < g->w->view->merged_ms)
		until_ms = g->w->view->merged_ms;
	return index_since(ca, until_ms + 1, &g->end, e);
}

static enum code plan(struct walking *g, struct err *e)
{
	enum code rc;

	if (g->w->issued == NULL ||
	    g->q->source.len + g->q->issuer_name.len > 0)
		return E_OK;
	plan_rows(g);
	if ((rc = plan_range(g, e)) == E_OK)
		rc = plan_identity(g, e);
	return rc == E_OK && g->q->state == CERT_REVOKED &&
		       g->w->ca->journal_revokes == NULL
		   ? load_revoked(g, e)
		   : rc;
}

/* ---- A window of issued certificates ---- */

static void note_row(struct walking *g, const struct record_row *row)
{
	struct ca_issue *i = &g->partial;

	if (row->serial.len == 0 ||
	    (g->revoked != NULL && !may_be_revoked(g, row)))
		return;
	memcpy(i->issuer, row->issuer.p, CA_KEY_ID_LEN);
	i->uri = row->identity;
	i->profile_name = row->profile;
	i->not_after_s = row->not_after_s;
	if (search_matches(&g->by_row, i, 0) &&
	    search_may_match(g->q, row->record.raw))
		g->noted[g->noted_n++] = row->record.index;
}

static enum code scan_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct walking *g = arg;
	struct record_row row;
	enum code rc;

	(void)t;
	if (key.len != 8)
		return err_set(e, E_CORRUPT, "a record's key is not an index");
	if (get_u64be(key.p) >= g->window_end)
		return E_NOTFOUND;
	if ((rc = row_record_read(val, get_u64be(key.p), &row, e)) == E_OK)
		note_row(g, &row);
	return rc;
}

/* By the identity's index, or else by that of long-lived certificates. */
static enum code note_indexed(struct walking *g, uint64_t from, struct err *e)
{
	struct span identity = buf_span(&g->identity);
	uint8_t hash[SHA256_LEN];
	struct record_row row;
	enum code rc;

	sha256_of(hash, identity);
	for (;; from = row.record.index + 1) {
		rc = identity.len > 0
			 ? index_next(
			       g->w->ca, CA_T_IDENTITY, hash, from, &row, e)
			 : long_lived_next(g->w->ca, SPAN_EMPTY, from, &row, e);
		if (rc != E_OK || row.record.index >= g->window_end)
			return rc == E_NOTFOUND ? E_OK : rc;
		if (identity.len == 0 || span_eq(identity, row.identity))
			note_row(g, &row);
	}
}

enum code search_decode(const struct ca *ca, const struct ca_record *record,
    struct ca_entry *out, struct wire_memory **mem, struct err *e)
{
	enum code rc = ca->crypto.decode(record->raw, out, mem, e);

	if (rc == E_INVAL || (rc == E_OK && out->kind != CA_ISSUE))
		return err_set(e, E_CORRUPT, "record %llu is not a certificate",
		    (unsigned long long)record->index);
	return rc;
}

static enum code offer_issued(struct walking *g, uint64_t index, struct err *e)
{
	struct search_walk *w = g->w;
	const struct ca_issue *i = &g->entry.u.issue;
	struct wire_memory *mem = NULL;
	struct issued_status status;
	struct ca_record record;
	enum code rc = ca_record_get(w->ca, index, &record, e);

	if (rc == E_OK)
		rc = search_decode(w->ca, &record, &g->entry, &mem, e);
	w->cursor = search_position(index);
	if (rc == E_OK && search_matches(g->q, i, record.time_ms) &&
	    (rc = search_status(w->ca, w->view, i, g->q->now_s, &status, e)) ==
		E_OK &&
	    search_wants(g->q, status.state))
		rc = w->issued(w->arg, &record, i, &status, e);
	w->ca->crypto.release(mem);
	return rc;
}

/* May the block that has the index before `end` have a match? */
static bool block_may_match(const struct walking *g, uint64_t end)
{
	uint64_t number = (end - 1) / SEARCH_BLOCK_LEN;
	const struct search_block *b =
	    g->w->block == NULL ? NULL : g->w->block(g->w->blocks, number);

	return (b == NULL || search_block_may_match(b, &g->by_block)) &&
	       (!g->placed || block_may_be_revoked(g, number, b));
}

/* Back from `end` over blocks with that verdict, but not below `least`. */
static uint64_t back_over(
    const struct walking *g, uint64_t least, uint64_t end, bool may_match)
{
	while (end > least && block_may_match(g, end) == may_match)
		end = (end - 1) / SEARCH_BLOCK_LEN * SEARCH_BLOCK_LEN;
	return end < least ? least : end;
}

/* A window that ends at `end` or earlier, and begins at `least` or later. */
static enum code step_issued(
    struct walking *g, uint64_t least, uint64_t end, struct err *e)
{
	struct search_walk *w = g->w;
	uint64_t from;
	uint8_t key[8];
	enum code rc;

	end = back_over(g, least, end, false);
	from = end - least > g->window ? end - g->window : least;
	from = back_over(g, from, end, true);
	if (from < g->dense && end > g->dense)
		from = g->dense;
	g->window = g->window < WINDOW_MAX ? 2 * g->window : WINDOW_MAX;
	g->window_end = end;
	g->noted_n = 0;
	rc = g->identity.len > 0 || from < g->dense
		 ? note_indexed(g, from, e)
		 : each_row(w->ca->db, CA_T_RECORD, number_key(key, from),
		       scan_row, g, e);
	while (rc == E_OK && g->noted_n > 0) {
		rc = offer_issued(g, g->noted[--g->noted_n], e);
		if (rc == E_OK && g->noted_n > 0 && w->must_stop(w->arg))
			rc = E_EXHAUSTED;
	}
	if (rc == E_OK)
		w->cursor = search_position(from);
	return rc;
}

/* ---- A batch of imported certificates ---- */

static enum code note_imported(
    void *arg, const struct imported *cert, struct err *e)
{
	struct walking *g = arg;
	struct imported *all;

	if (cert->position >= g->w->cursor ||
	    !search_matches_imported(g->q, g->w->view->trust_domain, cert))
		return E_OK;
	all = list_grow(g->certs, g->certs_n, &g->certs_cap, sizeof(*all));
	if (all == NULL)
		return err_nomem(e);
	g->certs = all;
	all[g->certs_n++] = *cert;
	return E_OK;
}

static enum code offer_imported(
    struct walking *g, const struct imported *cert, struct err *e)
{
	struct search_walk *w = g->w;
	struct imported_status status;
	bool first;
	enum code rc = imported_status(w->ca, &cert->item, &status, e);

	w->cursor = cert->position;
	if (rc != E_OK || !search_wants(g->q, search_imported_state(&cert->item,
						  &status, g->q->now_s)))
		return rc;
	rc = imported_is_first(w->ca, cert, &first, e);
	return rc == E_OK && first ? w->imported(w->arg, cert, &status, e) : rc;
}

static enum code step_batch(struct walking *g, struct err *e)
{
	struct search_walk *w = g->w;
	uint64_t at = search_position(g->batch);
	enum code rc = E_OK;

	g->certs_n = 0;
	if (w->imported != NULL)
		rc = imported_next_batch(w->ca, &at, note_imported, g, e);
	while (rc == E_OK && g->certs_n > 0) {
		rc = offer_imported(g, &g->certs[--g->certs_n], e);
		if (rc == E_OK && g->certs_n > 0 && w->must_stop(w->arg))
			rc = E_EXHAUSTED;
	}
	if (rc != E_OK)
		return rc;
	w->cursor = search_position(g->batch);
	return search_listed_before(w->ca, CA_T_IMPORT, g->batch, &g->batch, e);
}

/* ---- The walk ---- */

/* One more than the highest index that has a position below the cursor. */
static uint64_t cursor_end(uint64_t cursor)
{
	return cursor == 0 ? 0 : ((cursor - 1) >> IMPORTED_OFFSET_BITS) + 1;
}

static enum code walk(struct walking *g, struct err *e)
{
	struct search_walk *w = g->w;
	enum code rc = search_listed_before(
	    w->ca, CA_T_IMPORT, cursor_end(w->cursor), &g->batch, e);

	for (bool begun = false; rc == E_OK; begun = true) {
		uint64_t least = g->batch < g->first ? g->first : g->batch + 1;
		uint64_t end = cursor_end(w->cursor);

		if (end > g->end)
			end = g->end;
		if (end <= g->first && (g->batch == 0 || w->imported == NULL))
			break;
		if (begun && w->must_stop(w->arg))
			return E_EXHAUSTED;
		rc = least < end ? step_issued(g, least, end, e)
				 : step_batch(g, e);
	}
	return rc;
}

enum code search_run(struct search_walk *w, struct err *e)
{
	struct walking *g = calloc(1, sizeof(*g));
	enum code rc;

	if (g == NULL)
		return err_nomem(e);
	g->w = w;
	g->q = w->query;
	g->window = WINDOW_MIN;
	if ((rc = plan(g, e)) == E_OK)
		rc = walk(g, e);
	buf_free(&g->identity);
	free(g->revoked);
	free(g->certs);
	free(g);
	return rc;
}
