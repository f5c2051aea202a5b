/* A PROXY header, read as a connection brings it: how long it is, then all. */
#include <stdlib.h>

#include "base/network.h"
#include "http/server/proxy.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	struct sockaddr_storage client = {.ss_family = AF_INET};
	struct err e = {0};
	char text[48];
	size_t len;

	if (size < PROXY_START || proxy_length(data, &len, &e) != E_OK)
		return 0;
	if (len < PROXY_START || len > PROXY_MAX)
		abort();
	if (proxy_parse(span_of(data, len < size ? len : size), &client, &e) ==
	    E_OK) {
		address_unmap(&client);
		if (client.ss_family != AF_INET && client.ss_family != AF_INET6)
			abort();
		address_text(&client, text);
	}
	return 0;
}
