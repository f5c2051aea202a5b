#include "base/free_port.h"

#include <netinet/in.h>
#include <stdbool.h>
#include <stdint.h>
#include <string.h>
#include <sys/socket.h>
#include <unistd.h>

#define TRIES 1000

static bool is_free(unsigned port)
{
	const struct sockaddr_in at = {.sin_family = AF_INET,
	    .sin_port = htons((uint16_t)port),
	    .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
	int fd = socket(AF_INET, SOCK_STREAM, 0), on = 1;
	bool is;

	if (fd < 0)
		return false;
	/* As a server does, so that closed connections do not count. */
	is = setsockopt(fd, SOL_SOCKET, SO_REUSEADDR, &on, sizeof(on)) == 0 &&
	     bind(fd, (const struct sockaddr *)&at, sizeof(at)) == 0;
	close(fd);
	return is;
}

unsigned free_port(unsigned from, unsigned count)
{
	unsigned run = 0;

	for (unsigned p = from; p < from + TRIES && p <= UINT16_MAX; p++) {
		run = is_free(p) ? run + 1 : 0;
		if (run == count)
			return p + 1 - count;
	}
	return 0;
}

bool free_port_has_address(struct span octets)
{
	struct sockaddr_in v4 = {.sin_family = AF_INET};
	struct sockaddr_in6 v6 = {.sin6_family = AF_INET6};
	bool is_v4 = octets.len == sizeof(v4.sin_addr), has;
	int fd;

	if (!is_v4 && octets.len != sizeof(v6.sin6_addr))
		return false;
	memcpy(is_v4 ? (void *)&v4.sin_addr : (void *)&v6.sin6_addr, octets.p,
	    octets.len);
	if ((fd = socket(is_v4 ? AF_INET : AF_INET6, SOCK_STREAM, 0)) < 0)
		return false;
	has = (is_v4 ? bind(fd, (const struct sockaddr *)&v4, sizeof(v4))
		     : bind(fd, (const struct sockaddr *)&v6, sizeof(v6))) == 0;
	(void)close(fd);
	return has;
}
