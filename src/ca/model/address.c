/* address.c -- Checks, compares and rewrites the addresses of a node. */
#include "ca/model/address.h"

#include <string.h>
#include <strings.h>

#include "base/network.h"
#include "base/text.h"
#include "ca/model/names.h"
#include "ca/model/types.h"

void ca_address_of(struct ca_address *out, const struct ca_node *n)
{
	*out = (struct ca_address){.node = n->id,
	    .revision = n->moved.revision,
	    .mesh_address = n->mesh_address,
	    .api_addresses_n = n->api_addresses_n,
	    .api_port = n->api_port};
	memcpy(out->api_addresses, n->api_addresses, sizeof(n->api_addresses));
}

void ca_address_give(struct ca_node *n, const struct ca_address *a)
{
	n->mesh_address = a->mesh_address;
	memcpy(n->api_addresses, a->api_addresses, sizeof(n->api_addresses));
	n->api_addresses_n = a->api_addresses_n;
	n->api_port = a->api_port;
}

bool address_is_host(struct span host)
{
	static const uint8_t unspecified[16];
	uint8_t octets[16];
	struct span ip = address_octets(host, octets);

	if (ip.len == 0)
		return name_is_host(host);
	return text_is_word(host) && memcmp(ip.p, unspecified, ip.len) != 0;
}

static bool has_colon(struct span s)
{
	return s.len > 0 && memchr(s.p, ':', s.len) != NULL;
}

bool address_split(struct span peer, struct span *host, uint32_t *port)
{
	size_t digits = peer.len;
	uint64_t number;
	bool brackets;

	while (digits > 0 && peer.p[digits - 1] != ':')
		digits--;
	if (digits < 2 || peer.len > CA_PEER_ADDRESS_MAX ||
	    peer.len - digits > 5 ||
	    !decimal_read(
		span_of(peer.p + digits, peer.len - digits), &number) ||
	    number == 0 || number >= UINT16_MAX)
		return false;
	brackets = digits > 3 && peer.p[0] == '[' && peer.p[digits - 2] == ']';
	*host = brackets ? span_of(peer.p + 1, digits - 3)
			 : span_of(peer.p, digits - 1);
	*port = (uint32_t)number;
	return brackets == has_colon(*host);
}

bool address_same_host(struct span a, struct span b)
{
	uint8_t a_octets[16], b_octets[16];
	struct span ip = address_octets(a, a_octets);

	if (ip.len > 0)
		return span_eq(ip, address_octets(b, b_octets));
	return a.len == b.len &&
	       (a.len == 0 || strncasecmp((const char *)a.p, (const char *)b.p,
				  a.len) == 0);
}

bool address_among(struct span host, const struct span *list, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (address_same_host(host, list[i]))
			return true;
	return false;
}

static bool same_peer(struct span a, struct span b)
{
	struct span a_host, b_host;
	uint32_t a_port, b_port;

	return span_eq(a, b) ||
	       (address_split(a, &a_host, &a_port) &&
		   address_split(b, &b_host, &b_port) && a_port == b_port &&
		   address_same_host(a_host, b_host));
}

static bool all_among(const struct ca_address *a, const struct ca_address *b)
{
	for (size_t i = 0; i < a->api_addresses_n; i++)
		if (!address_among(a->api_addresses[i], b->api_addresses,
			b->api_addresses_n))
			return false;
	return true;
}

bool ca_address_same(const struct ca_address *a, const struct ca_address *b)
{
	return a->api_port == b->api_port &&
	       same_peer(a->mesh_address, b->mesh_address) && all_among(a, b) &&
	       all_among(b, a) &&
	       (a->api_addresses_n == 0 ||
		   address_same_host(a->api_addresses[0], b->api_addresses[0]));
}

void address_join(struct buf *out, struct span host, uint32_t port)
{
	buf_printf(out, has_colon(host) ? "[%.*s]:%u" : "%.*s:%u",
	    SPAN_ARG(host), port);
}

void ca_address_move(
    struct ca_address *a, struct span from, struct span to, struct buf *peer)
{
	struct span host;
	uint32_t port;
	size_t kept = 0;

	if (address_split(a->mesh_address, &host, &port) &&
	    address_same_host(host, from)) {
		buf_clear(peer);
		address_join(peer, to, port);
		a->mesh_address = buf_span(peer);
	}
	for (size_t i = 0; i < a->api_addresses_n; i++) {
		host = a->api_addresses[i];
		if (address_same_host(host, from))
			host = to;
		if (!address_among(host, a->api_addresses, kept))
			a->api_addresses[kept++] = host;
	}
	a->api_addresses_n = kept;
}
