/* ztunnel.h -- what Istio's ztunnel needs of CRLs, beyond what Envoy needs. */
#ifndef QUORATE_PKI_ZTUNNEL_H
#define QUORATE_PKI_ZTUNNEL_H

#include "base/buf.h"

/* One CRL that it cannot parse makes it ignore its whole file.  E_UNSUPPORTED:
 * this is one, and the error names its issuer and the reason. */
enum code ztunnel_crl_check(struct span der, struct err *e) MUST_CHECK;

#endif
