/* issuer_exts.h -- The policy's settings for new issuer certificates: a CRL
 * distribution point, authority information access and policy OIDs.  Pure. */
#ifndef QUORATE_CA_ISSUER_EXTS_H
#define QUORATE_CA_ISSUER_EXTS_H

#include "ca/model/types.h"

#define CA_POLICY_OIDS_MAX 8

/* Is that http://HOST[:PORT][/PATH], to which a path can be appended? */
bool ca_is_base_url(struct span text);
/* Is any of them set? */
bool ca_issuer_exts_any(const struct ca_issuer_exts *x);
/* Errors: E_INVAL, with the setting and its value. */
enum code ca_issuer_exts_check(
    const struct ca_issuer_exts *x, struct err *e) MUST_CHECK;

#endif
