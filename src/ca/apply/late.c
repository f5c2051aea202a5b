/* late.c -- Certificates and revocations that a node journaled without a quorum
 * (ADR 69).
 *
 * A late certificate is in use already, so refusing it would only hide it.  Its
 * signer has judged it; apply checks that it is authentic, and revokes it if a
 * revocation covers it. */
#include <stdlib.h>
#include <string.h>

#include "ca/apply/ancestors.h"
#include "ca/apply/block.h"
#include "ca/apply/cover.h"
#include "ca/apply/offline.h"
#include "ca/apply/suspend.h"
#include "ca/model/holders.h"

#define MERGED_STEP_MS 10000

enum code late_issued_ms(const struct ca *ca, const struct ca_view *v,
    const struct record_row *row, uint64_t *out, struct err *e)
{
	struct wire_memory *mem = NULL;
	struct ca_entry *en;
	enum code rc;

	*out = row->record.time_ms;
	if (!offline_was_allowed(&v->policy))
		return E_OK;
	if ((en = malloc(sizeof(*en))) == NULL)
		return err_nomem(e);
	rc = ca->crypto.decode(row->record.raw, en, &mem, e);
	if (rc == E_OK && en->u.issue.offline_ms != 0 &&
	    en->u.issue.offline_ms < *out)
		*out = en->u.issue.offline_ms;
	ca->crypto.release(mem);
	free(en);
	return rc;
}

enum code late_token_ms(const struct ca *ca, const struct ca_view *v,
    const struct record_row *row, uint64_t *out, struct err *e)
{
	if (row->parent.len == 0)
		return late_issued_ms(ca, v, row, out, e);
	*out = row->token_ms;
	return E_OK;
}

static bool check_window(
    const struct ca_view *v, uint64_t node, struct ca_result *out)
{
	return ca_offline_window_s(v, node) != 0 ||
	       forbid(out, CA_NOT_ALLOWED,
		   "node %llu has had no offline window since it last signed a "
		   "CRL",
		   (unsigned long long)node);
}

/* ---- Certificates ---- */

static bool check_kind(const struct ca_view *v, const struct ca_issue *i,
    const struct ca_issuer *is, struct ca_result *out)
{
	if (is == NULL || ca_is_delegated(is) || ca_is_shared(is))
		return forbid(
		    out, CA_ISSUER_NOT_ACTIVE, "the issuer is not registered");
	if (i->profile == CA_PROFILE_DOOR ||
	    i->uri.len + i->dns_n + i->ip_n == 0)
		return forbid(out, CA_NOT_ALLOWED,
		    "only workloads and nodes get certificates offline");
	return check_window(v, is->node, out);
}

/* Holders and token time.  *parent stays without a serial if the log lacks it,
 * which leaves the certificate a record like a first one. */
static enum code inherit(struct ca *ca, const struct ca_view *v,
    const struct ca_issue *i, struct record_row *row, struct record_row *parent,
    struct err *e)
{
	enum code rc = E_NOTFOUND;

	buf_clear(&ca->pod);
	if (i->has_parent)
		rc = record_row_by_serial(
		    ca, span_of(i->parent, CA_SERIAL_LEN), parent, e);
	if (rc == E_OK) {
		row->parent = span_of(i->parent, CA_SERIAL_LEN);
		buf_add_span(&ca->pod, parent->pod);
		rc = late_token_ms(ca, v, parent, &row->token_ms, e);
	} else if (rc == E_NOTFOUND) {
		*parent = (struct record_row){0};
		if (serving_has_form(i))
			buf_add_str(&ca->pod, SERVING_POD);
		else
			holders_write(&ca->pod, i);
		rc = E_OK;
	}
	row->pod = buf_span(&ca->pod);
	return rc == E_OK ? buf_check(&ca->pod, e) : rc;
}

/* Rounded up, so that a merge reloads the view about once. */
static enum code note_merge(struct ca *ca, struct err *e)
{
	uint8_t row[8];

	view_changed(ca);
	return put_meta(ca, META_MERGED,
	    number_key(row, ca->meta.time_ms + MERGED_STEP_MS), e);
}

/* A certificate that is dated ahead outlives the others of its record's time.
 * Until it expires, oldest_alive looks further back. */
static enum code note_ahead(
    struct ca *ca, const struct ca_issue *i, struct err *e)
{
	uint64_t until_s = ca->meta.time_ms / 1000 + CA_CRL_LIFE_S, had_s;
	uint8_t row[8];
	enum code rc;

	if (ca->meta.level < CA_LEVEL_1_2 ||
	    i->offline_ms <= ca->meta.time_ms + LATE_AHEAD_MS)
		return E_OK;
	if (i->not_after_s < until_s)
		until_s = i->not_after_s;
	rc = meta_number(ca, META_AHEAD, &had_s, e);
	return rc == E_OK && until_s > had_s
		   ? put_meta(ca, META_AHEAD, number_key(row, until_s), e)
		   : rc;
}

enum code apply_late_issue(struct ca *ca, const struct ca_issue *i,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	struct record_row parent;
	const struct ca_issuer *is;
	const struct ca_view *v;
	enum ca_reason reason = CA_REASON_UNSPECIFIED;
	bool noted, is_ended;
	enum code rc;

	if ((rc = view_current(ca, &v, e)) != E_OK ||
	    (rc = issue_check_serial(ca, i, raw, out, e)) != E_OK ||
	    refused(out))
		return rc;
	is = ca_view_issuer(v, i->issuer);
	if (!check_kind(v, i, is, out) ||
	    (rc = issue_check_signature(ca, i, is, raw, out, e)) != E_OK ||
	    refused(out) || (rc = inherit(ca, v, i, row, &parent, e)) != E_OK)
		return rc;
	issue_fill_row(row, i);
	if (row->identity.len == 0) /* no revocation takes it */
		return E_OK;
	if ((rc = ancestors_note(ca, v, row, &is_ended, e)) != E_OK)
		return rc;
	noted = ca->meta.time_ms <= v->merged_ms;
	rc = cover_find(ca, v, i, row->pod,
	    parent.serial.len != 0 ? &parent : NULL, &reason, e);
	if (rc == E_NOTFOUND && is_ended) {
		reason = DESCENT_REASON;
		rc = E_OK;
	}
	if (rc == E_OK)
		rc = cover_revoke(ca, row, reason, out, e);
	if (rc == E_OK || rc == E_NOTFOUND)
		rc = note_ahead(ca, i, e);
	return rc != E_OK || noted ? rc : note_merge(ca, e);
}

/* ---- Revocations ---- */

static const struct ca_revoke *lift_in(const struct ca_envelope *env)
{
	return lift_by_ids(env->commands, env->commands_n);
}

static const struct ca_suspend *suspension_in(const struct ca_envelope *env)
{
	return ca_suspension_in(env->commands, env->commands_n);
}

/* Nonces are kept from the node's last statement on, so an envelope that
 * expired before that could be a replay. */
static bool check_late(const struct ca_view *v, uint64_t node,
    uint64_t received_ms, const struct ca_envelope *env, struct ca_result *out)
{
	const struct ca_node *n = ca_view_node(v, node);

	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind != CA_ADMIN_REVOKE &&
		    (v->level < CA_LEVEL_1_3 ||
			(lift_in(env) == NULL && suspension_in(env) == NULL)))
			return forbid(out, CA_NOT_ALLOWED,
			    "only revocations are accepted without a quorum");
	if (n == NULL || n->removed)
		return forbid(out, CA_NOT_ALLOWED, "node %llu is not a member",
		    (unsigned long long)node);
	if (!check_window(v, node, out))
		return false;
	if (v->level >= CA_LEVEL_1_2) /* whatever the node's clock said */
		received_ms = env->expires_ms;
	return (received_ms >= ca_complete_ms(v, node) &&
		   env->expires_ms >= received_ms) ||
	       forbid(out, CA_EXPIRED,
		   "the command has expired; sign it again, and compare this "
		   "machine's clock with the nodes'");
}

/* The merge refuses no selection for its size, so the node does that. */
static enum code check_command(struct ca *ca, const struct ca_revoke *r,
    struct ca_result *out, struct err *e)
{
	uint64_t *indexes = NULL;
	size_t n;
	enum code rc = revoke_check(ca, r, out, e);

	if (rc == E_OK && !refused(out) && r->by == CA_REVOKE_MANY &&
	    ca->meta.level >= CA_LEVEL_1_2)
		rc = revoke_select(ca, &r->many, &indexes, &n, out, e);
	free(indexes);
	return rc;
}

enum code ca_may_revoke_late(struct ca *ca, uint64_t node, uint64_t received_ms,
    const struct ca_envelope *env, struct ca_result *out, struct err *e)
{
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	memset(out, 0, sizeof(*out));
	if (rc != E_OK || !check_late(v, node, received_ms, env, out) ||
	    (rc = envelope_check(ca, env, received_ms, out, e)) != E_OK)
		return rc;
	if (lift_in(env) != NULL) {
		(void)(refused(out) || lift_check(lift_in(env), out));
		return E_OK;
	}
	if (suspension_in(env) != NULL) {
		(void)(refused(out) ||
		       suspend_check(v, suspension_in(env), out));
		return E_OK;
	}
	for (size_t i = 0; i < env->commands_n && rc == E_OK && !refused(out);
	     i++)
		rc = check_command(ca, &env->commands[i].u.revoke, out, e);
	return rc;
}

static enum code refuse_repeat(struct ca_result *out)
{
	return refuse(out, CA_REPLAYED, "this command was already applied");
}

static enum code keep_wider(struct ca *ca, const struct ca_envelope *env,
    struct cover *c, struct err *e)
{
	enum code rc = ca->meta.level >= CA_LEVEL_1_3 && c->by != CA_REVOKE_MANY
			   ? lift_backdate(ca, env->nonce, c, e)
			   : E_NOTFOUND;

	return rc == E_NOTFOUND ? cover_keep(ca, c, e) : rc;
}

/* Another node has logged the envelope, with the times `had`.  This receipt
 * only adds what those do not cover, so a lifted block stays lifted. */
static enum code widen(struct ca *ca, const struct ca_envelope *env,
    struct cover_receipt at, struct cover_receipt had, struct ca_result *out,
    struct err *e)
{
	bool adds = false;
	enum code rc = envelope_check(ca, env, at.latest_ms, out, e);

	if (rc == E_OK && !refused(out) && lift_in(env) != NULL)
		return lift_receive(ca, lift_in(env), at.earliest_ms, e);
	if (rc == E_OK && !refused(out) && suspension_in(env) != NULL)
		return refuse_repeat(out);
	for (size_t i = 0; i < env->commands_n && rc == E_OK && !refused(out);
	     i++) {
		const struct ca_revoke *r = &env->commands[i].u.revoke;
		struct cover c = cover_of(r, at);

		if (!cover_is_timed(c.by) ||
		    (c.by == CA_REVOKE_MANY ? c.until_ms <= had.latest_ms
					    : c.from_ms >= had.earliest_ms))
			continue;
		if (c.by != CA_REVOKE_MANY)
			c.until_ms = had.earliest_ms;
		adds = true;
		if ((rc = revoke_check(ca, r, out, e)) == E_OK &&
		    !refused(out) && (rc = keep_wider(ca, env, &c, e)) == E_OK)
			rc = sweep_begin(ca, &c, out, e);
	}
	return rc != E_OK || adds || refused(out) ? rc : refuse_repeat(out);
}

static enum code take_receipt(struct ca *ca, const struct ca_entry *en,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	const struct cover_receipt at = cover_receipt_of(en, ca->meta.time_ms);
	struct cover_receipt all = at;
	enum code rc = envelope_receipts(ca, &en->u.admin, &all, e);

	ca->blocks_ms = at.earliest_ms;
	ca->received_ms = at.latest_ms;
	if (rc == E_OK)
		rc = widen(ca, &en->u.admin, at, all, out, e);
	else if (rc == E_NOTFOUND)
		rc = apply_admin(ca, &en->u.admin, raw, row, out, e);
	if (rc != E_OK || refused(out))
		return rc;
	if (row->listed == 0)
		row->receipt = receipt_tag(&en->u.admin);
	return envelope_add_receipt(ca, en, cover_receipt_join(all, at), e);
}

enum code apply_late_admin(struct ca *ca, const struct ca_entry *en,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK)
		return rc;
	if (ca->meta.level < CA_LEVEL_1_2 &&
	    en->offline_ms > ca->meta.time_ms + LATE_AHEAD_MS)
		return refuse(out, CA_BAD_FORMAT,
		    "the command is said to have arrived in the future");
	if ((rc = ca_receipt_find(ca, en, e)) == E_OK)
		return refuse_repeat(out);
	if (rc != E_NOTFOUND)
		return rc;
	if (!check_late(v, en->proposer, en->offline_ms, &en->u.admin, out))
		return E_OK;
	ca->blocks_ms = ca->received_ms = en->offline_ms;
	rc = ca->meta.level < CA_LEVEL_1_2
		 ? apply_admin(ca, &en->u.admin, raw, row, out, e)
		 : take_receipt(ca, en, raw, row, out, e);
	ca->blocks_ms = ca->received_ms = 0;
	return rc;
}
