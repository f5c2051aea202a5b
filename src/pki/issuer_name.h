/* issuer_name.h -- The subject of an issuer certificate, and of its OCSP
 * responders, within the directoryName constraints of the CAs above. */
#ifndef QUORATE_PKI_ISSUER_NAME_H
#define QUORATE_PKI_ISSUER_NAME_H

#include "pki/issuer_keys.h"

/* Appends O=TD, CN=CLUSTER issuer, serialNumber=KEY-ID.  If the CAs in
 * p->above forbid that, it appends a directoryName that they permit, followed
 * by OU=TD and the same CN and serialNumber.
 * Errors: E_DENIED if they permit neither. */
enum code issuer_name_make(struct buf *der, const struct issuer_plan *p,
    const uint8_t key_id[CA_KEY_ID_LEN], struct err *e) MUST_CHECK;

/* Do the CAs in p->above permit that DER Name as a subject? */
bool issuer_name_permitted(struct span name, const struct issuer_plan *p);

/* The RDNs of that directoryName in an issuer's subject, or nothing.  It
 * borrows from the name, and takes no memory. */
struct span issuer_name_prefix(const struct pki_issuer *issuer);

#endif
