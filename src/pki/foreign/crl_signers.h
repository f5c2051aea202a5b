/* crl_signers.h -- Finds the certificate that signed a CRL among the items of
 * an import, by an index of their subjects. */
#ifndef QUORATE_PKI_CRL_SIGNERS_H
#define QUORATE_PKI_CRL_SIGNERS_H

#include <openssl/types.h>

#include "base/buf.h"

/* Starts with only `items` set, which it borrows. */
struct crl_signers {
	struct span items; /* those that are not in the index yet */
	struct crl_signer *index;
	size_t n, cap;
};

/* name: the CRL's issuer, as in an item.  s owns the result; NULL: an error. */
X509 *crl_signers_find(
    struct crl_signers *s, X509_CRL *crl, struct span name, struct err *e);
void crl_signers_free(struct crl_signers *s);

#endif
