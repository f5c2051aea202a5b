/* envelope.c -- what operators and the root key sign. */
#include "pki/internal.h"

#include "base/clock.h"
#include "ca/apply/rebase.h"
#include "ca/model/root_keys.h"

#define ENVELOPE_SIGNATURES_MAX 16

/* Signed bytes around a payload. */
static enum code sign_payload(struct buf *out, EVP_PKEY *key,
    const char *context, struct span payload, struct err *e)
{
	struct buf spki, input, sig;
	enum code rc;

	buf_init(&spki);
	buf_init(&input);
	buf_init(&sig);
	rc = pki_key_spki(&spki, key, e);
	/* Apply tells an operator's key from the root's. */
	if (rc == E_OK && (ca_key_kind(buf_span(&spki)) & CA_ROOT_KINDS) == 0)
		rc = err_set(e, E_INVAL,
		    "the signing key is not P-256, nor of a type that a root "
		    "may have");
	if (rc == E_OK)
		rc = wire_signature_input(&input, context, payload, e);
	if (rc == E_OK)
		rc = pki_issuer_sign(&sig, key, buf_span(&input), e);
	if (rc == E_OK) {
		struct ca_signature s = {
		    .spki = buf_span(&spki),
		    .sig = buf_span(&sig),
		};

		rc = wire_signed_encode(out, payload, &s, 1, e);
	}
	buf_free(&spki);
	buf_free(&input);
	buf_free(&sig);
	return rc;
}

enum code pki_envelope_sign(struct buf *out, EVP_PKEY *operator_key,
    struct span trust_domain, struct span chain, uint64_t expires_ms,
    const struct ca_admin *cmds, size_t n, struct err *e)
{
	uint8_t nonce[CA_NONCE_LEN];
	struct buf payload;
	enum code rc;

	buf_init(&payload);
	random_bytes(nonce, sizeof(nonce));
	rc = wire_admin_payload(
	    &payload, trust_domain, chain, nonce, expires_ms, cmds, n, e);
	if (rc == E_OK)
		rc = sign_payload(out, operator_key, WIRE_CONTEXT_ADMIN,
		    buf_span(&payload), e);
	buf_free(&payload);
	return rc;
}

/* What is signed is the payload with its context before it. */
static struct span payload_of(const struct ca_envelope *env)
{
	size_t before = sizeof(WIRE_CONTEXT_ADMIN);

	return span_of(
	    env->signed_bytes.p + before, env->signed_bytes.len - before);
}

enum code pki_envelope_encode(
    struct buf *out, const struct ca_envelope *env, struct err *e)
{
	return wire_envelope_encode(out, payload_of(env), env, e);
}

enum code pki_envelope_rebase(struct buf *out, EVP_PKEY *operator_key,
    const struct ca_envelope *env, struct span chain, struct err *e)
{
	struct buf spki = {0}, input = {0}, sig = {0};
	struct ca_envelope rebased = *env;
	enum code rc = ca_rebase_input(&input, env, chain)
			   ? pki_key_spki(&spki, operator_key, e)
			   : err_nomem(e);

	if (rc == E_OK)
		rc = pki_sign(&sig, operator_key, buf_span(&input), e);
	rebased.rebase =
	    (struct ca_rebase){chain, {buf_span(&spki), buf_span(&sig)}};
	if (rc == E_OK)
		rc = pki_envelope_encode(out, &rebased, e);
	buf_free(&spki);
	buf_free(&input);
	buf_free(&sig);
	return rc;
}

enum code pki_envelope_add(struct buf *out, EVP_PKEY *operator_key,
    const struct ca_envelope *env, struct err *e)
{
	struct ca_signature all[ENVELOPE_SIGNATURES_MAX];
	size_t n = env->signatures_n;
	struct buf spki = {0}, sig = {0};
	enum code rc;

	if (n >= ENVELOPE_SIGNATURES_MAX)
		return err_set(e, E_INVAL, "it has %zu signatures", n);
	rc = pki_key_spki(&spki, operator_key, e);
	if (rc == E_OK)
		rc = pki_sign(&sig, operator_key, env->signed_bytes, e);
	for (size_t i = 0; i < n; i++)
		all[i] = env->signatures[i];
	all[n] = (struct ca_signature){buf_span(&spki), buf_span(&sig)};
	if (rc == E_OK)
		rc = wire_signed_encode(out, payload_of(env), all, n + 1, e);
	buf_free(&spki);
	buf_free(&sig);
	return rc;
}

enum code pki_genesis_sign(struct buf *out, EVP_PKEY *root_key,
    const struct ca_genesis *g, struct err *e)
{
	struct buf payload;
	enum code rc;

	buf_init(&payload);
	rc = wire_genesis_payload(&payload, g, e);
	if (rc == E_OK)
		rc = sign_payload(
		    out, root_key, WIRE_CONTEXT_GENESIS, buf_span(&payload), e);
	buf_free(&payload);
	return rc;
}
