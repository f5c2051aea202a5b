/* no_seccomp.c -- Preloaded into programs under qemu-user, which refuses their
 * seccomp filters.  In place of loading a filter, a process writes it to
 * $SECCOMP_DIR/PID.filter, and sends its standard error to PID.calls.  With
 * qemu's -strace, that file has exactly the calls that the filter would see. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#include <seccomp.h>

/* libseccomp otherwise asks the kernel which actions it has. */
__attribute__((constructor)) static void assume_a_kernel(void)
{
	(void)seccomp_api_set(3);
}

static int create(const char *ending)
{
	char path[PATH_MAX];

	snprintf(path, sizeof(path), "%s/%d.%s", getenv("SECCOMP_DIR"),
	    (int)getpid(), ending);
	return open(path, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
}

int seccomp_load(scmp_filter_ctx ctx)
{
	int filter = create("filter"), calls = create("calls");

	/* `calls` stays open: closing it would be a call after the filter. */
	if (filter < 0 || calls < 0 || seccomp_export_pfc(ctx, filter) != 0 ||
	    close(filter) != 0 || dup2(calls, STDERR_FILENO) < 0)
		return -EIO;
	return 0;
}
