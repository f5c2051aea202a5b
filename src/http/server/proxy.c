#include "http/server/proxy.h"

#include <netinet/in.h>
#include <string.h>

static const uint8_t signature[12] = {
    '\r', '\n', '\r', '\n', 0, '\r', '\n', 'Q', 'U', 'I', 'T', '\n'};

enum { LOCAL = 0x20, PROXY = 0x21 }; /* version and command */
enum { TCP4 = 0x11, TCP6 = 0x21 };   /* family and protocol */

enum code proxy_length(
    const uint8_t start[PROXY_START], size_t *len, struct err *e)
{
	if (memcmp(start, signature, sizeof(signature)) != 0)
		return err_set(e, E_INVAL,
		    "no PROXY protocol version 2 header, which proxy.from "
		    "requires");
	if (start[12] != LOCAL && start[12] != PROXY)
		return err_set(e, E_INVAL, "a PROXY header of another version");
	*len = PROXY_START + (size_t)(start[14] << 8 | start[15]);
	return *len <= PROXY_MAX
		   ? E_OK
		   : err_set(e, E_INVAL, "a PROXY header of %zu bytes", *len);
}

enum code proxy_parse(
    struct span header, struct sockaddr_storage *client, struct err *e)
{
	struct reader r;
	uint8_t command, family;

	reader_init(&r, header);
	read_span(&r, sizeof(signature));
	command = read_u8(&r);
	family = read_u8(&r);
	read_u16be(&r);
	if (command != PROXY || (family != TCP4 && family != TCP6))
		return r.bad ? err_set(e, E_INVAL, "a PROXY header cut short")
			     : E_OK;
	if (family == TCP4) {
		struct sockaddr_in a = {.sin_family = AF_INET};

		read_bytes(&r, &a.sin_addr, 4);
		read_span(&r, 4); /* where to */
		a.sin_port = htons(read_u16be(&r));
		if (!r.bad)
			memcpy(client, &a, sizeof(a));
	} else {
		struct sockaddr_in6 a = {.sin6_family = AF_INET6};

		read_bytes(&r, &a.sin6_addr, 16);
		read_span(&r, 16);
		a.sin6_port = htons(read_u16be(&r));
		if (!r.bad)
			memcpy(client, &a, sizeof(a));
	}
	return r.bad ? err_set(e, E_INVAL, "a PROXY header without addresses")
		     : E_OK;
}

void proxy_local(uint8_t out[PROXY_START])
{
	memset(out, 0, PROXY_START);
	memcpy(out, signature, sizeof(signature));
	out[sizeof(signature)] = LOCAL;
}
