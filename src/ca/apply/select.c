/* select.c -- certificates by what their records say: for lists, and for the
 * revocation of all of them at once. */
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "ca/apply/ancestors.h"
#include "ca/apply/cover.h"
#include "ca/apply/offline.h"
#include "ca/internal.h"
#include "ca/state/long_lived.h"

/* So many records an entry may have all nodes look at. */
#define LOOKED_MAX 200000
/* Level 8: a merge logs days of certificates at once, so the records up to the
 * last merge have a limit of their own.  They share it with expired ones, of
 * which a former policy or one postdated certificate brings in days too. */
#define BACKLOG_MAX 2000000

/* By the time that the certificate claims. */
static bool selects_until(const struct ca_select *s, const struct ca_issue *i,
    uint64_t time_ms, uint64_t until_ms)
{
	const struct cover c = {
	    .by = CA_REVOKE_MANY, .select = s, .until_ms = until_ms};
	struct cover_cert cert = cover_cert_of(
	    i, SPAN_EMPTY, i->offline_ms != 0 ? COVER_NEVER : time_ms);

	cert.exempt = false; /* a search lists those, too */
	return covers(&c, &cert);
}

bool ca_selects(
    const struct ca_select *s, const struct ca_issue *i, uint64_t time_ms)
{
	return selects_until(s, i, time_ms, COVER_NEVER);
}

enum code ca_record_prev(const struct ca *ca, struct span identity,
    uint64_t before, struct ca_record *out, struct err *e)
{
	uint64_t from, end = before, step = 1;
	struct ca_record one;
	enum code rc;

	/* Back in growing steps, until there is one from there to the end. */
	do {
		from = end > step + 1 ? end - step - 1 : 0;
		rc = ca_record_next(ca, identity, from, out, e);
		if (rc == E_OK && out->index >= end)
			rc = E_NOTFOUND;
		if (rc == E_NOTFOUND)
			end = from + 1;
		step *= 2;
	} while (rc == E_NOTFOUND && from > 0);
	/* Then the last one of those. */
	while (rc == E_OK && out->index + 1 < end) {
		uint64_t half = out->index + (end - out->index) / 2;

		rc = ca_record_next(ca, identity, half - 1, &one, e);
		if (rc == E_OK && one.index < end)
			*out = one;
		else if (rc == E_OK || rc == E_NOTFOUND)
			end = half;
		if (rc == E_NOTFOUND)
			rc = E_OK;
	}
	return rc;
}

struct among {
	const struct ca *ca;
	const uint8_t *from, *to;
	uint8_t *out;
	size_t n;
};

static enum code take_serial(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct among *a = arg;
	struct record_row row;
	enum code rc;

	(void)t;
	(void)val;
	if (key.len != INDEX_KEY_LEN)
		return err_set(e, E_CORRUPT, "a row of the serial table");
	if (memcmp(key.p, a->to, INDEX_OF_LEN) > 0)
		return E_NOTFOUND;
	rc = record_row_get(a->ca, get_u64be(key.p + INDEX_OF_LEN), &row, e);
	if (rc != E_OK || memcmp(row.serial.p, a->from, CA_SERIAL_LEN) < 0 ||
	    memcmp(row.serial.p, a->to, CA_SERIAL_LEN) > 0)
		return rc;
	if (a->n++ != 0)
		return err_set(e, E_CONFLICT,
		    "several serials match this prefix; give more digits");
	memcpy(a->out, row.serial.p, CA_SERIAL_LEN);
	return E_OK;
}

enum code ca_serial_among(const struct ca *ca,
    const uint8_t from[CA_SERIAL_LEN], const uint8_t to[CA_SERIAL_LEN],
    uint8_t out[CA_SERIAL_LEN], struct err *e)
{
	struct among a = {.ca = ca, .from = from, .to = to, .out = out};
	enum code rc = each_row(ca->db, CA_T_SERIAL,
	    span_of(from, INDEX_OF_LEN), take_serial, &a, e);

	if (rc == E_OK && a.n == 0)
		return err_set(e, E_NOTFOUND,
		    "no certificate in the log has a serial with this prefix");
	return rc;
}

/* ---- All that live ---- */

/* So long after a token may be renewed what it gave: whose issuer that was is
 * looked up among what has expired. */
#define RENEWED_S 86400

struct selecting {
	const struct ca *ca;
	const struct ca_select *select;
	struct ca_entry *entry;              /* scratch, for what no row has */
	uint64_t now_s, merged_ms;
	uint64_t reach_s; /* of the sweep, whose revocations must fit too */
	uint64_t from;    /* the index at which the full scan starts */
	uint64_t extra;   /* its first indexes, which no limit counts */
	uint64_t looked[2]; /* [1]: against BACKLOG_MAX */
	/* For those not revoked before: [1] on shared issuers' CRLs. */
	uint64_t room[2], fresh[2];
	bool has_late; /* a record may be newer than its certificate */
	/* Indexes of all that were taken, in order; and of those that live. */
	uint64_t *taken, *alive;
	size_t taken_n, taken_cap, alive_n, alive_cap;
};

static enum code add_index(
    uint64_t **list, size_t *n, size_t *cap, uint64_t index, struct err *e)
{
	uint64_t *grown = list_grow(*list, *n, cap, sizeof(**list));

	if (grown == NULL)
		return err_nomem(e);
	*list = grown;
	grown[(*n)++] = index;
	return E_OK;
}

static int by_index(const void *a, const void *b)
{
	uint64_t x = *(const uint64_t *)a, y = *(const uint64_t *)b;

	return x < y ? -1 : x > y;
}

/* Otherwise a renewal is selected whenever its parent is. */
static bool follows_renewals(const struct selecting *g)
{
	return g->select->issuers_n != 0 || g->ca->received_ms != 0;
}

/* Another issuer may have renewed what this one issued: it goes with it. */
static enum code renews_taken(const struct selecting *g,
    const struct record_row *row, bool *is, struct err *e)
{
	struct ca_record parent;
	enum code rc;

	if (*is || !follows_renewals(g) ||
	    row->parent.len != CA_SERIAL_LEN || g->taken_n == 0)
		return E_OK;
	rc = ca_record_by_serial(g->ca, row->parent.p, &parent, e);
	*is = rc == E_OK && bsearch(&parent.index, g->taken, g->taken_n,
				sizeof(*g->taken), by_index) != NULL;
	/* Below level 8, a short-lived one's pruned parent ends the scan. */
	if (rc == E_NOTFOUND &&
	    (row->long_lived || g->ca->meta.level >= CA_LEVEL_1_2))
		return E_OK;
	return rc;
}

static enum code selects_row(struct selecting *g,
    const struct record_row *row, bool *is, struct err *e)
{
	uint64_t until_ms = g->ca->received_ms;
	bool by_time =
	    g->has_late && (g->select->since_ms != 0 || until_ms != 0);
	struct ca_select all = *g->select, rest;
	struct ca_issue *i = &g->entry->u.issue;
	struct wire_memory *mem = NULL;
	enum code rc = ancestors_widen(g->ca, row, &all, &g->looked[1], e);

	if (rc != E_OK)
		return rc;
	rest = all;
	memcpy(i->issuer, row->issuer.p, CA_KEY_ID_LEN);
	i->uri = row->identity;
	i->profile_name = row->profile;
	i->offline_ms = 0;
	rest.cluster = SPAN_EMPTY;
	*is = ca_selects(&rest, i, row->record.time_ms);
	if (!*is || (g->select->cluster.len == 0 && !by_time))
		return E_OK;
	rc = g->ca->crypto.decode(row->record.raw, g->entry, &mem, e);
	/* A late revocation takes only what was issued before it arrived. */
	if (rc == E_OK)
		*is = selects_until(&all, i, row->record.time_ms,
		    until_ms != 0 ? until_ms : COVER_NEVER);
	g->ca->crypto.release(mem);
	return rc;
}

static bool is_extra(const struct selecting *g, uint64_t index)
{
	return index >= g->from && index < g->from + g->extra;
}

static enum code take_record(
    struct selecting *g, const struct record_row *row, struct err *e)
{
	struct ca_revoked had;
	enum code rc;
	const bool backlog =
	    row->record.time_ms < g->merged_ms ||
	    (g->ca->meta.level >= CA_LEVEL_1_2 && row->not_after_s < g->now_s);
	const unsigned most = backlog ? BACKLOG_MAX : LOOKED_MAX;
	bool is;

	if (row->serial.len == 0 || row->identity.len == 0)
		return E_OK;
	if (!is_extra(g, row->record.index) && g->looked[backlog]++ >= most)
		return err_set(e, E_CONFLICT,
		    "more than %u certificates were issued in that period",
		    most);
	if (row->not_after_s + g->reach_s < g->now_s &&
	    (g->reach_s != 0 || !follows_renewals(g)))
		return E_OK;
	if ((rc = selects_row(g, row, &is, e)) != E_OK ||
	    (rc = renews_taken(g, row, &is, e)) != E_OK || !is)
		return rc;
	rc = add_index(
	    &g->taken, &g->taken_n, &g->taken_cap, row->record.index, e);
	if (rc != E_OK || row->not_after_s < g->now_s)
		return rc;
	rc = ca_revoked_get(g->ca, row->issuer.p, row->serial.p, &had, e);
	if (rc != E_OK && rc != E_NOTFOUND)
		return rc;
	if (rc == E_NOTFOUND &&
	    g->fresh[row->long_lived]++ == g->room[row->long_lived])
		return err_set(e, E_CONFLICT,
		    "the CRLs have room for only %llu more certificates",
		    (unsigned long long)g->room[row->long_lived]);
	return add_index(
	    &g->alive, &g->alive_n, &g->alive_cap, row->record.index, e);
}

static enum code take_row(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct record_row row;
	enum code rc = row_record_read(val, get_u64be(key.p), &row, e);

	(void)t;
	return rc == E_OK ? take_record(arg, &row, e) : rc;
}

/* istiod's certificates can be older than all others that are unexpired. */
static enum code take_serving(struct selecting *g, struct err *e)
{
	struct record_row row;
	uint64_t from = 0;
	enum code rc;

	while ((rc = serving_next(g->ca, from, &row, e)) == E_OK &&
	       row.record.index < g->from) {
		if ((rc = take_record(g, &row, e)) != E_OK)
			return rc;
		from = row.record.index + 1;
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* So can long-lived ones. */
static enum code take_long_lived(struct selecting *g, struct err *e)
{
	struct record_row row;
	enum code rc = long_lived_first(
	    g->ca, SPAN_EMPTY, g->select->since_ms, g->reach_s, &row, e);

	while (rc == E_OK && row.record.index < g->from) {
		if (row.not_after_s + g->reach_s >= g->now_s &&
		    (rc = take_record(g, &row, e)) != E_OK)
			return rc;
		rc = long_lived_next(
		    g->ca, SPAN_EMPTY, row.record.index + 1, &row, e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Long-lived ones come first, because the search for a renewal's parent needs
 * g->taken in order.  Level 7 has them second, and can miss a renewal. */
static enum code take_older(struct selecting *g, struct err *e)
{
	const bool first = g->ca->meta.level >= CA_LEVEL_1_2;
	enum code rc = first ? take_long_lived(g, e) : E_OK;

	if (rc == E_OK)
		rc = take_serving(g, e);
	if (rc == E_OK && !first)
		rc = take_long_lived(g, e);
	if (g->taken_n > 0)
		qsort(g->taken, g->taken_n, sizeof(*g->taken), by_index);
	if (g->alive_n > 0)
		qsort(g->alive, g->alive_n, sizeof(*g->alive), by_index);
	return rc;
}

/* As many at once as for the mesh, if the fullest such CRL can take them. */
static uint64_t shared_room(const struct ca_view *v, uint64_t now_s)
{
	uint64_t room = CA_CRL_ENTRIES_MAX;

	for (size_t i = 0; i < v->crls_n; i++) {
		const struct ca_issuer *is =
		    ca_view_issuer(v, v->crls[i].issuer);
		uint64_t left = CA_CRL_ROWS_MAX - v->crls[i].frozen_entries;

		if (is != NULL && ca_is_shared(is) &&
		    ca_crl_goes_on(is, now_s) && left < room)
			room = left;
	}
	return room;
}

/* What Istio's ConfigMap has of every CRL, it has room for that much more. */
static enum code read_view(struct selecting *g, struct err *e)
{
	const struct ca *ca = g->ca;
	struct ca_view *v;
	uint64_t n = 0;
	enum code rc = ca_view_load(ca, &v, e);

	if (rc != E_OK)
		return rc;
	for (size_t i = 0; i < v->crls_n; i++)
		if (ca_crl_counts(v, &v->crls[i], ca->meta.time_ms / 1000))
			n += v->crls[i].frozen_entries;
	g->room[0] = n < CA_CRL_ENTRIES_MAX ? CA_CRL_ENTRIES_MAX - n : 0;
	g->room[1] = shared_room(v, g->now_s);
	if (v->level >= CA_LEVEL_1_2 && v->merged_ms != 0)
		g->merged_ms = v->merged_ms + 1;
	g->has_late = offline_was_allowed(&v->policy);
	g->reach_s = sweep_reach_s(v, g->select, ca->meta.time_ms);
	ca_view_unref(v);
	return E_OK;
}

/* How long ago may an ancestor of a selected certificate have expired? */
static uint64_t back_s(const struct ca *ca, const struct ca_select *s)
{
	uint64_t late_s = (ca->meta.time_ms - revoke_time_ms(ca)) / 1000;

	if (revoke_time_ms(ca) > ca->meta.time_ms)
		late_s = 0;
	if (late_s > CA_CRL_LIFE_S)
		late_s = CA_CRL_LIFE_S;
	return late_s + (s->issuers_n > 0 ? RENEWED_S : 0);
}

/* The sweep's reach adds extra records before the others.  Their number must
 * not stop a revocation, so beyond BACKLOG_MAX they are left to the sweep. */
static enum code find_start(struct selecting *g, struct err *e)
{
	const uint64_t since_ms = g->select->since_ms;
	uint64_t swept = 0;
	enum code rc = oldest_alive(
	    g->ca, since_ms, back_s(g->ca, g->select), &g->from, e);

	if (rc != E_OK || g->reach_s == 0)
		return rc;
	rc = oldest_alive(g->ca, since_ms, g->reach_s, &swept, e);
	if (rc != E_OK || swept >= g->from)
		return rc;
	g->extra =
	    g->from - swept < BACKLOG_MAX ? g->from - swept : BACKLOG_MAX;
	g->from -= g->extra;
	return E_OK;
}

enum code ca_select_alive(const struct ca *ca, const struct ca_select *s,
    uint64_t **indexes, size_t *n, struct err *e)
{
	struct selecting g = {
	    .ca = ca, .select = s, .now_s = ca->meta.time_ms / 1000};
	uint8_t at[8];
	enum code rc;

	*indexes = NULL;
	*n = 0;
	g.entry = calloc(1, sizeof(*g.entry));
	if (g.entry == NULL)
		return err_nomem(e);
	rc = read_view(&g, e);
	if (rc == E_OK)
		rc = find_start(&g, e);
	if (rc == E_OK)
		rc = take_older(&g, e);
	if (rc == E_OK)
		rc = each_row(ca->db, CA_T_RECORD, number_key(at, g.from),
		    take_row, &g, e);
	free(g.entry);
	free(g.taken);
	if (rc != E_OK) {
		free(g.alive);
		return rc;
	}
	*indexes = g.alive;
	*n = g.alive_n;
	return E_OK;
}
