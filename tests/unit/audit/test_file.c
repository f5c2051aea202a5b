/* test_file.c -- audit.file has whole lines, and a bounded size. */
#include <signal.h>
#include <sys/resource.h>
#include <unistd.h>

#include "../test.h"
#include "audit/audit.h"
#include "base/fs.h"

static char dir[SCRATCH_MAX];
static const struct audit_file file = {"./a", .size_max = 8, .kept = 2};

void before_each(void)
{
	scratch_make(dir);
	assert_int_equal(chdir(dir), 0);
}

void after_each(void)
{
	assert_int_equal(chdir("/"), 0);
	scratch_remove(dir);
}

static enum code add(const char *lines)
{
	return audit_file_add(&file, span_str(lines), &err);
}

static void has(const char *name, const char *text)
{
	FREED struct buf got = {0};

	MUST(fs_read(name, 100, &got, &err));
	buf_add_u8(&got, 0);
	assert_string_equal((const char *)got.p, text);
}

TEST(the_oldest_file_gives_way)
{
	static const char *const lines[] = {
	    "first\n", "two\n", "too\n", "more than a file\n", "last\n"};

	for (size_t i = 0; i < ROWS(lines); i++)
		MUST(add(lines[i]));
	has("a", "last\n");
	has("a.1", "more than a file\n");
	has("a.2", "two\ntoo\n");
	assert_int_equal(access("a.3", F_OK), -1);
}

TEST(half_a_line_does_not_spoil_the_next)
{
	MUST(fs_write(file.path, span_str("{\""), 0600, &err));
	MUST(add("{}\n"));
	has("a", "{\"\n{}\n");
}

TEST(a_write_that_finds_no_room_leaves_nothing)
{
	struct rlimit was;
	enum code rc;

	MUST(add("1\n"));
	signal(SIGXFSZ, SIG_IGN);
	getrlimit(RLIMIT_FSIZE, &was);
	setrlimit(RLIMIT_FSIZE, &(struct rlimit){5, was.rlim_max});
	rc = add("2\n3\n");
	setrlimit(RLIMIT_FSIZE, &was);
	assert_int_equal(rc, E_IO);
	has("a", "1\n");
}

TEST(standard_output_that_nobody_reads_is_not_waited_for)
{
	static char much[2 << 20];
	int ends[2], was = dup(STDOUT_FILENO);
	enum code rc;

	memset(much, '\n', sizeof(much));
	assert_int_equal(pipe(ends), 0);
	dup2(ends[1], STDOUT_FILENO);
	rc = audit_file_add(&(struct audit_file){.path = "-"},
	    span_of(much, sizeof(much)), &err);
	dup2(was, STDOUT_FILENO);
	assert_int_equal(rc, E_IO);
}
