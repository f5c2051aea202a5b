/* Requests of pods, before an API server and a signer that the test plays. */
#include "../test.h"

#include "fake.h"
#include "kube/pods.h"

#define REQUESTS "podcertificaterequests?"
#define STATUS "podcertificaterequests/r1/status"
#define SPEC                                                                   \
	"\"spec\":{\"serviceAccountName\":\"cart\",\"podName\":\"cart-0\","    \
	"\"podUID\":\"u-1\",\"maxExpirationSeconds\":3600,"                    \
	"\"stubPKCS10Request\":\"AQID\""
#define REQUEST(more)                                                          \
	"{\"metadata\":{\"namespace\":\"shop\",\"name\":\"r1\"}," SPEC         \
	"}" more "}"
#define ANSWERED ",\"status\":{\"conditions\":[{\"type\":\"Issued\"}]}"

static struct pods *p;
static void *asked[8];
static size_t asked_n;
static char names[40]; /* that the last one asked for */
static uint64_t renew_s;

static void on_sign(void *ctx, const struct kube_pod *pod, void *request)
{
	(void)ctx;
	assert_string_equal(pod->ns, "shop");
	assert_string_equal(pod->account, "cart");
	assert_string_equal(pod->name, "cart-0");
	assert_string_equal(pod->uid, "u-1");
	assert_int_equal(pod->life_s, 3600);
	assert_true(span_eq_str(pod->csr, "\x01\x02\x03"));
	snprintf(names, sizeof(names), "%s", pod->dns);
	asked[asked_n++] = request;
}

static void answer(enum code rc, const char *why)
{
	const struct kube_certificate c = {.code = rc,
	    .why = why,
	    .chain = span_str(rc == E_OK ? "CHAIN\n" : ""),
	    .not_before_s = 1766361600, /* 2025-12-22 */
	    .not_after_s = 1766361600 + 3600,
	    .renew_s = renew_s};

	assert_true(asked_n > 0);
	pods_signed(p, asked[--asked_n], &c);
}

static void listed(const char *items)
{
	char list[2000];

	pods_tick(p);
	snprintf(list, sizeof(list),
	    "{\"metadata\":{\"resourceVersion\":\"10\"},\"items\":[%s]}",
	    items);
	fake_answer(REQUESTS, 200, list);
	pods_tick(p);
}

static void later(uint64_t ms)
{
	fake_now_ms += ms;
	pods_tick(p);
}

void before_each(void)
{
	asked_n = 0;
	renew_s = 0;
	MUST(pods_open(&p, fake_api(), on_sign, NULL, &err));
	pods_served(p, "v1");
}

void after_each(void)
{
	fake_reset();
	pods_close(p);
}

TEST(a_pod_gets_its_chain)
{
	listed(REQUEST(""));
	assert_int_equal(fake_asked_n("PATCH"), 0);
	answer(E_OK, "");
	assert_non_null(strstr(fake_body(STATUS),
	    "\"certificateChain\":\"CHAIN\\n\","
	    "\"notBefore\":\"2025-12-22T00:00:00Z\","
	    "\"beginRefreshAt\":\"2025-12-22T00:30:00Z\","
	    "\"notAfter\":\"2025-12-22T01:00:00Z\""));
	assert_non_null(strstr(fake_body(STATUS), "\"type\":\"Issued\""));
	fake_answer(STATUS, 200, "{}");
	later(60000);
	assert_int_equal(asked_n, 0);
	assert_true(fake_tell(REQUESTS,
	    "{\"type\":\"MODIFIED\",\"object\":" REQUEST(ANSWERED) "}"));
	later(60000);
	assert_int_equal(asked_n, 0);
}

/* The API server takes none within ten minutes. */
TEST(certificates_may_be_renewed_early_and_never_late)
{
	static const struct {
		uint64_t after_s;
		const char *at;
	} rows[] = {
	    {900, "T00:15:00Z"}, {60, "T00:10:00Z"}, {7200, "T00:30:00Z"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		char want[60];

		after_each();
		before_each();
		renew_s = rows[i].after_s;
		listed(REQUEST(""));
		answer(E_OK, "");
		snprintf(want, sizeof(want),
		    "\"beginRefreshAt\":\"2025-12-22%s\"", rows[i].at);
		assert_non_null(strstr(fake_body(STATUS), want));
	}
}

TEST(a_pod_names_what_it_wants_to_be_called)
{
	static const struct {
		const char *annotations, *names;
	} rows[] = {
	    {"{\"quorate.io/dns-names\":\"a.svc,b.svc\",\"x/y\":\"z\"}",
		"a.svc,b.svc"},
	    {"{\"x/y\":\"z\"}", ""},
	    {"{\"quorate.io/dns-names\":[\"a.svc\"]}", ""},
	    {"null", ""},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		char line[700];

		if (i == 0)
			listed("");
		snprintf(line, sizeof(line),
		    "{\"type\":\"ADDED\",\"object\":{\"metadata\":{"
		    "\"namespace\":\"shop\",\"name\":\"r%zu\"}," SPEC
		    ",\"unverifiedUserAnnotations\":%s}}}",
		    i, rows[i].annotations);
		assert_true(fake_tell(REQUESTS, line));
		later(1);
		assert_int_equal(asked_n, 1);
		assert_string_equal(names, rows[i].names);
		answer(E_DENIED, "no profile");
	}
}

TEST(one_that_is_answered_is_left_alone)
{
	listed(REQUEST(ANSWERED));
	assert_int_equal(asked_n, 0);
}

TEST(a_key_of_another_kind_is_denied)
{
	listed(REQUEST(""));
	answer(E_UNSUPPORTED, "take P-256");
	assert_non_null(strstr(fake_body(STATUS), "\"type\":\"Denied\""));
	assert_non_null(
	    strstr(fake_body(STATUS), "\"reason\":\"UnsupportedKeyType\""));
}

TEST(what_may_change_waits_and_its_owner_hears_why)
{
	listed(REQUEST(""));
	answer(E_DENIED, "the identity is revoked");
	assert_int_equal(fake_asked_n("PATCH"), 0);
	assert_non_null(strstr(fake_body("POST /api/v1/namespaces/shop/events"),
	    "the identity is revoked"));
	later(100);
	assert_int_equal(asked_n, 0);
	later(1000);
	answer(E_DENIED, "the identity is revoked"); /* told once */
	assert_int_equal(fake_asked_n("/events"), 1);
	later(2000);
	answer(E_OK, "");
	assert_int_equal(fake_asked_n(STATUS), 1);
}

TEST(what_was_signed_is_not_signed_again)
{
	listed(REQUEST(""));
	fake_down();
	answer(E_OK, "");
	later(1000);
	fake_up();
	later(1000);
	assert_int_equal(asked_n, 0);
	assert_int_equal(fake_asked_n(STATUS), 1);
	fake_answer(STATUS, 500, "no");
	later(1000);
	assert_int_equal(asked_n, 0);
	assert_int_equal(fake_asked_n(STATUS), 1);
}

TEST(what_comes_too_late_is_signed_again)
{
	listed(REQUEST(""));
	answer(E_OK, "");
	fake_answer(STATUS, 403, "quorate cannot patch");
	later(600000);
	assert_int_equal(asked_n, 0);
	fake_answer(STATUS, 422, "must be set to within 5 minutes");
	later(1000);
	assert_int_equal(asked_n, 1);
	answer(E_OK, "");
	fake_answer(STATUS, 422, "no"); /* this one is not late */
	later(4000);
	assert_int_equal(asked_n, 0);
	assert_int_equal(fake_asked_n(STATUS), 1);
}

TEST(an_alarm_ends_with_its_request)
{
	listed(REQUEST(""));
	answer(E_OK, "");
	fake_answer(STATUS, 403, "quorate cannot patch");
	assert_non_null(strstr(pods_alarm(p), "quorate cannot patch"));
	assert_true(fake_tell(
	    REQUESTS, "{\"type\":\"DELETED\",\"object\":" REQUEST("") "}"));
	assert_string_equal(pods_alarm(p), "");
}

/* So it is when the node stops. */
TEST(where_there_are_no_requests_any_more_nothing_is_asked)
{
	listed(REQUEST(""));
	pods_served(p, NULL);
	answer(E_OK, "");
	assert_int_equal(fake_asked_n("PATCH"), 0);
	pods_served(p, "v1");
	later(1000);
	assert_int_equal(asked_n, 0);
	assert_int_equal(fake_asked_n(STATUS), 1);
}

TEST(nor_is_that_an_alarm)
{
	pods_tick(p);
	fake_answer(REQUESTS, 404, "could not find the requested resource");
	assert_non_null(strstr(pods_alarm(p), "could not find"));
	pods_served(p, NULL);
	pods_tick(p);
	assert_string_equal(pods_alarm(p), "");
}

TEST(one_that_went_is_forgotten)
{
	listed(REQUEST(""));
	assert_true(fake_tell(
	    REQUESTS, "{\"type\":\"DELETED\",\"object\":" REQUEST("") "}"));
	answer(E_OK, "");
	assert_int_equal(fake_asked_n("PATCH"), 0);
	/* Also if only the next list shows it. */
	assert_true(fake_tell(
	    REQUESTS, "{\"type\":\"ADDED\",\"object\":" REQUEST("") "}"));
	pods_tick(p);
	assert_false(fake_tell(REQUESTS, "{\"type\":\"ERROR\"}"));
	later(1000);
	listed("");
	answer(E_OK, "");
	assert_int_equal(fake_asked_n("PATCH"), 0);
}

TEST(a_404_of_a_proxy_does_not_drop_the_request)
{
	listed(REQUEST(""));
	answer(E_OK, "");
	fake_answer(STATUS, 404, "<html>");
	later(1000);
	assert_int_equal(fake_asked_n(STATUS), 1);
}
