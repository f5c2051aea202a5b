/* inventory.h -- Turns other CAs' certificates and CRLs into items of the
 * inventory (ca/model/inventory.h).  Any thread. */
#ifndef QUORATE_PKI_INVENTORY_H
#define QUORATE_PKI_INVENTORY_H

#include "ca/ca.h"
#include "ca/model/inventory.h"
#include "pki/foreign/crl_signers.h"

/* Appends a certificate of any version and algorithm.  Its signature is not
 * checked.  notes: as in the item.  E_INVAL. */
enum code pki_inventory_cert(struct buf *items, struct span der,
    struct span notes, struct err *e) MUST_CHECK;
/* Appends the entries of a complete CRL, and then the CRL's own item.  One of
 * the certificates among the items in `signers`, which must not borrow from
 * `items`, must have signed it.  E_INVAL. */
enum code pki_inventory_crl(struct buf *items, struct span der,
    struct crl_signers *signers, struct err *e) MUST_CHECK;

/* struct ca_crypto's issuer_crl.  It takes no memory. */
bool pki_inventory_issuer_crl(struct span crl, struct span issuer,
    struct ca_crl *out, struct span *tbs, struct err *why);

#endif
