/* switch.c -- The trace is a hash table of mutants' IDs in a shared mapping.
 * A forked signer therefore writes to it without a system call, which its
 * sandbox would forbid. */
#include "switch.h"

#include <fcntl.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <unistd.h>

#define SLOTS 32768 /* far more than there are mutants */

uint64_t mutant_on;
static _Atomic uint64_t *trace;

__attribute__((constructor)) static void start(void)
{
	const char *id = getenv("MUTANT"), *path = getenv("MUTANT_TRACE");
	const size_t len = SLOTS * sizeof(*trace);
	int fd;

	if (id != NULL)
		mutant_on = strtoull(id, NULL, 16);
	if (path == NULL)
		return;
	fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
	if (fd < 0 || ftruncate(fd, (off_t)len) != 0)
		abort();
	trace = mmap(NULL, len, PROT_READ | PROT_WRITE, MAP_SHARED, fd, 0);
	if (trace == MAP_FAILED)
		abort();
	close(fd);
}

static void record(uint64_t id)
{
	for (size_t i = id % SLOTS; trace[i] != id; i = (i + 1) % SLOTS) {
		uint64_t had = 0;

		if (atomic_compare_exchange_strong(&trace[i], &had, id) ||
		    had == id)
			return;
	}
}

bool mutant_value(uint64_t id, bool forced, bool value)
{
	if (trace != NULL && value != forced)
		record(id);
	return id == mutant_on ? forced : value;
}
