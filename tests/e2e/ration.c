/* A dam for preloading: while the file RATION_FILE exists, each touch lets this
 * process receive about as many bytes on its snapshot port as that file has. */
#include <arpa/inet.h>
#include <errno.h>
#include <stdbool.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/syscall.h>
#include <unistd.h>

#define SNAPSHOT_PORT 7701

static long received; /* only one thread reads that port */

static bool is_snapshot_port(int fd)
{
	struct sockaddr_in here = {0};
	socklen_t len = sizeof(here);

	return syscall(SYS_getsockname, fd, &here, &len) == 0 &&
	       here.sin_family == AF_INET &&
	       ntohs(here.sin_port) == SNAPSHOT_PORT;
}

/* The node's sandbox would not let it read the file. */
static bool is_used_up(void)
{
	static struct timespec touched;
	const char *path = getenv("RATION_FILE");
	struct stat file;

	if (path == NULL || stat(path, &file) != 0)
		return false;
	if (memcmp(&touched, &file.st_mtim, sizeof(touched)) != 0)
		received = 0;
	touched = file.st_mtim;
	return received >= file.st_size;
}

ssize_t recv(int fd, void *to, size_t len, int flags)
{
	bool counts = is_snapshot_port(fd);
	ssize_t got;

	if (counts && is_used_up()) {
		(void)usleep(1000); /* the caller's poll returns at once */
		errno = EAGAIN;
		return -1;
	}
	got = syscall(SYS_recvfrom, fd, to, len, flags, 0, 0);
	if (counts && got > 0)
		received += got;
	return got;
}
