/* cover.c -- Finds the revocations that may cover a certificate that was issued
 * offline and is logged only now (ADR 69).
 *
 * Blocks and revoked serials are in the state anyway.  The table LATE keeps
 * what would otherwise be forgotten: lifted blocks and selections. */
#include "ca/apply/cover.h"

#include <string.h>

#include "ca/apply/offline.h"
#include "ca/model/scopes.h"

/* Level 7 looks no further, and then takes the certificate to be covered. */
#define ANCESTORS_MAX 4096
/* A period's key ends with its two times or its block's ID, in place of half of
 * the hash. */
#define PERIOD_AT (LATE_KEY_LEN - 16)

/* ---- Rows ---- */

struct late_row cover_to_row(const struct ca *ca, const struct cover *c)
{
	struct late_row row = {.time_ms = c->until_ms,
	    .logged_ms = ca->meta.time_ms,
	    .reason = c->reason,
	    .select.since_ms = c->from_ms};

	if (c->by == CA_REVOKE_MANY)
		row.select = *c->select;
	else
		row.what = c->what;
	if (ca->meta.level >= CA_LEVEL_1_2)
		row.by = c->by;
	return row;
}

struct cover cover_from_row(const struct late_row *row)
{
	return (struct cover){.by = row->by,
	    .reason = row->reason,
	    .what = row->what,
	    .select = &row->select,
	    .from_ms = row->select.since_ms,
	    .until_ms = row->time_ms};
}

void cover_key(
    uint8_t key[LATE_KEY_LEN], const struct ca *ca, enum late_kind kind)
{
	memset(key, 0, LATE_KEY_LEN);
	key[0] = (uint8_t)kind;
	put_u64be(key + 1, ca->at);
	put_u64be(key + 9, ca->undo_n); /* an entry can have several */
}

static struct span name_key(uint8_t key[LATE_KEY_LEN], enum late_kind kind,
    enum ca_revoke_by by, struct span what)
{
	key[0] = (uint8_t)kind;
	key[1] = (uint8_t)by;
	sha256_of(key + 2, what);
	return span_of(key, LATE_KEY_LEN);
}

enum code cover_next(const struct ca *ca, uint8_t key[LATE_KEY_LEN],
    size_t prefix, struct span *val, struct err *e)
{
	struct span at;
	enum code rc = ca->db.ops->seek(ca->db.ctx, CA_T_LATE,
	    span_of(key, LATE_KEY_LEN), true, &at, val, e);

	if (rc != E_OK)
		return rc;
	if (at.len != LATE_KEY_LEN)
		return err_set(e, E_CORRUPT, "a key of the LATE table");
	if (memcmp(key, at.p, prefix) != 0)
		return E_NOTFOUND;
	memcpy(key, at.p, LATE_KEY_LEN);
	return E_OK;
}

static enum code next_row(const struct ca *ca, uint8_t key[LATE_KEY_LEN],
    size_t prefix, struct late_row *row, struct err *e)
{
	struct span val;
	enum code rc = cover_next(ca, key, prefix, &val, e);

	return rc == E_OK ? row_read(val, row_late, row, e) : rc;
}

/* ---- Keeping and pruning ---- */

/* The oldest statement of a node that may have a journal, or COVER_NEVER.  A
 * removed node's certificates expire with its last CRL. */
static uint64_t oldest_statement_ms(const struct ca_view *v, uint64_t now_ms)
{
	const struct ca_node *member = offline_oldest(v, now_ms);
	uint64_t oldest_ms =
	    member == NULL ? COVER_NEVER : ca_complete_ms(v, member->id);

	for (size_t i = 0; v->level >= CA_LEVEL_1_2 && i < v->nodes_n; i++) {
		uint64_t ms = ca_complete_ms(v, v->nodes[i].id);

		if (ms < oldest_ms && ms + LATE_KEPT_MS >= now_ms &&
		    offline_may_have_journal(v, v->nodes[i].id, now_ms))
			oldest_ms = ms;
	}
	return oldest_ms;
}

bool cover_awaits_journal(const struct ca_view *v, uint64_t now_ms)
{
	return oldest_statement_ms(v, now_ms) != COVER_NEVER;
}

uint64_t cover_horizon_ms(const struct ca_view *v, uint64_t now_ms)
{
	uint64_t ms = oldest_statement_ms(v, now_ms);

	if (ms == COVER_NEVER)
		return now_ms;
	return ms + LATE_KEPT_MS < now_ms ? now_ms - LATE_KEPT_MS : ms;
}

enum code cover_keep(struct ca *ca, const struct cover *c, struct err *e)
{
	struct late_row row = cover_to_row(ca, c), earlier;
	uint8_t key[LATE_KEY_LEN];
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !cover_awaits_journal(v, ca->meta.time_ms))
		return rc;
	if (c->by == CA_REVOKE_MANY) {
		cover_key(key, ca, LATE_SELECTED);
	} else if (ca->meta.level >= CA_LEVEL_1_2) {
		name_key(key, LATE_PERIOD, c->by, c->what);
		put_u64be(key + PERIOD_AT, c->from_ms);
		put_u64be(key + PERIOD_AT + 8, c->until_ms);
	} else {
		rc = state_get_row(ca, CA_T_LATE,
		    name_key(key, LATE_LIFTED, c->by, c->what), row_late,
		    &earlier, e);
		if (rc == E_OK)
			row.select.since_ms = earlier.select.since_ms;
		else if (rc != E_NOTFOUND)
			return rc;
	}
	return state_put_row(
	    ca, CA_T_LATE, span_of(key, sizeof(key)), row_late, &row, e);
}

static struct span id_key(uint8_t key[LATE_KEY_LEN], enum late_kind kind,
    const struct cover *c, const uint8_t *id)
{
	name_key(key, kind, c->by, c->what);
	memcpy(key + PERIOD_AT, id, LATE_KEY_LEN - PERIOD_AT);
	return span_of(key, LATE_KEY_LEN);
}

enum code cover_get_block(const struct ca *ca, enum late_kind kind,
    const uint8_t *id, struct cover *c, struct err *e)
{
	uint8_t key[LATE_KEY_LEN];
	struct late_row row;
	enum code rc = state_get_row(
	    ca, CA_T_LATE, id_key(key, kind, c, id), row_late, &row, e);

	if (rc != E_OK)
		return rc;
	c->reason = row.reason;
	c->from_ms = row.select.since_ms;
	c->until_ms = row.time_ms;
	return E_OK;
}

enum code cover_keep_block(struct ca *ca, enum late_kind kind,
    const uint8_t *id, const struct cover *c, struct err *e)
{
	const struct late_row row = cover_to_row(ca, c);
	uint8_t key[LATE_KEY_LEN];
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !cover_awaits_journal(v, ca->meta.time_ms))
		return rc;
	return state_put_row(
	    ca, CA_T_LATE, id_key(key, kind, c, id), row_late, &row, e);
}

static enum code keep_expired(
    struct ca *ca, struct span serial, enum ca_reason reason, struct err *e)
{
	const struct late_row row = {
	    .logged_ms = ca->meta.time_ms, .reason = reason};
	uint8_t key[LATE_KEY_LEN];

	return state_put_row(ca, CA_T_LATE,
	    name_key(key, LATE_EXPIRED, CA_REVOKE_SERIAL, serial), row_late,
	    &row, e);
}

enum code cover_revoke(struct ca *ca, const struct record_row *row,
    enum ca_reason reason, struct ca_result *out, struct err *e)
{
	if (ca->meta.level >= CA_LEVEL_1_2 &&
	    row->not_after_s < ca->meta.time_ms / 1000)
		return keep_expired(ca, row->serial, reason, e);
	return revoke_late(ca, row, reason, out, e);
}

enum code cover_prune(struct ca *ca, uint64_t horizon_ms, struct err *e)
{
	uint8_t key[LATE_KEY_LEN] = {0};
	struct late_row row = {0};
	enum code rc;

	if (ca->meta.level < CA_LEVEL_1_1)
		return E_OK;
	/* A sweep finds renewals by their parents' rows. */
	if ((rc = sweep_pending(ca, e)) != E_NOTFOUND)
		return rc;
	rc = E_OK;
	for (int i = 0; i < CA_PORTION && rc == E_OK; i++) {
		rc = next_row(ca, key, 0, &row, e);
		if (rc == E_OK && row.logged_ms < horizon_ms)
			rc = state_del(
			    ca, CA_T_LATE, span_of(key, sizeof(key)), e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- Is it covered?  E_OK with the reason, or E_NOTFOUND. ---- */

enum code cover_known(const struct ca *ca, const struct record_row *row,
    enum ca_reason *reason, struct err *e)
{
	uint8_t key[LATE_KEY_LEN];
	struct ca_revoked revoked;
	struct late_row kept;
	enum code rc =
	    ca_revoked_get(ca, row->issuer.p, row->serial.p, &revoked, e);

	if (rc == E_OK)
		*reason = revoked.reason;
	if (rc != E_NOTFOUND)
		return rc;
	rc = state_get_row(ca, CA_T_LATE,
	    name_key(key, LATE_EXPIRED, CA_REVOKE_SERIAL, row->serial),
	    row_late, &kept, e);
	if (rc == E_OK)
		*reason = kept.reason;
	return rc;
}

struct judging {
	const struct ca *ca;
	const struct ca_view *v;
	struct cover_cert cert;
	const struct record_row *parent; /* may be NULL */
	enum ca_reason reason;
};

/* A row of level 7 has `by` and `what` only in its key. */
static bool row_covers(struct judging *j, const struct late_row *row,
    enum ca_revoke_by by, struct span what)
{
	struct cover c = cover_from_row(row);

	c.by = by;
	c.what = what;
	j->reason = c.reason;
	return covers(&c, &j->cert);
}

static enum code by_past_block(
    struct judging *j, enum ca_revoke_by by, struct span what, struct err *e)
{
	uint8_t key[LATE_KEY_LEN];
	struct late_row row;
	enum code rc = state_get_row(j->ca, CA_T_LATE,
	    name_key(key, LATE_LIFTED, by, what), row_late, &row, e);

	if (rc == E_OK ? row_covers(j, &row, by, what) : rc != E_NOTFOUND)
		return rc;
	key[0] = LATE_PERIOD;
	memset(key + PERIOD_AT, 0, LATE_KEY_LEN - PERIOD_AT);
	/* That is the ID of a block from below level 8. */
	rc = state_get_row(
	    j->ca, CA_T_LATE, span_of(key, sizeof(key)), row_late, &row, e);
	if (rc == E_NOTFOUND)
		rc = next_row(j->ca, key, PERIOD_AT, &row, e);
	while (rc == E_OK && !row_covers(j, &row, row.by, row.what))
		rc = next_row(j->ca, key, PERIOD_AT, &row, e);
	return rc;
}

static enum code by_block(
    struct judging *j, enum ca_revoke_by by, struct span what, struct err *e)
{
	struct cover c = {.by = by, .what = what, .until_ms = COVER_NEVER};
	struct ca_block block = {0};
	enum code rc;

	if (what.len == 0)
		return E_NOTFOUND;
	rc = ca_block_get(j->ca, by, what, &block, e);
	c.from_ms = block.since_ms;
	j->reason = block.reason;
	if (rc == E_OK ? covers(&c, &j->cert) : rc != E_NOTFOUND)
		return rc;
	return by_past_block(j, by, what, e);
}

static enum code by_blocks(
    struct judging *j, const struct ca_issue *i, struct err *e)
{
	struct blockable names[BLOCKABLES];
	struct buf agent = {0};
	struct scopes s;
	enum code rc = E_NOTFOUND;

	holders_blockables(names, i->uri, j->cert.holders);
	for (size_t k = 0; k < BLOCKABLES && rc == E_NOTFOUND; k++)
		rc = by_block(j, names[k].by, names[k].what, e);
	scopes_of(&s, i);
	for (size_t k = 0; k < s.n && rc == E_NOTFOUND; k++)
		rc = by_block(j, s.names[k].by, s.names[k].what, e);
	if (rc != E_NOTFOUND || !j->cert.by_agent)
		return rc;
	holders_requester(&agent, j->v->trust_domain, i);
	if ((rc = buf_check(&agent, e)) == E_OK)
		rc = by_block(j, CA_REVOKE_IDENTITY, buf_span(&agent), e);
	buf_free(&agent);
	return rc;
}

/* A selection of level 7 left no row for an ancestor that had expired, so each
 * is compared.  It differs from its renewal only in issuer and time. */
static enum code selects_ancestor(
    const struct judging *j, const struct late_row *row, struct err *e)
{
	const struct ca_select *s = &row->select;
	struct ca_select rest = *s;
	struct cover c = {
	    .by = CA_REVOKE_MANY, .select = &rest, .until_ms = COVER_NEVER};
	struct cover_cert cert = j->cert;
	struct record_row at = *j->parent;
	enum code rc;

	rest.since_ms = 0;
	rest.issuers_n = 0;
	rc = covers(&c, &cert) ? E_OK : E_NOTFOUND;
	c.select = s;
	c.until_ms = row->time_ms;
	for (int n = 0; n < ANCESTORS_MAX && rc == E_OK; n++) {
		uint64_t ms;

		if ((rc = late_issued_ms(j->ca, j->v, &at, &ms, e)) != E_OK)
			return rc;
		if (ms < s->since_ms || ms + LATE_KEPT_MS < row->time_ms)
			return E_NOTFOUND;
		cert.issuer = at.issuer;
		cert.earliest_ms = cert.latest_ms = ms;
		if (covers(&c, &cert))
			return E_OK;
		if (at.parent.len == 0)
			return E_NOTFOUND;
		rc = record_row_by_serial(j->ca, at.parent, &at, e);
	}
	return rc;
}

static enum code by_selection(struct judging *j, struct err *e)
{
	uint8_t key[LATE_KEY_LEN] = {LATE_SELECTED};
	struct late_row row = {0};
	enum code rc;

	while ((rc = next_row(j->ca, key, 1, &row, e)) == E_OK) {
		if (row_covers(j, &row, CA_REVOKE_MANY, SPAN_EMPTY))
			return E_OK;
		if (row.by == 0 && j->parent != NULL &&
		    (rc = selects_ancestor(j, &row, e)) != E_NOTFOUND)
			return rc;
	}
	return rc;
}

enum code cover_find(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, struct span holders,
    const struct record_row *parent, enum ca_reason *reason, struct err *e)
{
	struct judging j = {.ca = ca,
	    .v = v,
	    .cert = cover_cert_of(i, holders, ca->meta.time_ms),
	    .parent = parent};
	enum code rc;

	if (ca->meta.level < CA_LEVEL_1_2)
		j.cert.latest_ms = i->offline_ms;
	if ((rc = by_blocks(&j, i, e)) == E_NOTFOUND)
		rc = by_selection(&j, e);
	if (rc == E_NOTFOUND && parent != NULL)
		rc = cover_known(ca, parent, &j.reason, e);
	*reason = j.reason;
	return rc;
}
