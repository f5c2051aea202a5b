/* What a port of platform.c has to provide. */
#include "../test.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/platform.h"

TEST(exec_closes_every_new_descriptor)
{
	int fd[5] = {platform_memory_file()};

	assert_int_equal(platform_pipe(fd + 1), 0);
	assert_int_equal(platform_packet_pair(fd + 3), 0);
	for (size_t i = 0; i < ROWS(fd); i++) {
		assert_int_equal(fcntl(fd[i], F_GETFD), FD_CLOEXEC);
		close(fd[i]);
	}
}

TEST(packets_stay_apart_and_a_close_is_seen)
{
	char got[8];
	int fd[2];

	assert_int_equal(platform_packet_pair(fd), 0);
	assert_int_equal(write(fd[0], "ab", 2), 2);
	assert_int_equal(write(fd[0], "c", 1), 1);
	close(fd[0]);
	for (ssize_t len = 2; len >= 0; len--)
		assert_int_equal(read(fd[1], got, sizeof(got)), len);
	close(fd[1]);
}

TEST(an_exchange_swaps_two_paths_that_exist)
{
	char dir[SCRATCH_MAX], a[PATH_MAX], b[PATH_MAX];
	struct stat s;

	scratch_make(dir);
	MUST(fs_join(a, sizeof(a), dir, "a", &err));
	MUST(fs_join(b, sizeof(b), dir, "b", &err));
	assert_int_equal(mkdir(a, 0700), 0);
	assert_int_equal(platform_exchange(a, b), -1);
	assert_int_equal(errno, ENOENT);
	MUST(fs_write(b, span_str("file"), 0600, &err));
	assert_int_equal(platform_exchange(a, b), 0);
	assert_true(stat(a, &s) == 0 && S_ISREG(s.st_mode));
	assert_true(stat(b, &s) == 0 && S_ISDIR(s.st_mode));
	scratch_remove(dir);
}

TEST(the_path_of_the_program_is_whole_or_refused)
{
	char path[PATH_MAX];

	assert_int_equal(platform_own_program(path, sizeof(path)), 0);
	assert_string_equal(strrchr(path, '/'), "/test_platform");
	assert_int_equal(platform_own_program(path, strlen(path)), -1);
	assert_int_equal(errno, ENAMETOOLONG);
}

TEST(a_wait_ends_at_a_post_or_at_its_limit)
{
	uint64_t start_ms = clock_mono_ms();
	platform_semaphore s;

	platform_semaphore_init(&s);
	platform_semaphore_wait(&s, 20);
	assert_true(clock_mono_ms() - start_ms >= 20);
	platform_semaphore_post(&s);
	platform_semaphore_wait(&s, 60000);
	assert_true(clock_mono_ms() - start_ms < 60000);
	platform_semaphore_destroy(&s);
}
