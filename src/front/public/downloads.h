/* downloads.h -- Downloads for enrollment protocols and other trust domains. */
#ifndef QUORATE_FRONT_DOWNLOADS_H
#define QUORATE_FRONT_DOWNLOADS_H

#include "front/core/service.h"

/* That of this node's issuer, in DER.  Blocks. */
http_handler crl_own;
/* The SPIFFE bundle, once a quorum has confirmed that it is the newest. */
http_handler bundle_confirmed;

#endif
