/* Users' files of certificates, CRLs, CSRs and keys. */
#include "help.h"

#include <time.h>

#include <openssl/pem.h>
#include <openssl/pkcs12.h>

#include "base/text.h"
#include "pki/certfile.h"

#define CERTFILE __attribute__((cleanup(certfile_free)))

enum sample { ROOT, ISSUER, CRL, CSR, KEY, SEC1, PUBLIC, SAMPLES };

static struct {
	enum certfile_kind kind;
	const char *label;
	struct buf der;
} samples[SAMPLES] = {
    [ROOT] = {CERTFILE_CERT, "CERTIFICATE", {0}},
    [ISSUER] = {CERTFILE_CERT, "CERTIFICATE", {0}},
    [CRL] = {CERTFILE_CRL, "X509 CRL", {0}},
    [CSR] = {CERTFILE_CSR, "CERTIFICATE REQUEST", {0}},
    [KEY] = {CERTFILE_KEY, "PRIVATE KEY", {0}},
    [SEC1] = {CERTFILE_KEY, "EC PRIVATE KEY", {0}},
    [PUBLIC] = {CERTFILE_PUBLIC_KEY, "PUBLIC KEY", {0}},
};

static struct span der_of(enum sample s)
{
	return buf_span(&samples[s].der);
}

/* Takes what an i2d function made. */
static void add_made(struct buf *out, int len, uint8_t **der)
{
	assert_true(len > 0);
	buf_add(out, *der, (size_t)len);
	OPENSSL_free(*der);
	*der = NULL;
}

void before_all(void)
{
	FREED struct buf csr = {0}, key = {0};
	uint8_t *der = NULL;

	chain_make(&chain, false);
	buf_add_span(&samples[ROOT].der, buf_span(&chain.root));
	buf_add_span(&samples[ISSUER].der, buf_span(&chain.issuer));
	crl_make(&samples[CRL].der, der_of(ROOT), chain.root_key, 1, NULL, 0);
	MUST(pki_csr_make(&csr, chain.issuer_key, SPAN_EMPTY, NULL, 0, &err));
	MUST(pki_pem_first(
	    buf_span(&csr), "CERTIFICATE REQUEST", &samples[CSR].der, &err));
	MUST(pki_key_to_pem(&key, chain.root_key, &err));
	MUST(pki_pem_first(
	    buf_span(&key), "PRIVATE KEY", &samples[KEY].der, &err));
	add_made(
	    &samples[SEC1].der, i2d_PrivateKey(chain.root_key, &der), &der);
	spki_of(&samples[PUBLIC].der, chain.root_key);
}

void after_all(void)
{
	for (size_t i = 0; i < SAMPLES; i++)
		buf_free(&samples[i].der);
	chain_free(&chain);
}

static void add_pem(struct buf *out, enum sample s)
{
	MUST(pki_pem_add(out, samples[s].label, der_of(s), &err));
}

static enum code parse(struct certfile *f, const struct buf *in)
{
	return certfile_parse(f, "f", buf_span(in), &err);
}

static void holds(const struct buf *in, const enum sample *want, size_t n)
{
	CERTFILE struct certfile f = {0};

	MUST(parse(&f, in));
	assert_int_equal(f.n, n);
	for (size_t i = 0; i < n; i++) {
		assert_int_equal(f.items[i].kind, samples[want[i]].kind);
		assert_true(span_eq(f.items[i].der, der_of(want[i])));
	}
}

static void refused(const struct buf *in, const char *words)
{
	CERTFILE struct certfile f = {0};

	REFUSED(parse(&f, in), E_INVAL, words);
	assert_int_equal(f.n, 0);
}

TEST(the_structure_decides_the_kind_and_not_the_label)
{
	for (enum sample s = 0; s < SAMPLES; s++) {
		FREED struct buf pem = {0};

		holds(&samples[s].der, &s, 1);
		MUST(pki_pem_add(&pem, "CERTIFICATE", der_of(s), &err));
		holds(&pem, &s, 1);
	}
}

TEST(keys_of_every_algorithm_are_read_in_both_of_their_forms)
{
	EVP_PKEY *keys[] = {EVP_RSA_gen(1024), EVP_EC_gen("P-384"),
	    EVP_PKEY_Q_keygen(NULL, NULL, "ED25519")};

	for (size_t i = 0; i < 2 * ROWS(keys); i++) {
		CERTFILE struct certfile f = {0};
		FREED struct buf in = {0};
		EVP_PKEY *key = keys[i / 2], *got;
		uint8_t *der = NULL;

		if (i % 2 == 0)
			add_made(&in, i2d_PrivateKey(key, &der), &der);
		else
			MUST(pki_key_to_pem(&in, key, &err));
		MUST(parse(&f, &in));
		MUST(certfile_key(&f, &got, &err));
		assert_int_equal(EVP_PKEY_eq(got, key), 1);
		EVP_PKEY_free(got);
	}
	for (size_t i = 0; i < ROWS(keys); i++)
		EVP_PKEY_free(keys[i]);
}

TEST(an_encrypted_key_is_named_as_the_cause)
{
	for (int old = 0; old < 2; old++) {
		CERTFILE struct certfile f = {0};
		BIO *out = BIO_new(BIO_s_mem());
		EVP_PKEY *key;
		char *pem;
		long len;

		(old ? PEM_write_bio_PrivateKey_traditional
		     : PEM_write_bio_PrivateKey)(out, chain.root_key,
		    EVP_aes_128_cbc(), (const uint8_t *)"word", 4, NULL, NULL);
		len = BIO_get_mem_data(out, &pem);
		MUST(certfile_parse(&f, "f", span_of(pem, (size_t)len), &err));
		REFUSED(certfile_key(&f, &key, &err), E_INVAL,
		    "f:1: the private key is encrypted");
		BIO_free(out);
	}
}

TEST(pkcs7_gives_its_certificates_and_crls)
{
	static const enum sample want[] = {ISSUER, ROOT, CRL};
	FREED struct buf der = {0}, pem = {0}, ber = {0};
	PKCS7 *p7 = PKCS7_new();
	uint8_t *made = NULL;

	PKCS7_set_type(p7, NID_pkcs7_signed);
	PKCS7_content_new(p7, NID_pkcs7_data);
	PKCS7_add_certificate(p7, x509_of(&samples[ISSUER].der));
	PKCS7_add_certificate(p7, x509_of(&samples[ROOT].der));
	PKCS7_add_crl(p7, crl_of(&samples[CRL].der));
	add_made(&der, i2d_PKCS7(p7, &made), &made);
	add_made(&ber, i2d_PKCS7_NDEF(p7, &made), &made);
	PKCS7_free(p7);
	holds(&der, want, ROWS(want));
	assert_int_equal(ber.p[1], 0x80); /* of indefinite length */
	holds(&ber, want, ROWS(want));
	MUST(pki_pem_add(&pem, "PKCS7", buf_span(&der), &err));
	holds(&pem, want, ROWS(want));
	ber.len -= 2;
	refused(&ber, "truncated");
}

TEST(trust_settings_are_never_dropped)
{
	static const enum sample want[] = {ROOT};
	X509 *x = x509_of(&samples[ROOT].der);
	FREED struct buf der = {0}, pem = {0};
	uint8_t *made = NULL;

	X509_alias_set1(x, (const uint8_t *)"corp", 4);
	add_made(&der, i2d_X509_AUX(x, &made), &made);
	MUST(pki_pem_add(&pem, "TRUSTED CERTIFICATE", buf_span(&der), &err));
	holds(&pem, want, 1);
	X509_add1_reject_object(x, OBJ_nid2obj(NID_server_auth));
	buf_clear(&der);
	add_made(&der, i2d_X509_AUX(x, &made), &made);
	MUST(pki_pem_add(&pem, "TRUSTED CERTIFICATE", buf_span(&der), &err));
	refused(&pem, "has OpenSSL trust settings");
}

TEST(pkcs12_is_named_as_the_cause)
{
	PKCS12 *p12 = PKCS12_create("word", "ca", chain.root_key,
	    x509_of(&samples[ROOT].der), NULL, 0, 0, 1, 1, 0);
	FREED struct buf der = {0};
	uint8_t *made = NULL;

	add_made(&der, i2d_PKCS12(p12, &made), &made);
	PKCS12_free(p12);
	refused(&der, "f: PKCS #12 is not supported");
}

#define DATA "MIIBszCCAVmgAwIBAgIUW2hhdGV2ZXIgdGhpcyBtYXkgYmUsIGl0IGlzIGxvbmcu"

TEST(a_damaged_block_is_refused_with_its_line_even_beside_a_good_one)
{
	static const char *const rows[][2] = {
	    {"\n-----BEGIN CERTIFICATE-----\n" DATA "\n",
		"f:2: the block that begins here has no line -----END CERT"},
	    {"-----BEGIN CERTIFICATE-----\n" DATA "\n-----END X509 CRL-----\n",
		"f:1: the block that begins here has no line"},
	    {"AAAA\n-----END CERTIFICATE-----\n",
		"f:2: this END line has no BEGIN line"},
	    {"----BEGIN CERTIFICATE----\n" DATA "\n----END CERTIFICATE----\n",
		"f:2: base64 data is outside a PEM block"},
	    {"-----BEGIN CERTIFICATE\n", "f:1: the BEGIN line is damaged"},
	    {"-----BEGIN \033[2J-----\n", "f:1: the BEGIN line is damaged"},
	    {"-----BEGIN X509 CRL-----\nAAAA\nA?AA\n-----END X509 CRL-----\n",
		"f:3: the X509 CRL block is not valid base64"},
	    {"-----BEGIN CERTIFICATE-----\n-----END CERTIFICATE-----\n",
		"f:1: the CERTIFICATE block is empty"},
	    {"-----BEGIN CERTIFICATE-----\n" DATA
	     "\n-----END CERTIFICATE-----\n",
		"f:1: the DER data at byte 0 is truncated"},
	    {"-----BEGIN CERTIFICATE-----\nMAMCAQE=\n-----END CERTIFICATE-----",
		"is not a certificate, CRL, CSR, key or PKCS #7 bundle"},
	    {"data:\n  ca.crt: LS0tLS1CRUdJTi" DATA "\n",
		"f:2: base64-encoded PEM is mixed with other text"},
	    {"\n\n1\x82\x01\x02", "f:3: the file has binary data"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf in = {0};

		buf_add_str(&in, rows[i][0]);
		add_pem(&in, ROOT);
		refused(&in, rows[i][1]);
	}
}

TEST(a_file_with_nothing_in_it_is_refused)
{
	static const char *const rows[][2] = {{"", "f: it is empty"},
	    {" \n", "f: it is empty"}, {"not found", "expected PEM, DER"},
	    {"null", "expected PEM, DER"},
	    {"<html>404</html>", "expected PEM, DER"},
	    {"\xfe\xed\xfe\xed", "Java keystore"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf in = {0};

		buf_add_str(&in, rows[i][0]);
		refused(&in, rows[i][1]);
	}
}

TEST(a_block_that_is_commented_out_stays_out)
{
	static const enum sample want[] = {ISSUER};
	FREED struct buf pem = {0}, in = {0};
	struct span rest, line;

	add_pem(&pem, ROOT);
	for (rest = buf_span(&pem); span_line(&rest, &line);)
		buf_printf(&in, "# %.*s\n", SPAN_ARG(line));
	add_pem(&in, ISSUER);
	holds(&in, want, 1);
}

TEST(what_a_caller_does_not_use_or_does_not_find_is_described)
{
	CERTFILE struct certfile f = {0};
	FREED struct buf in = {0}, out = {0}, want = {0};
	char text[CERTFILE_TEXT_MAX];
	struct span der;

	buf_add_str(&in, "\n");
	add_pem(&in, KEY);
	add_pem(&in, CSR);
	add_pem(&in, CSR);
	buf_add_str(&in, "-----BEGIN DH PARAMETERS-----\nAAAA\n"
			 "-----END DH PARAMETERS-----\n");
	MUST(parse(&f, &in));
	assert_true(certfile_unused(&f, CERTFILE_CSR, text));
	assert_string_equal(
	    text, "1 private key and 1 unsupported PEM block (first at f:2)");
	assert_false(certfile_unused(&f, ~0U, text));
	MUST(certfile_one(&f, CERTFILE_CSR, &der, &err));
	assert_true(span_eq(der, der_of(CSR)));
	REFUSED(certfile_one(&f, CERTFILE_CERT, &der, &err), E_INVAL,
	    "f: it holds no certificate, only 2 CSRs, 1 private key and 1");
	MUST(certfile_parse(&f, "a.der", der_of(ROOT), &err));
	MUST(certfile_parse(&f, "b.der", der_of(ISSUER), &err));
	REFUSED(certfile_one(&f, CERTFILE_CERT, &der, &err), E_INVAL,
	    "b.der, item 1: this is a second certificate");
	MUST(certfile_pem(&out, &f, CERTFILE_CERT | CERTFILE_KEY, &err));
	add_pem(&want, ROOT);
	add_pem(&want, ISSUER);
	assert_true(span_eq(buf_span(&out), buf_span(&want)));
}

TEST(the_end_of_a_chain_is_found_in_any_order)
{
	struct ca_issue record = issue_plain(&chain, der_of(PUBLIC));
	FREED struct buf leaf = {0};

	leaf_make(&leaf, &record, &chain);
	for (size_t first = 0; first < 3; first++) {
		const struct span all[] = {
		    buf_span(&leaf), der_of(ISSUER), der_of(ROOT)};
		CERTFILE struct certfile f = {0}, cas = {0};
		struct span der;

		for (size_t i = first; i < first + 3; i++) {
			MUST(certfile_parse(&f, "f", all[i % 3], &err));
			if (i % 3 != 0)
				MUST(certfile_parse(
				    &cas, "f", all[i % 3], &err));
		}
		MUST(certfile_leaf(&f, &der, &err));
		assert_true(span_eq(der, buf_span(&leaf)));
		MUST(certfile_leaf(&cas, &der, &err));
		assert_true(span_eq(der, der_of(ISSUER)));
	}
}

TEST(a_request_with_a_private_key_is_refused)
{
	FREED struct buf body = {0}, der = {0};

	add_pem(&body, ROOT);
	add_pem(&body, CSR);
	MUST(certfile_request_csr(&der, buf_span(&body), &err));
	assert_true(span_eq(buf_span(&der), der_of(CSR)));
	add_pem(&body, KEY);
	REFUSED(certfile_request_csr(&der, buf_span(&body), &err), E_INVAL,
	    "contains a private key");
}

/* A quadratic reader would need hours. */
TEST(a_hundred_thousand_certificates_on_one_line_are_read)
{
	CERTFILE struct certfile f = {0};
	FREED struct buf in = {0}, one = {0};

	buf_add_str(&one, "-----BEGIN CERTIFICATE-----");
	base64_encode(&one, der_of(ROOT), BASE64_STD);
	buf_add_str(&one, "-----END CERTIFICATE-----");
	for (int i = 0; i < 100000; i++)
		buf_add_span(&in, buf_span(&one));
	MUST(parse(&f, &in));
	assert_int_equal(certfile_count(&f, CERTFILE_CERT), 100000);
	assert_true(span_eq(f.items[f.n - 1].der, der_of(ROOT)));
}

TEST(deep_nesting_and_too_many_items_are_refused)
{
	FREED struct buf deep = {0}, many = {0};

	for (int i = 0; i < 100000; i++)
		buf_add_str(&deep, "\x30\x80");
	refused(&deep, "truncated or damaged");
	for (int i = 0; i <= CERTFILE_ITEMS_MAX; i++)
		buf_add_str(&many, "-----BEGIN X----------END X-----");
	refused(&many, "more than 1000000 items");
}

/* ---- Properties, with a fixed seed ---- */

static size_t draw(size_t below)
{
	static uint64_t seed = 0x9e3779b97f4a7c15;

	seed ^= seed << 13;
	seed ^= seed >> 7;
	seed ^= seed << 17;
	return (size_t)(seed % below);
}

#define ONE_OF(rows) (rows)[draw(ROWS(rows))]

static void add_pasted(struct buf *out, enum sample s)
{
	static const char *const ends[] = {
	    "\n", "\r\n", "\r", " ", "", "\\n", "\n    ", " \n\t", "\n\n"};
	static const char *const around[] = {"", "", "\n", "\xef\xbb\xbf",
	    "\nsubject=O = M\xc3\xbcller\n", "\n# the next one\n", "\n---\n",
	    "\nBag Attributes\n    localKeyID: 01 00\n", "ca.crt: \""};
	static const size_t widths[] = {64, 76, 61, 100000};
	const char *end = ONE_OF(ends);
	size_t width = ONE_OF(widths);
	FREED struct buf text = {0};

	base64_encode(&text, der_of(s), BASE64_STD);
	buf_printf(out, "%s-----BEGIN %s-----%s", ONE_OF(around),
	    samples[s].label, end);
	for (size_t at = 0; at < text.len; at += width) {
		buf_add(out, text.p + at,
		    text.len - at < width ? text.len - at : width);
		buf_add_str(out, end);
	}
	buf_printf(out, "-----END %s-----%s", samples[s].label, end);
}

static void become(struct buf *file, struct buf *other)
{
	buf_free(file);
	*file = *other;
}

static void to_base64(struct buf *file)
{
	struct buf out = {0};

	base64_encode(&out, buf_span(file), BASE64_STD);
	buf_add_str(&out, draw(2) == 0 ? "" : "\r\n");
	become(file, &out);
}

static void to_utf16(struct buf *file)
{
	struct buf out = {0};
	size_t low = draw(2);

	buf_add_str(&out, low == 0 ? "\xff\xfe" : "\xfe\xff");
	for (size_t i = 0; i < file->len; i++) {
		uint8_t unit[2] = {0};

		unit[low] = file->p[i];
		buf_add(&out, unit, 2);
	}
	become(file, &out);
}

TEST(every_ordinary_variant_gives_the_same_items)
{
	for (int round = 0; round < 3000; round++) {
		FREED struct buf file = {0};
		enum sample want[5];
		size_t n = 1 + draw(ROWS(want));
		bool is_text = draw(4) != 0;

		for (size_t i = 0; i < n; i++) {
			want[i] = (enum sample)draw(SAMPLES);
			if (is_text)
				add_pasted(&file, want[i]);
			else
				buf_add_span(&file, der_of(want[i]));
		}
		for (size_t layers = draw(3); layers > 0; layers--) {
			to_base64(&file);
			is_text = true;
		}
		if (is_text && draw(3) == 0)
			to_utf16(&file);
		holds(&file, want, n);
	}
}

TEST(a_file_that_lost_any_one_line_is_refused)
{
	FREED struct buf whole = {0};
	struct span rest, line;

	add_pem(&whole, ROOT);
	add_pem(&whole, CRL);
	add_pem(&whole, ISSUER);
	for (rest = buf_span(&whole); span_line(&rest, &line);) {
		FREED struct buf in = {0};

		buf_add(&in, whole.p, (size_t)(line.p - whole.p));
		buf_add_span(&in, rest);
		refused(&in, "f:");
	}
}
