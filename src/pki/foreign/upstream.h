/* upstream.h -- What apply asks about the chain of a corporate CA.  Every node
 * comes to the same answer.  Any thread. */
#ifndef QUORATE_PKI_UPSTREAM_H
#define QUORATE_PKI_UPSTREAM_H

#include "ca/ca.h"

/* These four are those of struct ca_crypto. */
bool pki_upstream_links(
    struct span root, struct ca_upstream *u, struct err *why);
bool pki_upstream_crl_holds(struct span crl, struct span ca_cert,
    struct span below_cert, struct ca_crl_facts *out, struct err *why);
bool pki_upstream_crl_says(struct span crl, struct span ca_cert,
    struct span below_cert, struct ca_crl_facts *out);
bool pki_names_issuer(struct span cert, struct span ca_cert);

/* As a root does, which may omit the authority key identifier (RFC 5280,
 * 4.2.1.1). */
bool pki_names_itself(struct span cert);
/* Of any CA's certificate; 0: it is malformed. */
uint64_t pki_not_after_s(struct span cert);

#endif
