/* Preloaded into a node, this holds the background data check at its first
 * step, the read-ahead, for as long as the file $HOLD_CHECK exists. */
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

int posix_fadvise(int fd, off_t offset, off_t len, int advise)
{
	const char *hold = getenv("HOLD_CHECK");

	(void)fd, (void)offset, (void)len, (void)advise;
	while (hold != NULL && gettid() != getpid() && access(hold, F_OK) == 0)
		usleep(10000);
	return 0;
}
