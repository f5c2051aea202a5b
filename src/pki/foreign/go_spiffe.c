/* The table in verifiers.c expects a well-formed certificate with a usual key,
 * so those two are checked here. */
#include "pki/foreign/go_spiffe.h"

#include <openssl/x509v3.h>
#include <sodium.h>

#include "pki/foreign/flaws.h"
#include "pki/foreign/verifiers.h"
#include "pki/x509/decode.h"

#define DEPTH_MAX 16
#define EXTENSIONS_MAX 64 /* as far as flaw_repeated looks */
#define EXPONENT_BITS_MAX 31

/* OpenSSL also reads BER's lengths and constructed strings. */
static bool is_der(struct span in, unsigned depth)
{
	while (in.len > 0) {
		unsigned tag = in.p[0],
			 plain = tag & ~(unsigned)V_ASN1_CONSTRUCTED;
		bool list = plain == V_ASN1_SEQUENCE || plain == V_ASN1_SET;
		struct span content;

		if (depth == DEPTH_MAX || !der_take(&in, tag, &content, NULL) ||
		    (tag & V_ASN1_PRIMITIVE_TAG) == V_ASN1_PRIMITIVE_TAG ||
		    (tag < DER_CONTEXT_0 && list != (tag != plain)) ||
		    (tag != plain && !is_der(content, depth + 1)))
			return false;
	}
	return true;
}

static void check_extension(void *ok, const struct part *p)
{
	struct span oid = p->oid;

	if (p->kind == PART_EXTENSION &&
	    (span_skip(&oid, "\x55\x1d") || p->nid == NID_info_access) &&
	    (!is_der(p->value, 0) || flaw_malformed_for_envoy(p) ||
		flaw_bad_policy(p)))
		*(bool *)ok = false;
}

static bool has_bad_access(const X509 *x)
{
	int critical; /* -1: there is no such extension */
	AUTHORITY_INFO_ACCESS *access =
	    X509_get_ext_d2i(x, NID_info_access, &critical, NULL);
	bool bad = access == NULL && critical != -1;

	AUTHORITY_INFO_ACCESS_free(access);
	return bad;
}

static bool has_usual_numbers(const EVP_PKEY *key)
{
	size_t exponent = 0;

	return EVP_PKEY_get_bits(key) > 0 &&
	       EVP_PKEY_get_size_t_param(key, "e", &exponent) == 1 &&
	       exponent > 1 && exponent % 2 == 1 &&
	       exponent >> EXPONENT_BITS_MAX == 0;
}

/* RFC 5480: a named curve and an uncompressed point. */
static bool has_usual_point(X509 *x)
{
	const uint8_t *point;
	X509_ALGOR *algorithm;
	int len;

	return X509_PUBKEY_get0_param(NULL, &point, &len, &algorithm,
		   X509_get_X509_PUBKEY(x)) == 1 &&
	       algorithm->parameter != NULL &&
	       algorithm->parameter->type == V_ASN1_OBJECT && len > 0 &&
	       point[0] == POINT_CONVERSION_UNCOMPRESSED;
}

static bool has_usual_key(X509 *x, struct span spki)
{
	const EVP_PKEY *key = X509_get0_pubkey(x);
	uint8_t *der = NULL;
	int len = key == NULL ? 0 : i2d_PUBKEY(key, &der);
	bool canonical = len > 0 && span_eq(spki, span_of(der, (size_t)len));

	OPENSSL_free(der);
	switch (canonical ? EVP_PKEY_get_base_id(key) : 0) {
	case EVP_PKEY_EC: return has_usual_point(x);
	case EVP_PKEY_RSA: return has_usual_numbers(key);
	case EVP_PKEY_ED25519: /* go-jose refuses points of low order */
		return crypto_core_ed25519_is_valid_point(
			   spki.p + spki.len - crypto_core_ed25519_BYTES) == 1;
	default: return false;
	}
}

/* Below itself and without an anchor, only the rules for parsing apply. */
static bool go_parses(struct span cert)
{
	const struct span twice[] = {cert, cert};
	struct verifiers_verdict verdict;

	verifiers_judge(
	    &(struct verifiers_chain){.certs = twice, .n = 2}, &verdict);
	return verdict.rejects[VERIFIER_GO].code == E_OK;
}

bool go_spiffe_reads(struct span cert)
{
	struct flaw_ca ca = {.der = cert};
	X509 *x = pki_cert_decode_exact(cert);
	bool ok = x != NULL && foreign_cert_read(cert, &ca.cert) &&
		  is_der(cert, 0) && X509_get_version(x) >= 0 &&
		  X509_get_signature_nid(x) != NID_undef &&
		  X509_get_ext_count(x) <= EXTENSIONS_MAX &&
		  !has_bad_access(x) && has_usual_key(x, ca.cert.spki) &&
		  go_parses(cert);

	if (ok)
		parts_of_cert(&ca, check_extension, &ok);
	X509_free(x);
	(void)openssl_done(E_OK);
	return ok;
}
