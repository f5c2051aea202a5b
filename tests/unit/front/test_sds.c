/* Roots and CRLs as an Envoy subscribes to them, over real TLS and HTTP/2. */
#include <sys/socket.h>
#include <unistd.h>

#include "ask.h"
#include "base/clock.h"
#include "front/core/service.h"
#include "h2.h"
#include "http/server/h2_internal.h"

#define SDS "/envoy.service.secret.v3.SecretDiscoveryService/StreamSecrets"

static bool add_field(struct buf *out, unsigned number, const char *text)
{
	return buf_add_u8(out, (uint8_t)(number << 3 | 2)) &&
	       buf_add_u8(out, (uint8_t)strlen(text)) && buf_add_str(out, text);
}

/* A framed DiscoveryRequest; fault NULL: none. */
static void request(struct buf *out, const char *name, const char *fault)
{
	FREED struct buf status = {0}, message = {0};

	assert_true(add_field(&message, 3, name));
	if (fault != NULL) {
		assert_true(
		    add_field(&status, 2, fault) && buf_add_u8(&status, 0));
		assert_true(add_field(&message, 5, "7") &&
			    add_field(&message, 6, (char *)status.p));
	}
	buf_add_u8(out, 0);
	buf_add_u32be(out, (uint32_t)message.len);
	assert_true(buf_add_span(out, buf_span(&message)));
}

static void publish(const char *crls, uint64_t index)
{
	MUST(front_trust(h.front, span_str("the roots"), span_str(crls),
	    span_str("first stores"), index, 0, &err));
}

static bool has(const struct h2 *c, const char *text)
{
	return c->got.len > 0 &&
	       memmem(c->got.p, c->got.len, text, strlen(text)) != NULL;
}

static bool got(struct h2 *c, void *text)
{
	return has(c, text);
}

static bool is_done(struct h2 *c, void *stream)
{
	return c->streams[*(int32_t *)stream].done;
}

static bool is_closed(struct h2 *c, void *arg)
{
	(void)arg;
	return c->closed;
}

static bool never(struct h2 *c, void *arg)
{
	(void)c;
	(void)arg;
	return false;
}

TEST(a_subscriber_gets_what_there_is_and_what_comes)
{
	FREED struct buf ask = {0}, ack = {0};
	int32_t stream;
	struct h2 c;

	request(&ask, "ROOTCA", NULL);
	request(&ack, "ROOTCA", NULL);
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	assert_false(h2_until(&c, never, NULL, 200));
	assert_int_equal(h.subscribed, 1);
	assert_int_equal(c.got.len, 0);
	publish("first CRLs", 10);
	assert_true(h2_until(&c, got, "first CRLs", 3000));
	assert_true(has(&c, "the roots"));
	h2_more(&c, stream, buf_span(&ack));
	publish("first CRLs", 11);
	publish("second CRLs", 12);
	assert_true(h2_until(&c, got, "second CRLs", 3000));
	/* Not once more what it had. */
	assert_int_equal(c.got.len, 2 * get_u32be(c.got.p + 1) + 11);
	assert_false(c.streams[stream].done);
	h2_close(&c);
	/* And who comes later begins with the newest. */
	h2_open(&c, &h);
	h2_stream(&c, SDS, buf_span(&ask));
	assert_true(h2_until(&c, got, "second CRLs", 3000));
	assert_false(has(&c, "first CRLs"));
	h2_close(&c);
}

static _Atomic unsigned age_s; /* with which subscriptions begin */

__typeof__(grpc_subscribe) __real_grpc_subscribe, __wrap_grpc_subscribe;

void __wrap_grpc_subscribe(struct grpc_call *call, unsigned topic,
    bool (*is_stale)(const struct grpc_call *call))
{
	call->subscribed_s = age_s;
	__real_grpc_subscribe(call, topic, is_stale);
}

TEST(an_old_subscription_ends_and_only_a_new_one_keeps_its_connection)
{
	FREED struct buf ask = {0};
	int32_t stream;
	struct h2 c, lost;

	request(&ask, "ROOTCA", NULL);
	publish("CRLs", 10);
	age_s = 1800;
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	assert_true(h2_until(&c, is_done, &stream, 3000));
	assert_int_equal(c.streams[stream].status, 0);
	h2_open(&lost, &h);
	stream = h2_stream(&lost, SDS, buf_span(&ask));
	assert_true(h2_until(&lost, is_done, &stream, 3000));
	age_s = 0;
	h2_stream(&c, SDS, buf_span(&ask));
	assert_false(h2_until(&c, is_closed, NULL, 100));
	assert_true(h2_until(&lost, is_closed, NULL, 10000));
	assert_false(h2_until(&c, is_closed, NULL, 100));
	assert_int_equal(c.goaways, 0);
	h2_close(&c);
	h2_close(&lost);
}

TEST(a_federated_domain_reaches_only_those_who_ask_for_it)
{
	FREED struct buf own = {0}, all = {0};
	struct h2 plain, c;
	int32_t stream;

	request(&own, "ROOTCA", NULL);
	request(&all, "FEDERATED", NULL);
	publish("CRLs", 10);
	h2_open(&plain, &h);
	h2_stream(&plain, SDS, buf_span(&own));
	assert_true(h2_until(&plain, got, "CRLs", 3000));
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&all));
	assert_true(h2_until(&c, got, "first stores", 3000));
	assert_int_equal(front_subscribers(SDS_FEDERATED), 1);
	MUST(front_trust(h.front, span_str("the roots"), span_str("CRLs"),
	    span_str("second stores"), 11, 0, &err));
	assert_true(h2_until(&c, got, "second stores", 3000));
	assert_false(h2_until(&plain, got, "stores", 100));
	assert_int_equal(plain.got.len, get_u32be(plain.got.p + 1) + 5);
	/* A stream cannot change its secret. */
	h2_more(&c, stream, buf_span(&own));
	assert_true(h2_until(&c, is_done, &stream, 3000));
	h2_close(&c);
	h2_close(&plain);
}

/* As grpcurl asks. */
TEST(who_has_said_everything_gets_one_answer)
{
	FREED struct buf ask = {0};
	int32_t stream;
	struct h2 c;

	request(&ask, "ROOTCA", NULL);
	publish("CRLs", 10);
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	c.streams[stream].stays = false;
	assert_true(h2_until(&c, is_done, &stream, 3000));
	assert_true(has(&c, "CRLs"));
	assert_int_equal(c.streams[stream].status, 0);
	h2_close(&c);
}

TEST(who_is_nobody_or_asks_for_keys_is_refused_at_once)
{
	FREED struct buf root = {0}, other = {0}, garbage = {0}, zip = {0};
	struct {
		const struct buf *ask;
		bool token;
		int status;
	} rows[] = {{&root, false, 16}, {&other, true, 5}, {&garbage, true, 3},
	    {&zip, true, 12}};
	unsigned before = h.subscribed;

	request(&root, "ROOTCA", NULL);
	request(&other, "default", NULL);
	request(&garbage, "ROOTCA", NULL);
	garbage.p[5] = 0xff;
	request(&zip, "ROOTCA", NULL);
	zip.p[0] = 1;
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct h2 c;
		int32_t stream;

		h2_open(&c, &h);
		if (!rows[i].token)
			strcpy(c.token, "x");
		stream = h2_stream(&c, SDS, buf_span(rows[i].ask));
		assert_true(h2_until(&c, is_done, &stream, 3000));
		assert_int_equal(c.streams[stream].status, rows[i].status);
		h2_close(&c);
	}
	assert_int_equal(h.subscribed, before);
}

/* Envoy has one window for all, and reads on or does not. */
TEST(who_reads_slowly_gets_the_newest_and_not_all_before_it)
{
	enum { LONG = 4 << 20 };
	FREED struct buf ask = {0}, crls = {0};
	char last[] = "the last";
	struct h2 c;

	assert_true(buf_reserve(&crls, LONG));
	memset(crls.p, 'x', LONG);
	crls.p[LONG - 1] = '\0';
	request(&ask, "ROOTCA", NULL);
	h2_open(&c, &h);
	h2_stream(&c, SDS, buf_span(&ask));
	assert_false(h2_until(&c, never, NULL, 100));
	for (uint64_t i = 0; i < 20; i++) {
		crls.p[0] = (uint8_t)('a' + i);
		publish((char *)crls.p, 10 + i);
		usleep(1000);
	}
	publish(last, 40);
	assert_true(h2_until(&c, got, last, 20000));
	assert_true(c.got.len < 4 * LONG);
	h2_close(&c);
}

/* Each has a piece of it on its way, or a long one for many would fill what all
 * together may take, and some would have to leave. */
TEST(who_does_not_read_has_little_kept_for_it)
{
	enum { LONG = 24 << 20 };
	FREED struct buf ask = {0}, crls = {0};
	const int little = 65536; /* that the kernel keeps */
	size_t most = 0;
	int32_t stream;
	struct h2 c;

	request(&ask, "ROOTCA", NULL);
	h2_open(&c, &h);
	assert_int_equal(
	    setsockopt(c.fd, SOL_SOCKET, SO_RCVBUF, &little, sizeof(little)),
	    0);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	h2_flush(&c);
	for (int32_t id = 0; id <= stream; id += stream)
		assert_int_equal(
		    nghttp2_session_set_local_window_size(
			c.session, NGHTTP2_FLAG_NONE, id, 2 * LONG),
		    0);
	assert_false(h2_until(&c, never, NULL, 100));
	assert_true(buf_reserve(&crls, LONG));
	memset(crls.p, 'x', LONG);
	crls.p[LONG - 1] = '\0';
	publish((char *)crls.p, 50);
	for (unsigned i = 0; i < 50; i++) {
		size_t held = http_use(h.front->http, RANK_WORKLOAD).bytes;

		most = held > most ? held : most;
		usleep(10000);
	}
	assert_true(most > 0 && most < 20000);
	h2_close(&c);
}

TEST(a_fault_or_a_long_word_is_no_end_of_others)
{
	FREED struct buf ask = {0}, nack = {0}, huge = {0};
	int32_t first, second;
	struct h2 c;

	request(&ask, "ROOTCA", NULL);
	request(&nack, "ROOTCA", "no such curve");
	assert_true(buf_reserve(&huge, 1 << 20));
	memset(huge.p, 1, 1 << 20);
	huge.p[0] = 0;
	huge.len = 1 << 20;
	h2_open(&c, &h);
	first = h2_stream(&c, SDS, buf_span(&ask));
	second = h2_stream(&c, SDS, buf_span(&ask));
	publish("CRLs", 10);
	assert_true(h2_until(&c, got, "CRLs", 3000));
	h2_more(&c, first, buf_span(&nack));
	h2_more(&c, second, buf_span(&huge));
	assert_true(h2_until(&c, is_done, &second, 3000));
	assert_int_not_equal(c.streams[second].error, 0);
	publish("newer", 11);
	assert_true(h2_until(&c, got, "newer", 3000));
	assert_false(c.streams[first].done);
	h2_close(&c);
}

static void set_node(bool stale, enum code ready)
{
	pthread_mutex_lock(&h.lock);
	h.ready_code = ready;
	pthread_mutex_unlock(&h.lock);
	h.stale = stale;
}

TEST(a_stale_node_serves_who_has_nothing_and_then_sends_it_away)
{
	FREED struct buf ask = {0};
	int32_t stream;
	struct h2 c;

	request(&ask, "ROOTCA", NULL);
	publish("old CRLs", 10);
	set_node(true, E_UNAVAILABLE);
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	assert_true(h2_until(&c, got, "old CRLs", 3000));
	assert_true(h2_until(&c, is_done, &stream, 5000));
	h2_until(&c, is_closed, NULL, 3000);
	set_node(false, E_OK);
	assert_int_equal(c.streams[stream].status, 0);
	assert_int_not_equal(c.goaways, 0);
	assert_true(c.closed);
	h2_close(&c);
}

TEST(a_stale_node_does_not_replace_the_crls_that_a_subscriber_has)
{
	static const uint8_t has_version_12[] = "\0\0\0\0\x0c\x0a\x02"
						"12\x1a\x06ROOTCA";
	const struct span ask = {has_version_12, sizeof(has_version_12) - 1};
	int32_t stream;
	struct h2 c;

	publish("old CRLs", 10);
	set_node(true, E_UNAVAILABLE);
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, ask);
	assert_true(h2_until(&c, is_done, &stream, 3000));
	h2_until(&c, is_closed, NULL, 3000);
	set_node(false, E_OK);
	assert_int_equal(c.streams[stream].status, 14);
	assert_int_equal(c.got.len, 0);
	assert_int_not_equal(c.goaways, 0);
	h2_close(&c);
	/* A current node does, whatever the version: logs can be restored. */
	h2_open(&c, &h);
	h2_stream(&c, SDS, ask);
	assert_true(h2_until(&c, got, "old CRLs", 3000));
	h2_close(&c);
}

static void request_with(struct buf *ask, const char *version)
{
	buf_add_u8(ask, 0);
	buf_add_u32be(ask, (uint32_t)strlen(version) + 10);
	buf_printf(
	    ask, "\x0a%c%s\x1a\x06ROOTCA", (int)strlen(version), version);
}

static bool is_served(const char *version)
{
	FREED struct buf ask = {0};
	int32_t stream;
	struct h2 c;
	bool served;

	request_with(&ask, version);
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	c.streams[stream].stays = false;
	assert_true(h2_until(&c, is_done, &stream, 5000));
	served = has(&c, "held CRLs");
	assert_int_equal(c.streams[stream].status, served ? 0 : 14);
	h2_close(&c);
	return served;
}

TEST(a_stale_node_serves_who_lacks_only_a_corporate_crl_that_it_holds)
{
	MUST(front_trust(h.front, span_str("the roots"), span_str("held CRLs"),
	    span_str("stores"), 12, 500, &err));
	set_node(true, E_UNAVAILABLE);
	assert_true(is_served("12.499"));
	assert_false(is_served("12.500"));
	assert_false(is_served("11.501"));
	assert_false(is_served("13"));
	assert_false(is_served("12.x"));
	set_node(false, E_OK);
}

TEST(an_offline_node_keeps_a_subscriber_that_loses_nothing_there)
{
	FREED struct buf ask = {0};
	char version[64];
	int32_t stream;
	struct h2 c;

	publish("logged CRLs", 12);
	set_node(true, E_OK);
	assert_false(is_served("13"));
	request_with(&ask, "12");
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	assert_true(h2_until(&c, got, "logged CRLs", 3000));
	assert_false(h2_until(&c, is_done, &stream, 2300));
	buf_clear(&c.got);
	MUST(front_trust(h.front, span_str("the roots"), span_str("held CRLs"),
	    span_str("stores"), 12, 1, &err));
	assert_true(h2_until(&c, got, "held CRLs", 3000));
	/* The first field, after gRPC's prefix and its own tag and length. */
	assert_true(span_copy(
	    version, sizeof(version), span_of(c.got.p + 7, c.got.p[6])));
	h2_close(&c);
	assert_true(is_served(version));
	assert_false(is_served("12.1.7")); /* another node's offline CRL */
	assert_false(is_served("12.0.x"));
	set_node(false, E_OK);
}

static void *stop_in_thread(void *arg)
{
	front_stop(arg, 5000);
	return NULL;
}

TEST(a_node_that_ends_ends_its_streams)
{
	FREED struct buf ask = {0};
	pthread_t stopping;
	int32_t stream;
	struct h2 c;

	request(&ask, "ROOTCA", NULL);
	h2_open(&c, &h);
	stream = h2_stream(&c, SDS, buf_span(&ask));
	publish("CRLs", 10);
	assert_true(h2_until(&c, got, "CRLs", 3000));
	pthread_create(&stopping, NULL, stop_in_thread, h.front);
	h.front = NULL;
	assert_true(h2_until(&c, is_done, &stream, 4000));
	assert_int_equal(c.streams[stream].status, 0);
	pthread_join(stopping, NULL);
	h2_close(&c);
}
