/* free_port.h -- Finds TCP ports of 127.0.0.1 on which nothing listens. */
#ifndef QUORATE_BASE_FREE_PORT_H
#define QUORATE_BASE_FREE_PORT_H

#include "base/buf.h"

/* The first port, from `from` on, that is free with the `count - 1` after it.
 * 0: none of the next 1,000 is.  Another process can take it at any time. */
unsigned free_port(unsigned from, unsigned count);

/* Can this machine listen on that IPv4 or IPv6 address, of 4 or 16 bytes? */
bool free_port_has_address(struct span octets);

#endif
