/* Links that can be cut, on loopback: preloaded, it has connections to the mesh
 * and to an API server come from the address RELAY_FROM, and go to the relay
 * before their aim, whose third number is higher by two (chaos/relay.go). */
#include <arpa/inet.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

#define RELAYS (2 << 8)

int connect(int fd, __CONST_SOCKADDR_ARG aim, socklen_t len)
{
	struct sockaddr_in from = {.sin_family = AF_INET}, to = {0};
	const char *own = getenv("RELAY_FROM");
	unsigned port;

	if (len == sizeof(to))
		memcpy(&to, aim.__sockaddr__, sizeof(to));
	port = to.sin_family == AF_INET ? ntohs(to.sin_port) : 0;
	if (own == NULL || (port != 7700 && port != 7701 && port != 6443))
		return (int)syscall(SYS_connect, fd, aim.__sockaddr__, len);
	if (inet_pton(AF_INET, own, &from.sin_addr) != 1 ||
	    bind(fd, (struct sockaddr *)&from, sizeof(from)) != 0)
		return -1;
	to.sin_addr.s_addr = htonl(ntohl(to.sin_addr.s_addr) + RELAYS);
	return (int)syscall(SYS_connect, fd, &to, sizeof(to));
}
