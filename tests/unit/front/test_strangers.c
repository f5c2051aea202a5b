/* What somebody anonymous can take from a node's ports, and for how long. */
#include <sys/resource.h>
#include <unistd.h>

#include "ask.h"
#include "base/clock.h"
#include "base/limits.h"
#include "front/core/service.h"
#include "h2.h"

#define PROXY_AT "127.0.0.9"

/* Few descriptors: there is room for 38 strangers. */
void before_all(void)
{
	struct rlimit files;

	assert_int_equal(getrlimit(RLIMIT_NOFILE, &files), 0);
	files.rlim_cur = LIMIT_FILES_KEPT + 100;
	assert_int_equal(setrlimit(RLIMIT_NOFILE, &files), 0);
	assert_int_equal(harness_start_behind(&h, PROXY_AT), 0);
}

/* ---- HTTP/1.1 ---- */

static SSL *shake_hands(int fd)
{
	SSL_CTX *ctx = SSL_CTX_new(TLS_client_method());
	SSL *ssl = SSL_new(ctx);

	SSL_CTX_free(ctx);
	SSL_set_fd(ssl, fd);
	assert_int_equal(SSL_connect(ssl), 1);
	return ssl;
}

/* The status with which a head is answered, nothing of a body being sent. */
static int answer_to(unsigned port, const char *head)
{
	int fd = raw_connect(&h, port), n = (int)strlen(head);
	SSL *ssl = port == HTTPS_PORT ? shake_hands(fd) : NULL;
	char in[64] = "";

	assert_int_equal(ssl != NULL ? SSL_write(ssl, head, n)
				     : (int)write(fd, head, (size_t)n),
	    n);
	if (ssl != NULL)
		SSL_read(ssl, in, sizeof(in) - 1);
	else
		assert_true(read(fd, in, sizeof(in) - 1) > 0);
	SSL_free(ssl);
	close(fd);
	assert_memory_equal(in, "HTTP/1.1 ", 9);
	return atoi(in + 9);
}

#define MEBIBYTE "Host: x\r\nContent-Length: 1048576\r\n"
#define JSON "Content-Type: application/json\r\n"

TEST(no_body_is_read_that_nobody_wants)
{
	static const struct {
		unsigned port;
		const char *head;
		int status;
	} rows[] = {
	    {HTTP_PORT, "GET /crl.pem HTTP/1.1\r\n" MEBIBYTE "\r\n", 413},
	    {HTTP_PORT, "POST /crl.pem HTTP/1.1\r\n" MEBIBYTE "\r\n", 405},
	    {METRICS_PORT, "GET /metrics HTTP/1.1\r\n" MEBIBYTE "\r\n", 413},
	    {METRICS_PORT, "POST / HTTP/1.1\r\n" MEBIBYTE "\r\n", 404},
	    {HTTPS_PORT, "POST /v1/admin HTTP/1.1\r\n" MEBIBYTE "\r\n", 401},
	    {HTTPS_PORT, "POST /v1/join HTTP/1.1\r\n" JSON MEBIBYTE "\r\n",
		413},
	    {HTTPS_PORT,
		"POST /v1/join HTTP/1.1\r\n" JSON
		"Host: x\r\nContent-Length: 9\r\nExpect: 100-continue\r\n\r\n",
		100},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		int status = answer_to(rows[i].port, rows[i].head);

		if (status != rows[i].status)
			fail_msg("%s: %d", rows[i].head, status);
	}
}

TEST(headers_have_an_end)
{
	static char head[LIMIT_HTTP_HEAD + 100] = "GET / HTTP/1.1\r\nX: ";

	memset(head + strlen(head), 'x', sizeof(head) - strlen(head) - 1);
	assert_int_equal(answer_to(HTTP_PORT, head), 431);
}

/* ---- Time ---- */

/* A byte now and then does not prolong anything. */
TEST(a_request_and_a_handshake_end_at_their_time)
{
	static const struct {
		unsigned port;
		const char *begins;
		size_t more; /* bytes now and then */
		long limit_s;
	} rows[] = {
	    {HTTP_PORT, "GET / HTTP/1.1\r\nX: ", 1, LIMIT_REQUEST_S},
	    {METRICS_PORT, "GET / HTTP/1.1\r\nX: ", 1, LIMIT_REQUEST_S},
	    {HTTPS_PORT, "\x16\x03\x01\x02", 1, LIMIT_HANDSHAKE_S},
	    {GRPC_PORT, "\x16\x03\x01\x02", 1, LIMIT_HANDSHAKE_S},
	    {GRPC_PORT, "\x16\x03\x01", 0, LIMIT_HANDSHAKE_S},
	};
	uint64_t from = clock_mono_ms();
	int fds[ROWS(rows)];
	size_t open = ROWS(rows);

	for (size_t i = 0; i < ROWS(rows); i++) {
		fds[i] = raw_connect(&h, rows[i].port);
		assert_true(
		    write(fds[i], rows[i].begins, strlen(rows[i].begins)) > 0);
	}
	while (open > 0)
		for (size_t i = 0; i < ROWS(rows); i++) {
			long s = (long)(clock_mono_ms() - from) / 1000;

			if (fds[i] < 0)
				continue;
			if (s > 10 * rows[i].limit_s) /* it never ends */
				fail_msg("port %u goes on%s", rows[i].port,
				    rows[i].more == 0 ? " in silence" : "");
			if (raw_wait_close(fds[i], 200) < 0 &&
			    write(fds[i], "\x01", rows[i].more) ==
				(ssize_t)rows[i].more)
				continue;
			assert_true((long)(clock_mono_ms() - from) / 1000 >=
				    rows[i].limit_s - 1);
			close(fds[i]);
			fds[i] = -1;
			open--;
		}
}

/* ---- Room ---- */

static struct http_use use(enum rank rank)
{
	return http_use(h.front->http, rank);
}

TEST(idle_strangers_make_room)
{
	int fds[60];

	for (size_t i = 0; i < ROWS(fds); i++)
		fds[i] = raw_connect(&h, i % 2 == 0 ? HTTP_PORT : HTTPS_PORT);
	assert_int_equal(
	    answer_to(HTTP_PORT, "GET /bundle.pem HTTP/1.0\r\n\r\n"), 200);
	assert_true(raw_wait_close(fds[0], 1000) >= 0);
	assert_true(use(RANK_STRANGER).connections <= use(RANK_STRANGER).room);
	for (size_t i = 0; i < ROWS(fds); i++)
		close(fds[i]);
}

static bool is_answered(struct h2 *c, void *arg)
{
	return c->streams[*(int32_t *)arg].done;
}

TEST(a_token_that_held_is_remembered)
{
	struct h2 c;
	int32_t id;
	int fds[60];

	h2_open(&c, &h);
	id = h2_ask(&c);
	assert_true(h2_until(&c, is_answered, &id, 5000));
	assert_int_equal(use(RANK_WORKLOAD).connections, 1);
	for (size_t i = 0; i < ROWS(fds); i++)
		fds[i] = raw_connect(&h, GRPC_PORT);
	id = h2_ask(&c);
	assert_true(h2_until(&c, is_answered, &id, 5000));
	assert_int_equal(c.streams[id].status, 0);
	for (size_t i = 0; i < ROWS(fds); i++)
		close(fds[i]);
	h2_close(&c);
}

/* ---- HTTP/2 ---- */

#define NV(n, v)                                                               \
	{                                                                      \
		(uint8_t *)(n), (uint8_t *)(v), strlen(n), strlen(v),          \
		    NGHTTP2_NV_FLAG_NONE                                       \
	}

/* A stream that is not ended, with a header as often as that. */
static int32_t open_stream(struct h2 *c, const char *name, size_t times)
{
	static char value[3900];
	nghttp2_nv nv[16] = {NV(":method", "POST"), NV(":scheme", "https"),
	    NV(":path", CREATE), NV(":authority", "x")};

	memset(value, 'a', sizeof(value) - 1);
	assert_true(times <= 12);
	for (size_t i = 0; i < times; i++)
		nv[4 + i] = (nghttp2_nv)NV(name, value);
	return nghttp2_submit_headers(
	    c->session, NGHTTP2_FLAG_NONE, -1, NULL, nv, 4 + times, NULL);
}

TEST(what_hpack_unpacks_is_counted)
{
	struct h2 c;
	int32_t id;

	h2_open(&c, &h);
	id = open_stream(&c, "x-large", 12); /* 46,800 bytes, sent as 4,000 */
	h2_flush(&c);
	assert_true(h2_until(&c, is_answered, &id, 5000));
	assert_int_equal(c.streams[id].error, NGHTTP2_INTERNAL_ERROR);
	assert_int_equal(c.streams[id].status, -1);
	h2_close(&c);
}

TEST(streams_never_ended_hold_little)
{
	int32_t last = 0;
	struct h2 c;

	h2_open(&c, &h);
	for (int i = 0; i < LIMIT_H2_STREAMS; i++)
		last = open_stream(&c, "authorization", 1);
	h2_flush(&c);
	/* The last ones find no room. */
	assert_true(h2_until(&c, is_answered, &last, 5000));
	assert_in_range(use(RANK_STRANGER).bytes, LIMIT_H2_REQUESTS / 2,
	    LIMIT_H2_REQUESTS + 65536);
	h2_close(&c);
}

/* ---- Reads that ask a quorum ---- */

static void *read_linearizable(void *arg)
{
	https(OPERATOR, "/v1/head?consistency=linearizable", NULL, SPAN_EMPTY,
	    arg);
	return NULL;
}

TEST(who_waits_for_a_quorum_keeps_nobody_waiting)
{
	pthread_t reader;
	struct reply r;

	assert_int_equal(
	    answer_to(HTTP_PORT, "GET /crl.pem?consistency=linearizable "
				 "HTTP/1.0\r\n\r\n"),
	    401);
	h.hold_reads = true;
	pthread_create(&reader, NULL, read_linearizable, &r);
	harness_wait_held(&h, 1);
	assert_int_equal(
	    answer_to(HTTP_PORT, "GET /crl.pem HTTP/1.0\r\n\r\n"), 200);
	harness_release(&h);
	pthread_join(reader, NULL);
	assert_int_equal(r.http, 200);
}

/* ---- Behind a proxy ---- */

static const uint8_t greeting[] =
    "\r\n\r\n\0\r\nQUIT\n\x21\x11\0\x0c\x0a\x09\x08\x07\x7f\0\0\x01\x12\x34"
    "\x20\xfb";

TEST(a_proxy_says_who_the_client_is)
{
	static const char get[] = "GET /bundle.pem HTTP/1.0\r\n\r\n";
	char *log = NULL;
	size_t len = 0;
	struct buf msg;
	FILE *file = tmpfile();
	int was = dup(STDERR_FILENO), fd;
	int32_t id;
	struct h2 c;

	h.from = PROXY_AT;
	h.greeting = span_of(greeting, sizeof(greeting) - 1);
	assert_int_equal(answer_to(HTTP_PORT, get), 200);
	/* What is refused is logged, with the address. */
	csr_message(&msg, "spiffe://" WORLD_TD "/ns/shop/sa/other", 0, "");
	dup2(fileno(file), STDERR_FILENO);
	h2_open(&c, &h);
	id = h2_call(&c, buf_span(&msg));
	h2_flush(&c);
	assert_true(h2_until(&c, is_answered, &id, 5000));
	dup2(was, STDERR_FILENO);
	close(was);
	rewind(file);
	assert_true(getline(&log, &len, file) > 0);
	assert_non_null(strstr(log, "client=10.9.8.7 "));
	free(log);
	fclose(file);
	h2_close(&c);
	buf_free(&msg);

	/* Without a header nobody gets in from there, */
	h.greeting = span_str("GET /bundle.pem HTTP/1.0\r\n\r\n");
	fd = raw_connect(&h, HTTP_PORT);
	assert_in_range(raw_wait_close(fd, 3000), 0, 3000);
	close(fd);
	/* but for health checks; */
	h.greeting = SPAN_EMPTY;
	assert_int_equal(
	    answer_to(METRICS_PORT, "GET /healthz HTTP/1.0\r\n\r\n"), 200);
	/* and from elsewhere it is no header. */
	h.from = NULL;
	h.greeting = span_of(greeting, sizeof(greeting) - 1);
	assert_int_equal(answer_to(HTTP_PORT, get), 400);
	h.greeting = SPAN_EMPTY;
}
