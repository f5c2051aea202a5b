/* The real connection to an API server: whom it trusts, and GOAWAY. */
#include "../test.h"

#include <limits.h>
#include <signal.h>

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "fake.h"
#include "h2_server.h"
#include "kube/api.h"
#include "kube/kubeconfig.h"

/* ---- A company's PKI ---- */

enum {
	NONE,
	ROOT,
	CLUSTER,
	SIBLING,
	EXPIRED,
	SERVER,
	ELSEWHERE,
	TOO_LATE,
	BY_LEAF,
	CERTS
};

static const struct {
	const char *name;
	int issuer;
	const char *address; /* NULL: it is a CA */
	long valid_s;
} plan[CERTS] = {
    [ROOT] = {"company root", ROOT, NULL, 3600},
    [CLUSTER] = {"kubernetes", ROOT, NULL, 3600},
    [SIBLING] = {"another cluster", ROOT, NULL, 3600},
    [EXPIRED] = {"an old cluster", ROOT, NULL, -60},
    [SERVER] = {"server", CLUSTER, "IP:127.0.0.1", 3600},
    [ELSEWHERE] = {"elsewhere", CLUSTER, "IP:192.0.2.1", 3600},
    [TOO_LATE] = {"too late", EXPIRED, "IP:127.0.0.1", 3600},
    [BY_LEAF] = {"by a leaf", ELSEWHERE, "IP:127.0.0.1", 3600},
};
static X509 *certs[CERTS];
static EVP_PKEY *keys[CERTS];

static void make_cert(int i)
{
	bool ca = plan[i].address == NULL;
	X509_EXTENSION *ext = X509V3_EXT_conf_nid(NULL, NULL,
	    ca ? NID_basic_constraints : NID_subject_alt_name,
	    ca ? "critical,CA:TRUE" : plan[i].address);
	X509 *x = certs[i] = X509_new();

	keys[i] = EVP_EC_gen("P-256");
	X509_set_version(x, X509_VERSION_3);
	ASN1_INTEGER_set(X509_get_serialNumber(x), i);
	X509_gmtime_adj(X509_getm_notBefore(x), -3600);
	X509_gmtime_adj(X509_getm_notAfter(x), plan[i].valid_s);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN", MBSTRING_ASC,
	    (const unsigned char *)plan[i].name, -1, -1, 0);
	X509_set_issuer_name(x, X509_get_subject_name(certs[plan[i].issuer]));
	X509_set_pubkey(x, keys[i]);
	X509_add_ext(x, ext, -1);
	X509_EXTENSION_free(ext);
	HOLDS(X509_sign(x, keys[plan[i].issuer], EVP_sha256()) > 0);
}

/* ---- The client ---- */

struct asked {
	unsigned done;
	int status;
	bool lost;
	char body[100], why[360];
};

static char credentials[SCRATCH_MAX];
static struct event_base *base;
static struct api *api;
static unsigned ups;
static bool was_down; /* at some turn since it came up */
static struct asked one, two, three;

static void on_up(void *arg)
{
	(void)arg;
	ups++;
}

static bool on_some(void *arg, struct span bytes)
{
	struct asked *q = arg;
	size_t len = strlen(q->body);

	if (bytes.len > 0)
		snprintf(q->body + len, sizeof(q->body) - len, "%.*s",
		    (int)bytes.len, bytes.p);
	return true;
}

static void on_done(void *arg, const struct api_answer *a)
{
	struct asked *q = arg;

	q->done++;
	q->status = a->status;
	q->lost = a->lost;
	on_some(q, a->body);
	snprintf(q->why, sizeof(q->why), "%s", a->why);
}

static void turn(void)
{
	static const struct timeval pause = {.tv_usec = 1000};

	api_tick(api);
	event_base_loopexit(base, &pause);
	event_base_dispatch(base);
	was_down = was_down || (ups > 0 && !api_is_up(api));
}

/* The clock of the code under test stands still meanwhile. */
#define UNTIL(condition)                                                       \
	for (int turns = 0; !(condition); turns++, turn())                     \
		if (turns == 5000)                                             \
	fail_msg("never: %s", #condition)

/* A POST, from memory that is overwritten at once; "/watch" streams. */
static void ask(struct asked *q, const char *path)
{
	char copy[40], body[] = "question";
	const struct api_request r = {.method = "POST",
	    .path = copy,
	    .accept = "application/json",
	    .type = "application/json",
	    .body = span_str(body),
	    .some = strcmp(path, "/watch") == 0 ? on_some : NULL,
	    .done = on_done,
	    .arg = q};

	snprintf(copy, sizeof(copy), "%s", path);
	assert_true(api_ask(api, &r));
	explicit_bzero(copy, sizeof(copy));
	explicit_bzero(body, sizeof(body));
}

static void arrives(const char *path, unsigned connection)
{
	UNTIL(h2_server_find(path) != NULL &&
	      h2_server_find(path)->connection == connection);
	assert_string_equal(h2_server_find(path)->body, "question");
}

static void is_answered(struct asked *q, const char *path)
{
	h2_server_answer(path, "answer", true);
	UNTIL(q->done > 0);
	assert_string_equal(q->why, "");
	assert_int_equal(q->status, 200);
	assert_string_equal(q->body, "answer");
}

static FILE *create(const char *name)
{
	char path[PATH_MAX];
	FILE *f;

	snprintf(path, sizeof(path), "%s/%s", credentials, name);
	f = fopen(path, "w");
	assert_non_null(f);
	return f;
}

/* The server shows `leaf` and `more`, and ca.crt holds `trusted`. */
static void begin(int trusted, int leaf, int more)
{
	X509 *const chain[] = {certs[leaf], certs[more], NULL};
	struct api_config c = {.base = base,
	    .host = "127.0.0.1",
	    .credentials = credentials,
	    .up = on_up};
	FILE *f = create("ca.crt");

	PEM_write_X509(f, certs[trusted]);
	fclose(f);
	h2_server_start(base, chain, keys[leaf]);
	c.port = h2_server.port;
	ups = 0;
	was_down = false;
	MUST(api_open(&api, &c, &err));
}

static void end(void)
{
	api_close(api);
	api = NULL;
	h2_server_stop();
}

/* A connection stands, and `one` is under way on it. */
static void begin_asking(const char *path)
{
	begin(ROOT, SERVER, CLUSTER);
	UNTIL(api_is_up(api));
	ask(&one, path);
	arrives(path, 1);
}

void before_all(void)
{
	FILE *f;

	signal(SIGPIPE, SIG_IGN);
	for (int i = ROOT; i < CERTS; i++)
		make_cert(i);
	scratch_make(credentials);
	f = create("token");
	fputs("secret\n", f);
	fclose(f);
}

void before_each(void)
{
	base = event_base_new();
	one = two = three = (struct asked){0};
}

void after_each(void)
{
	end();
	event_base_free(base);
}

void after_all(void)
{
	for (int i = ROOT; i < CERTS; i++) {
		X509_free(certs[i]);
		EVP_PKEY_free(keys[i]);
	}
	scratch_remove(credentials);
}

/* ---- With a kubeconfig ---- */

/* The server shows `leaf`, and the kubeconfig trusts the cluster's CA. */
static void begin_with(struct kubeconfig *k, int leaf)
{
	X509 *const chain[] = {certs[leaf], NULL};
	const struct api_config c = {
	    .base = base, .kubeconfig = k, .answer_ms = 5000, .up = on_up};
	BIO *pem = BIO_new(BIO_s_mem());
	char *text;
	long len;

	PEM_write_bio_X509(pem, certs[CLUSTER]);
	len = BIO_get_mem_data(pem, &text);
	HOLDS(buf_add(&k->roots, text, (size_t)len));
	HOLDS(buf_add_str(&k->token, "secret"));
	BIO_free(pem);
	h2_server_start(base, chain, keys[leaf]);
	k->port = h2_server.port;
	MUST(api_open(&api, &c, &err));
	UNTIL(strstr(api_why(api), "not connected yet") == NULL);
}

TEST(tls_server_name_replaces_the_host_in_the_certificate)
{
	static const struct {
		int leaf;
		bool up;
	} rows[] = {{ELSEWHERE, true}, {SERVER, false}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct kubeconfig k = {
		    .host = "127.0.0.1", .server_name = "192.0.2.1"};

		begin_with(&k, rows[i].leaf);
		assert_int_equal(api_is_up(api), rows[i].up);
		assert_true(rows[i].up || strstr(api_why(api), "mismatch"));
		end();
		kubeconfig_free(&k);
	}
}

TEST(requests_go_below_the_servers_path_and_end_at_their_deadline)
{
	struct kubeconfig k = {.host = "127.0.0.1", .prefix = "/k8s/c-1"};

	begin_with(&k, SERVER);
	ask(&one, "/one");
	arrives("/k8s/c-1/one", 1);
	is_answered(&one, "/k8s/c-1/one");
	ask(&two, "/two");
	arrives("/k8s/c-1/two", 1);
	fake_now_ms += 5001;
	UNTIL(two.done > 0);
	assert_string_equal(two.why, "no response in time");
	end();
	kubeconfig_free(&k);
}

/* ---- Trust ---- */

TEST(any_certificate_in_ca_crt_is_a_trust_anchor_and_nothing_else_is)
{
	static const struct {
		int trusted, leaf, more;
		const char *why; /* NULL: it connects */
	} rows[] = {
	    {ROOT, SERVER, CLUSTER, NULL},
	    {CLUSTER, SERVER, NONE, NULL},
	    {CLUSTER, SERVER, CLUSTER, NULL},
	    {SERVER, SERVER, NONE, NULL},
	    {ROOT, SERVER, NONE, "unable to get local issuer"},
	    {SIBLING, SERVER, CLUSTER, "unable to get local issuer"},
	    {CLUSTER, ELSEWHERE, NONE, "IP address mismatch"},
	    {EXPIRED, TOO_LATE, NONE, "has expired"},
	    {ELSEWHERE, BY_LEAF, NONE, "invalid CA"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		begin(rows[i].trusted, rows[i].leaf, rows[i].more);
		UNTIL(strstr(api_why(api), "not connected yet") == NULL);
		if (rows[i].why == NULL
			? !api_is_up(api)
			: strstr(api_why(api), rows[i].why) == NULL)
			fail_msg("row %zu: \"%s\"", i, api_why(api));
		end();
	}
}

/* ---- GOAWAY ---- */

TEST(a_request_that_the_server_accepted_completes_after_goaway)
{
	begin_asking("/one");
	h2_server_goaway("/one");
	UNTIL(ups == 2 || one.done > 0);
	assert_string_equal(one.why, "");
	is_answered(&one, "/one");
	assert_int_equal(h2_server_count("/one"), 1);
	UNTIL(h2_server.open == 1);
	assert_false(was_down);
}

TEST(requests_that_the_server_did_not_accept_move_to_a_new_connection)
{
	begin_asking("/one");
	ask(&two, "/two");
	arrives("/two", 1);
	h2_server_goaway("/one");
	ask(&three, "/three"); /* it crosses the GOAWAY */
	arrives("/two", 2);
	arrives("/three", 2);
	is_answered(&three, "/three");
	is_answered(&two, "/two");
	is_answered(&one, "/one");
	assert_int_equal(one.done + two.done + three.done, 3);
	assert_false(was_down);
}

static void ask_the_next(void *arg, const struct api_answer *a)
{
	on_done(arg, a);
	ask(&three, "/three");
}

/* As with --goaway-chance, where it comes just before the response. */
TEST(a_response_that_comes_with_goaway_can_lead_to_the_next_request)
{
	const struct api_request r = {.method = "GET",
	    .path = "/two",
	    .accept = "*/*",
	    .done = ask_the_next,
	    .arg = &two};

	begin_asking("/one");
	assert_true(api_ask(api, &r));
	UNTIL(h2_server_find("/two") != NULL);
	h2_server_goaway("/two");
	is_answered(&two, "/two");
	arrives("/three", 2);
	is_answered(&three, "/three");
}

TEST(a_response_counts_even_if_the_connection_closes_right_behind_it)
{
	begin_asking("/one");
	h2_server_goaway("/one");
	h2_server_answer("/one", "answer", true);
	h2_server_close(1);
	UNTIL(ups == 2);
	assert_int_equal(one.status, 200);
	assert_false(was_down);
}

TEST(a_watch_continues_on_the_old_connection)
{
	begin_asking("/watch");
	h2_server_answer("/watch", "a", false);
	h2_server_goaway("/watch");
	UNTIL(ups == 2);
	h2_server_answer("/watch", "b", false);
	UNTIL(strcmp(one.body, "ab") == 0);
	assert_int_equal(one.done, 0);
	end();
	assert_int_equal(one.done, 1);
}

TEST(an_old_connection_that_falls_silent_is_closed_and_the_new_one_stays)
{
	begin_asking("/watch");
	h2_server_goaway("/watch");
	UNTIL(ups == 2);
	h2_server_freeze(1);
	fake_now_ms += 20000;
	ask(&two, "/two");
	arrives("/two", 2);
	is_answered(&two, "/two");
	assert_int_equal(one.done, 0);
	fake_now_ms += 20000;
	UNTIL(one.done == 1);
	assert_string_equal(one.why, "the response was cut off");
	assert_false(was_down);
}

TEST(a_request_that_may_have_been_processed_is_never_sent_again)
{
	begin_asking("/one");
	h2_server_goaway("/one");
	UNTIL(ups == 2);
	h2_server_close(1);
	UNTIL(one.done == 1);
	assert_string_equal(one.why, "the response was cut off");
	ask(&two, "/two");
	arrives("/two", 2);
	assert_int_equal(h2_server_count("/one"), 1);
}

TEST(a_handover_gets_past_a_backend_that_is_already_gone)
{
	begin_asking("/one");
	h2_server.hangs_up = 2;
	h2_server_goaway("/one");
	ask(&two, "/two");
	arrives("/two", 4);
	is_answered(&two, "/two");
	assert_false(was_down);
}

TEST(waiting_requests_fail_with_the_reason_if_no_server_takes_over)
{
	begin_asking("/one");
	h2_server.hangs_up = UINT_MAX;
	h2_server_goaway("/one");
	ask(&two, "/two");
	UNTIL(two.done == 1);
	assert_int_equal(two.status, 0);
	assert_false(api_is_up(api));
	assert_non_null(strstr(two.why, "the API server 127.0.0.1:"));
	is_answered(&one, "/one");
	h2_server.hangs_up = 0;
	fake_now_ms += 1000;
	UNTIL(api_is_up(api));
}

TEST(a_server_that_turns_every_connection_away_is_retried_with_pauses)
{
	begin(ROOT, SERVER, CLUSTER);
	h2_server.turns_away = true;
	UNTIL(was_down || strstr(api_why(api), "GOAWAY") != NULL);
	assert_non_null(strstr(api_why(api), "GOAWAY"));
	assert_int_equal(h2_server.connections, 9);
	fake_now_ms += 1000;
	UNTIL(h2_server.connections == 10 && h2_server.open == 0);
	for (int i = 0; i < 20; i++)
		turn();
	assert_int_equal(h2_server.connections, 10);
}

TEST(a_request_that_is_always_refused_fails_in_the_end)
{
	begin_asking("/one");
	h2_server.refuses = true;
	ask(&two, "/two");
	UNTIL(two.done == 1);
	assert_non_null(strstr(two.why, "REFUSED_STREAM"));
	assert_int_equal(h2_server_count("/two"), 10);
	is_answered(&one, "/one");
}

TEST(a_connection_that_breaks_without_goaway_is_an_outage)
{
	begin_asking("/one");
	h2_server_close(1);
	UNTIL(one.done == 1);
	assert_int_equal(one.status, 0);
	assert_false(api_is_up(api));
}

/* ---- Behind a proxy ---- */

/* With turns enough for each ping to be answered. */
static void seconds_pass(int n)
{
	for (int i = 0; i < 4 * n; i++, turn())
		fake_now_ms += 250;
}

TEST(a_silent_stream_ends_although_pings_are_answered)
{
	begin_asking("/watch");
	h2_server_answer("/watch", "a", false);
	seconds_pass(100);
	assert_string_equal(one.why, "no response in time");
	assert_true(one.lost && !was_down);
}

TEST(a_connection_that_answers_only_pings_is_replaced)
{
	begin_asking("/one");
	seconds_pass(100);
	UNTIL(ups == 2);
}

TEST(a_404_without_a_status_object_is_a_lost_response)
{
	begin_asking("/one");
	ask(&two, "/two");
	arrives("/two", 1);
	h2_server.not_found = true;
	h2_server_answer("/one", "{\"message\":\"no route\"}", true);
	h2_server_answer("/two", "{\"kind\":\"Status\"}", true);
	UNTIL(one.done && two.done);
	assert_true(one.lost && !two.lost);
}
