/* ca.c -- one entry at a time: dispatch, record, leaf, scalars.
 *
 * Every node applies the same entries and must come to the same state, today
 * and when the log is replayed.  So what an entry's bytes say, however odd,
 * ends in an outcome, and an enum code other than E_OK is only for what is this
 * machine's: memory, disk, damaged rows.  Such a code ends the process.  If
 * bytes could bring one about, they would end every node, at each start again
 * (docs/internals/adr/0027).
 *
 * A refusal undoes its writes (state.c), and is recorded all the same: the
 * Merkle tree has a leaf for it, so that nobody can say later that it took
 * effect. */
#include "ca/ca.h"

#include <string.h>

#include "ca/apply/federation.h"
#include "ca/apply/import.h"
#include "ca/apply/logout.h"
#include "ca/apply/offline_crl.h"
#include "ca/apply/oversight.h"
#include "ca/apply/shared.h"
#include "ca/apply/upstream.h"
#include "ca/internal.h"

static enum code dispatch(struct ca *ca, const struct ca_entry *en,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	if (en == NULL)
		return refuse(out, CA_BAD_FORMAT, "the entry does not decode");
	if (!upgrade_admits(ca, en, out))
		return E_OK;
	if (en->time_ms > CA_TIME_MAX_MS)
		return refuse(out, CA_BAD_FORMAT,
		    "the entry is stamped after the year 9998");
	if ((en->kind == CA_GENESIS) == ca->started)
		return refuse(out, CA_NOT_FIRST, "%s",
		    ca->started ? "Genesis is applied already"
				: "the log must begin with Genesis");
	if (en->time_ms > ca->meta.time_ms)
		ca->meta.time_ms = en->time_ms;
	if (en->kind == CA_ADMIN && en->offline_ms != 0)
		return apply_late_admin(ca, en, raw, row, out, e);
	if (en->kind == CA_ISSUE && en->u.issue.offline_ms != 0)
		return apply_late_issue(ca, &en->u.issue, raw, row, out, e);
	if (upgrade_is_finalize(en))
		return apply_finalize(ca, en, raw, row, out, e);
	switch (en->kind) {
	case CA_GENESIS:
		return apply_genesis(ca, &en->u.genesis, raw, row, out, e);
	case CA_ISSUE: return apply_issue(ca, en, raw, row, out, e);
	case CA_ADMIN: return apply_admin(ca, &en->u.admin, raw, row, out, e);
	case CA_FREEZE_CRL: return apply_freeze(ca, &en->u.freeze_crl, out, e);
	case CA_SIGN_CRL: return apply_sign_crl(ca, &en->u.sign_crl, out, e);
	case CA_OFFLINE_CRL:
		return apply_offline_crl(ca, en->u.offline_crl, out, e);
	case CA_MARK: return apply_mark(ca, en->u.mark, out, e);
	case CA_ACME: return apply_acme(ca, en, out, e);
	case CA_RESPONDER: return apply_responder(ca, &en->u.responder, out, e);
	case CA_SHARE: return apply_share(ca, &en->u.share, out, e);
	case CA_SIGHTING: return apply_sighting(ca, &en->u.sighting, out, e);
	case CA_WITHDRAW: return apply_withdraw(ca, en, out, e);
	case CA_LOGOUT: return apply_logout(ca, en, out, e);
	case CA_UPSTREAM_CRL:
		return apply_upstream_crl(ca, en->u.upstream_crl, out, e);
	case CA_IMPORT: return apply_import(ca, en->u.import, raw, row, out, e);
	case CA_SET_MEMBER:
		return apply_member(ca, &en->u.set_member, raw, row, out, e);
	}
	return refuse(out, CA_BAD_FORMAT, "unknown kind of entry");
}

static enum code put_scalars(struct ca *ca, struct err *e)
{
	uint8_t digest[DIGEST_LEN];
	enum code rc = E_OK;

	if (ca->digest_changed) {
		digest_write(&ca->digest, digest);
		rc = state_put(ca, CA_T_META, span_str(META_DIGEST),
		    span_of(digest, sizeof(digest)), e);
	}
	return rc == E_OK ? state_put_row(ca, CA_T_META, span_str(META_SCALARS),
				row_meta, &ca->meta, e)
			  : rc;
}

/* The row and its leaf. */
static enum code put_record(
    struct ca *ca, const struct record_row *row, struct err *e)
{
	uint8_t key[8], hash[SHA256_LEN];
	enum code rc;

	rc = state_put_row(ca, CA_T_RECORD, number_key(key, row->record.index),
	    row_record, row, e);
	if (rc != E_OK)
		return rc;
	record_leaf(hash, &row->record, buf_span(&ca->row));
	return tlog_append(ca, hash, e);
}

static enum code begin_entry(
    struct ca *ca, uint64_t index, struct ca_result *out, struct err *e)
{
	if (index <= ca->meta.applied)
		return err_set(e, E_CORRUPT,
		    "entry %llu comes after entry %llu was applied",
		    (unsigned long long)index,
		    (unsigned long long)ca->meta.applied);
	memset(out, 0, sizeof(*out));
	out->index = index;
	ca->at = index;
	state_begin(ca);
	return E_OK;
}

/* There is an outcome: record, indexes, leaf, scalars. */
static enum code end_entry(struct ca *ca, struct record_row *row,
    struct span raw, struct ca_result *out, struct err *e)
{
	enum code rc = state_end(ca, out->outcome != CA_OK, e);

	if (rc != E_OK)
		return rc;
	row->record.index = out->index;
	row->record.leaf = ca->meta.tree_size;
	row->record.time_ms = ca->meta.time_ms;
	row->record.outcome = out->outcome;
	row->record.raw = raw;
	sha256_end(&ca->effect, row->record.effect);
	sha256_init(&ca->effect);
	ca->meta.applied = out->index;
	if ((rc = put_record(ca, row, e)) != E_OK ||
	    (rc = derived_rows(row, put_derived, ca, e)) != E_OK ||
	    (rc = prune_some(ca, e)) != E_OK ||
	    (rc = put_scalars(ca, e)) != E_OK)
		return rc;
	out->view_changed = ca->admin_changed;
	out->head = out->head || row->listed == CA_T_TRUST ||
		    row->listed == CA_T_ACT ||
		    ca->meta.tree_size % CA_HEAD_EVERY == 0;
	return E_OK;
}

enum code ca_apply(struct ca *ca, uint64_t index, const struct ca_entry *entry,
    struct span raw, struct ca_result *out, struct err *e)
{
	struct record_row row = {0};
	enum code rc = begin_entry(ca, index, out, e);

	if (rc == E_OK)
		rc = dispatch(ca, entry, raw, &row, out, e);
	if (rc != E_OK)
		return rc;
	upgrade_settle(ca, entry, out);
	if (entry != NULL &&
	    (out->outcome == CA_OK || out->outcome == CA_REPEATED))
		raw.len -= entry->trailer_len;
	return end_entry(ca, &row, raw, out, e);
}

/* ---- Skips ---- */

bool ca_skip_input(struct buf *out, struct span trust_domain, uint64_t index,
    const uint8_t entry_sha256[SHA256_LEN])
{
	return buf_add_str(out, "quorate log skip v1") && buf_add_u8(out, 0) &&
	       buf_add_u16be(out, (uint16_t)trust_domain.len) &&
	       buf_add_span(out, trust_domain) && buf_add_u64be(out, index) &&
	       buf_add(out, entry_sha256, SHA256_LEN);
}

static enum code check_skip(struct ca *ca, uint64_t index, struct span raw,
    struct span sig, struct err *e)
{
	uint8_t hash[SHA256_LEN];
	const struct ca_view *v;
	struct buf input;
	enum code rc = view_current(ca, &v, e); /* none before Genesis */

	if (rc != E_OK)
		return rc;
	sha256_of(hash, raw);
	buf_init(&input);
	if (!ca_skip_input(&input, v->trust_domain, index, hash))
		rc = err_nomem(e);
	else if (!ca->crypto.verify_issuer(
		     ca->crypto.ctx, v->root.spki, buf_span(&input), sig))
		rc = err_set(e, E_DENIED,
		    "the root key did not authorize skipping entry %llu",
		    (unsigned long long)index);
	buf_free(&input);
	return rc;
}

enum code ca_skip(struct ca *ca, uint64_t index, struct span raw,
    struct span sig, struct ca_result *out, struct err *e)
{
	struct record_row row = {0};
	enum code rc = check_skip(ca, index, raw, sig, e);

	if (rc != E_OK || (rc = begin_entry(ca, index, out, e)) != E_OK ||
	    (rc = oversight_skip(ca, e)) != E_OK)
		return rc;
	(void)refuse(out, CA_SKIPPED,
	    "this entry was skipped, as authorized by the root key");
	return end_entry(ca, &row, raw, out, e);
}
