/* Which server is asked, when the next one is, and what is said if none
 * answers. */
#include <sodium.h>

#include "../test.h"
#include "base/clock.h"
#include "client/client_internal.h"
#include "fake.h"

#define OK_ANSWER 200, "{\"a\":1}\n"
#define BUSY_ANSWER 503, "{\"error\":\"unavailable\",\"why\":\"no quorum\"}\n"
#define DENIED_ANSWER                                                          \
	403, "{\"error\":\"denied\",\"why\":\"not an operator\"}\n"
#define NO_ANSWER 0, NULL
#define UNREACHED_MS 60000 /* a limit that the test does not wait for */

/* ---- Server names ---- */

TEST(a_server_is_a_host_and_perhaps_a_port)
{
	static const struct {
		const char *text, *host; /* host NULL: refused */
		unsigned https, grpc;
	} rows[] = {
	    {"node.example", "node.example", 8444, 8443},
	    {"10.0.0.1:8443", "10.0.0.1", 8444, 8443},
	    {"10.0.0.1:8444", "10.0.0.1", 8444, 8443},
	    {"10.0.0.1:9000", "10.0.0.1", 9000, 9000},
	    {"[::1]", "[::1]", 8444, 8443},
	    {"[::1]:9000", "[::1]", 9000, 9000},
	    {"", NULL, 0, 0},
	    {":8444", NULL, 0, 0},
	    {"::1", NULL, 0, 0},
	    {"h:0", NULL, 0, 0},
	    {"h:65536", NULL, 0, 0},
	    {"h:8444x", NULL, 0, 0},
	    {"h:", NULL, 0, 0},
	    {"https://h", NULL, 0, 0},
	    {"h/path", NULL, 0, 0},
	    {"user@h", NULL, 0, 0},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct client_options o = {
		    .servers = &rows[i].text, .servers_n = 1};
		struct client *c = NULL;

		if (rows[i].host == NULL) {
			REFUSED(client_open(&c, &o, &err), E_INVAL,
			    "expected HOST:PORT");
			continue;
		}
		MUST(client_open(&c, &o, &err));
		assert_string_equal(c->servers[0].host, rows[i].host);
		assert_int_equal(c->servers[0].https_port, rows[i].https);
		assert_int_equal(c->servers[0].grpc_port, rows[i].grpc);
		client_close(c);
	}
}

TEST(without_a_server_the_error_says_how_to_name_one)
{
	struct client_options o = {0};
	struct client *c;

	REFUSED(client_open(&c, &o, &err), E_INVAL,
	    "no server is known: give --server "
	    "HOST:PORT or set QUORATE_SERVER");
}

/* ---- Failover ---- */

struct setup {
	struct fake *a, *b;
	struct client *c;
};

static struct setup begin(enum fake_kind first, int first_status,
    const char *first_body, enum fake_kind second, int second_status,
    const char *second_body)
{
	struct setup s = {.a = fake_start(first, first_status, first_body),
	    .b = fake_start(second, second_status, second_body)};
	const char *names[2] = {fake_name(s.a), fake_name(s.b)};
	bool silent = first == FAKE_SILENT || second == FAKE_SILENT;
	bool hangs = first == FAKE_HANGS || second == FAKE_HANGS;
	struct client_options o = {.servers = names,
	    .servers_n = 2,
	    .root_pem = fake_root_pem(),
	    .connect_ms = silent ? 400 : UNREACHED_MS,
	    .answer_ms = hangs ? 800 : UNREACHED_MS};

	MUST(client_open(&s.c, &o, &err));
	return s;
}

static void end(struct setup *s)
{
	client_close(s->c);
	fake_stop(s->a);
	fake_stop(s->b);
}

static enum code get(struct setup *s, struct client_answer *out, struct err *e)
{
	const struct client_request r = {.method = "GET", .path = "/v1/x"};

	return client_call(s->c, &r, out, e);
}

static enum code post_once(
    struct setup *s, struct client_answer *out, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/admin",
	    .type = "application/octet-stream",
	    .body = span_str("command"),
	    .once = true};

	return client_call(s->c, &r, out, e);
}

TEST(a_refused_connection_gives_way_without_waiting_for_the_limit)
{
	struct setup s =
	    begin(FAKE_REFUSES, NO_ANSWER, FAKE_ANSWERS, OK_ANSWER);
	uint64_t at = clock_mono_ms();
	struct client_answer a;

	MUST(get(&s, &a, &err));
	assert_true(clock_mono_ms() - at < UNREACHED_MS);
	assert_string_equal(a.server, fake_name(s.b));
	client_answer_free(&a);
	end(&s);
}

TEST(no_handshake_gives_way_after_the_limit)
{
	struct setup s = begin(FAKE_SILENT, NO_ANSWER, FAKE_ANSWERS, OK_ANSWER);
	uint64_t at = clock_mono_ms();
	struct client_answer a;

	MUST(get(&s, &a, &err));
	assert_true(clock_mono_ms() - at >= 390);
	assert_string_equal(a.server, fake_name(s.b));
	client_answer_free(&a);
	end(&s);
}

/* Nothing is wrong with the servers, then, nor is anything uncertain. */
TEST(what_each_refuses_is_refused)
{
	static const char spent[] =
	    "{\"error\":\"exhausted\",\"why\":\"the quota is spent\"}";
	struct setup s =
	    begin(FAKE_ANSWERS, 429, spent, FAKE_ANSWERS, 429, spent);
	struct client_answer a;

	REFUSED(get(&s, &a, &err), E_EXHAUSTED, "the quota is spent");
	assert_null(strstr(err.text, "no server could answer"));
	end(&s);
	s = begin(FAKE_ANSWERS, 429, spent, FAKE_REFUSES, NO_ANSWER);
	REFUSED(get(&s, &a, &err), E_UNAVAILABLE, "no server could answer");
	end(&s);
}

TEST(a_strange_port_is_doubted)
{
	struct setup s = begin(FAKE_SILENT, NO_ANSWER, FAKE_REFUSES, NO_ANSWER);
	struct client_answer a;
	char doubt[60];

	snprintf(doubt, sizeof(doubt), "; is %s its HTTPS port?",
	    strrchr(fake_name(s.a), ':') + 1);
	REFUSED(get(&s, &a, &err), E_UNAVAILABLE, doubt);
	end(&s);
}

TEST(who_answered_is_asked_first_next_time)
{
	struct setup s = begin(FAKE_BREAKS, NO_ANSWER, FAKE_ANSWERS, OK_ANSWER);
	struct client_answer a;
	size_t asked;

	MUST(get(&s, &a, &err));
	client_answer_free(&a);
	asked = fake_asked(s.a);
	assert_true(asked > 0);
	MUST(get(&s, &a, &err));
	assert_int_equal(fake_asked(s.a), asked);
	client_answer_free(&a);
	end(&s);
}

TEST(what_may_be_repeated_goes_on)
{
	static const struct {
		enum fake_kind kind;
		int status;
		const char *body;
	} rows[] = {{FAKE_BREAKS, NO_ANSWER}, {FAKE_HANGS, NO_ANSWER},
	    {FAKE_ANSWERS, BUSY_ANSWER}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct setup s = begin(rows[i].kind, rows[i].status,
		    rows[i].body, FAKE_ANSWERS, OK_ANSWER);
		struct client_answer a;

		MUST(get(&s, &a, &err));
		assert_int_equal(fake_asked(s.a), 1);
		assert_string_equal(a.server, fake_name(s.b));
		client_answer_free(&a);
		end(&s);
	}
}

TEST(what_must_not_be_repeated_is_unknown)
{
	static const struct {
		enum fake_kind kind;
		int status;
		const char *body;
	} rows[] = {{FAKE_BREAKS, NO_ANSWER}, {FAKE_HANGS, NO_ANSWER},
	    {FAKE_ANSWERS, BUSY_ANSWER},
	    {FAKE_ANSWERS, 500, "{\"error\":\"out-of-memory\"}"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct setup s = begin(rows[i].kind, rows[i].status,
		    rows[i].body, FAKE_ANSWERS, OK_ANSWER);
		struct client_answer a;

		REFUSED(post_once(&s, &a, &err), E_TIMEOUT, fake_name(s.a));
		assert_int_equal(fake_asked(s.a), 1);
		assert_int_equal(fake_asked(s.b), 0);
		end(&s);
	}
}

/* Where one that is kept breaks off, curl sends a request again by itself. */
TEST(a_command_has_a_connection_of_its_own)
{
	struct setup s = begin(FAKE_ONCE, OK_ANSWER, FAKE_ANSWERS, OK_ANSWER);
	struct client_answer a;

	MUST(get(&s, &a, &err));
	client_answer_free(&a);
	MUST(post_once(&s, &a, &err));
	client_answer_free(&a);
	assert_int_equal(fake_asked(s.a), 2);
	end(&s);
}

TEST(a_command_nobody_took_may_go_to_the_next)
{
	struct setup s =
	    begin(FAKE_REFUSES, NO_ANSWER, FAKE_ANSWERS, OK_ANSWER);
	struct client_answer a;

	MUST(post_once(&s, &a, &err));
	assert_int_equal(fake_asked(s.b), 1);
	client_answer_free(&a);
	end(&s);
}

TEST(a_refusal_is_an_answer)
{
	struct setup s =
	    begin(FAKE_ANSWERS, DENIED_ANSWER, FAKE_ANSWERS, OK_ANSWER);
	struct client_answer a;

	REFUSED(get(&s, &a, &err), E_DENIED, "not an operator");
	assert_int_equal(fake_asked(s.b), 0);
	end(&s);
}

TEST(an_unknown_operator_is_refused_only_if_no_other_node_answers)
{
	static const char unknown[] =
	    "{\"error\":\"denied\",\"why\":\"the client certificate's key does "
	    "not belong to an operator\"}";
	struct setup s =
	    begin(FAKE_ANSWERS, 403, unknown, FAKE_ANSWERS, OK_ANSWER);
	struct client_answer a;

	MUST(post_once(&s, &a, &err));
	client_answer_free(&a);
	end(&s);
	s = begin(FAKE_ANSWERS, 403, unknown, FAKE_REFUSES, NO_ANSWER);
	REFUSED(get(&s, &a, &err), E_DENIED, "does not belong to an operator");
	end(&s);
}

TEST(the_kind_of_a_refusal_decides_whether_the_next_node_is_asked)
{
	static const char reworded[] =
	    "{\"error\":\"denied\",\"kind\":\"unknown-operator\","
	    "\"why\":\"who are you?\"}";
	static const char other[] =
	    "{\"error\":\"denied\",\"kind\":\"other\",\"why\":\"the client "
	    "certificate's key does not belong to an operator\"}";
	struct setup s =
	    begin(FAKE_ANSWERS, 403, reworded, FAKE_ANSWERS, OK_ANSWER);
	struct client_answer a;

	MUST(get(&s, &a, &err));
	client_answer_free(&a);
	end(&s);
	s = begin(FAKE_ANSWERS, 403, other, FAKE_ANSWERS, OK_ANSWER);
	REFUSED(get(&s, &a, &err), E_DENIED, "does not belong to an operator");
	assert_int_equal(fake_asked(s.b), 0);
	end(&s);
}

TEST(if_nobody_answers_each_reason_is_given)
{
	struct setup s = begin(FAKE_REFUSES, NO_ANSWER, FAKE_SILENT, NO_ANSWER);
	struct client_answer a;

	REFUSED(get(&s, &a, &err), E_UNAVAILABLE, "no server could answer: ");
	assert_true(err_is(&err, ERR_NO_SERVER));
	assert_non_null(strstr(err.text, fake_name(s.a)));
	assert_non_null(strstr(err.text, fake_name(s.b)));
	assert_non_null(strstr(err.text, "TLS handshake with 127."));
	assert_non_null(strstr(err.text, "no answer in 400 ms"));
	end(&s);
}

/* ---- Roots ---- */

TEST(another_root_is_no_answer)
{
	static const char other[] =
	    "-----BEGIN CERTIFICATE-----\n"
	    "MIIBZTCCAQugAwIBAgIUNYCz8qdJ7uqJ6ZfL9dh2PmPlYRkwCgYIKoZIzj0EAwIw\n"
	    "-----END CERTIFICATE-----\n";
	struct fake *f = fake_start(FAKE_ANSWERS, OK_ANSWER);
	const char *name = fake_name(f);
	struct client_options o = {
	    .servers = &name, .servers_n = 1, .root_pem = span_str(other)};
	const struct client_request r = {.method = "GET", .path = "/v1/x"};
	struct client_answer a;
	struct client *c;

	MUST(client_open(&c, &o, &err));
	assert_int_equal(client_call(c, &r, &a, NULL), E_UNAVAILABLE);
	assert_int_equal(fake_asked(f), 0);
	client_close(c);
	fake_stop(f);
}

TEST(a_root_is_fetched_only_with_the_right_hash)
{
	char *pem = span_dup_str(fake_root_pem());
	uint8_t sum[SHA256_LEN];

	assert_non_null(pem);
	sha256_of(sum, fake_root_der());
	for (int good = 1; good >= 0; good--) {
		struct fake *f = fake_start(FAKE_ANSWERS, 200, pem);
		const char *name = fake_name(f);
		struct client_options o = {
		    .servers = &name, .servers_n = 1, .root_sha256 = sum};
		const struct client_request r = {
		    .method = "GET", .path = "/v1/x"};
		struct client_answer a;
		struct client *c;

		if (!good)
			sum[5] ^= 1;
		MUST(client_open(&c, &o, &err));
		REFUSED(client_call(c, &r, &a, &err), E_UNAVAILABLE,
		    good ? NULL : "its root does not match the one pinned");
		/* The bundle, then the question or the self-signed roots. */
		assert_int_equal(fake_asked(f), 2);
		client_answer_free(&a);
		client_close(c);
		fake_stop(f);
	}
	free(pem);
}

TEST(what_is_not_json_is_said_to_be)
{
	struct setup s =
	    begin(FAKE_ANSWERS, 200, "<html>\n", FAKE_REFUSES, NO_ANSWER);
	json_t *o;

	REFUSED(client_get_json(s.c, "/v1/x", &o, &err), E_INTERNAL,
	    "is it a quorate node");
	end(&s);
}

void before_all(void)
{
	assert_true(sodium_init() >= 0);
	fake_global_init();
}
