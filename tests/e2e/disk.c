/* A disk that goes wrong: preloaded, it does to writes and syncs of files what
 * the bits in the file DISK_FILE say (int64_t), which may change while the
 * program runs.  Standard error and the signer are left alone.  What was
 * written and not synced is not forgotten: tests/power does that. */
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

enum { FULL = 1, READ_ONLY = 2, SLOW = 4, FAILING = 8, TORN = 16 };
enum { CRAWLING = 32, FROZEN = 64 };
#define SECTOR 512
#define SLOW_US 300000 /* a sync */

static _Atomic int64_t *bits;
static pid_t node;

__attribute__((constructor)) static void disk_open(void)
{
	const char *file = getenv("DISK_FILE");
	int fd = file == NULL ? -1 : open(file, O_RDONLY | O_CLOEXEC);

	bits = mmap(NULL, sizeof(*bits), PROT_READ, MAP_SHARED, fd, 0);
	if (bits == MAP_FAILED)
		abort();
	close(fd);
	node = getpid();
}

static bool has(int fd, int fault)
{
	struct stat st;

	return bits != NULL && (*bits & fault) != 0 && fd > STDERR_FILENO &&
	       getpid() == node && fstat(fd, &st) == 0 && S_ISREG(st.st_mode);
}

static bool fails(int fd)
{
	if (has(fd, FULL))
		errno = ENOSPC;
	else if (has(fd, READ_ONLY))
		errno = EROFS;
	else if (has(fd, FAILING) && arc4random_uniform(10) == 0)
		errno = EIO;
	else
		return false;
	return true;
}

/* The power goes in one write of ten: some of its sectors are there. */
static void tear(int fd, const char *p, size_t len, off_t at)
{
	if (arc4random_uniform(10) != 0)
		return;
	for (size_t i = 0; i < len; i += SECTOR)
		if (arc4random_uniform(2) == 0)
			syscall(SYS_pwrite64, fd, p + i,
			    len - i < SECTOR ? len - i : SECTOR, at + (off_t)i);
	kill(node, SIGKILL);
}

ssize_t pwrite(int fd, const void *p, size_t len, off_t at)
{
	if (has(fd, TORN))
		tear(fd, p, len, at);
	return fails(fd) ? -1 : syscall(SYS_pwrite64, fd, p, len, at);
}

ssize_t writev(int fd, const struct iovec *v, int n)
{
	if (n > 0 && has(fd, TORN))
		tear(fd, v->iov_base, v->iov_len, lseek(fd, 0, SEEK_CUR));
	return fails(fd) ? -1 : syscall(SYS_writev, fd, v, n);
}

ssize_t write(int fd, const void *p, size_t len)
{
	if (has(fd, TORN))
		tear(fd, p, len, lseek(fd, 0, SEEK_CUR));
	return fails(fd) ? -1 : syscall(SYS_write, fd, p, len);
}

static int sync_by(long call, int fd)
{
	if (has(fd, SLOW))
		usleep(SLOW_US);
	for (int i = 0; i < 5 && has(fd, CRAWLING); i++)
		usleep(SLOW_US);
	while (has(fd, FROZEN))
		usleep(SLOW_US);
	return fails(fd) ? -1 : (int)syscall(call, fd);
}

int fsync(int fd)
{
	return sync_by(SYS_fsync, fd);
}

int fdatasync(int fd)
{
	return sync_by(SYS_fdatasync, fd);
}

int statvfs(const char *restrict path, struct statvfs *restrict out)
{
	int (*real)(const char *, struct statvfs *) = (int (*)(
	    const char *, struct statvfs *))dlsym(RTLD_NEXT, "statvfs");
	int rc = real(path, out);

	if (rc == 0 && (*bits & FULL) != 0)
		out->f_bavail = out->f_bfree = 0;
	return rc;
}
