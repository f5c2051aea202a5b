/* Responses of bundle endpoints. */
#include "../test.h"
#include "world.h"

#include "auth/spiffe_bundle.h"
#include "base/text.h"

#define ROOT "{\"use\":\"x509-svid\",\"kty\":\"EC\",\"x5c\":["
#define ROOTS (CA_LIST_MAX + 1)

static struct buf certs[ROOTS + 1]; /* the last is no CA's */
static struct spiffe_bundle got;

void before_all(void)
{
	EVP_PKEY *key = world_key("P-256");

	for (size_t i = 0; i < ROWS(certs); i++)
		world_cert(&certs[i],
		    &(struct world_cert){.cn = "root",
			.constraints = i < ROOTS ? "CA:TRUE" : "CA:FALSE",
			.usage = "keyCertSign",
			.key = key,
			.by = key,
			.life_s = 1000,
			.serial = {1, (uint8_t)i}});
	EVP_PKEY_free(key);
}

void after_all(void)
{
	spiffe_bundle_free(&got);
	for (size_t i = 0; i < ROWS(certs); i++)
		buf_free(&certs[i]);
}

static enum code read_text(struct span text)
{
	spiffe_bundle_free(&got);
	return spiffe_bundle_read(&got, text, &err);
}

static enum code read_roots(const size_t *which, size_t n)
{
	FREED struct buf text = {0};

	buf_add_str(&text, "{\"keys\":[" ROOT "]}");
	for (size_t i = 0; i < n; i++) {
		buf_add_str(&text, "," ROOT "\"");
		assert_true(base64_encode(
		    &text, buf_span(&certs[which[i]]), BASE64_STD));
		buf_add_str(&text, "\",\"ignored\"]}");
	}
	buf_add_str(&text, "]}");
	return read_text(buf_span(&text));
}

TEST(the_same_roots_give_the_same_list_in_any_order_and_number)
{
	static struct buf first[1 << 4];

	for (unsigned round = 0; round < 100; round++) {
		unsigned seed = round, set = 0;
		size_t which[6], n = 1 + round % ROWS(which);
		FREED struct buf list = {0};

		for (size_t i = 0; i < n; i++) {
			which[i] = (size_t)rand_r(&seed) % 4;
			set |= 1U << which[i];
		}
		MUST(read_roots(which, n));
		assert_int_equal(got.served.certs_n, __builtin_popcount(set));
		for (size_t i = 0; i < got.served.certs_n; i++)
			buf_add_span(&list, got.served.certs[i]);
		if (first[set].len == 0)
			buf_add_span(&first[set], buf_span(&list));
		assert_true(span_eq(buf_span(&list), buf_span(&first[set])));
	}
}

TEST(too_many_roots_or_a_leaf_fail_the_whole_bundle)
{
	size_t which[ROOTS + 1];

	for (size_t i = 0; i < ROWS(which); i++)
		which[i] = i;
	MUST(read_roots(which, CA_LIST_MAX));
	REFUSED(read_roots(which, ROOTS), E_INVAL, "more than 64 roots");
	REFUSED(read_roots(which + CA_LIST_MAX, 2), E_INVAL, "CA certificate");
	assert_int_equal(got.served.certs_n, 0);
}

static enum code read_root(const char *kty, const struct buf *der)
{
	FREED struct buf text = {0};

	buf_printf(&text,
	    "{\"keys\":[{\"use\":\"x509-svid\",\"kty\":\"%s\",\"x5c\":[\"",
	    kty);
	assert_true(base64_encode(&text, buf_span(der), BASE64_STD));
	buf_add_str(&text, "\"]}]}");
	return read_text(buf_span(&text));
}

TEST(a_root_is_taken_under_each_type_of_public_key)
{
	static const char *const types[] = {"EC", "RSA", "OKP"};

	for (size_t i = 0; i < ROWS(types); i++) {
		MUST(read_root(types[i], &certs[0]));
		assert_int_equal(got.served.certs_n, 1);
		assert_true(span_eq(got.served.certs[0], buf_span(&certs[0])));
	}
}

TEST(a_root_that_openssl_cannot_read_fails_the_bundle)
{
	FREED struct buf der = {0};
	uint8_t *name;

	assert_true(buf_add_span(&der, buf_span(&certs[0])));
	name = memmem(der.p, der.len, "\x04root", 5);
	assert_non_null(name);
	name[0]++; /* the string now overruns its attribute */
	REFUSED(read_root("EC", &der), E_INVAL, "certificate is malformed");
}

TEST(a_root_over_the_size_limit_fails_the_bundle)
{
	FREED struct buf names = {0}, der = {0};
	EVP_PKEY *key = world_key("P-256");

	buf_printf(&names, "URI:a:%0*d%c", CA_POLLED_ROOT_MAX, 0, '\0');
	world_cert(&der, &(struct world_cert){.cn = "root",
			     .names = (const char *)names.p,
			     .constraints = "CA:TRUE",
			     .key = key,
			     .by = key});
	EVP_PKEY_free(key);
	REFUSED(read_root("EC", &der), E_INVAL, "more than 8192 bytes");
}

TEST(a_bundle_has_at_most_one_mebibyte)
{
	FREED struct buf text = {0};

	buf_printf(&text, "%-*s", (int)SPIFFE_BUNDLE_MAX, "{\"keys\":[]}");
	MUST(read_text(buf_span(&text)));
	buf_add_str(&text, " ");
	REFUSED(read_text(buf_span(&text)), E_INVAL, "more than 1048576 bytes");
}

TEST(only_a_bundle_can_be_empty)
{
	static const char *const rows[][2] = {{"", "invalid JSON"},
	    {"{\"keys\":[],\"keys\":[]}", "invalid JSON"}, {"[]", "no array"},
	    {"{\"keys\":{}}", "no array"},
	    {"{\"keys\":[" ROOT "7]}]}", "keys[0]"}};

	for (size_t i = 0; i < ROWS(rows); i++)
		REFUSED(read_text(span_str(rows[i][0])), E_INVAL, rows[i][1]);
	MUST(read_text(span_str(
	    "{\"keys\":[{\"use\":\"jwt-svid\",\"kty\":\"EC\",\"x5c\":[\"?\"]},"
	    "{\"use\":\"x509-svid\",\"kty\":\"new\",\"x5c\":[\"?\"]}]}")));
	assert_int_equal(got.served.certs_n, 0);
}

TEST(a_sequence_number_has_64_bits)
{
	MUST(read_text(span_str("{\"keys\":[],\"spiffe_refresh_hint\":-1,"
				"\"spiffe_sequence\":9223372036854775807}")));
	assert_int_equal(got.served.sequence, INT64_MAX);
	assert_int_equal(got.hint_s, 0);
	MUST(read_text(span_str("{\"keys\":[],\"spiffe_refresh_hint\":90,"
				"\"spiffe_sequence\":18446744073709551615}")));
	assert_int_equal(got.served.sequence, UINT64_MAX);
	assert_int_equal(got.hint_s, 90);
}
