/* ztunnel.h -- what Istio's ztunnel needs of CRLs, beyond what Envoy needs. */
#ifndef QUORATE_PKI_ZTUNNEL_H
#define QUORATE_PKI_ZTUNNEL_H

#include "base/buf.h"

/* One CRL that it cannot parse makes it ignore its whole file.  E_UNSUPPORTED:
 * this is one, and the error names its issuer and the reason. */
enum code ztunnel_crl_check(struct span der, struct err *e) MUST_CHECK;
/* E_UNSUPPORTED: ztunnel 1.31 parses this CRL, but a later one may not, and the
 * error also says what follows.  Only for warnings: such a CRL works today. */
enum code ztunnel_crl_check_future(struct span der, struct err *e) MUST_CHECK;

/* One of the two. */
typedef enum code ztunnel_check(struct span der, struct err *e);

#endif
