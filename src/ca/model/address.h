/* address.h -- Where a node is reached, and how operators change that (level 7,
 * docs/internals/adr/0079).  Pure. */
#ifndef QUORATE_CA_MODEL_ADDRESS_H
#define QUORATE_CA_MODEL_ADDRESS_H

#include "base/buf.h"
#include "base/sha256.h"
#include "ca/model/sizes.h"

#define CA_PEER_ADDRESS_MAX 261 /* bytes of HOST:PORT */
#define CA_HOST_MAX 253

/* SetAddress: replaces all addresses of one node. */
struct ca_address {
	uint64_t node;
	/* Orders the commands for that node, in the log and outside it.  It is
	 * the time of signing in Unix ms, or the last revision plus one. */
	uint64_t revision;
	struct span mesh_address; /* these as in struct ca_node */
	struct span api_addresses[CA_LIST_MAX];
	size_t api_addresses_n;
	uint32_t api_port;
};

/* A node's last SetAddress in the log; all zeroes if it had none. */
struct ca_moved {
	uint64_t revision, index;
	uint8_t base[SHA256_LEN]; /* the chain value that it was signed on */
};

struct ca_node;

/* The registered addresses, which *out borrows. */
void ca_address_of(struct ca_address *out, const struct ca_node *n);
/* Gives n these addresses, which it borrows. */
void ca_address_give(struct ca_node *n, const struct ca_address *a);

/* A lower-case DNS name, or an IP address other than the unspecified one. */
bool address_is_host(struct span host);
/* Splits HOST:PORT, where an IPv6 host is in brackets; *host is without them.
 * The next port must exist too.  The host is not judged. */
bool address_split(struct span peer, struct span *host, uint32_t *port);
/* The same name in any case, or the same IP address in any notation. */
bool address_same_host(struct span a, struct span b);
bool address_among(struct span host, const struct span *list, size_t n);
/* Ignores the node, the revision, and the order of all API addresses but the
 * first, which is the one that is dialed. */
bool ca_address_same(const struct ca_address *a, const struct ca_address *b);
/* Appends HOST:PORT. */
void address_join(struct buf *out, struct span host, uint32_t port);
/* Replaces the host `from` with `to`, in the peer address and among the API
 * addresses.  a then borrows from peer, which is overwritten, and from `to`. */
void ca_address_move(
    struct ca_address *a, struct span from, struct span to, struct buf *peer);

#endif
