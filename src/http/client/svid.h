/* svid.h -- Authenticates a TLS server by its SPIFFE ID.  Any thread. */
#ifndef QUORATE_HTTP_CLIENT_SVID_H
#define QUORATE_HTTP_CLIENT_SVID_H

#include <openssl/ssl.h>

/* Connections of ctx then want an X.509-SVID with that ID, and ignore the host
 * name.  It borrows id. */
void svid_expect(SSL_CTX *ctx, const char *id);
/* What a result of SSL_get_verify_result means, or NULL if it is not from here.
 */
const char *svid_why(long result);

#endif
