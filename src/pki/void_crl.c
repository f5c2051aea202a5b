#include "pki/void_crl.h"

#include "ca/ca.h"
#include "pki/pki.h"

/* Well formed, so that a verifier gets as far as checking it.  r and s are 1,
 * because faulty verifiers have accepted 0. */
static const uint8_t ecdsa[] = {0x30, 6, 2, 1, 1, 2, 1, 1};
static const uint8_t zeroes[4096 / 8];

static struct span signature_for(struct span spki)
{
	const struct ca_algorithm *a = ca_key_algorithm(ca_key_kind(spki));

	return a != NULL && a->family == CA_FAMILY_RSA
		   ? span_of(zeroes, a->rsa_bits / 8)
		   : span_of(ecdsa, sizeof(ecdsa));
}

enum code void_crl_make(
    struct buf *out, const struct ca_issuer *is, struct err *e)
{
	struct buf tbs = {0};
	enum code rc = pki_crl_tbs(
	    &tbs, is->cert, 1, is->not_before_s, is->not_after_s, NULL, 0, e);

	if (rc == E_OK)
		rc = pki_crl_der(
		    out, buf_span(&tbs), signature_for(is->spki), e);
	buf_free(&tbs);
	return rc;
}

bool void_crl_has_signature(struct span sig)
{
	return span_eq(sig, span_of(ecdsa, sizeof(ecdsa))) ||
	       (sig.len > 0 && sig.len <= sizeof(zeroes) &&
		   span_eq(sig, span_of(zeroes, sig.len)));
}
