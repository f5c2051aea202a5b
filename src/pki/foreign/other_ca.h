/* other_ca.h -- Judges the chains and CRLs of another PKI before they are
 * imported, and signs what they lack.  For the command line: the answers are
 * OpenSSL's, so no rule of the log may depend on them.  Reentrant. */
#ifndef QUORATE_PKI_OTHER_CA_H
#define QUORATE_PKI_OTHER_CA_H

#include <openssl/x509v3.h>

#include "base/buf.h"

#define OTHER_CHAIN_MAX 8
#define OTHER_NAME_MAX 100

/* A CA and then each one's issuer, as far as they are known.  It borrows. */
struct other_chain {
	X509 *certs[OTHER_CHAIN_MAX];
	size_t n;
};

/* ---- other_ca.c ---- */

/* NULL if it is malformed. */
X509_CRL *other_crl_parse(struct span der);
/* RFC 4514 in printable ASCII, cut to fit.  Returns `out`. */
const char *other_name(const X509_NAME *name, char out[OTHER_NAME_MAX]);
bool other_same_ca(X509 *a, X509 *b); /* name and key */
bool other_issued(X509 *ca, X509 *cert);
bool other_is_root(X509 *cert);
bool other_signs_crls(X509 *ca);

/* Appends a stand-in for certs[0]: a self-signed certificate with its name,
 * key and extensions that may sign CRLs, so that its leaves verify where
 * revocation is checked.  It carries the constraints of the whole chain and
 * expires with the first certificate of it.
 * Errors: E_NOTFOUND for another key, E_UNSUPPORTED if a constraint would be
 * lost, E_INVAL. */
enum code other_stand_in_make(struct buf *der, EVP_PKEY *key,
    const struct other_chain *c, struct err *e) MUST_CHECK;
/* Whether the stand-in was made from that chain, or with that certificate. */
bool other_stands_for(X509 *stand_in, const struct other_chain *c);
bool other_stand_in_has(X509 *stand_in, X509 *cert);
/* Whether the CRL lists a certificate that this stand-in was made from. */
bool other_stand_in_is_listed(X509 *stand_in, X509_CRL *crl);

/* Appends a complete CRL that is valid as long as the CA, with the entries of
 * `n` earlier ones. */
enum code other_crl_make(struct buf *der, EVP_PKEY *key, X509 *ca,
    X509_CRL *const *earlier, size_t n, uint64_t now_s,
    struct err *e) MUST_CHECK;
/* Whether quorate made the CRL, and not the CA itself. */
bool other_crl_is_made(const X509_CRL *crl);

/* ---- other_crl.c ---- */

bool other_crl_is_of(X509_CRL *crl, X509 *ca);
bool other_crl_lists(X509_CRL *crl, X509 *cert);
/* Whether it has an issuing distribution point, and so covers only a part. */
bool other_crl_is_partial(const X509_CRL *crl);
/* Why verifiers cannot use it now, such as "is a delta CRL"; or NULL. */
const char *other_crl_flaw(X509_CRL *crl, uint64_t now_s);
/* Whether both name the same issuer and key.  No signature is checked. */
bool other_crl_same_issuer(const X509_CRL *a, const X509_CRL *b);
/* Of two CRLs of one CA: whether `old` is of no use beside `crl`.  If neither
 * is older, each replaces the other. */
bool other_crl_replaces(X509_CRL *crl, X509_CRL *old, uint64_t now_s);

/* ---- other_limits.c ---- */

/* What a chain allows below its first CA. */
struct other_limits {
	NAME_CONSTRAINTS *names;    /* NULL: any */
	EXTENDED_KEY_USAGE *usages; /* NULL: any */
	long pathlen;               /* -1: any */
	bool has_policy_rules; /* constraints or mappings (RFC 5280 §6.1.4) */
	const ASN1_TIME *not_before, *not_after; /* borrowed */
};
/* Errors: E_INVAL if the chain allows no certificate below its first CA.  Call
 * other_limits_free() either way. */
enum code other_limits_of(struct other_limits *out, const struct other_chain *c,
    struct err *e) MUST_CHECK;
void other_limits_free(struct other_limits *l);

/* Whether OpenSSL accepts the chain up to its last certificate, whatever the
 * time is.  E_INVAL with the cause. */
enum code other_chain_check(
    const struct other_chain *c, struct err *e) MUST_CHECK;
/* What certs[0] would escape as a trust anchor, such as "name constraints"; or
 * NULL.  Go, rustls and others look no further than the first anchor. */
const char *other_chain_inherits(const struct other_chain *c);
/* Whether workloads of that trust domain verify below the chain, with the `n`
 * CAs of `below` in between, on `levels` levels.  E_DENIED with the cause. */
enum code other_chain_admits(const struct other_chain *c,
    struct span trust_domain, X509 *const *below, size_t n, long levels,
    struct err *e) MUST_CHECK;

#endif
