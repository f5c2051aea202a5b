/* The URI and the file of a key in a KMS. */
#include "../test.h"

#include "cli/keys/kms_file.h"
#include "pki/pki.h"

/* Returns whether all of its parts are allowed. */
static bool draw_uri(unsigned seed, struct buf *out)
{
	static const char *const good[] = {
	    ";key-id=arn:a/1", ";region=eu-1", "&profile=a_b", ";"};
	static const char *const bad[] = {"?pin-value=1", ";client-secret=1",
	    ";management-key=1", ";aad-endpoint=h", ";credentials-file=f",
	    ";region=a.b", "?region=a/", ";endpoint=h", "#", "%63", " --in",
	    "\x1b[", "\xc3\xa9"};
	bool allowed = true;

	buf_add_str(out, "awskms:");
	for (int n = rand_r(&seed) % 6; n > 0; n--) {
		size_t i = (size_t)rand_r(&seed);
		bool fine = rand_r(&seed) % 5 != 0;

		buf_add_str(out, fine ? good[i % (sizeof(good) / sizeof(*good))]
				      : bad[i % (sizeof(bad) / sizeof(*bad))]);
		allowed &= fine;
	}
	buf_add_u8(out, 0);
	return allowed;
}

TEST(a_file_is_read_as_written_unless_its_uri_has_a_refused_part)
{
	struct buf spki = {0};
	EVP_PKEY *key;

	assert_int_equal(pki_key_new(CA_KEY_P256, &key, &err), E_OK);
	assert_int_equal(pki_key_spki(&spki, key, &err), E_OK);
	for (unsigned seed = 0; seed < 1000; seed++) {
		struct buf drawn = {0}, file = {0}, pinned = {0};
		bool allowed = draw_uri(seed, &drawn);
		const char *text = (const char *)drawn.p;
		char uri[KMS_URI_MAX];

		assert_int_equal(
		    kms_file_write(&file, text, buf_span(&spki), &err), E_OK);
		assert_int_equal(kms_file_read(span_str((const char *)file.p),
				     uri, &pinned, &err),
		    allowed ? E_OK : E_INVAL);
		if (allowed) {
			assert_string_equal(uri, text);
			assert_true(
			    span_eq(buf_span(&pinned), buf_span(&spki)));
		}
		buf_free(&drawn);
		buf_free(&file);
		buf_free(&pinned);
	}
	buf_free(&spki);
	EVP_PKEY_free(key);
}

TEST(a_uri_has_a_known_scheme_and_a_limited_length)
{
	char text[KMS_URI_MAX + 1], uri[KMS_URI_MAX];

	(void)snprintf(text, sizeof(text), "external:%0*d", KMS_URI_MAX - 9, 0);
	assert_int_equal(
	    kms_uri_read(span_of(text, KMS_URI_MAX - 1), uri, &err), E_OK);
	REFUSED(kms_uri_read(span_str(text), uri, &err), E_INVAL, "fewer than");
	REFUSED(kms_uri_read(span_str("--kms=pkcs11:"), uri, &err), E_INVAL,
	    "known scheme");
}

TEST(a_yubikey_uri_loses_only_its_pin_and_its_empty_attributes)
{
	struct buf out = {0};

	kms_uri_without_pin(&out,
	    "yubikey:pin-prompt=A:;serial=;slot-id=9a?pin-source=f&serial=7&");
	assert_true(span_eq_str(buf_span(&out), "yubikey:slot-id=9a;serial=7"));
	buf_free(&out);
}
