/* The anchors that Envoy gets for a federated trust domain.
 * tests/mesh/sds_federation.sh verifies chains against them. */
#include "../test.h"

#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "pki/confine.h"

static struct buf root;
static struct ca_bundle bundles[8];
static struct ca_view view;
static uint64_t now_s;

static void add_extension(X509 *x, int nid, const char *value)
{
	X509_EXTENSION *ext = X509V3_EXT_conf_nid(NULL, NULL, nid, value);

	assert_int_equal(X509_add_ext(x, ext, -1), 1);
	X509_EXTENSION_free(ext);
}

/* It becomes the only root of the only bundle. */
static void make_root(const char *name, const char *basic, const char *names)
{
	EVP_PKEY *key = EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256");
	X509 *x = X509_new();
	uint8_t *der = NULL;
	int len;

	X509_set_version(x, X509_VERSION_3);
	X509_NAME_add_entry_by_txt(X509_get_subject_name(x), "CN",
	    V_ASN1_UTF8STRING, (const uint8_t *)name, -1, -1, 0);
	X509_set_issuer_name(x, X509_get_subject_name(x));
	ASN1_TIME_set(X509_getm_notBefore(x), 1800000000);
	ASN1_TIME_set(X509_getm_notAfter(x), 1900000000);
	X509_set_pubkey(x, key);
	add_extension(x, NID_basic_constraints, basic);
	add_extension(x, NID_name_constraints, names);
	assert_true(X509_sign(x, key, EVP_sha256()) > 0);
	len = i2d_X509(x, &der);
	root.len = 0;
	assert_true(buf_add_span(&root, span_of(der, (size_t)len)));
	bundles[0] = (struct ca_bundle){.trust_domain = span_str("b.test"),
	    .certs = {buf_span(&root)},
	    .certs_n = 1};
	view = (struct ca_view){.trust_domain = span_str("a.test"),
	    .bundles = bundles,
	    .bundles_n = 1};
	OPENSSL_free(der);
	X509_free(x);
	EVP_PKEY_free(key);
}

void after_each(void)
{
	buf_free(&root);
}

/* The first one, or NULL; err says what was left out. */
static X509 *anchor(void)
{
	FREED struct buf pem = {0};
	BIO *in;
	X509 *x;

	confine_bundle(&pem, &view, &bundles[0], now_s, &err);
	if (pem.len == 0)
		return NULL;
	in = BIO_new_mem_buf(pem.p, (int)pem.len);
	x = PEM_read_bio_X509(in, NULL, NULL, NULL);
	BIO_free(in);
	assert_non_null(x);
	return x;
}

static bool permits(X509 *ca, const char *names)
{
	NAME_CONSTRAINTS *c =
	    X509_get_ext_d2i(ca, NID_name_constraints, NULL, NULL);
	X509 *leaf = X509_new();
	bool does;

	add_extension(leaf, NID_subject_alt_name, names);
	(void)X509_get_extension_flags(leaf);
	does = c != NULL && NAME_CONSTRAINTS_check(leaf, c) == X509_V_OK;
	NAME_CONSTRAINTS_free(c);
	X509_free(leaf);
	return does;
}

static void is_left_out(const char *why)
{
	assert_null(anchor());
	assert_non_null(strstr(err.text, why));
}

TEST(an_anchor_keeps_the_limits_of_its_root)
{
	X509 *x;

	make_root("b", "CA:TRUE,pathlen:0", "permitted;email:b.test");
	x = anchor();
	assert_int_equal(X509_get_pathlen(x), 0);
	assert_int_equal(
	    ASN1_TIME_cmp_time_t(X509_get0_notAfter(x), 1900000000), 0);
	assert_true(permits(x, "URI:spiffe://b.test/x,email:x@b.test"));
	assert_false(permits(x, "email:x@c.test"));
	X509_free(x);
}

TEST(a_root_that_envoy_cannot_use_is_left_out)
{
	make_root("b", "CA:FALSE", "permitted;URI:.test");
	is_left_out("may not sign");
	make_root("b", "CA:TRUE", "permitted;URI:c.test");
	is_left_out("name constraints");
	make_root("\xef\xbf\xbe", "CA:TRUE", "permitted;URI:.test");
	is_left_out("subject");
	bundles[0].trust_domain = span_str("b_b.test");
	is_left_out("host name");
	bundles[0].trust_domain = span_str("cluster.local");
	is_left_out("as your own trust domain");
}

TEST(a_renewal_replaces_its_root_once_it_is_valid)
{
	/* The root is valid from 2027 to 2030, its renewal from 2029 to 2039.
	 */
	static const struct {
		uint64_t now_s, next_s;
		bool renewed;
	} rows[] = {{1850000000, 1863158400, false},
	    {1863158400, 1900000000, true}, {1900000000, 2183996800, true}};
	FREED struct buf renewal = {0};

	make_root("b", "CA:TRUE", "permitted;URI:.test");
	assert_true(buf_add_span(&renewal, buf_span(&root)));
	((char *)memmem(renewal.p, renewal.len, "270115", 6))[1] = '9';
	((char *)memmem(renewal.p, renewal.len, "300317", 6))[1] = '9';
	bundles[0].certs_n = 2;
	for (size_t i = 0; i < 2 * sizeof(rows) / sizeof(rows[0]); i++) {
		X509 *x;

		bundles[0].certs[i % 2] = buf_span(&root);
		bundles[0].certs[1 - i % 2] = buf_span(&renewal);
		now_s = rows[i / 2].now_s;
		x = anchor();
		assert_int_equal(
		    ASN1_TIME_cmp_time_t(X509_get0_notAfter(x), 1900000000),
		    rows[i / 2].renewed);
		assert_int_equal(
		    ASN1_TIME_cmp_time_t(X509_get0_notBefore(x), (time_t)now_s),
		    -1);
		assert_int_equal(
		    confine_next_change_s(&view, now_s), rows[i / 2].next_s);
		X509_free(x);
	}
}

TEST(domains_share_the_room_for_subjects)
{
	char name[CONFINE_NAMES_MAX / 8] = "";

	memset(name, 'b', sizeof(name) - 1);
	make_root(name, "CA:TRUE", "permitted;URI:.test");
	while (view.bundles_n < 8) {
		X509_free(anchor());
		assert_int_equal(err.code, E_OK);
		bundles[view.bundles_n++] = bundles[0];
	}
	is_left_out("too long");
}

TEST(a_damaged_root_is_left_out_or_confined)
{
	unsigned seed = 1, confined = 0;

	make_root("b", "CA:TRUE", "permitted;URI:.test,permitted;DNS:test");
	for (size_t i = 0; i < root.len; i++) {
		uint8_t bit = (uint8_t)(1U << rand_r(&seed) % 8);
		X509 *x;

		root.p[i] ^= bit;
		x = anchor();
		root.p[i] ^= bit;
		assert_true((x != NULL) == (err.code == E_OK));
		if (x == NULL)
			continue;
		assert_false(permits(x, "URI:spiffe://a.test/x"));
		assert_false(permits(x, "DNS:b.test"));
		confined += permits(x, "URI:spiffe://b.test/x") ? 1 : 0;
		X509_free(x);
	}
	assert_in_range(confined, 50, root.len - 50);
}
