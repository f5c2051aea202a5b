#include "base/network.h"

#include <arpa/inet.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static struct sockaddr_in *v4(struct sockaddr_storage *a)
{
	return (struct sockaddr_in *)(void *)a;
}

static struct sockaddr_in6 *v6(struct sockaddr_storage *a)
{
	return (struct sockaddr_in6 *)(void *)a;
}

enum code network_parse(struct network *out, const char *text, struct err *e)
{
	size_t len = strcspn(text, "/");
	char address[INET6_ADDRSTRLEN], *end = "";
	unsigned long bits = 0;

	*out = (struct network){0};
	snprintf(address, sizeof(address), "%.*s", (int)len, text);
	if (len < sizeof(address)) {
		if (inet_pton(AF_INET, address, out->address) == 1)
			out->family = AF_INET;
		else if (inet_pton(AF_INET6, address, out->address) == 1)
			out->family = AF_INET6;
	}
	out->bits = out->family == AF_INET ? 32 : 128;
	if (text[len] == '/') {
		bits = strtoul(text + len + 1, &end, 10);
		if (text[len + 1] < '0' || text[len + 1] > '9' ||
		    bits > out->bits)
			end = "?";
		out->bits = (unsigned)bits;
	}
	if (out->family != 0 && *end == '\0')
		return E_OK;
	return err_set(e, E_INVAL,
	    "\"%s\" is not an IP address or network; expected, for "
	    "example, 10.0.0.7 or 10.0.0.0/8",
	    text);
}

bool network_has_octets(const struct network *n, struct span octets)
{
	size_t whole = n->bits / 8;
	unsigned rest = n->bits % 8;

	return octets.len == (n->family == AF_INET ? 4U : 16U) &&
	       memcmp(octets.p, n->address, whole) == 0 &&
	       (rest == 0 ||
		   ((octets.p[whole] ^ n->address[whole]) >> (8 - rest)) == 0);
}

bool network_has(const struct network *n, const struct sockaddr *a)
{
	struct sockaddr_storage copy = {0};

	if (a->sa_family != n->family)
		return false;
	memcpy(&copy, a,
	    n->family == AF_INET ? sizeof(struct sockaddr_in)
				 : sizeof(struct sockaddr_in6));
	return network_has_octets(n, n->family == AF_INET
					 ? span_of(&v4(&copy)->sin_addr, 4)
					 : span_of(&v6(&copy)->sin6_addr, 16));
}

struct span address_octets(struct span text, uint8_t out[16])
{
	char copy[INET6_ADDRSTRLEN];

	if (!span_copy(copy, sizeof(copy), text))
		return SPAN_EMPTY;
	if (inet_pton(AF_INET, copy, out) == 1)
		return span_of(out, 4);
	return inet_pton(AF_INET6, copy, out) == 1 ? span_of(out, 16)
						   : SPAN_EMPTY;
}

const char *octets_text(struct span octets, char out[48])
{
	out[0] = '\0';
	if (octets.len == 4 || octets.len == 16)
		inet_ntop(
		    octets.len == 4 ? AF_INET : AF_INET6, octets.p, out, 48);
	return out;
}

void address_unmap(struct sockaddr_storage *a)
{
	const struct sockaddr_in6 was = *v6(a);

	if (a->ss_family != AF_INET6 || !IN6_IS_ADDR_V4MAPPED(&was.sin6_addr))
		return;
	*a = (struct sockaddr_storage){.ss_family = AF_INET};
	v4(a)->sin_port = was.sin6_port;
	memcpy(&v4(a)->sin_addr, was.sin6_addr.s6_addr + 12, 4);
}

const char *address_text(const struct sockaddr_storage *a, char out[48])
{
	struct sockaddr_storage copy = *a;
	const void *p = a->ss_family == AF_INET
			    ? (const void *)&v4(&copy)->sin_addr
			    : (const void *)&v6(&copy)->sin6_addr;

	if (inet_ntop(a->ss_family, p, out, 48) == NULL)
		snprintf(out, 48, "unknown");
	return out;
}
