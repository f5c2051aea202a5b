/* revoker.c -- Finds the log entry that revoked a certificate. */
#include <stdlib.h>
#include <string.h>

#include "base/list.h"
#include "ca/apply/ancestors.h"
#include "ca/query/search.h"
#include "ca/internal.h"
#include "ca/model/blocks.h"

/* Limits of one search, past which the answer is that nobody knows. */
#define ACTS_MAX 20000
#define ANCESTORS_MAX 200000
#define RECORDS_MAX 50000
#define MERGE_MS (3600 * 1000ULL) /* from a refusal to its node's next CRL */

/* An offline node may have put a certificate on its CRL by a receipt that the
 * log lacks.  So if no act fits exactly, one that fits but for time is taken.
 */
enum fit { FIT_NONE, FIT_ANY_TIME, FIT_EXACT };

struct lift {
	enum ca_revoke_by by;
	uint8_t name[SHA256_LEN];
	uint64_t time_ms;
	bool ends_all;
	uint8_t id[BLOCK_ID_LEN]; /* otherwise, of the block that it ends */
};

struct finding {
	const struct ca *ca;
	const struct ca_issue *issue;
	struct record_row row; /* the certificate's */
	struct descent descent;
	enum ca_reason reason;
	uint64_t from_ms, end_ms; /* the second in which it was revoked */
	size_t records, acts, ancestors;
	struct revoker act, *out;      /* the one being judged, and the best */
	enum fit fit;                  /* of the latter */
	struct cover_receipt received; /* that act, by all nodes */
	struct lift *lifts;            /* after that act, the newest first */
	size_t lifts_n, lifts_cap;
	struct ca_entry entry, other; /* scratch */
};

/* ---- Does a command cover it? ---- */

static const struct cover_receipt any_time = {0, COVER_NEVER};

/* One for each block that a journaled lift names. */
static enum code note_lift(
    struct finding *f, const struct ca_revoke *r, struct err *e)
{
	size_t at = 0;

	do {
		struct lift *l =
		    list_grow(f->lifts, f->lifts_n, &f->lifts_cap, sizeof(*l));

		if (l == NULL)
			return err_nomem(e);
		f->lifts = l;
		l += f->lifts_n++;
		*l =
		    (struct lift){.by = r->by, .time_ms = f->act.entry.time_ms};
		sha256_of(l->name, r->what);
		if (r->block_ids.len > 0)
			memcpy(l->id, r->block_ids.p + at, BLOCK_ID_LEN);
		l->ends_all =
		    f->entry.offline_ms == 0 || block_id_is_index(l->id);
		if (f->entry.offline_ms != 0)
			l->time_ms = f->received.earliest_ms;
	} while ((at += BLOCK_ID_LEN) < r->block_ids.len);
	return E_OK;
}

static bool covers_at(const struct finding *f, const struct ca_revoke *r,
    struct cover_receipt at, const struct cover_cert *cert)
{
	struct cover c = cover_of(r, at);
	uint8_t name[SHA256_LEN];

	sha256_of(name, c.what);
	for (size_t i = 0; i < f->lifts_n; i++)
		if (f->lifts[i].by == c.by &&
		    memcmp(f->lifts[i].name, name, sizeof(name)) == 0 &&
		    (f->lifts[i].ends_all ||
			memcmp(f->lifts[i].id, f->entry.u.admin.nonce,
			    BLOCK_ID_LEN) == 0))
			c.until_ms = f->lifts[i].time_ms;
	return covers(&c, cert);
}

static enum fit fit_of(const struct finding *f, const struct ca_revoke *r,
    const struct record_row *row, const struct ca_issue *i)
{
	const struct cover_cert cert =
	    cover_cert_of(i, row->pod, row->record.time_ms);
	const struct cover ever = cover_of(r, any_time);
	struct cover_receipt at = f->received;
	bool is_late = f->entry.offline_ms != 0;
	bool is_after = f->act.entry.index > row->record.index;

	if (!covers(&ever, &cert))
		return FIT_NONE;
	if (is_after && !is_late)
		at = COVER_AFTERWARD;
	if ((is_after || is_late || i->offline_ms != 0) &&
	    covers_at(f, r, at, &cert))
		return FIT_EXACT;
	return i->offline_ms != 0 ? FIT_ANY_TIME : FIT_NONE;
}

/* *index: that of the serial's record if it can be an ancestor; else none. */
static bool serial_covers(
    const struct finding *f, const uint8_t *serial, uint64_t *index)
{
	const struct cover_cert cert =
	    cover_cert_of(f->issue, f->row.pod, f->row.record.time_ms);
	struct cover c = {.by = CA_REVOKE_SERIAL,
	    .what = span_of(serial, CA_SERIAL_LEN),
	    .until_ms = COVER_NEVER};
	struct record_row named;

	*index = UINT64_MAX;
	if (record_row_by_serial(f->ca, c.what, &named, NULL) == E_OK &&
	    span_eq(named.pod, f->row.pod)) {
		*index = named.record.index;
		cover_widen_to_device(&c, named.pod);
	}
	return covers(&c, &cert);
}

/* *fit: the best of the certificate and its ancestors. */
static enum code fit_command(
    struct finding *f, const struct ca_revoke *r, enum fit *fit, struct err *e)
{
	uint64_t first = 0;
	struct record_row at = f->row;
	struct err why = {0};
	enum code rc = E_OK;
	struct ca_revoke wide;

	if (r->by == CA_REVOKE_MANY) {
		wide = *r;
		r = &wide;
		rc = ancestors_widen(f->ca, &f->row, &wide.many, NULL, &why);
	}
	*fit = r->by == CA_REVOKE_SERIAL && serial_covers(f, r->serial, &first)
		   ? FIT_EXACT
		   : fit_of(f, r, &at, f->issue);
	while (rc == E_OK && *fit != FIT_EXACT && at.parent.len != 0 &&
	       at.record.index > first && f->ancestors++ < ANCESTORS_MAX) {
		struct wire_memory *mem = NULL;
		enum fit its = FIT_NONE;

		rc = record_row_by_serial(f->ca, at.parent, &at, &why);
		if (rc == E_OK)
			rc = f->ca->crypto.decode(
			    at.record.raw, &f->other, &mem, &why);
		if (rc == E_OK)
			its = fit_of(f, r, &at, &f->other.u.issue);
		*fit = its > *fit ? its : *fit;
		f->ca->crypto.release(mem);
	}
	return rc == E_OK || rc == E_NOTFOUND ? E_OK
					      : err_set(e, rc, "%s", why.text);
}

/* ---- Operators ---- */

static enum code read_receipts(struct finding *f, struct err *e)
{
	const struct ca_envelope *env = &f->entry.u.admin;
	struct record_row row = {.record.index = f->act.entry.index};
	uint8_t name[SHA256_LEN];
	enum code rc = f->entry.offline_ms != 0 ? E_OK : E_NOTFOUND;

	f->received = cover_receipt_of(&f->entry, f->act.entry.time_ms);
	receipt_name(name, receipt_tag(env));
	while (rc == E_OK && (rc = index_next(f->ca, CA_T_POD, name,
				  row.record.index + 1, &row, e)) == E_OK) {
		struct wire_memory *mem = NULL;

		rc = f->ca->crypto.decode(row.record.raw, &f->other, &mem, e);
		if (rc == E_OK && f->other.kind == CA_ADMIN &&
		    memcmp(f->other.u.admin.nonce, env->nonce, CA_NONCE_LEN) ==
			0)
			f->received = cover_receipt_join(f->received,
			    cover_receipt_of(&f->other, row.record.time_ms));
		f->ca->crypto.release(mem);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* Commands are judged from the last to the first.  Of several in the second of
 * the revocation, the first one revoked it. */
static enum code judge_act(struct finding *f, struct err *e)
{
	const struct ca_envelope *env = &f->entry.u.admin;
	struct wire_memory *mem = NULL;
	enum code rc =
	    f->ca->crypto.decode(f->act.entry.raw, &f->entry, &mem, e);
	size_t n =
	    rc == E_OK && f->entry.kind == CA_ADMIN ? env->commands_n : 0;

	if (n > 0)
		rc = read_receipts(f, e);
	while (rc == E_OK && n-- > 0) {
		const struct ca_admin *c = &env->commands[n];
		enum fit fit = FIT_NONE;

		if (c->kind == CA_ADMIN_LIFT_BLOCK)
			rc = note_lift(f, &c->u.revoke, e);
		else if (c->kind == CA_ADMIN_REVOKE &&
			 c->u.revoke.reason == f->reason)
			rc = fit_command(f, &c->u.revoke, &fit, e);
		if (fit > f->fit || fit == FIT_EXACT) {
			f->fit = fit;
			*f->out = f->act;
			f->out->command = n;
		}
	}
	f->ca->crypto.release(mem);
	return rc;
}

static enum code act_after(struct finding *f, uint64_t after, struct err *e)
{
	struct record_row row;
	uint64_t index;
	enum code rc =
	    search_listed_from(f->ca, CA_T_ACT, after + 1, &index, e);

	if (rc != E_OK || index == 0)
		return rc == E_OK ? E_NOTFOUND : rc;
	rc = record_row_get(f->ca, index, &row, e);
	f->act.entry =
	    (struct ca_trust_entry){index, row.record.time_ms, row.record.raw};
	f->act.revoked = row.revoked;
	return rc;
}

/* The last act up to the end of that second; 0: none.  Unlike other records,
 * acts are never pruned. */
static enum code last_act(struct finding *f, uint64_t *index, struct err *e)
{
	uint64_t end = f->ca->meta.applied;

	for (*index = 0; *index < end;) {
		uint64_t mid = *index + (end - *index) / 2;
		enum code rc = act_after(f, mid, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_OK && f->act.entry.time_ms < f->end_ms)
			*index = f->act.entry.index;
		else
			end = mid;
	}
	return E_OK;
}

/* Goes back from the act *index, to since_ms at most.  E_OK: one fits exactly.
 * It can be older than the revocation: a large one goes on in later entries,
 * and a certificate that was issued offline is revoked when it is logged. */
static enum code among_acts(
    struct finding *f, uint64_t *index, uint64_t since_ms, struct err *e)
{
	while (*index != 0 && f->acts++ < ACTS_MAX) {
		enum code rc = act_after(f, *index - 1, e);

		if (rc == E_OK &&
		    f->act.entry.time_ms <
			(f->fit == FIT_EXACT ? f->from_ms : since_ms))
			break;
		if (rc != E_OK || (rc = judge_act(f, e)) != E_OK ||
		    (rc = search_listed_before(
			 f->ca, CA_T_ACT, *index, index, e)) != E_OK)
			return rc;
	}
	return f->fit == FIT_EXACT ? E_OK : E_NOTFOUND;
}

/* ---- The end of an ancestor's issuer ---- */

static enum code judge_ending(struct finding *f, const struct ca_view *v,
    const struct record_row *row, struct err *e)
{
	const struct ca_envelope *env = &f->entry.u.admin;
	struct wire_memory *mem = NULL;
	enum code rc =
	    f->ca->crypto.decode(row->record.raw, &f->entry, &mem, e);
	size_t n =
	    rc == E_OK && f->entry.kind == CA_ADMIN ? env->commands_n : 0;

	while (n-- > 0)
		if (descent_ends_by(
			descent_span(&f->descent), v, &env->commands[n]))
			*f->out = (struct revoker){
			    .entry = {row->record.index, row->record.time_ms,
				row->record.raw},
			    .command = n};
	f->ca->crypto.release(mem);
	return rc;
}

/* The last entry of that table, up to the second of the revocation, that ended
 * an issuer of the descent and is newer than the one found so far. */
static enum code among_endings_of(
    struct finding *f, const struct ca_view *v, enum ca_table t, struct err *e)
{
	uint64_t index = UINT64_MAX;
	struct record_row row;
	enum code rc = E_OK;

	for (size_t n = 0; n < ACTS_MAX && rc == E_OK; n++) {
		rc = search_listed_before(f->ca, t, index, &index, e);
		if (rc != E_OK || index <= f->out->entry.index)
			break;
		rc = record_row_get(f->ca, index, &row, e);
		if (rc == E_OK && row.record.time_ms < f->end_ms)
			rc = judge_ending(f, v, &row, e);
	}
	return rc;
}

static enum code among_endings(struct finding *f, struct err *e)
{
	struct ca_view *v = NULL;
	enum code rc = ancestors_descent(f->ca, &f->row, &f->descent, NULL, e);

	if (rc != E_OK || f->reason != DESCENT_REASON || f->descent.n == 0)
		return rc == E_OK ? E_NOTFOUND : rc;
	if ((rc = ca_view_load(f->ca, &v, e)) == E_OK &&
	    (rc = among_endings_of(f, v, CA_T_ACT, e)) == E_OK)
		rc = among_endings_of(f, v, CA_T_TRUST, e);
	/* Then it renews a descendant of its own node's suspension. */
	if (rc == E_OK && f->out->entry.index == 0) {
		descent_add(&f->descent, f->row.issuer.p);
		rc = among_endings_of(f, v, CA_T_ACT, e);
	}
	ca_view_unref(v);
	return rc == E_OK && f->out->entry.index == 0 ? E_NOTFOUND : rc;
}

/* ---- The holder ---- */

static enum code judge_record(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct finding *f = arg;
	struct wire_memory *mem = NULL;
	struct record_row row;
	uint64_t named;
	enum code rc = row_record_read(val, get_u64be(key.p), &row, e);

	(void)t;
	if (rc != E_OK)
		return rc;
	if (row.record.time_ms >= f->end_ms || f->records++ == RECORDS_MAX)
		return E_NOTFOUND;
	if (row.serial.len != 0 || row.listed != 0 ||
	    row.record.outcome != CA_OK)
		return E_OK;
	rc = f->ca->crypto.decode(row.record.raw, &f->entry, &mem, e);
	if (rc == E_OK && f->entry.kind == CA_WITHDRAW &&
	    serial_covers(f, f->entry.u.withdraw.serial, &named)) {
		*f->out = (struct revoker){.by_holder = true,
		    .entry = {
			row.record.index, row.record.time_ms, row.record.raw}};
		rc = E_NOTFOUND;
	}
	f->ca->crypto.release(mem);
	return rc;
}

static enum code among_withdrawals(struct finding *f, struct err *e)
{
	uint8_t key[8];
	uint64_t from;
	enum code rc;

	if (f->issue->profile != CA_PROFILE_DOOR)
		return E_NOTFOUND;
	if ((rc = index_since(f->ca, f->from_ms, &from, e)) == E_OK)
		rc = each_row(f->ca->db, CA_T_RECORD, number_key(key, from),
		    judge_record, f, e);
	return rc == E_OK && !f->out->by_holder ? E_NOTFOUND : rc;
}

/* ---- A journaled revocation that the log refused ---- */

/* Nobody has checked a refused entry, so a node could have made up its signers.
 */
static bool is_signed_late(const struct finding *f)
{
	const struct ca_envelope *env = &f->entry.u.admin;

	if (f->entry.kind != CA_ADMIN || f->entry.offline_ms == 0)
		return false;
	for (size_t i = 0; i < env->signatures_n; i++)
		if (!f->ca->crypto.verify(f->ca->crypto.ctx,
			env->signatures[i].spki, env->signed_bytes,
			env->signatures[i].sig))
			return false;
	return env->signatures_n > 0;
}

static enum code judge_refused(
    struct finding *f, const struct ca_record *r, struct err *e)
{
	struct wire_memory *mem = NULL;
	bool counts =
	    f->ca->crypto.decode(r->raw, &f->entry, &mem, NULL) == E_OK &&
	    is_signed_late(f);

	f->ca->crypto.release(mem);
	f->act = (struct revoker){
	    .entry = {r->index, r->time_ms, r->raw}, .refused = true};
	return counts ? judge_act(f, e) : E_OK;
}

/* See offline_crl_adopt.  Refused entries have no index of their own. */
static enum code among_refused(struct finding *f, struct err *e)
{
	uint64_t first, index;
	enum code rc =
	    f->ca->meta.level < CA_LEVEL_1_2
		? E_NOTFOUND
		: index_since(f->ca, f->from_ms - MERGE_MS, &first, e);

	if (rc != E_OK ||
	    (rc = index_since(f->ca, f->end_ms, &index, e)) != E_OK)
		return rc;
	f->lifts_n = 0;
	while (f->fit == FIT_NONE && index-- > first &&
	       f->records++ < RECORDS_MAX) {
		struct record_row row;

		rc = record_row_seek(f->ca, index, false, &row, e);
		if (rc == E_OK && row.record.index == index &&
		    row.record.outcome != CA_OK &&
		    row.record.outcome != CA_REPLAYED)
			rc = judge_refused(f, &row.record, e);
		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
	}
	return f->fit == FIT_NONE ? E_NOTFOUND : E_OK;
}

enum code revoker_find(const struct ca *ca, uint64_t index,
    const struct ca_issue *i, const struct ca_revoked *revoked,
    struct revoker *out, struct err *e)
{
	struct finding *f = calloc(1, sizeof(*f));
	uint64_t act;
	enum code rc;

	*out = (struct revoker){0};
	if (f == NULL)
		return err_nomem(e);
	f->ca = ca;
	f->issue = i;
	f->reason = revoked->reason;
	f->from_ms = revoked->revoked_s * 1000;
	f->end_ms = f->from_ms + 1000;
	f->out = out;
	if ((rc = record_row_get(ca, index, &f->row, e)) == E_OK &&
	    (rc = last_act(f, &act, e)) == E_OK &&
	    (rc = among_acts(f, &act, f->from_ms, e)) == E_NOTFOUND &&
	    (rc = among_withdrawals(f, e)) == E_NOTFOUND)
		rc = among_acts(f, &act, 0, e);
	if (rc == E_NOTFOUND)
		rc = f->fit != FIT_NONE ? E_OK : among_endings(f, e);
	if (rc == E_NOTFOUND)
		rc = among_refused(f, e);
	free(f->lifts);
	free(f);
	return rc;
}

enum code revoker_names(const struct ca *ca, const struct ca_revoke *r,
    uint64_t index, struct err *e)
{
	struct finding *f = calloc(1, sizeof(*f));
	struct ca_entry *cert = malloc(sizeof(*cert));
	struct wire_memory *mem = NULL;
	enum fit fit = FIT_NONE;
	enum code rc = E_NOMEM;

	if (f == NULL || cert == NULL) {
		(void)err_nomem(e);
	} else if ((rc = record_row_get(ca, index, &f->row, e)) == E_OK &&
		   (rc = search_decode(ca, &f->row.record, cert, &mem, e)) ==
		       E_OK) {
		f->ca = ca;
		f->issue = &cert->u.issue;
		f->act.entry.index = UINT64_MAX;
		rc = fit_command(f, r, &fit, e);
	}
	ca->crypto.release(mem);
	free(cert);
	free(f);
	return rc == E_OK && fit == FIT_NONE ? E_NOTFOUND : rc;
}
