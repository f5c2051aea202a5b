/* ztunnel.c -- ztunnel parses CRLs with rustls-webpki, which takes only a part
 * of RFC 5280 §5. */
#include "pki/foreign/ztunnel.h"

#include <limits.h>

#include <openssl/x509v3.h>

#include "pki/internal.h"

#define NUMBER_BYTES_MAX 20 /* §5.2.3 */
#define REASON_UNUSED 7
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

/* Does the list lack that extension, or have it once with a valid value? */
static bool is_sound(const STACK_OF(X509_EXTENSION) * list, int nid,
    bool (*take)(struct span *value))
{
	int at = X509v3_get_ext_by_NID(list, nid, -1);
	const ASN1_STRING *data;
	struct span value;

	if (at < 0)
		return true;
	data = X509_EXTENSION_get_data(X509v3_get_ext(list, at));
	value = span_of(
	    ASN1_STRING_get0_data(data), (size_t)ASN1_STRING_length(data));
	return take(&value) && value.len == 0 &&
	       X509v3_get_ext_by_NID(list, nid, at) < 0;
}

static bool take_number(struct span *value)
{
	struct span n;

	return der_take_uint(value, &n) &&
	       n.len <= NUMBER_BYTES_MAX + (n.p[0] == 0 ? 1U : 0U);
}

/* §5.3.1 */
static bool take_reason(struct span *value)
{
	struct span n;

	return der_take(value, DER_ENUMERATED, &n, NULL) && n.len == 1 &&
	       n.p[0] <= CRL_REASON_AA_COMPROMISE && n.p[0] != REASON_UNUSED;
}

static bool take_date(struct span *value)
{
	uint64_t unix_s;

	return der_take_time(value, &unix_s);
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
		if (!is_sound(X509_REVOKED_get0_extensions(r), NID_crl_reason,
			take_reason) ||
		    !is_sound(X509_REVOKED_get0_extensions(r),
			NID_invalidity_date, take_date))
			return "has an entry with an invalid reason or date";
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
	/* Any other extension does in place of the number. */
	if (X509_CRL_get_ext_count(crl) <= 0 ||
	    !is_sound(
		X509_CRL_get0_extensions(crl), NID_crl_number, take_number))
		return "has no CRL number of at most 20 bytes";
	if (X509_CRL_get_ext_by_NID(crl, NID_delta_crl, -1) >= 0)
		return "is a delta CRL";
	if (has_unknown_critical(X509_CRL_get0_extensions(crl), known))
		return "has an unknown critical extension";
	if (!has_plain_scope(crl))
		return "has an unsupported issuing distribution point";
	return entries_flaw(crl);
}

static const char *future_flaw(X509_CRL *crl)
{
	if (X509_CRL_get_ext_by_NID(crl, NID_crl_number, -1) >= 0 ||
	    flaw(crl) != NULL)
		return NULL;
	return "has no CRL number, so a ztunnel that is built with "
	       "rustls-webpki 0.104 or later will ignore every revocation";
}

static enum code check(
    struct span der, const char *(*find)(X509_CRL *), struct err *e)
{
	const uint8_t *p = der.p;
	X509_CRL *crl =
	    der.len > INT_MAX ? NULL : d2i_X509_CRL(NULL, &p, (long)der.len);
	const char *why = crl == NULL ? NULL : find(crl);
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

enum code ztunnel_crl_check(struct span der, struct err *e)
{
	return check(der, flaw, e);
}

enum code ztunnel_crl_check_future(struct span der, struct err *e)
{
	return check(der, future_flaw, e);
}
