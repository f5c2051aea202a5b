/* downloads.h -- CRLs for clients of an enrollment protocol. */
#ifndef QUORATE_FRONT_DOWNLOADS_H
#define QUORATE_FRONT_DOWNLOADS_H

#include "front/core/service.h"

/* That of this node's issuer, in DER.  Blocks. */
http_handler crl_own;

#endif
