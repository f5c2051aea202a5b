/* tree.h -- Another PKI's CAs in one line each.  They last until tree_clear. */
#ifndef QUORATE_TESTS_PKI_TREE_H
#define QUORATE_TESTS_PKI_TREE_H

#include "company.h"

#define DAY_S 86400
#define DER(ca) buf_span(&(ca)->cert)
/* Names and values as company_ca_set takes them. */
#define WITH(...) ((const char *const[]){__VA_ARGS__, NULL, NULL})

/* by NULL: a root.  with may be NULL.  The key is a new P-256 key. */
struct company_ca *tree_ca(
    const char *name, const struct company_ca *by, const char *const *with);
/* The same for a key, which stays the caller's. */
struct company_ca *tree_ca_of(EVP_PKEY *key, const char *name,
    const struct company_ca *by, const char *const *with);
/* Valid between these days, counted from NOW_S. */
struct company_ca *tree_valid(
    struct company_ca *ca, const struct company_ca *by, int from, int until);
/* As a reader of its DER has it. */
X509 *tree_x509(const struct company_ca *ca);
struct span tree_crl(const struct company_ca *ca, struct company_crl crl);
/* The bytes of hexadecimal text.  It may have 'literal text', and DER values
 * without their lengths, as in 30{02{01}}. */
struct span tree_bytes(const char *text);
/* The key is freed with the rest. */
EVP_PKEY *tree_key(EVP_PKEY *key);
void tree_clear(void);

#endif
