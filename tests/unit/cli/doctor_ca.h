/* doctor_ca.h -- CAs whose roots and CRLs the tests of `quorate doctor` put
 * into ConfigMaps.  All have the same name. */
#ifndef QUORATE_TESTS_CLI_DOCTOR_CA_H
#define QUORATE_TESTS_CLI_DOCTOR_CA_H

#include "../test.h"
#include "pki/pki.h"

#define DOCTOR_NOW_S 1800000000U
#define DOCTOR_DAY_S 86400U

struct doctor_ca {
	EVP_PKEY *key;
	struct buf der, pem;
};

void doctor_ca_new(struct doctor_ca *ca);
void doctor_ca_free(struct doctor_ca *ca);
/* These append PEM.  The CRL lists the serials 1 to `revoked`, and both are
 * valid for a day. */
void doctor_ca_crl(struct buf *out, const struct doctor_ca *ca, uint64_t age_s,
    size_t revoked);
void doctor_ca_server(struct buf *out, const struct doctor_ca *ca,
    uint64_t age_s, const char *host);

/* Another CA's CRL of version 1. */
void doctor_ca_crl_v1(struct buf *out, const struct doctor_ca *signer);
/* The same of version 2, without a CRL number. */
void doctor_ca_crl_unnumbered(struct buf *out, const struct doctor_ca *signer);

#endif
