/* Any file opens as a journal.  Each record that it lists can be read and
 * found, and a second opening finds the same. */
#include <sys/mman.h>
#include <unistd.h>

#include <stdio.h>

#include "../fuzz.h"
#include "store/journal.h"

static size_t read_all(const char *path, bool *damaged)
{
	struct journal *j;
	size_t count, found;

	MUST(journal_open(&j, path, &err));
	count = journal_count(j);
	for (size_t at = 0; at < count; at++) {
		uint8_t key[JOURNAL_KEY_LEN];
		FREED struct buf record = {0};

		MUST(journal_get(j, at, key, &record, &err));
		HOLDS(record.len > 0 && record.len <= JOURNAL_RECORD_MAX);
		HOLDS(journal_find(j, key, &found) && found <= at);
	}
	*damaged = journal_is_damaged(j);
	journal_close(j);
	return count;
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	int fd = memfd_create("journal", 0);
	bool damaged, again;
	char path[40];
	size_t count;

	HOLDS(fd >= 0 && write(fd, data, size) == (ssize_t)size);
	snprintf(path, sizeof(path), "/proc/self/fd/%d", fd);
	count = read_all(path, &damaged);
	HOLDS(read_all(path, &again) == count && again == damaged);
	close(fd);
	return 0;
}
