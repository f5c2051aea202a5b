/* Servers without a quorum cost one wait together, because a survey asks all of
 * them at the same time. */
#include <stdatomic.h>

#include "cli/session/survey.h"
#include "desk.h"

#define SERVERS 3
#define PATIENCE_MS 60000

struct meeting {
	atomic_uint arrived, met;
};

/* As a node that waits for a quorum, it does not answer while one is missing.
 */
static bool wait_for_the_others(struct client *c, size_t server, void *arg)
{
	uint64_t until_ms = clock_mono_ms() + PATIENCE_MS;
	struct meeting *m = arg;

	(void)c;
	(void)server;
	m->arrived++;
	while (m->arrived < SERVERS && clock_mono_ms() < until_ms)
		usleep(1000);
	m->met += m->arrived == SERVERS;
	return false;
}

TEST(all_servers_are_asked_before_the_first_has_answered)
{
	static const char *const servers[SERVERS] = {
	    "127.0.0.1:1", "127.0.0.1:2", "127.0.0.1:3"};
	struct session *s = calloc(1, sizeof(*s));
	struct meeting m = {0};

	assert_non_null(s);
	MUST(survey_run(s,
	    &(struct survey){.servers = servers,
		.servers_n = SERVERS,
		.head_start_ms = SURVEY_HEAD_START_MS,
		.ask = wait_for_the_others,
		.arg = &m},
	    &err));
	assert_int_equal(m.met, SERVERS);
	free(s);
}
