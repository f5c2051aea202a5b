/* network.h -- who connects: addresses, and the networks that they are in.
 * Pure. */
#ifndef QUORATE_BASE_NETWORK_H
#define QUORATE_BASE_NETWORK_H

#include <sys/socket.h>

#include "base/buf.h"

/* 10.0.0.0/8, fd00::/8, or one address. */
struct network {
	int family;
	uint8_t address[16];
	unsigned bits;
};
enum code network_parse(
    struct network *out, const char *text, struct err *e) MUST_CHECK;
bool network_has(const struct network *n, const struct sockaddr *a);
/* The same of an address as certificates have it: 4 or 16 octets. */
bool network_has_octets(const struct network *n, struct span octets);
/* Those of an address in text, in out; empty: it is none. */
struct span address_octets(struct span text, uint8_t out[16]);
/* And back; out is returned. */
const char *octets_text(struct span octets, char out[48]);
/* An IPv4 client of an IPv6 socket becomes what it is (RFC 4291 §2.5.5.2). */
void address_unmap(struct sockaddr_storage *a);
/* Without its port; out is returned. */
const char *address_text(const struct sockaddr_storage *a, char out[48]);

#endif
