/* Certificates and times, as OpenSSL decodes them. */
#include "help.h"

#include "pki/x509/decode.h"

static bool decodes(X509 *(*decode)(struct span), struct span der)
{
	X509 *x = decode(der);
	bool decoded = x != NULL;

	X509_free(x);
	no_leftovers();
	return decoded;
}

TEST(only_the_exact_decoder_refuses_bytes_after_a_certificate)
{
	struct chain c;

	chain_make(&c, false);
	assert_true(decodes(pki_cert_decode, buf_span(&c.root)));
	assert_true(decodes(pki_cert_decode_exact, buf_span(&c.root)));
	HOLDS(buf_add_u8(&c.root, 0));
	assert_true(decodes(pki_cert_decode, buf_span(&c.root)));
	assert_false(decodes(pki_cert_decode_exact, buf_span(&c.root)));
	chain_free(&c);
}

TEST(a_truncated_certificate_is_refused_and_leaves_no_openssl_error)
{
	struct chain c;

	chain_make(&c, false);
	assert_false(decodes(pki_cert_decode, span_of(NULL, 0)));
	for (size_t len = 0; len < c.root.len; len++)
		assert_false(decodes(pki_cert_decode, span_of(c.root.p, len)));
	chain_free(&c);
}

TEST(both_time_types_become_unix_time_and_none_is_negative)
{
	static const struct {
		const char *text;
		uint64_t unix_s;
	} rows[] = {
	    {"700101000001Z", 1},
	    {"491231235959Z", 2524607999}, /* the last UTCTime */
	    {"20500101000000Z", 2524608000},
	    {"99991231235959Z", 253402300799},
	    {"691231235959Z", 0},
	    {"19000101000000Z", 0},
	};
	ASN1_TIME *t = ASN1_TIME_new();

	for (size_t i = 0; i < ROWS(rows); i++) {
		uint64_t unix_s = 7;

		assert_int_equal(ASN1_TIME_set_string(t, rows[i].text), 1);
		assert_true(pki_time_read(t, &unix_s));
		assert_int_equal(unix_s, rows[i].unix_s);
		assert_int_equal(pki_time_s(t), rows[i].unix_s);
	}
	ASN1_TIME_free(t);
}

TEST(a_missing_or_malformed_time_is_not_read)
{
	ASN1_TIME *t = ASN1_UTCTIME_new();
	uint64_t unix_s = 7;

	assert_int_equal(ASN1_STRING_set(t, "261301000000Z", -1), 1);
	assert_false(pki_time_read(t, &unix_s));
	assert_false(pki_time_read(NULL, &unix_s));
	assert_int_equal(unix_s, 7);
	assert_int_equal(pki_time_s(t), 0);
	assert_int_equal(pki_time_s(NULL), 0);
	ASN1_TIME_free(t);
}

TEST(a_string_keeps_its_nul_bytes_and_a_missing_one_is_empty)
{
	ASN1_STRING *s = ASN1_IA5STRING_new();

	assert_int_equal(ASN1_STRING_set(s, "a\0b", 3), 1);
	assert_true(span_eq(pki_string_span(s), span_of("a\0b", 3)));
	assert_int_equal(pki_string_span(NULL).len, 0);
	ASN1_STRING_free(s);
}
