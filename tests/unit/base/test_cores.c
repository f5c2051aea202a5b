#include "../test.h"

#include <limits.h>
#include <stdio.h>
#include <sys/stat.h>

#include "base/cores.h"

static char top[SCRATCH_MAX];

/* Without a text, it makes a directory. */
static void make(const char *name, const char *text)
{
	char path[PATH_MAX];
	FILE *f;

	(void)snprintf(path, sizeof(path), "%s/%s", top, name);
	if (text == NULL) {
		assert_int_equal(mkdir(path, 0700), 0);
		return;
	}
	assert_non_null(f = fopen(path, "we"));
	assert_true(fputs(text, f) >= 0);
	assert_int_equal(fclose(f), 0);
}

TEST(the_lowest_limit_above_the_process_counts)
{
	static const struct {
		const char *membership;
		unsigned cores;
	} rows[] = {{"0::/\n", 0}, {"0::/pod\n", 3}, {"0::/pod/free\n", 3},
	    {"0::/pod/small\n", 1}, {"0::/unseen/here\n", 0},
	    {"2:cpu,cpuacct:/unseen/here\n0::/\n", 2}, {"2:cpuset:/\n", 0},
	    {"nonsense\n:\n\n", 0}};
	char path[PATH_MAX];

	scratch_make(top);
	make("pod", NULL);
	make("pod/cpu.max", "250000 100000\n");
	make("pod/free", NULL);
	make("pod/free/cpu.max", "max 100000\n");
	make("pod/small", NULL);
	make("pod/small/cpu.max", "5000 100000\n");
	make("cpu", NULL);
	make("cpu/cpu.cfs_quota_us", "200000\n");
	make("cpu/cpu.cfs_period_us", "100000\n");
	(void)snprintf(path, sizeof(path), "%s/membership", top);
	assert_int_equal(cores_limit(path, top), 0);
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		make("membership", rows[i].membership);
		assert_int_equal(cores_limit(path, top), rows[i].cores);
	}
	scratch_remove(top);
}
