/* short_root.h -- Roots of converted trust domains, whose path length is 1:
 * they allow issuers, and no CA above or below those. */
#ifndef QUORATE_PKI_SHORT_ROOT_H
#define QUORATE_PKI_SHORT_ROOT_H

#include "pki/pki.h"

bool pki_root_is_short(struct span root);
/* As pki_cross_make, for the next root of a rotation.  A short root signs it
 * too, because the log needs one; but a client that trusts only that root
 * cannot use it, and must learn the next root before that takes over. */
enum code pki_next_root_cross(struct buf *der, EVP_PKEY *key, struct span root,
    struct span next, struct err *e) MUST_CHECK;

#endif
