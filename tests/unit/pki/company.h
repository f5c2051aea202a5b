/* company.h -- Another PKI's CAs and CRLs, made with OpenSSL. */
#ifndef QUORATE_TESTS_PKI_COMPANY_H
#define QUORATE_TESTS_PKI_COMPANY_H

#include "help.h"

#define COMPANY_POINT "URI:http://pki.example/a.crl"

struct company_ca {
	EVP_PKEY *key;
	X509 *x509;
	struct buf cert; /* DER */
};
/* Takes key.  by NULL: a root.  extensions: names and values as openssl.cnf has
 * them, up to a NULL; or NULL. */
void company_ca_make(struct company_ca *out, EVP_PKEY *key, const char *name,
    long serial, const struct company_ca *by, const char *const *extensions);
/* Replaces or adds an extension of ca->x509; value NULL removes it. */
void company_ca_set(struct company_ca *ca, const char *name, const char *value);
/* After a change to ca->x509.  digest and salt: as in struct company_crl. */
void company_ca_sign(struct company_ca *ca, const struct company_ca *by,
    const char *digest, int salt);
void company_ca_free(struct company_ca *ca);

struct company_crl {
	uint64_t this_s, next_s; /* next_s 0: it has none */
	long number;             /* 0: it has none */
	long base;               /* not 0: a delta CRL on that base */
	bool v1;                 /* with no extensions */
	const long *serials;
	size_t serials_n;
	int reason;                     /* of each entry; 0: none */
	const char *extension[2];       /* name and value */
	const char *entry_extension[2]; /* likewise */
	const char *digest;             /* NULL: SHA-256 */
	int salt;                       /* not 0: RSASSA-PSS */
};
/* Replaces the content of der. */
void company_crl_make(
    struct buf *der, const struct company_ca *ca, const struct company_crl *c);

#endif
