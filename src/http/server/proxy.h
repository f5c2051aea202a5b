/* proxy.h -- the client's address as a proxy gives it: version 2 of the PROXY
 * protocol (haproxy.org/download/2.6/doc/proxy-protocol.txt, section 2.2).
 * Pure. */
#ifndef QUORATE_HTTP_PROXY_H
#define QUORATE_HTTP_PROXY_H

#include <sys/socket.h>

#include "base/buf.h"

#define PROXY_START 16 /* bytes that say how long the header is */
#define PROXY_MAX 1024

/* Of the whole header, from its first PROXY_START bytes.  E_INVAL. */
enum code proxy_length(
    const uint8_t start[PROXY_START], size_t *len, struct err *e) MUST_CHECK;
/* client is left as it is where the header names none: the proxy speaks for
 * itself, or the client is not on TCP.  E_INVAL. */
enum code proxy_parse(struct span header, struct sockaddr_storage *client,
    struct err *e) MUST_CHECK;

/* The whole header of a proxy that speaks for itself. */
void proxy_local(uint8_t out[PROXY_START]);

#endif
