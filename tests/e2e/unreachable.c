/* For preloading into a command: it cannot connect to the IPv4 address in
 * UNREACHABLE. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_listed(const struct sockaddr_in *to)
{
	const char *ip = getenv("UNREACHABLE");

	return ip != NULL && to->sin_family == AF_INET &&
	       to->sin_addr.s_addr == inet_addr(ip);
}

int connect(int fd, __CONST_SOCKADDR_ARG aim, socklen_t len)
{
	struct sockaddr_in to = {0};

	if (len == sizeof(to))
		memcpy(&to, aim.__sockaddr__, sizeof(to));
	if (!is_listed(&to))
		return (int)syscall(SYS_connect, fd, aim.__sockaddr__, len);
	errno = EHOSTUNREACH;
	return -1;
}
