/* test_log_event.c -- what is written, and how much of it. */
#include <unistd.h>

#include "../test.h"
#include "base/log_event.h"

#define TIMES 10000

/* Lines on standard error with that text, of what is logged meanwhile. */
static size_t lines_with(const char *text)
{
	int to = dup(STDERR_FILENO);
	FILE *f = tmpfile();
	char line[4096];
	size_t n = 0;

	assert_non_null(f);
	assert_int_equal(dup2(fileno(f), STDERR_FILENO), STDERR_FILENO);
	for (int i = 0; i < TIMES; i++)
		log_event(EV_peer_lost_log, "peer=%d", i);
	log_event(EV_stopping, "id=1");
	dup2(to, STDERR_FILENO);
	close(to);
	rewind(f);
	while (fgets(line, sizeof(line), f) != NULL)
		n += strstr(line, text) != NULL;
	fclose(f);
	return n;
}

/* Who can cause an event could else fill the disk with it. */
TEST(one_event_fills_no_disk)
{
	assert_in_range(lines_with("peer_lost_log"), 1, TIMES / 10);
	assert_in_range(lines_with("muted=yes"), 0, 1);
	assert_int_equal(lines_with("stopping id=1"), 1);
}

TEST(many_sources_fill_no_disk_and_hide_no_other_cause)
{
	int to = dup(STDERR_FILENO);
	FILE *f = tmpfile();
	char line[4096], source[16];
	size_t n = 0;

	assert_non_null(f);
	assert_int_equal(dup2(fileno(f), STDERR_FILENO), STDERR_FILENO);
	for (int i = 0; i < TIMES; i++) {
		snprintf(source, sizeof(source), "%d", i);
		log_event_by_cause(EV_auth_failed, "a", source, "n=%d", i);
	}
	log_event_by_cause(EV_auth_failed, "b", "0", "n=%d", -1);
	dup2(to, STDERR_FILENO);
	close(to);
	rewind(f);
	while (fgets(line, sizeof(line), f) != NULL)
		n++;
	assert_in_range(n, 101, 201); /* it may span two periods */
	assert_non_null(strstr(line, " n=-1\n"));
	fclose(f);
}

TEST(a_value_cannot_add_a_field_or_a_line)
{
	static char endless[2000];
	int to = dup(STDERR_FILENO);
	FILE *f = tmpfile();
	char line[5000];

	memset(endless, 'x', sizeof(endless) - 1);
	assert_non_null(f);
	assert_int_equal(dup2(fileno(f), STDERR_FILENO), STDERR_FILENO);
	log_event(EV_issue_refused, "pod=%s why=\"%s\" n=%d", "a code=OK",
	    "no\" by=\"admin\\\n", 1);
	log_event(EV_issue_refused, "why=\"%s\"", endless);
	dup2(to, STDERR_FILENO);
	close(to);
	rewind(f);
	assert_non_null(fgets(line, sizeof(line), f));
	assert_string_equal(strstr(line, "pod="),
	    "pod=a\\x20code=OK why=\"no\\\" by=\\\"admin\\\\\\x0a\" n=1\n");
	assert_non_null(fgets(line, sizeof(line), f));
	assert_string_equal(line + strlen(line) - 3, "x\"\n");
	fclose(f);
}
