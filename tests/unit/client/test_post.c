/* When the connection to an audit webhook or a log witness is kept. */
#include "../test.h"
#include "client/post.h"
#include "fake.h"

void before_all(void)
{
	fake_global_init();
}

/* How many connections two requests take if both get that status. */
static size_t connections_for(int status)
{
	struct fake *receiver = fake_start(FAKE_ANSWERS, status, "{}");
	struct post_options o = {.roots = fake_root_pem(), .answer_ms = 10000};
	struct post_answer answer;
	struct post *p;
	char url[80];
	size_t count;

	(void)snprintf(url, sizeof(url), "https://%s/", fake_name(receiver));
	MUST(url_parse(span_str(url), &o.url, &err));
	MUST(post_open(&p, &o, &err));
	for (int i = 0; i < 2; i++) {
		MUST(post_send(p, "text/plain", span_str("x"), &answer, &err));
		assert_int_equal(answer.status, status);
		assert_true(span_eq_str(answer.body, "{}"));
	}
	count = fake_connections(receiver);
	post_close(p);
	fake_stop(receiver);
	return count;
}

TEST(an_accepted_request_keeps_the_connection)
{
	assert_int_equal(connections_for(200), 1);
}

/* The receiver's name may have moved while its old address still answers. */
TEST(the_request_after_a_refusal_connects_again)
{
	assert_int_equal(connections_for(400), 2);
	assert_int_equal(connections_for(503), 2);
}
