#include "test.h"

#include <errno.h>

#define TESTS_MAX 100

static struct CMUnitTest tests[TESTS_MAX]; /* what has no name is not run */
static int lines[TESTS_MAX];
static size_t tests_n;

__attribute__((weak)) void before_all(void)
{
}

__attribute__((weak)) void before_each(void)
{
}

__attribute__((weak)) void after_each(void)
{
}

__attribute__((weak)) void after_all(void)
{
}

static int begin_all(void **state)
{
	(void)state;
	before_all();
	return 0;
}

static int begin(void **state)
{
	(void)state;
	before_each();
	return 0;
}

static int end(void **state)
{
	(void)state;
	after_each();
	return 0;
}

static int end_all(void **state)
{
	(void)state;
	after_all();
	return 0;
}

/* Constructors run in an order that the compiler chose. */
void test_add(const char *claim, CMUnitTestFunction run, int line)
{
	size_t at = tests_n++;

	if (tests_n > TESTS_MAX)
		abort();
	for (; at > 0 && lines[at - 1] > line; at--) {
		tests[at] = tests[at - 1];
		lines[at] = lines[at - 1];
	}
	lines[at] = line;
	tests[at] = (struct CMUnitTest){claim, run, begin, end, NULL};
}

int test_main(void)
{
	static const char *const proxies[] = {"HTTPS_PROXY", "https_proxy",
	    "HTTP_PROXY", "http_proxy", "ALL_PROXY", "all_proxy", "NO_PROXY",
	    "no_proxy"};

	for (size_t i = 0; i < ROWS(proxies); i++)
		unsetenv(proxies[i]);
	return cmocka_run_group_tests_name(
	    program_invocation_short_name, tests, begin_all, end_all);
}

/* With an argument, only the claims that match it: * and ? stand for any. */
__attribute__((weak)) int main(int argc, char **argv)
{
	if (argc > 1)
		cmocka_set_test_filter(argv[1]);
	return test_main();
}
