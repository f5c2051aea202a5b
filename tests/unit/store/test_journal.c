/* The journal keeps what was synced, drops what a crash tore, and tells that
 * from damage. */
#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "../test.h"
#include "base/fs.h"
#include "store/journal.h"

#define SEAL_LEN 36

static char dir[SCRATCH_MAX], path[SCRATCH_MAX + 20];
static struct journal *j;
static off_t bad_byte; /* reads of it fail */
static bool sync_fails;

/* NOLINTBEGIN(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */
ssize_t __real_pread(int fd, void *to, size_t len, off_t at);
ssize_t __wrap_pread(int fd, void *to, size_t len, off_t at);
int __real_platform_sync_data(int fd);
int __wrap_platform_sync_data(int fd);

ssize_t __wrap_pread(int fd, void *to, size_t len, off_t at)
{
	errno = EIO;
	return at <= bad_byte && bad_byte < at + (off_t)len
		   ? -1
		   : __real_pread(fd, to, len, at);
}

int __wrap_platform_sync_data(int fd)
{
	errno = EIO;
	return sync_fails ? -1 : __real_platform_sync_data(fd);
}
/* NOLINTEND(bugprone-reserved-identifier,cert-dcl37-c,cert-dcl51-cpp) */

void before_each(void)
{
	bad_byte = -1;
	sync_fails = false;
	scratch_make(dir);
	snprintf(path, sizeof(path), "%s/journal.bin", dir);
	MUST(journal_open(&j, path, &err));
}

void after_each(void)
{
	journal_close(j);
	scratch_remove(dir);
}

static void reopen(void)
{
	journal_close(j);
	MUST(journal_open(&j, path, &err));
}

/* Record number n has 20 + n bytes of n, and a key that begins with n. */
static void append(uint8_t n)
{
	const uint8_t key[JOURNAL_KEY_LEN] = {n};
	uint8_t bytes[300];

	memset(bytes, n, sizeof(bytes));
	MUST(journal_append(j, key, span_of(bytes, 20U + n), &err));
}

static bool has(uint8_t n)
{
	const uint8_t key[JOURNAL_KEY_LEN] = {n};
	FREED struct buf record = {0};
	size_t at;

	if (!journal_find(j, key, &at))
		return false;
	MUST(journal_get(j, at, NULL, &record, &err));
	assert_int_equal(record.len, 20 + n);
	assert_true(record.p[0] == n && record.p[record.len - 1] == n);
	return true;
}

/* Syncs records 1 and 2, then 3, 4 and 5.  Returns the size after the first. */
static size_t two_batches(struct buf *file)
{
	size_t first;

	append(1);
	append(2);
	MUST(journal_sync(j, &err));
	first = journal_bytes(j);
	for (uint8_t n = 3; n <= 5; n++)
		append(n);
	MUST(journal_sync(j, &err));
	MUST(fs_read(path, SIZE_MAX, file, &err));
	return first;
}

static void reopen_with(struct span bytes)
{
	FILE *f = fopen(path, "w");

	assert_non_null(f);
	assert_int_equal(fwrite(bytes.p, 1, bytes.len, f), bytes.len);
	assert_int_equal(fclose(f), 0);
	reopen();
}

TEST(only_synced_records_are_seen_and_survive)
{
	append(1);
	assert_false(has(1));
	assert_int_equal(access(path, F_OK), -1);
	MUST(journal_sync(j, &err));
	assert_true(has(1));
	append(2);
	reopen();
	assert_true(has(1) && !has(2));
	assert_int_equal(journal_count(j), 1);
}

TEST(a_cleared_journal_has_no_file_and_begins_again)
{
	append(1);
	MUST(journal_sync(j, &err));
	MUST(journal_clear(j, &err));
	assert_int_equal(access(path, F_OK), -1);
	append(2);
	MUST(journal_sync(j, &err));
	reopen();
	assert_true(!has(1) && has(2) && !journal_is_damaged(j));
}

TEST(a_record_has_a_size_limit)
{
	static const uint8_t large[JOURNAL_RECORD_MAX + 1];

	REFUSED(journal_append(j, large, span_of(large, sizeof(large)), &err),
	    E_INVAL, "1048576 bytes");
	REFUSED(journal_append(j, large, SPAN_EMPTY, &err), E_INVAL, "bytes");
}

/* The first seal was not synced either, and the second is not written yet. */
TEST(a_power_loss_during_a_batch_is_no_damage)
{
	FREED struct buf file = {0}, torn = {0};
	size_t synced = two_batches(&file) - SEAL_LEN;
	size_t open = file.len - SEAL_LEN - synced;
	uint64_t seed = 1;

	for (int round = 0; round < 100; round++) {
		size_t from, len;

		seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
		from = (size_t)(seed >> 40) % open;
		len = (size_t)(seed >> 20) % (open - from) + 1;
		buf_clear(&torn);
		buf_add(&torn, file.p,
		    synced + (round % 2 == 0 ? open : from + len));
		memset(torn.p + synced + from, 0, len);
		reopen_with(buf_span(&torn));
		assert_true(has(1) && has(2) && !journal_is_damaged(j));
		append(6);
		MUST(journal_sync(j, &err));
		reopen();
		assert_true(has(2) && has(6) && !journal_is_damaged(j));
	}
}

TEST(any_changed_byte_before_the_last_seal_is_damage)
{
	FREED struct buf file = {0};
	const uint8_t key[JOURNAL_KEY_LEN] = {9};

	(void)two_batches(&file);
	for (size_t at = 0; at < file.len - SEAL_LEN; at++) {
		file.p[at] ^= 0x10;
		reopen_with(buf_span(&file));
		file.p[at] ^= 0x10;
		assert_true(journal_is_damaged(j));
		assert_true(has(1) + has(2) + has(3) + has(4) + has(5) >= 4);
	}
	REFUSED(
	    journal_append(j, key, span_str("x"), &err), E_CORRUPT, "damaged");
}

TEST(a_failed_write_drops_its_batch_and_keeps_the_rest)
{
	struct rlimit was, small;
	enum code rc;

	append(1);
	MUST(journal_sync(j, &err));
	append(2);
	append(3);
	assert_int_equal(getrlimit(RLIMIT_FSIZE, &was), 0);
	small = (struct rlimit){journal_bytes(j) - 10, was.rlim_max};
	signal(SIGXFSZ, SIG_IGN);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &small), 0);
	rc = journal_sync(j, &err);
	assert_int_equal(setrlimit(RLIMIT_FSIZE, &was), 0);
	assert_int_equal(rc, E_IO);
	assert_false(has(2));
	append(4);
	MUST(journal_sync(j, &err));
	reopen();
	assert_true(has(1) && !has(2) && !has(3) && has(4));
	assert_false(journal_is_damaged(j));
}

static void spoil(uint64_t at)
{
	int fd = open(path, O_WRONLY | O_CLOEXEC);

	assert_int_equal(pwrite(fd, "x", 1, (off_t)at), 1);
	close(fd);
}

static void restart_without_last_seal(void)
{
	assert_int_equal(truncate(path, (off_t)journal_bytes(j) - SEAL_LEN), 0);
	reopen();
}

TEST(a_seal_that_a_failed_sync_loses_costs_no_later_batch)
{
	append(1);
	MUST(journal_sync(j, &err));
	spoil(journal_bytes(j) - SEAL_LEN);
	append(2);
	sync_fails = true;
	REFUSED(journal_sync(j, &err), E_IO, "cannot sync");
	sync_fails = false;
	append(3);
	MUST(journal_sync(j, &err));
	restart_without_last_seal();
	assert_true(has(1) && !has(2) && has(3) && !journal_is_damaged(j));
}

TEST(damage_is_recognized_after_a_power_loss_took_the_seal)
{
	append(1);
	MUST(journal_sync(j, &err));
	restart_without_last_seal();
	spoil(0);
	reopen();
	assert_true(journal_is_damaged(j));
}

TEST(an_unreadable_page_is_damage_and_truncates_nothing)
{
	const off_t page = sysconf(_SC_PAGESIZE);

	append(1);
	while ((off_t)journal_bytes(j) < page)
		append(2);
	append(3);
	MUST(journal_sync(j, &err));
	for (bad_byte = 0; bad_byte <= page; bad_byte += page) {
		reopen();
		assert_true(journal_is_damaged(j));
		assert_int_equal(has(1), bad_byte == page);
		assert_int_equal(has(3), bad_byte == 0);
	}
	reopen();
	assert_true(has(1) && has(3) && !journal_is_damaged(j));
}

TEST(a_prepared_journal_begins_without_a_new_descriptor)
{
	struct rlimit had;
	enum code rc;

	MUST(journal_prepare(j, &err));
	assert_int_not_equal(access(path, F_OK), 0);
	append(1);
	assert_int_equal(getrlimit(RLIMIT_NOFILE, &had), 0);
	assert_int_equal(
	    setrlimit(RLIMIT_NOFILE, &(struct rlimit){0, had.rlim_max}), 0);
	rc = journal_sync(j, &err);
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &had), 0);
	assert_int_equal(rc, E_OK);
	reopen();
	assert_true(has(1));
}
