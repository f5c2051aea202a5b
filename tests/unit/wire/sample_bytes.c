/* Samples as they are on the wire. */
#include <stdlib.h>

#include "sample.h"

enum code sample_signed(
    struct buf *out, const struct ca_envelope *env, struct err *e)
{
	FREED struct buf payload = {0};
	enum code rc;

	rc = wire_admin_payload(&payload, env->trust_domain, env->chain,
	    env->nonce, env->expires_ms, env->commands, env->commands_n, e);
	if (rc == E_OK)
		rc = wire_envelope_encode(out, buf_span(&payload), env, e);
	return rc;
}

static enum code signed_genesis(
    struct buf *out, const struct ca_genesis *g, struct err *e)
{
	struct ca_signature sig = {.sig = g->signature};
	FREED struct buf payload = {0};
	enum code rc;

	rc = wire_genesis_payload(&payload, g, e);
	if (rc == E_OK)
		rc = wire_signed_encode(out, buf_span(&payload), &sig, 1, e);
	return rc;
}

const enum ca_kind sample_kinds[SAMPLE_KINDS] = {CA_GENESIS, CA_ISSUE, CA_ADMIN,
    CA_FREEZE_CRL, CA_SIGN_CRL, CA_MARK, CA_SET_MEMBER, CA_WITHDRAW, CA_ACME,
    CA_RESPONDER};

enum code sample_encode(
    struct buf *out, const struct ca_entry *en, struct err *e)
{
	uint64_t t = en->time_ms, by = en->proposer;
	FREED struct buf msg = {0};
	enum code rc = E_INTERNAL;

	switch (en->kind) {
	case CA_GENESIS: rc = signed_genesis(&msg, &en->u.genesis, e); break;
	case CA_ADMIN: rc = sample_signed(&msg, &en->u.admin, e); break;
	default: return wire_entry_encode(out, t, by, en, e);
	}
	if (rc == E_OK && en->offline_ms != 0)
		rc = wire_late_entry(
		    out, t, by, buf_span(&msg), en->offline_ms, e);
	else if (rc == E_OK)
		rc = wire_signed_entry(out, en->kind, t, by, buf_span(&msg), e);
	return rc != E_OK ? rc
			  : wire_entry_confirm(
				out, en->confirmations, en->confirmations_n, e);
}

enum code sample_encoded(
    struct sample *s, enum ca_kind kind, struct buf *out, struct err *e)
{
	struct ca_entry *en = sample_get(s, 1, sizeof(*en));

	sample_entry(s, kind, en);
	return sample_encode(out, en, e);
}
