/* revoker.c -- Finds the log entry that revoked a certificate. */
#include <stdlib.h>
#include <string.h>

#include "ca/query/search.h"
#include "ca/internal.h"
#include "ca/model/holders.h"

/* Limits of one search, past which the answer is that nobody knows. */
#define ACTS_MAX 256
#define ANCESTORS_MAX 256
#define RECORDS_MAX 50000

struct finding {
	const struct ca *ca;
	const struct ca_issue *issue;
	struct record_row row; /* the certificate's */
	enum ca_reason reason;
	uint64_t from_ms, end_ms; /* the second in which it was revoked */
	size_t records;
	struct revoker *out;
	struct ca_entry entry;    /* scratch */
	struct ca_issue ancestor; /* scratch */
};

/* ---- Does a command cover it?  E_OK, or E_NOTFOUND. ---- */

static enum code names_holder(
    const struct finding *f, const struct ca_revoke *r)
{
	struct blockable names[BLOCKABLES];

	holders_blockables(names, f->row.identity, f->row.pod);
	for (size_t i = 0; i < BLOCKABLES; i++)
		if (names[i].by == r->by && span_eq(names[i].what, r->what))
			return E_OK;
	return E_NOTFOUND;
}

/* Any certificate of an EST device takes the others with it. */
static bool names_device(const struct finding *f, const struct ca_revoke *r)
{
	struct record_row named;

	return f->row.pod.len > 0 && f->row.pod.p[0] == 0 &&
	       record_row_by_serial(f->ca, span_of(r->serial, CA_SERIAL_LEN),
		   &named, NULL) == E_OK &&
	       span_eq(named.pod, f->row.pod);
}

/* A renewal differs from its ancestor in nothing else that selects. */
static bool takes(
    struct finding *f, const struct ca_revoke *r, const struct record_row *row)
{
	if (r->by == CA_REVOKE_SERIAL)
		return memcmp(r->serial, row->serial.p, CA_SERIAL_LEN) == 0;
	memcpy(f->ancestor.issuer, row->issuer.p, CA_KEY_ID_LEN);
	return ca_selects(&r->many, &f->ancestor, row->record.time_ms);
}

static enum code covers(
    struct finding *f, const struct ca_revoke *r, struct err *e)
{
	struct record_row at = f->row;
	struct err why = {0};

	if (r->by != CA_REVOKE_SERIAL && r->by != CA_REVOKE_MANY)
		return names_holder(f, r);
	if (r->by == CA_REVOKE_SERIAL && names_device(f, r))
		return E_OK;
	for (int n = 0; !takes(f, r, &at); n++) {
		enum code rc;

		if (at.parent.len == 0 || n == ANCESTORS_MAX ||
		    (r->by == CA_REVOKE_MANY && r->many.issuers_n == 0))
			return E_NOTFOUND;
		rc = record_row_by_serial(f->ca, at.parent, &at, &why);
		if (rc != E_OK)
			return rc == E_NOTFOUND
				   ? rc
				   : err_set(e, rc, "%s", why.text);
	}
	return E_OK;
}

/* ---- Operators ---- */

/* Whether the act in f->out did it.  An act from before the certificate's
 * record covers only one that was issued offline. */
static enum code judge_act(struct finding *f, struct err *e)
{
	const struct ca_envelope *env = &f->entry.u.admin;
	struct wire_memory *mem = NULL;
	enum code rc;

	if (f->out->entry.index < f->row.record.index &&
	    f->issue->offline_ms == 0)
		return E_NOTFOUND;
	rc = f->ca->crypto.decode(f->out->entry.raw, &f->entry, &mem, e);
	if (rc != E_OK)
		return rc;
	rc = E_NOTFOUND;
	for (size_t i = 0; rc == E_NOTFOUND && f->entry.kind == CA_ADMIN &&
			   i < env->commands_n;
	     i++) {
		const struct ca_admin *c = &env->commands[i];

		f->out->command = i;
		if (c->kind == CA_ADMIN_REVOKE &&
		    c->u.revoke.reason == f->reason)
			rc = covers(f, &c->u.revoke, e);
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
	f->out->entry =
	    (struct ca_trust_entry){index, row.record.time_ms, row.record.raw};
	f->out->revoked = row.revoked;
	return rc;
}

/* The last act from before that second; 0: none.  Unlike other records, acts
 * are never pruned. */
static enum code last_earlier(struct finding *f, uint64_t *index, struct err *e)
{
	uint64_t end = f->ca->meta.applied;

	for (*index = 0; *index < end;) {
		uint64_t mid = *index + (end - *index) / 2;
		enum code rc = act_after(f, mid, e);

		if (rc != E_OK && rc != E_NOTFOUND)
			return rc;
		if (rc == E_OK && f->out->entry.time_ms < f->from_ms)
			*index = f->out->entry.index;
		else
			end = mid;
	}
	return E_OK;
}

/* Of several in that second, the first one revoked it. */
static enum code among_acts_then(
    struct finding *f, uint64_t after, struct err *e)
{
	enum code rc = E_NOTFOUND;

	for (int n = 0; rc == E_NOTFOUND && n < ACTS_MAX; n++) {
		if ((rc = act_after(f, after, e)) != E_OK)
			return rc;
		if (f->out->entry.time_ms >= f->end_ms)
			return E_NOTFOUND;
		after = f->out->entry.index;
		rc = judge_act(f, e);
	}
	return rc;
}

/* A large revocation goes on in later entries, and a certificate that was
 * issued offline is revoked when it is logged. */
static enum code among_acts_before(
    struct finding *f, uint64_t index, struct err *e)
{
	for (int n = 0; index != 0 && n < ACTS_MAX; n++) {
		enum code rc = act_after(f, index - 1, e);

		if (rc != E_OK || (rc = judge_act(f, e)) != E_NOTFOUND ||
		    (rc = search_listed_before(
			 f->ca, CA_T_ACT, index, &index, e)) != E_OK)
			return rc;
	}
	return E_NOTFOUND;
}

/* ---- The holder ---- */

static enum code judge_record(
    void *arg, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct finding *f = arg;
	struct wire_memory *mem = NULL;
	struct record_row row;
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
	    memcmp(f->entry.u.withdraw.serial, f->issue->serial,
		CA_SERIAL_LEN) == 0) {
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

enum code revoker_find(const struct ca *ca, uint64_t index,
    const struct ca_issue *i, const struct ca_revoked *revoked,
    struct revoker *out, struct err *e)
{
	struct finding *f = calloc(1, sizeof(*f));
	uint64_t earlier;
	enum code rc;

	*out = (struct revoker){0};
	if (f == NULL)
		return err_nomem(e);
	f->ca = ca;
	f->issue = i;
	f->ancestor = *i;
	f->reason = revoked->reason;
	f->from_ms = revoked->revoked_s * 1000;
	f->end_ms = f->from_ms + 1000;
	f->out = out;
	if ((rc = record_row_get(ca, index, &f->row, e)) == E_OK &&
	    (rc = last_earlier(f, &earlier, e)) == E_OK &&
	    (rc = among_acts_then(f, earlier, e)) == E_NOTFOUND &&
	    (rc = among_withdrawals(f, e)) == E_NOTFOUND)
		rc = among_acts_before(f, earlier, e);
	free(f);
	return rc;
}
