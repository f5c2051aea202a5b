/* ztunnel.c -- ztunnel parses CRLs with rustls-webpki, which takes only a part
 * of RFC 5280 §5. */
#include "pki/foreign/ztunnel.h"

#include <limits.h>

#include <openssl/x509v3.h>

#include "pki/internal.h"

#define NUMBER_BITS_MAX 160 /* §5.2.3 */
#define ISSUER_SHOWN_MAX 64

static bool has_unknown_critical(
    const STACK_OF(X509_EXTENSION) * list, const int *known)
{
	for (int i = 0; i < sk_X509_EXTENSION_num(list); i++) {
		X509_EXTENSION *x = sk_X509_EXTENSION_value(list, i);
		int nid = OBJ_obj2nid(X509_EXTENSION_get_object(x));
		const int *k = known;

		while (*k != NID_undef && *k != nid)
			k++;
		if (*k == NID_undef && X509_EXTENSION_get_critical(x))
			return true;
	}
	return false;
}

static bool has_number(const X509_CRL *crl)
{
	ASN1_INTEGER *number =
	    X509_CRL_get_ext_d2i(crl, NID_crl_number, NULL, NULL);
	BIGNUM *n = number == NULL ? NULL : ASN1_INTEGER_to_BN(number, NULL);
	bool has = n != NULL && !BN_is_negative(n) &&
		   BN_num_bits(n) <= NUMBER_BITS_MAX;

	BN_free(n);
	ASN1_INTEGER_free(number);
	return has;
}

/* §5.2.5: none, or a full name for all reasons and the CA's own certificates.
 */
static bool has_plain_scope(const X509_CRL *crl)
{
	int found;
	ISSUING_DIST_POINT *p = X509_CRL_get_ext_d2i(
	    crl, NID_issuing_distribution_point, &found, NULL);
	bool plain = p == NULL
			 ? found == -1
			 : p->distpoint != NULL && p->distpoint->type == 0 &&
			       p->onlysomereasons == NULL &&
			       p->indirectCRL <= 0 && p->onlyattr <= 0;

	ISSUING_DIST_POINT_free(p);
	return plain;
}

static const char *entries_flaw(X509_CRL *crl)
{
	static const int known[] = {
	    NID_crl_reason, NID_invalidity_date, NID_undef};
	STACK_OF(X509_REVOKED) *all = X509_CRL_get_REVOKED(crl);

	for (int i = 0; i < sk_X509_REVOKED_num(all); i++) {
		const X509_REVOKED *r = sk_X509_REVOKED_value(all, i);

		if (X509_REVOKED_get_ext_by_NID(
			r, NID_certificate_issuer, -1) >= 0)
			return "is an indirect CRL";
		if (has_unknown_critical(
			X509_REVOKED_get0_extensions(r), known))
			return "has an entry with an unknown critical "
			       "extension";
	}
	return NULL;
}

static const char *flaw(X509_CRL *crl)
{
	static const int known[] = {NID_crl_number,
	    NID_authority_key_identifier, NID_issuing_distribution_point,
	    NID_undef};

	if (X509_CRL_get_version(crl) != X509_CRL_VERSION_2)
		return "is a version 1 CRL";
	if (X509_CRL_get0_nextUpdate(crl) == NULL)
		return "has no nextUpdate";
	if (!has_number(crl))
		return "has no CRL number of at most 20 bytes";
	if (X509_CRL_get_ext_by_NID(crl, NID_delta_crl, -1) >= 0)
		return "is a delta CRL";
	if (has_unknown_critical(X509_CRL_get0_extensions(crl), known))
		return "has an unknown critical extension";
	if (!has_plain_scope(crl))
		return "has an unsupported issuing distribution point";
	return entries_flaw(crl);
}

enum code ztunnel_crl_check(struct span der, struct err *e)
{
	const uint8_t *p = der.p;
	X509_CRL *crl =
	    der.len > INT_MAX ? NULL : d2i_X509_CRL(NULL, &p, (long)der.len);
	const char *why = crl == NULL ? NULL : flaw(crl);
	enum code rc = E_OK;

	if (crl == NULL) {
		rc = err_set(e, E_UNSUPPORTED, "a CRL is malformed");
	} else if (why != NULL) {
		/* It escapes what is not printable ASCII. */
		char *issuer =
		    X509_NAME_oneline(X509_CRL_get_issuer(crl), NULL, 0);

		rc = err_set(e, E_UNSUPPORTED, "the CRL of %.*s %s",
		    ISSUER_SHOWN_MAX, issuer != NULL ? issuer : "a CA", why);
		OPENSSL_free(issuer);
	}
	X509_CRL_free(crl);
	return openssl_done(rc);
}
