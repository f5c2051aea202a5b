/* CreateCertificate as Istio calls it, over real TLS and HTTP/2. */
#include <unistd.h>

#include "ask.h"
#include "base/clock.h"
#include "base/metrics.h"
#include "h2.h"

static void expect(const struct reply *r, int grpc, const char *text)
{
	if (r->curl != CURLE_OK || r->grpc != grpc ||
	    strstr(r->message, text) == NULL)
		fail_msg("curl %d (%s) http %ld grpc %d \"%s\"", r->curl,
		    curl_easy_strerror(r->curl), r->http, r->grpc, r->message);
}

/* A good request; the reply is the caller's. */
static void call(const char *uri, int64_t validity_s, struct reply *r)
{
	char *token = good_token(&h);
	FREED struct buf msg = {0};

	csr_message(&msg, uri, validity_s, "");
	grpc_do(&h, &(struct call){.token = token, .body = buf_span(&msg)}, r);
	free(token);
}

TEST(the_chain_is_leaf_issuer_and_root_bundle)
{
	struct span *chain;
	struct wire_memory *mem;
	FREED struct buf root = {0};
	struct reply r;
	size_t n;

	call(ID, 600, &r);
	expect(&r, 0, "");
	assert_int_equal(r.http, 200);
	assert_string_equal(r.type, "application/grpc");
	assert_true(r.body.len > 5);
	assert_int_equal(r.body.p[0], 0);
	assert_int_equal(get_u32be(r.body.p + 1), r.body.len - 5);
	MUST(wire_csr_response_decode(
	    span_of(r.body.p + 5, r.body.len - 5), &chain, &n, &mem, &err));
	assert_int_equal(n, 3);
	/* "the leaf" in base64 */
	assert_non_null(memmem(chain[0].p, chain[0].len, "dGhlIGxlYWY=", 12));
	world_pem(&root, &h.world.issuer);
	assert_true(span_eq(chain[1], buf_span(&root)));
	buf_clear(&root);
	world_pem(&root, &h.world.root);
	assert_true(span_eq(chain[2], buf_span(&root)));
	assert_string_equal(h.seen_uri, ID);
	assert_string_equal(h.seen_cluster, "east");
	assert_string_equal(
	    h.seen_requester, "system:serviceaccount:shop:cart");
	assert_int_equal(h.seen.ttl_s, 600);
	assert_int_equal(h.seen.via, CA_VIA_TOKEN);
	assert_false(h.seen.has_parent);
	wire_free(mem);
}

TEST(a_csr_without_names_gets_the_caller_s_identity)
{
	struct reply r;

	call("", 0, &r);
	expect(&r, 0, "");
	assert_string_equal(h.seen_uri, ID);
}

/* Istio's own agents ask for none; whether others may, the node says. */
TEST(dns_names_are_asked_for)
{
	struct span names[CA_LIST_MAX + 1];
	char *token = good_token(&h);
	FREED struct buf two = {0}, many = {0};
	struct reply r;

	call(ID, 0, &r);
	expect(&r, 0, "");
	assert_int_equal(h.seen.profile, CA_PROFILE_WORKLOAD);
	assert_string_equal(h.seen_dns, "");
	for (size_t i = 0; i < ROWS(names); i++)
		names[i] = span_str(i == 0 ? "cart.shop.svc" : "b.example");
	csr_message_dns(&two, names, 2);
	grpc_do(&h, &(struct call){.token = token, .body = buf_span(&two)}, &r);
	expect(&r, 0, "");
	assert_int_equal(h.seen.profile, CA_PROFILE_NAMED);
	assert_string_equal(h.seen_dns, "cart.shop.svc,b.example");
	assert_string_equal(h.seen_uri, ID);
	csr_message_dns(&many, names, ROWS(names));
	grpc_do(
	    &h, &(struct call){.token = token, .body = buf_span(&many)}, &r);
	expect(&r, 3, "more than 64");
	free(token);
}

TEST(a_longer_life_than_policy_s_is_counted)
{
	uint64_t before = metric_get(M_ttl_shortened);
	struct reply r;

	call(ID, 600, &r);
	expect(&r, 0, "");
	assert_int_equal(metric_get(M_ttl_shortened), before);
	call(ID, 10 * 86400, &r);
	expect(&r, 0, "");
	assert_int_equal(metric_get(M_ttl_shortened), before + 1);
}

TEST(a_bad_request_is_told_why)
{
	static const uint8_t empty[5] = {0}, compressed[5] = {1},
			     short_one[7] = {0, 0, 0, 0, 9, 1, 1},
			     huge[5] = {0, 0, 1, 0, 1},
			     garbage[8] = {0, 0, 0, 0, 3, 0xff, 0xff, 0xff};
	char *token = good_token(&h);
	FREED struct buf good = {0}, other = {0}, imp = {0}, negative = {0},
			 two = {0};
	struct {
		const char *what;
		struct call c;
		int grpc;
		const char *text;
	} rows[] = {
	    {"no token", {.token = NULL}, 16, "no service-account token"},
	    {"not a bearer", {.token = "Basic eDp5"}, 16,
		"no service-account token"},
	    {"garbage token", {.token = "Bearer x.y.z"}, 16, "malformed"},
	    {"wrong cluster", {.token = token, .clusterid = "west"}, 16,
		"clusterid"},
	    {"another's identity", {.token = token}, 3, "a URI other than"},
	    {"another's pod", {.token = token}, 7, "no such pod"},
	    {"negative life", {.token = token}, 3, "validity_duration"},
	    {"no CSR", {.token = token, .body = span_of(empty, 5)}, 3, "CSR"},
	    {"not protobuf", {.token = token, .body = span_of(garbage, 8)}, 3,
		""},
	    {"compressed", {.token = token, .body = span_of(compressed, 5)}, 12,
		"compressed"},
	    {"cut short", {.token = token, .body = span_of(short_one, 7)}, 13,
		"ended"},
	    {"over 64 KiB", {.token = token, .body = span_of(huge, 5)}, 8,
		"64 KiB"},
	    {"two messages", {.token = token}, 12, "one message"},
	    {"another method", {.path = "/istio.v1.auth.Other/Create"}, 12,
		"no such"},
	    {"not a POST", {.get = true}, 12, "POST"},
	    {"not gRPC", {.type = "application/json"}, 3, "content type"},
	    {"nearly gRPC", {.type = "application/grpcx"}, 3, "content type"},
	};

	csr_message(&good, ID, 0, "");
	csr_message(&other, "spiffe://" WORLD_TD "/ns/bank/sa/vault", 0, "");
	csr_message(&imp, ID, 0, ID);
	csr_message(&negative, ID, -1, "");
	buf_init(&two);
	buf_add_span(&two, buf_span(&good));
	buf_add_span(&two, buf_span(&good));
	rows[4].c.body = buf_span(&other);
	rows[5].c.body = buf_span(&imp);
	rows[6].c.body = buf_span(&negative);
	rows[12].c.body = buf_span(&two);
	for (size_t i = 0; i < ROWS(rows); i++) {
		struct reply r;

		if (rows[i].c.body.len == 0)
			rows[i].c.body = buf_span(&good);
		grpc_do(&h, &rows[i].c, &r);
		if (r.curl != CURLE_OK || r.grpc != rows[i].grpc ||
		    strstr(r.message, rows[i].text) == NULL)
			fail_msg("%s: curl %d http %ld grpc %d \"%s\"",
			    rows[i].what, r.curl, r.http, r.grpc, r.message);
	}
	free(token);
}

TEST(an_agent_asks_for_the_pods_beside_it)
{
	static const char box[] = "spiffe://" WORLD_TD "/ns/shop/sa/box";
	char *token = good_token(&h);
	FREED struct buf msg = {0}, other = {0};
	struct reply r;

	csr_message(&msg, box, 0, box);
	grpc_do(&h, &(struct call){.token = token, .body = buf_span(&msg)}, &r);
	expect(&r, 0, "");
	assert_int_equal(h.seen.via, CA_VIA_POD);
	assert_string_equal(h.seen_uri, box);
	csr_message(&other, box, 0, "spiffe://other.test/ns/shop/sa/box");
	grpc_do(
	    &h, &(struct call){.token = token, .body = buf_span(&other)}, &r);
	expect(&r, 3, "ImpersonatedIdentity");
	free(token);
}

TEST(the_node_s_refusals_keep_their_code)
{
	static const struct {
		enum code code;
		int grpc;
		const char *why, *text;
	} rows[] = {
	    {E_UNAVAILABLE, 14, "no quorum", "no quorum"},
	    {E_EXHAUSTED, 8, "over quota", "over quota"},
	    {E_DENIED, 7, "blocked", "blocked"},
	    {E_CONFLICT, 9, "the issuer settles", "settles"},
	    {E_DENIED, 7, "50% of caf\xc3\xa9", "50%25 of caf%C3%A9"},
	    {E_INTERNAL, 13, "secret path", "internal error"},
	    {E_NOMEM, 8, "malloc", "internal error"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct reply r;

		h.issue_code = rows[i].code;
		h.why = rows[i].why;
		call(ID, 0, &r);
		expect(&r, rows[i].grpc, rows[i].text);
		assert_int_equal(r.http, 200);
		assert_int_equal(r.body.len, 0);
	}
	h.issue_code = E_OK;
}

TEST(before_genesis_it_is_unavailable)
{
	struct reply r;

	h.no_view = true;
	call(ID, 0, &r);
	expect(&r, 14, "no replicated state");
	h.no_view = false;
}

TEST(a_renewal_shows_the_certificate_instead_of_a_token)
{
	struct world_cert c = {.names = "URI:" ID,
	    .key = h.world.stranger_key,
	    .by = h.world.issuer_key,
	    .issuer = &h.world.issuer,
	    .life_s = 600};
	struct ca_issue i = {.profile = CA_PROFILE_WORKLOAD,
	    .encoder = 1,
	    .uri = span_str(ID),
	    .spki = span_str("key"),
	    .not_before_s = h.world.log_s,
	    .not_after_s = h.world.log_s + 600,
	    .via = CA_VIA_TOKEN,
	    .cluster = span_str("west"),
	    .requester = span_str("system:serviceaccount:shop:cart"),
	    .policy_version = h.world.view->policy.version,
	    .signature = span_str("signature")};
	FREED struct buf cert = {0}, msg = {0};
	struct reply r;

	csr_message(&msg, ID, 0, "");
	ca_serial(&i, c.serial);
	world_cert(&cert, &c);
	grpc_do(&h,
	    &(struct call){.body = buf_span(&msg), .key = c.key, .cert = &cert},
	    &r);
	expect(&r, 14, "not in this node's log");
	memcpy(i.issuer, h.world.view->issuers[0].key_id, sizeof(i.issuer));
	assert_int_equal(world_issue(&h.world, &i), CA_OK);
	h.awaited = 0;
	grpc_do(&h,
	    &(struct call){.body = buf_span(&msg), .key = c.key, .cert = &cert},
	    &r);
	expect(&r, 0, "");
	assert_int_equal(h.awaited, 0);
	assert_int_equal(h.seen.via, CA_VIA_CERT);
	assert_true(h.seen.has_parent);
	assert_memory_equal(h.seen.parent, c.serial, 16);
	assert_string_equal(h.seen_cluster, "west");
}

TEST(a_client_that_left_is_no_trouble)
{
	char *token = good_token(&h);
	FREED struct buf msg = {0};
	struct reply r;

	csr_message(&msg, ID, 0, "");
	h.hold = true;
	for (int i = 0; i < 5; i++) {
		grpc_do(&h,
		    &(struct call){.token = token,
			.body = buf_span(&msg),
			.timeout_ms = 150},
		    &r);
		assert_int_equal(r.curl, CURLE_OPERATION_TIMEDOUT);
	}
	harness_release(&h);
	call(ID, 0, &r);
	expect(&r, 0, "");
	free(token);
}

TEST(a_node_that_does_not_answer_is_unavailable_after_3_s)
{
	uint64_t from = clock_mono_ms(), took;
	struct reply r;

	h.hold = true;
	call(ID, 0, &r);
	took = clock_mono_ms() - from;
	expect(&r, 14, "unknown");
	assert_true(took >= 2900);
	harness_release(&h);
}

TEST(only_h2_is_spoken_here)
{
	struct reply r;

	grpc_do(&h, &(struct call){.http1 = true, .get = true}, &r);
	assert_int_not_equal(r.curl, CURLE_OK);
	grpc_do(&h, &(struct call){.no_alpn = true, .get = true}, &r);
	assert_int_not_equal(r.curl, CURLE_OK);
}

TEST(garbage_ends_only_its_own_connection)
{
	uint8_t noise[3000];
	struct reply r;

	for (size_t i = 0; i < sizeof(noise); i++)
		noise[i] = (uint8_t)(i * 7 + 13);
	for (int tls = 0; tls < 2; tls++) {
		int fd = raw_connect(&h, GRPC_PORT);
		SSL *ssl = tls ? h2_tls(fd) : NULL;

		assert_true(fd >= 0);
		if (tls)
			SSL_write(ssl, noise, sizeof(noise));
		else
			assert_true(write(fd, noise, sizeof(noise)) > 0);
		assert_true(raw_wait_close(fd, 3000) >= 0);
		SSL_free(ssl);
		close(fd);
	}
	call(ID, 0, &r);
	expect(&r, 0, "");
}

TEST(a_new_certificate_serves_new_connections)
{
	EVP_PKEY *key = world_key("P-256");
	FREED struct buf der = {0}, pem = {0}, key_pem = {0};
	struct reply r;
	char names[64];

	assert_int_equal(
	    front_set_tls(h.front, buf_span(&h.server_cert),
		buf_span(&h.server_cert), span_str("nonsense"), &err),
	    E_INVAL);
	snprintf(names, sizeof(names), "IP:%s", h.address);
	world_cert(&der, &(struct world_cert){.names = names,
			     .key = key,
			     .by = h.world.issuer_key,
			     .issuer = &h.world.issuer,
			     .life_s = 3600});
	world_pem(&pem, &der);
	world_pem(&pem, &h.world.issuer);
	world_key_pem(&key_pem, key);
	MUST(front_set_tls(
	    h.front, buf_span(&pem), buf_span(&pem), buf_span(&key_pem), &err));
	call(ID, 0, &r);
	expect(&r, 0, "");
	EVP_PKEY_free(key);
}

TEST(health_is_told_over_grpc)
{
	static const uint8_t empty[5] = {0};
	const struct call c = {
	    .path = "/grpc.health.v1.Health/Check", .body = span_of(empty, 5)};
	struct reply r;

	grpc_do(&h, &c, &r);
	expect(&r, 0, "");
	assert_int_equal(r.body.len, 7);
	assert_int_equal(r.body.p[6], 1);
	h.ready_code = E_UNAVAILABLE;
	grpc_do(&h, &c, &r);
	assert_int_equal(r.body.p[6], 2);
	h.ready_code = E_OK;
}

static bool never(struct h2 *c, void *arg)
{
	(void)c;
	(void)arg;
	return false;
}

/* The first n calls of a connection are over. */
static bool all_done(struct h2 *c, void *arg)
{
	const unsigned *n = arg;

	for (unsigned i = 0; i < *n; i++)
		if (!c->streams[2 * i + 1].done)
			return false;
	return true;
}

TEST(many_calls_share_a_connection)
{
	unsigned n = 120, ok = 0;
	struct h2 c;

	h2_open(&c, &h);
	for (unsigned i = 0; i < n; i++)
		h2_ask(&c);
	assert_true(h2_until(&c, all_done, &n, 10000));
	for (unsigned i = 0; i < n; i++)
		ok += c.streams[2 * i + 1].status == 0 &&
		      c.streams[2 * i + 1].body > 0;
	assert_int_equal(ok, n);
	h2_close(&c);
}

TEST(a_stream_reset_before_its_answer_is_forgotten)
{
	unsigned n = 2;
	struct h2 c;
	int32_t first;

	h.hold = true;
	h2_open(&c, &h);
	first = h2_ask(&c);
	harness_wait_held(&h, 1);
	h2_reset(&c, first);
	h2_ask(&c);
	harness_release(&h);
	assert_true(h2_until(&c, all_done, &n, 5000));
	assert_int_equal(c.streams[1].body, 0);
	assert_int_equal(c.streams[3].status, 0);
	h2_close(&c);
}

TEST(a_request_too_long_is_refused_and_no_more_is_read)
{
	unsigned n = 2;
	FREED struct buf big = {0};
	struct h2 c;

	buf_reserve(&big, 1000000);
	memset(big.p, 0x7f, 1000000);
	big.p[0] = 0;
	big.len = 1000000;
	h2_open(&c, &h);
	h2_call(&c, buf_span(&big));
	h2_ask(&c);
	assert_true(h2_until(&c, all_done, &n, 5000));
	assert_int_equal(c.streams[1].status, 8);
	assert_true(c.streams[1].left.len > 800000);
	assert_int_equal(c.streams[3].status, 0);
	h2_close(&c);
}

TEST(a_flood_of_resets_ends_the_connection)
{
	struct reply r;
	struct h2 c;

	h2_open(&c, &h);
	for (unsigned i = 0; i < H2_STREAMS - 1 && !c.closed; i++) {
		int32_t id = h2_ask(&c);

		h2_reset(&c, id);
		h2_flush(&c);
	}
	h2_until(&c, never, NULL, 3000);
	assert_true(c.closed);
	h2_close(&c);
	call(ID, 0, &r);
	expect(&r, 0, "");
}

static bool first_has_status(struct h2 *c, void *status)
{
	return c->streams[1].status == *(int *)status;
}

static void ask_and_see(int status, bool sent_away)
{
	struct h2 c;

	h2_open(&c, &h);
	h2_ask(&c);
	h2_until(&c, first_has_status, &status, 6000);
	h2_until(&c, never, NULL, sent_away ? 3000 : 50);
	harness_release(&h);
	assert_int_equal(c.streams[1].status, status);
	assert_int_equal(c.goaways > 0, sent_away);
	h2_close(&c);
}

TEST(an_agent_is_sent_away_only_from_a_node_that_is_not_ready)
{
	static const struct {
		bool no_view;
		enum code code;
		int status;
	} rows[] = {{false, E_UNAVAILABLE, 14}, {true, E_OK, 14},
	    {false, E_EXHAUSTED, 8}};

	for (size_t i = 0; i < ROWS(rows); i++)
		for (int ready = 0; ready < 2; ready++) {
			pthread_mutex_lock(&h.lock);
			h.no_view = rows[i].no_view;
			h.issue_code = rows[i].code;
			h.ready_code = ready ? E_OK : E_UNAVAILABLE;
			pthread_mutex_unlock(&h.lock);
			ask_and_see(rows[i].status, !ready);
		}
	h.issue_code = E_OK;
}

TEST(and_from_one_that_does_not_answer)
{
	struct reply r;

	h.hold = true;
	ask_and_see(14, true);
	call(ID, 0, &r); /* behind the answer that was held */
	expect(&r, 0, "");
}

static void *stop_in_thread(void *arg)
{
	front_stop(arg, 5000);
	return NULL;
}

static bool two_goaways(struct h2 *c, void *arg)
{
	(void)arg;
	return c->goaways == 2;
}

TEST(what_is_under_way_is_answered_before_the_end)
{
	pthread_t stopping;
	struct h2 c;

	h.hold = true;
	h2_open(&c, &h);
	h2_ask(&c);
	harness_wait_held(&h, 1);
	pthread_create(&stopping, NULL, stop_in_thread, h.front);
	h.front = NULL;
	assert_true(h2_until(&c, two_goaways, NULL, 3000));
	assert_int_equal(c.goaway[0], INT32_MAX);
	assert_int_equal(c.goaway[1], 1);
	assert_int_equal(raw_connect(&h, GRPC_PORT), -1);
	harness_release(&h);
	assert_true(h2_until(&c, never, NULL, 3000));
	assert_true(c.closed);
	assert_int_equal(c.streams[1].status, 0);
	assert_int_equal(c.streams[1].error, 0);
	assert_true(c.streams[1].body > 5);
	pthread_join(stopping, NULL);
	h2_close(&c);
}
