/* A partition for preloading: while the file CUT_FILE exists, new connections
 * to the peer ports fail.  Each attempt is noted on standard error. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <unistd.h>

int connect(int fd, __CONST_SOCKADDR_ARG aim, socklen_t len)
{
	const char *cut = getenv("CUT_FILE");
	char ip[INET_ADDRSTRLEN] = "";
	struct sockaddr_in to = {0};
	unsigned port;

	if (len == sizeof(to))
		memcpy(&to, aim.__sockaddr__, sizeof(to));
	port = to.sin_family == AF_INET ? ntohs(to.sin_port) : 0;
	if (cut == NULL || (port != 7700 && port != 7701))
		return (int)syscall(SYS_connect, fd, aim.__sockaddr__, len);
	(void)inet_ntop(AF_INET, &to.sin_addr, ip, sizeof(ip));
	dprintf(STDERR_FILENO, "cut.so: dial %s:%u\n", ip, port);
	if (access(cut, F_OK) != 0)
		return (int)syscall(SYS_connect, fd, aim.__sockaddr__, len);
	errno = EHOSTUNREACH;
	return -1;
}
