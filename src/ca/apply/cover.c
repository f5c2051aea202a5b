/* cover.c -- Which revocations cover a certificate that was issued offline and
 * is logged only now (ADR 69).
 *
 * Blocks and revoked serials are in the state anyway.  The table LATE keeps
 * what would otherwise be forgotten: lifted blocks and selections. */
#include <string.h>

#include "ca/apply/offline.h"
#include "ca/internal.h"
#include "ca/model/scopes.h"

/* The first byte of a key. */
enum { LIFTED = 1, SELECTED = 2 };

/* A revocation covers nothing that is valid for longer. */
#define KEPT_MS (CA_CRL_LIFE_S * 1000ULL)
/* One entry looks no further, and then takes the certificate to be covered. */
#define ANCESTORS_MAX 4096

static struct span lifted_key(
    uint8_t key[LATE_KEY_LEN], enum ca_revoke_by by, struct span what)
{
	key[0] = LIFTED;
	key[1] = (uint8_t)by;
	sha256_of(key + 2, what);
	return span_of(key, LATE_KEY_LEN);
}

static enum code keep(struct ca *ca, const uint8_t key[LATE_KEY_LEN],
    struct late_row *row, struct err *e)
{
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	row->logged_ms = ca->meta.time_ms;
	if (rc != E_OK || offline_oldest(v, ca->meta.time_ms) == NULL)
		return rc;
	return state_put_row(
	    ca, CA_T_LATE, span_of(key, LATE_KEY_LEN), row_late, row, e);
}

enum code cover_keep_lifted(struct ca *ca, const struct ca_revoke *r,
    const struct ca_block *was, struct err *e)
{
	struct late_row row = {.time_ms = ca->meta.time_ms,
	    .reason = was->reason,
	    .select.since_ms = was->since_ms};
	struct late_row earlier;
	uint8_t key[LATE_KEY_LEN];
	enum code rc = state_get_row(ca, CA_T_LATE,
	    lifted_key(key, r->by, r->what), row_late, &earlier, e);

	if (rc == E_OK)
		row.select.since_ms = earlier.select.since_ms;
	return rc == E_OK || rc == E_NOTFOUND ? keep(ca, key, &row, e) : rc;
}

enum code cover_keep_selection(
    struct ca *ca, const struct ca_revoke *r, struct err *e)
{
	struct late_row row = {.time_ms = revoke_time_ms(ca),
	    .reason = r->reason,
	    .select = r->many};
	uint8_t key[LATE_KEY_LEN] = {SELECTED};

	put_u64be(key + 1, ca->at);
	put_u64be(key + 9, ca->undo_n); /* an entry can have several */
	return keep(ca, key, &row, e);
}

/* ---- Pruning ---- */

uint64_t cover_horizon_ms(const struct ca_view *v, uint64_t now_ms)
{
	const struct ca_node *oldest = offline_oldest(v, now_ms);
	uint64_t ms = oldest == NULL ? now_ms : ca_complete_ms(v, oldest->id);

	return ms + KEPT_MS < now_ms ? now_ms - KEPT_MS : ms;
}

/* The first row after *key, which becomes its key. */
static enum code next_row(const struct ca *ca, uint8_t key[LATE_KEY_LEN],
    struct late_row *row, struct err *e)
{
	struct span at, val;
	enum code rc = ca->db.ops->seek(ca->db.ctx, CA_T_LATE,
	    span_of(key, LATE_KEY_LEN), true, &at, &val, e);

	if (rc != E_OK)
		return rc;
	if (at.len != LATE_KEY_LEN)
		return err_set(e, E_CORRUPT, "a key of the LATE table");
	memcpy(key, at.p, LATE_KEY_LEN);
	return row_read(val, row_late, row, e);
}

enum code cover_prune(struct ca *ca, uint64_t horizon_ms, struct err *e)
{
	uint8_t key[LATE_KEY_LEN] = {0};
	struct late_row row = {0};
	enum code rc = E_OK;

	if (ca->meta.level < CA_LEVEL_1_1)
		return E_OK;
	for (int i = 0; i < CA_PORTION && rc == E_OK; i++) {
		rc = next_row(ca, key, &row, e);
		if (rc == E_OK && row.logged_ms < horizon_ms)
			rc = state_del(
			    ca, CA_T_LATE, span_of(key, sizeof(key)), e);
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

/* ---- Is it covered?  E_OK with the reason, or E_NOTFOUND. ---- */

/* A time in the future comes from a wrong clock, and says nothing. */
static bool is_before(const struct ca *ca, uint64_t issued_ms, uint64_t time_ms)
{
	return issued_ms <= time_ms ||
	       issued_ms > ca->meta.time_ms + LATE_AHEAD_MS;
}

/* refuses_only: the block does not revoke what was issued before it. */
static enum code by_block(const struct ca *ca, enum ca_revoke_by by,
    struct span what, bool refuses_only, uint64_t issued_ms,
    enum ca_reason *reason, struct err *e)
{
	uint8_t key[LATE_KEY_LEN];
	struct late_row lifted;
	struct ca_block block;
	enum code rc;

	if (what.len == 0)
		return E_NOTFOUND;
	rc = block_get(ca, by, what, &block, e);
	if (rc == E_OK && (!refuses_only || block.since_ms <= issued_ms)) {
		*reason = block.reason;
		return E_OK;
	}
	if (rc == E_OK || rc == E_NOTFOUND)
		rc = state_get_row(ca, CA_T_LATE, lifted_key(key, by, what),
		    row_late, &lifted, e);
	if (rc != E_OK)
		return rc;
	*reason = lifted.reason;
	return is_before(ca, issued_ms, lifted.time_ms) &&
		       (!refuses_only || lifted.select.since_ms <= issued_ms)
		   ? E_OK
		   : E_NOTFOUND;
}

static enum code by_agent(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, enum ca_reason *reason, struct err *e)
{
	struct buf identity = {0};
	enum code rc;

	if (i->agent_uid.len == 0)
		return E_NOTFOUND;
	holders_requester(&identity, v->trust_domain, i);
	if ((rc = buf_check(&identity, e)) == E_OK)
		rc = by_block(ca, CA_REVOKE_IDENTITY, buf_span(&identity), true,
		    i->offline_ms, reason, e);
	buf_free(&identity);
	return rc;
}

static enum code by_blocks(const struct ca *ca, const struct ca_issue *i,
    struct span holders, enum ca_reason *reason, struct err *e)
{
	struct blockable names[BLOCKABLES];
	struct scopes s;
	enum code rc = E_NOTFOUND;

	holders_blockables(names, i->uri, holders);
	for (size_t k = 0; k < BLOCKABLES && rc == E_NOTFOUND; k++)
		rc = by_block(ca, names[k].by, names[k].what, false,
		    i->offline_ms, reason, e);
	scopes_of(&s, i);
	for (size_t k = 0; k < s.n && rc == E_NOTFOUND; k++)
		rc = by_block(ca, s.names[k].by, s.names[k].what, true,
		    i->offline_ms, reason, e);
	return rc;
}

/* A selection also takes the renewals of what it selects, which have the same
 * namespace and cluster.  An ancestor that had expired has no row among the
 * revoked, so each is compared. */
static enum code selects_ancestor(const struct ca *ca, const struct ca_view *v,
    const struct late_row *row, const struct ca_issue *i,
    const struct record_row *parent, struct err *e)
{
	const struct ca_select *s = &row->select;
	const struct ca_select rest = {
	    .ns = s->ns, .cluster = s->cluster, .profile = s->profile};
	struct record_row at = *parent;
	enum code rc = E_OK;

	if (!ca_selects(&rest, i, i->offline_ms))
		return E_NOTFOUND;
	for (int n = 0; n < ANCESTORS_MAX && rc == E_OK; n++) {
		uint8_t serial[CA_SERIAL_LEN];
		uint64_t issued_ms;

		if ((rc = late_issued_ms(ca, v, &at, &issued_ms, e)) != E_OK)
			return rc;
		if (issued_ms < s->since_ms ||
		    issued_ms + KEPT_MS < row->time_ms)
			return E_NOTFOUND;
		if (issued_ms <= row->time_ms &&
		    select_has_issuer(s, at.issuer.p))
			return E_OK;
		if (at.parent.len == 0)
			return E_NOTFOUND;
		memcpy(serial, at.parent.p, sizeof(serial));
		rc = record_row_by_serial(
		    ca, span_of(serial, sizeof(serial)), &at, e);
	}
	return rc;
}

static enum code by_selection(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, const struct record_row *parent,
    enum ca_reason *reason, struct err *e)
{
	uint8_t key[LATE_KEY_LEN] = {SELECTED};
	struct late_row row = {0};
	enum code rc;

	while (
	    (rc = next_row(ca, key, &row, e)) == E_OK && key[0] == SELECTED) {
		*reason = row.reason;
		if (is_before(ca, i->offline_ms, row.time_ms) &&
		    ca_selects(&row.select, i, i->offline_ms))
			return E_OK;
		if (parent != NULL && (rc = selects_ancestor(ca, v, &row, i,
					   parent, e)) != E_NOTFOUND)
			return rc;
	}
	return rc == E_OK ? E_NOTFOUND : rc;
}

enum code cover_find(const struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, struct span holders,
    const struct record_row *parent, enum ca_reason *reason, struct err *e)
{
	struct ca_revoked revoked;
	enum code rc = by_blocks(ca, i, holders, reason, e);

	if (rc == E_NOTFOUND)
		rc = by_agent(ca, v, i, reason, e);
	if (rc == E_NOTFOUND)
		rc = by_selection(ca, v, i, parent, reason, e);
	if (rc != E_NOTFOUND || parent == NULL)
		return rc;
	rc = ca_revoked_get(ca, parent->issuer.p, i->parent, &revoked, e);
	if (rc == E_OK)
		*reason = revoked.reason;
	return rc;
}
