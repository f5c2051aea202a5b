/* ejbca_ca.h -- The CA resource of EJBCA's REST API.  The caller has
 * authenticated the client.  x->rest is a CA's subject. */
#ifndef QUORATE_FRONT_EJBCA_CA_H
#define QUORATE_FRONT_EJBCA_CA_H

#include "front/core/door.h"

http_handler ejbca_ca_list, ejbca_ca_download;
http_handler ejbca_ca_crl; /* blocks */

#endif
