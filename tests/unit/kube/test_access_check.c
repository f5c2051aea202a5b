/* The periodic check of remote access names what is missing. */
#include "../test.h"

#include "fake.h"
#include "kube/access_check.h"

#define KEYS "{\"keys\":[{}]}"
#define ALLOWED "{\"status\":{\"allowed\":true}}"
#define DENIED "{\"status\":{\"allowed\":false}}"
#define AGENT_PODS                                                             \
	"/namespaces/kube-system/pods?limit=1&"                                \
	"fieldSelector=spec.serviceAccountName=ztunnel"

static const struct agent_account ztunnel = {"kube-system", "ztunnel"};
static struct access_check check;
static struct {
	unsigned n;
	char problem[400], jwks[20];
	bool answered, may_review;
} seen;

static void on_report(void *arg, const struct access_report *r)
{
	(void)arg;
	seen.n++;
	snprintf(seen.problem, sizeof(seen.problem), "%s", r->problem);
	snprintf(seen.jwks, sizeof(seen.jwks), "%.*s", SPAN_ARG(r->jwks));
	seen.answered = r->answered;
	seen.may_review = r->may_review;
}

void before_each(void)
{
	memset(&seen, 0, sizeof(seen));
	check = (struct access_check){.api = fake_api(),
	    .agents = &ztunnel,
	    .agents_n = 1,
	    .report = on_report};
	access_check_tick(&check, fake_now_ms);
}

void after_each(void)
{
	fake_reset();
	access_check_free(&check);
}

static void review(const char *about, const char *answer)
{
	assert_non_null(strstr(fake_body("selfsubjectaccessreviews"), about));
	fake_answer("selfsubjectaccessreviews", 201, answer);
}

static void allow_pods(void)
{
	fake_answer("jwks", 200, KEYS);
	review("tokenreviews", DENIED);
	review("\"get\"", ALLOWED);
	review("\"list\"", ALLOWED);
}

static size_t requests_after(uint64_t ms)
{
	access_check_tick(&check, fake_now_ms + ms);
	return fake_asked_n("jwks");
}

TEST(working_access_is_checked_again_after_half_a_minute)
{
	allow_pods();
	fake_answer(
	    AGENT_PODS, 200, "{\"metadata\":{},\"items\":[{\"metadata\":{}}]}");
	assert_int_equal(seen.n, 1);
	assert_string_equal(seen.problem, "");
	assert_string_equal(seen.jwks, KEYS);
	assert_true(seen.answered && !seen.may_review);
	assert_int_equal(requests_after(29000), 0);
	assert_int_equal(requests_after(30000), 1);
}

TEST(a_refused_token_is_reported_and_tried_again_soon)
{
	fake_answer("jwks", 401, "");
	assert_non_null(strstr(seen.problem, "does not accept the token"));
	assert_false(seen.answered);
	assert_int_equal(requests_after(5000), 1);
}

TEST(a_missing_permission_is_named)
{
	fake_answer("jwks", 200, KEYS);
	review("tokenreviews", ALLOWED);
	review("\"get\"", ALLOWED);
	review("\"list\"", DENIED);
	assert_non_null(strstr(seen.problem, "may not list pods"));
	assert_true(seen.answered && seen.may_review);
}

TEST(an_agent_without_a_pod_is_named)
{
	allow_pods();
	fake_answer(AGENT_PODS, 200, "{\"metadata\":{},\"items\":[]}");
	assert_non_null(strstr(seen.problem, "kube-system/ztunnel"));
}

TEST(an_empty_page_does_not_mean_that_the_agent_has_no_pod)
{
	allow_pods();
	fake_answer(AGENT_PODS, 200,
	    "{\"metadata\":{\"continue\":\"x\"},\"items\":[]}");
	assert_int_equal(seen.n, 1);
	assert_string_equal(seen.problem, "");
}

TEST(token_reviews_alone_need_neither_keys_nor_pods)
{
	check.agents_n = 0;
	fake_answer("jwks", 404, "");
	review("tokenreviews", ALLOWED);
	assert_int_equal(seen.n, 1);
	assert_string_equal(seen.problem, "");
	assert_true(seen.answered && seen.may_review);
}

static uint64_t one_miss(void)
{
	return 1;
}

TEST(an_unknown_key_causes_a_read_whose_failure_keeps_the_keys)
{
	check.agents_n = 0;
	fake_answer("jwks", 200, KEYS);
	review("tokenreviews", ALLOWED);
	check.demand.misses = one_miss;
	assert_int_equal(requests_after(0), 1);
	fake_answer("jwks", 404, "<html>");
	review("tokenreviews", "<html>");
	assert_string_equal(seen.jwks, KEYS);
	assert_string_equal(seen.problem, API_NO_OBJECT);
}
