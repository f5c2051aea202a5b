/* The file of a generated RSA key: only what was sealed opens. */
#include "../test.h"

#include <openssl/x509.h>
#include <sodium.h>

#include "signer/rsa_store.h"

enum { SEEDS = 2000 };

static const uint8_t file_key[RSA_FILE_KEY_LEN] = {1};
static EVP_PKEY *key;
static struct buf der, file;

static void der_of(struct buf *out, const EVP_PKEY *of)
{
	uint8_t *p = NULL;
	int len = i2d_PrivateKey(of, &p);

	assert_true(len > 0);
	HOLDS(buf_add(out, p, (size_t)len));
	OPENSSL_free(p);
}

void before_all(void)
{
	assert_true(sodium_init() >= 0);
	MUST(pki_key_new(CA_KEY_RSA2048, &key, &err));
	der_of(&der, key);
	MUST(rsa_file_seal(&file, buf_span(&der), file_key, &err));
}

void after_all(void)
{
	EVP_PKEY_free(key);
	buf_free(&der);
	buf_free(&file);
}

static enum code opens(struct span bytes, const uint8_t *with)
{
	EVP_PKEY *got;
	enum code rc = rsa_file_open(&got, bytes, with, &err);

	if (rc == E_OK)
		assert_int_equal(EVP_PKEY_eq(got, key), 1);
	else
		assert_null(got);
	EVP_PKEY_free(got);
	return rc;
}

TEST(it_opens_with_its_key_and_no_other)
{
	const uint8_t other[RSA_FILE_KEY_LEN] = {2};

	MUST(opens(buf_span(&file), file_key));
	REFUSED(opens(buf_span(&file), other), E_CORRUPT,
	    "belongs to another node");
	assert_null(memmem(file.p, file.len, der.p + der.len - 16, 16));
}

/* The file is opened here as docs/reference/formats.md describes it. */
TEST(its_layout_is_the_documented_one)
{
	uint8_t plain[RSA_FILE_MAX];

	assert_int_equal(file.len, 8 + 24 + der.len + 16);
	assert_memory_equal(file.p, "QSRSAK01", 8);
	assert_int_equal(
	    crypto_aead_xchacha20poly1305_ietf_decrypt(plain, NULL, NULL,
		file.p + 32, file.len - 32, file.p, 8, file.p + 8, file_key),
	    0);
	assert_memory_equal(plain, der.p, der.len);
}

TEST(any_changed_byte_and_any_other_length_is_refused)
{
	uint8_t bytes[RSA_FILE_MAX + 1] = {0};

	memcpy(bytes, file.p, file.len);
	for (size_t i = 0; i < file.len; i++) {
		bytes[i] ^= 0x10;
		REFUSED(opens(span_of(bytes, file.len), file_key), E_CORRUPT,
		    i < 8 ? "not an encrypted RSA key" : "altered");
		bytes[i] ^= 0x10;
	}
	for (size_t len = 0; len <= sizeof(bytes); len++)
		assert_int_equal(opens(span_of(bytes, len), file_key),
		    len == file.len ? E_OK : E_CORRUPT);
}

static enum code opens_sealed(struct span content)
{
	FREED struct buf sealed = {0};

	MUST(rsa_file_seal(&sealed, content, file_key, &err));
	return opens(buf_span(&sealed), file_key);
}

TEST(what_is_rightly_sealed_must_still_be_one_rsa_key)
{
	FREED struct buf longer = {0}, ec = {0};
	EVP_PKEY *p256;

	HOLDS(buf_add_span(&longer, buf_span(&der)) && buf_add_u8(&longer, 0));
	REFUSED(opens_sealed(buf_span(&longer)), E_CORRUPT, "holds no RSA key");
	MUST(pki_key_new(CA_KEY_P256, &p256, &err));
	der_of(&ec, p256);
	EVP_PKEY_free(p256);
	REFUSED(opens_sealed(buf_span(&ec)), E_CORRUPT, "holds no RSA key");
}

TEST(a_key_of_another_kind_is_refused_in_pkcs8_too)
{
	PKCS8_PRIV_KEY_INFO *info;
	uint8_t *bytes = NULL;
	EVP_PKEY *p256;
	int len;

	MUST(pki_key_new(CA_KEY_P256, &p256, &err));
	info = EVP_PKEY2PKCS8(p256);
	len = i2d_PKCS8_PRIV_KEY_INFO(info, &bytes);
	REFUSED(opens_sealed(span_of(bytes, (size_t)len)), E_CORRUPT,
	    "holds no RSA key");
	OPENSSL_free(bytes);
	PKCS8_PRIV_KEY_INFO_free(info);
	EVP_PKEY_free(p256);
}

/* A key's beginning, then noise, and never the key's length. */
TEST(sealed_noise_is_refused)
{
	for (uint32_t n = 0; n < SEEDS; n++) {
		uint8_t seed[randombytes_SEEDBYTES] = {0}, noise[2048];
		size_t len, kept;

		put_u32be(seed, n);
		randombytes_buf_deterministic(noise, sizeof(noise), seed);
		len = 1 + get_u32be(noise) % (der.len - 1);
		kept = get_u32be(noise + 4) % len;
		memcpy(noise, der.p, kept);
		if (opens_sealed(span_of(noise, len)) != E_CORRUPT)
			fail_msg("seed %u opens", n);
	}
}

TEST(nothing_is_sealed_that_would_be_too_long_to_open)
{
	static const uint8_t big[RSA_FILE_MAX];
	FREED struct buf out = {0};

	REFUSED(
	    rsa_file_seal(&out, span_of(big, sizeof(big) - 47), file_key, &err),
	    E_INVAL, "too long");
	MUST(rsa_file_seal(
	    &out, span_of(big, sizeof(big) - 48), file_key, &err));
	assert_int_equal(out.len, RSA_FILE_MAX);
}
