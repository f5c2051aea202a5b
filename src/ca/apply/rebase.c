/* rebase.c -- Checks the submitter's signature on a rebased envelope, and the
 * trust entries that its signers have not seen. */
#include "ca/apply/rebase.h"

#include <stdlib.h>

#include "ca/apply/address.h"
#include "ca/apply/related.h"
#include "ca/internal.h"

struct span ca_envelope_position(const struct ca_envelope *env)
{
	return env->rebase.chain.len != 0 ? env->rebase.chain : env->chain;
}

/* Consecutive changes of address do not depend on each other. */
struct span ca_position_for(
    const struct ca_view *v, const struct ca_envelope *env)
{
	return ca_address_in(env) != NULL ? ca_address_base(v)
					  : span_of(v->chain, SHA256_LEN);
}

struct span rebase_decided_on(const struct ca *ca, const struct ca_view *v)
{
	return ca->decided_on.len != 0 ? ca->decided_on
				       : span_of(v->chain, SHA256_LEN);
}

bool ca_rebase_input(
    struct buf *out, const struct ca_envelope *env, struct span chain)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, env->signed_bytes);
	return buf_add_str(out, "quorate rebase v1") && buf_add_u8(out, 0) &&
	       buf_add(out, sum, sizeof(sum)) && buf_add_span(out, chain);
}

/* ---- The entries in between ---- */

/* *same_base: env and all entries since its chain value are changes of address.
 * They name that same value, so env's signers may have seen them.  Their
 * revisions order them, as without a rebase. */
static enum code check_entry(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, const struct ca_trust_entry *t,
    bool *same_base, struct ca_result *out, struct err *e)
{
	struct ca_entry *en = malloc(sizeof(*en));
	struct wire_memory *mem = NULL;
	const char *what;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = ca->crypto.decode(t->raw, en, &mem, e);
	*same_base = *same_base && rc == E_OK && en->kind == CA_ADMIN &&
		     ca_address_in(&en->u.admin) != NULL;
	if (rc == E_OK && !*same_base &&
	    (what = related_change(v, env, en)) != NULL)
		rc = refuse(out, CA_STALE,
		    "the trust configuration changed after this approval "
		    "request was created: log index %llu changed %s",
		    (unsigned long long)t->index, what);
	ca->crypto.release(mem);
	free(en);
	return rc;
}

/* No row maps a chain value to its entry, so this hashes all trust entries.
 * They are few, and only operators can cause it. */
static enum code check_history(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct ca_result *out, struct err *e)
{
	uint8_t chain[SHA256_LEN] = {0};
	struct ca_trust_entry t = {0};
	bool found = false, same_base = ca_address_in(env) != NULL;
	enum code rc;

	while ((rc = ca_trust_next(ca, t.index, &t, e)) == E_OK) {
		if (!found) {
			chain_link(chain, &t);
			found = span_eq(env->chain, span_of(chain, SHA256_LEN));
			continue;
		}
		rc = check_entry(ca, v, env, &t, &same_base, out, e);
		if (rc != E_OK || refused(out))
			return rc;
	}
	if (rc != E_NOTFOUND)
		return rc;
	return found ? E_OK
		     : refuse(out, CA_STALE,
			   "the trust configuration for which this request was "
			   "created is not in this log");
}

enum code ca_rebase_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct err *e)
{
	struct ca_result r = {0};
	enum code rc;

	if (v->level < CA_LEVEL_1_2)
		return err_set(e, E_CONFLICT,
		    "the trust configuration changed after this approval "
		    "request was created, and below feature level %u every "
		    "change voids it",
		    CA_LEVEL_1_2);
	rc = check_history(ca, v, env, &r, e);
	return rc == E_OK && refused(&r) ? err_set(e, E_CONFLICT, "%s", r.why)
					 : rc;
}

/* ---- The submitter ---- */

static enum code check_submitter(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct ca_result *out, struct err *e)
{
	const struct ca_signature *by = &env->rebase.by;
	const struct ca_operator *o = ca_view_operator(v, by->spki);
	struct buf input = {0};
	enum code rc = E_OK;

	if (o == NULL || o->removed ||
	    (o->roles & (CA_ROLE_ADMIN | CA_ROLE_REVOKER)) == 0)
		return refuse(out, CA_NOT_OPERATOR,
		    "only an operator with the role admin or revoker may "
		    "submit an approval request");
	if (!ca_rebase_input(&input, env, env->rebase.chain))
		rc = err_nomem(e);
	else if (!ca->crypto.verify(
		     ca->crypto.ctx, by->spki, buf_span(&input), by->sig))
		rc = refuse(out, CA_BAD_SIGNATURE,
		    "the submitter's signature does not verify");
	buf_free(&input);
	return rc;
}

enum code rebase_check(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct ca_result *out, struct err *e)
{
	enum code rc;

	if (env->rebase.chain.len == 0)
		return E_OK;
	rc = check_submitter(ca, v, env, out, e);
	return rc != E_OK || refused(out) ? rc
					  : check_history(ca, v, env, out, e);
}
