/* Requests as real tools write them. */
#include "../rsa.h"
#include "help.h"

#include "pki/internal.h"

#define BYTES(s) span_of(s, sizeof(s) - 1)
#define ECDSA_SHA256 "\x06\x08\x2a\x86\x48\xce\x3d\x04\x03\x02"
#define RSA_SHA256 "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0b"

static EVP_PKEY *p256, *rsa;
static struct pki_csr csr;

void before_all(void)
{
	MUST(pki_key_new(CA_KEY_P256, &p256, &err));
	rsa = rsa_key(2048);
}

void after_each(void)
{
	pki_csr_free(&csr);
	no_leftovers();
}

void after_all(void)
{
	EVP_PKEY_free(p256);
	EVP_PKEY_free(rsa);
}

static enum code read_made(EVP_PKEY *key, struct span algorithm,
    struct span rdns, struct span attributes)
{
	FREED struct buf der = {0}, sig = {0};

	der_u64(&der, DER_INTEGER, 0);
	der_put(&der, DER_SEQUENCE, rdns);
	MUST(pki_key_spki(&der, key, &err));
	der_put(&der, DER_CONSTRUCTED_0, attributes);
	der_end(&der, 0, DER_SEQUENCE);
	MUST(sign_any(&sig, key, EVP_sha256(), buf_span(&der), &err));
	der_put(&der, DER_SEQUENCE, algorithm);
	der_bits(&der, buf_span(&sig));
	der_end(&der, 0, DER_SEQUENCE);
	pki_csr_free(&csr);
	return pki_csr_read(buf_span(&der), &csr, &err);
}

static enum code read_field(enum der_oid oid, unsigned tag, struct span value)
{
	FREED struct buf rdn = {0};

	put_rdn(&rdn, oid, tag, value);
	return read_made(p256, BYTES(ECDSA_SHA256), buf_span(&rdn), SPAN_EMPTY);
}

static bool has(const struct buf *b, const char *text)
{
	return b->len > 0 && memmem(b->p, b->len, text, strlen(text)) != NULL;
}

TEST(a_common_name_is_the_same_in_every_string_type)
{
	const struct {
		unsigned tag;
		struct span value;
		const char *text;
	} rows[] = {
	    {V_ASN1_UTF8STRING, BYTES("a\xc3\xbc"), "a\xc3\xbc"},
	    {V_ASN1_T61STRING, BYTES("a\xfc"), "a\xc3\xbc"},
	    {V_ASN1_BMPSTRING, BYTES("\0a\0\xfc"), "a\xc3\xbc"},
	    {V_ASN1_UNIVERSALSTRING, BYTES("\0\0\0a\0\0\0\xfc"), "a\xc3\xbc"},
	    {V_ASN1_PRINTABLESTRING, BYTES("*.a_b"), "*.a_b"},
	    {V_ASN1_IA5STRING, BYTES("a@b"), "a@b"},
	    {V_ASN1_NUMERICSTRING, BYTES("42"), "42"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		MUST(read_field(OID_COMMON_NAME, rows[i].tag, rows[i].value));
		assert_true(
		    span_eq_str(buf_span(&csr.common_name), rows[i].text));
		assert_true(has(&csr.subject, rows[i].text));
		assert_int_equal(csr.extra_field.len, 0);
	}
	REFUSED(read_field(OID_COMMON_NAME, V_ASN1_BMPSTRING, BYTES("\0a\0")),
	    E_INVAL, "string type");
}

TEST(a_field_that_no_certificate_can_have_is_noted_by_name)
{
	MUST(read_field(OID_SERIAL_NUMBER, V_ASN1_PRINTABLESTRING, BYTES("7")));
	assert_true(has(&csr.extra_field, "subject field serialNumber"));
	MUST(read_field(OID_UNIT, V_ASN1_UTF8STRING, BYTES("a\nO=Evil")));
	assert_true(has(&csr.extra_field, "OU=\"a\\x0aO=Evil\""));
	assert_int_equal(csr.subject.len, 0);
	MUST(read_field(OID_ORGANIZATION, V_ASN1_PRINTABLESTRING, SPAN_EMPTY));
	assert_int_equal(csr.subject.len + csr.extra_field.len, 0);
}

TEST(null_parameters_may_be_present_or_absent)
{
	const struct span none = SPAN_EMPTY;

	MUST(read_made(rsa, BYTES(RSA_SHA256), none, none));
	MUST(read_made(rsa, BYTES(RSA_SHA256 "\x05\x00"), none, none));
	MUST(read_made(p256, BYTES(ECDSA_SHA256 "\x05\x00"), none, none));
	REFUSED(read_made(p256, BYTES(ECDSA_SHA256 "\x02\x01\x01"), none, none),
	    E_INVAL, "(ecdsa-with-SHA256)");
	REFUSED(read_made(p256, BYTES(RSA_SHA256), none, none), E_INVAL,
	    "(sha256WithRSAEncryption)");
}

static enum code read_pss(const EVP_MD *md, int salt_len, bool damaged)
{
	EVP_MD_CTX *ctx = EVP_MD_CTX_new();
	X509_REQ *req = X509_REQ_new();
	EVP_PKEY_CTX *with = NULL;
	uint8_t *der = NULL;
	enum code rc;
	int len;

	X509_REQ_set_pubkey(req, rsa);
	assert_int_equal(EVP_DigestSignInit(ctx, &with, md, NULL, rsa), 1);
	EVP_PKEY_CTX_set_rsa_padding(with, RSA_PKCS1_PSS_PADDING);
	EVP_PKEY_CTX_set_rsa_pss_saltlen(with, salt_len);
	assert_true(X509_REQ_sign_ctx(req, ctx) > 0);
	len = i2d_X509_REQ(req, &der);
	der[len - 1] ^= damaged;
	pki_csr_free(&csr);
	rc = pki_csr_read(span_of(der, (size_t)len), &csr, &err);
	OPENSSL_free(der);
	X509_REQ_free(req);
	EVP_MD_CTX_free(ctx);
	return rc;
}

TEST(rsa_pss_is_verified)
{
	MUST(read_pss(EVP_sha256(), 32, false));
	MUST(read_pss(EVP_sha384(), 20, false));
	MUST(read_pss(EVP_sha512(), RSA_PSS_SALTLEN_MAX, false));
	REFUSED(read_pss(EVP_sha256(), 32, true), E_INVAL, "its own key");
	REFUSED(read_pss(EVP_sha1(), 20, false), E_INVAL, "(rsassaPss)");
}

static void put_attribute(struct buf *b, struct span type, const char *host)
{
	const struct span dns = span_str(host);
	size_t attribute = der_begin(b), values;

	der_put(b, DER_OID, type);
	values = der_begin(b);
	ext_alt_names(b, &(struct ext_names){.dns = &dns, .dns_n = 1}, false);
	der_end(b, values, DER_SEQUENCE);
	der_end(b, values, DER_SET);
	der_end(b, attribute, DER_SEQUENCE);
}

TEST(extensions_in_microsofts_attribute_count_too)
{
	const struct span microsoft =
	    BYTES("\x2b\x06\x01\x04\x01\x82\x37\x02\x01\x0e");
	static const struct {
		const char *standard, *names;
	} rows[] = {{NULL, "a.test"}, {"a.test", "a.test"},
	    {"b.test", "b.test,a.test"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf all = {0};

		put_attribute(&all, microsoft, "a.test");
		if (rows[i].standard != NULL)
			put_attribute(&all,
			    der_oid_bytes(OID_EXTENSION_REQUEST),
			    rows[i].standard);
		MUST(read_made(
		    p256, BYTES(ECDSA_SHA256), SPAN_EMPTY, buf_span(&all)));
		assert_true(span_eq_str(buf_span(&csr.dns), rows[i].names));
	}
}
