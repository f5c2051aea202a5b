/* A partition for preloading: while the file CUT_FILE exists, connections of
 * the peer ports fail, old and new.  If the file is not empty, only those that
 * this process dials do.  Each dial is noted on standard error. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool is_peer_port(const struct sockaddr_in *at)
{
	unsigned port = at->sin_family == AF_INET ? ntohs(at->sin_port) : 0;

	return port == 7700 || port == 7701;
}

static bool is_cut(int fd)
{
	const char *cut = getenv("CUT_FILE");
	struct sockaddr_in here = {0}, there = {0};
	socklen_t len = sizeof(here);
	struct stat file;

	if (cut == NULL || stat(cut, &file) != 0)
		return false;
	(void)syscall(SYS_getsockname, fd, &here, &len);
	len = sizeof(there);
	(void)syscall(SYS_getpeername, fd, &there, &len);
	errno = ECONNRESET;
	return (file.st_size == 0 && is_peer_port(&here)) ||
	       is_peer_port(&there);
}

/* nng sends with this, and the node's listening side reads with the next. */
ssize_t sendmsg(int fd, const struct msghdr *m, int flags)
{
	return is_cut(fd) ? -1 : syscall(SYS_sendmsg, fd, m, flags);
}

ssize_t recv(int fd, void *to, size_t len, int flags)
{
	return is_cut(fd) ? -1
			  : syscall(SYS_recvfrom, fd, to, len, flags, 0, 0);
}

int connect(int fd, __CONST_SOCKADDR_ARG aim, socklen_t len)
{
	const char *cut = getenv("CUT_FILE");
	char ip[INET_ADDRSTRLEN] = "";
	struct sockaddr_in to = {0};

	if (len == sizeof(to))
		memcpy(&to, aim.__sockaddr__, sizeof(to));
	if (cut == NULL || !is_peer_port(&to))
		return (int)syscall(SYS_connect, fd, aim.__sockaddr__, len);
	(void)inet_ntop(AF_INET, &to.sin_addr, ip, sizeof(ip));
	dprintf(STDERR_FILENO, "cut.so: dial %s:%u\n", ip, ntohs(to.sin_port));
	if (access(cut, F_OK) != 0)
		return (int)syscall(SYS_connect, fd, aim.__sockaddr__, len);
	errno = EHOSTUNREACH;
	return -1;
}
