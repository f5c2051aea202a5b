/* envelope.c -- Whether operators' signed commands are admitted: their expiry,
 * their nonce, and the trust that they were decided on. */
#include <string.h>

#include "ca/apply/offline.h"
#include "ca/apply/rebase.h"
#include "ca/internal.h"
#include "ca/model/blocks.h"

/* A nonce's row is empty, or has one byte (envelope_note_attempt), or has two
 * times and then node IDs (envelope_receipts). */
#define RECEIPTS_LEN 16

static struct span nonce_key(
    uint8_t key[NONCE_KEY_LEN], const struct ca_envelope *env)
{
	put_u64be(key, env->expires_ms);
	memcpy(key + 8, env->nonce, CA_NONCE_LEN);
	return span_of(key, NONCE_KEY_LEN);
}

/* What changes trust was decided on the trust that it changes: nobody can leave
 * an entry out of the middle, or bring one back. */
static bool check_chain(const struct ca_view *v, const struct ca_envelope *env,
    struct ca_result *out)
{
	bool trust = ca_changes_trust(env->commands[0].kind);
	struct span position = ca_envelope_position(env);

	for (size_t i = 0; env->commands_n > 1 && i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_ADDRESS)
			return forbid(out, CA_BAD_FORMAT,
			    "a change of address cannot be signed together "
			    "with other commands");
	for (size_t i = 1; i < env->commands_n; i++)
		if (ca_changes_trust(env->commands[i].kind) != trust)
			return forbid(out, CA_BAD_FORMAT,
			    "commands that change trust cannot be signed "
			    "together with other commands");
	if (!trust && position.len != 0)
		return forbid(out, CA_BAD_FORMAT,
		    "a command that does not change trust must not carry a "
		    "trust chain value");
	if (trust && !span_eq(position, ca_position_for(v, env)))
		return forbid(out, CA_STALE,
		    "the trust configuration changed at log index %llu, after "
		    "this command was prepared; review it and sign it again",
		    (unsigned long long)v->trust_index);
	return true;
}

enum code envelope_check_fresh(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, uint64_t time_ms, struct ca_result *out,
    struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	struct span val;
	/* No node's clock voids what it acknowledged; late.c stops replays. */
	bool timed = ca->received_ms == 0 || ca->meta.level < CA_LEVEL_1_2;
	enum code rc;

	if (!span_eq(env->trust_domain, v->trust_domain))
		return refuse(out, CA_WRONG_DOMAIN,
		    "the command is for another trust domain");
	if (timed && env->expires_ms < time_ms)
		return refuse(out, CA_EXPIRED,
		    "the command has expired; sign it again, and compare this "
		    "machine's clock with the nodes'");
	if (timed && env->expires_ms - time_ms > CA_ENVELOPE_LIFE_MAX_MS)
		return refuse(out, CA_BAD_FORMAT,
		    "a signed command can be valid for at most one day; "
		    "compare this machine's clock with the nodes'");
	if (env->commands_n == 0)
		return refuse(
		    out, CA_BAD_FORMAT, "the request contains no command");
	rc = state_get(ca, CA_T_NONCE, nonce_key(key, env), &val, e);
	if (rc == E_OK && val.len != 0 && ca->received_ms != 0)
		return E_OK;
	if (rc == E_OK)
		return refuse(out, CA_REPLAYED,
		    "this command was already applied or refused; quorate "
		    "audit lists it if it was applied");
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code ca_envelope_find(
    const struct ca *ca, const struct ca_envelope *env, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	struct span val;
	enum code rc = state_get(ca, CA_T_NONCE, nonce_key(key, env), &val, e);

	return rc == E_OK && val.len == 1 ? E_NOTFOUND : rc;
}

enum code ca_receipt_find(
    const struct ca *ca, const struct ca_entry *en, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	struct span val;
	enum code rc =
	    state_get(ca, CA_T_NONCE, nonce_key(key, &en->u.admin), &val, e);

	if (rc != E_OK || val.len == 0)
		return rc;
	for (size_t at = RECEIPTS_LEN; at + 8 <= val.len; at += 8)
		if (get_u64be(val.p + at) == en->proposer)
			return E_OK;
	return E_NOTFOUND;
}

enum code envelope_receipts(const struct ca *ca, const struct ca_envelope *env,
    struct cover_receipt *out, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	struct span val;
	enum code rc = state_get(ca, CA_T_NONCE, nonce_key(key, env), &val, e);

	if (rc != E_OK)
		return rc;
	if (val.len < RECEIPTS_LEN)
		return E_NOTFOUND;
	*out = (struct cover_receipt){get_u64be(val.p), get_u64be(val.p + 8)};
	return E_OK;
}

enum code envelope_add_receipt(struct ca *ca, const struct ca_entry *en,
    struct cover_receipt all, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	struct span val, at = nonce_key(key, &en->u.admin);
	struct buf row = {0};
	enum code rc = state_get(ca, CA_T_NONCE, at, &val, e);

	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	buf_add_u64be(&row, all.earliest_ms);
	buf_add_u64be(&row, all.latest_ms);
	if (val.len > RECEIPTS_LEN)
		buf_add(&row, val.p + RECEIPTS_LEN, val.len - RECEIPTS_LEN);
	buf_add_u64be(&row, en->proposer);
	if ((rc = buf_check(&row, e)) == E_OK)
		rc = state_put(ca, CA_T_NONCE, at, buf_span(&row), e);
	buf_free(&row);
	return rc;
}

enum code envelope_check(struct ca *ca, const struct ca_envelope *env,
    uint64_t time_ms, struct ca_result *out, struct err *e)
{
	const struct ca_view *v;
	enum code rc;

	if ((rc = view_current(ca, &v, e)) == E_OK &&
	    (rc = envelope_check_fresh(ca, v, env, time_ms, out, e)) == E_OK &&
	    !refused(out) && check_chain(v, env, out) &&
	    check_signatures(ca, v, env, out))
		rc = rebase_check(ca, v, env, out, e);
	return rc;
}

enum code envelope_admit(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	enum code rc = envelope_check(ca, env, revoke_time_ms(ca), out, e);

	if (rc != E_OK || refused(out))
		return rc;
	return state_put(ca, CA_T_NONCE, nonce_key(key, env), SPAN_EMPTY, e);
}

enum code envelope_note_attempt(
    struct ca *ca, const struct ca_envelope *env, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN];
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	if (rc != E_OK || !offline_was_allowed(&v->policy))
		return rc;
	return state_put(
	    ca, CA_T_NONCE, nonce_key(key, env), span_of("", 1), e);
}

/* A node may have journaled a lift before a quorum applied it, and issued
 * since.  So its row has times, and the nodes' receipts still count. */
enum code envelope_applied(
    struct ca *ca, const struct ca_envelope *env, struct err *e)
{
	uint8_t key[NONCE_KEY_LEN], times[RECEIPTS_LEN];
	bool lifts = lift_by_ids(env->commands, env->commands_n) != NULL;
	const struct ca_view *v;
	enum code rc = view_current(ca, &v, e);

	put_u64be(times, ca->meta.time_ms);
	put_u64be(times + 8, ca->meta.time_ms);
	if (rc == E_OK && offline_was_allowed(&v->policy))
		rc = state_put(ca, CA_T_NONCE, nonce_key(key, env),
		    span_of(times, lifts ? sizeof(times) : 0), e);
	return rc == E_OK ? state_prune(ca, CA_T_NONCE,
				offline_horizon_ms(v, ca->meta.time_ms), e)
			  : rc;
}
