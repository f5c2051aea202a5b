/* Another CA, from which a mesh moves to us: what it signs for that, as peers
 * judge it. */
#include "help.h"

#include <openssl/pem.h>
#include <openssl/x509_vfy.h>

struct other {
	EVP_PKEY *key;
	struct buf cert; /* DER */
};

static void put(X509 *x, int nid, const char *value)
{
	X509V3_CTX ctx;
	X509_EXTENSION *ext;

	X509V3_set_ctx(&ctx, x, x, NULL, NULL, 0);
	ext = X509V3_EXT_conf_nid(NULL, &ctx, nid, value);
	assert_non_null(ext);
	assert_int_equal(X509_add_ext(x, ext, -1), 1);
	X509_EXTENSION_free(ext);
}

/* Self-signed, as istiod makes its own: no key usage for CRLs. */
static void other_make(
    struct other *o, EVP_PKEY *key, const char *constraints, const char *usage)
{
	X509 *x = X509_new();
	uint8_t *der = NULL;
	X509_NAME *name;
	int len;

	*o = (struct other){.key = key};
	assert_non_null(x);
	name = X509_get_subject_name(x);
	X509_set_version(x, X509_VERSION_3);
	ASN1_INTEGER_set(X509_get_serialNumber(x), 7);
	X509_NAME_add_entry_by_txt(
	    name, "O", MBSTRING_ASC, (const uint8_t *)"istiod", -1, -1, 0);
	X509_set_issuer_name(x, name);
	ASN1_TIME_set(X509_getm_notBefore(x), (time_t)NOW_S - 86400);
	ASN1_TIME_set(X509_getm_notAfter(x), (time_t)NOW_S + 86400);
	X509_set_pubkey(x, key);
	put(x, NID_subject_key_identifier, "hash");
	put(x, NID_basic_constraints, constraints);
	put(x, NID_key_usage, usage);
	assert_true(X509_sign(x, key,
			EVP_PKEY_get_base_id(key) == EVP_PKEY_ED25519
			    ? NULL
			    : EVP_sha256()) > 0);
	len = i2d_X509(x, &der);
	buf_add(&o->cert, der, (size_t)len);
	OPENSSL_free(der);
	X509_free(x);
}

static void other_free(struct other *o)
{
	EVP_PKEY_free(o->key);
	buf_free(&o->cert);
}

#define SIGNS "critical,keyCertSign"

void before_all(void)
{
	chain_make(&chain, false);
}

/* Does who trusts only `root` take the leaf, shown with our issuer and the
 * cross-certificate?  crls: NULL, or he looks at revocation. */
static int judge(const struct buf *root, const struct buf *leaf,
    const struct buf *cross, const struct buf *crl)
{
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	STACK_OF(X509) *shown = sk_X509_new_null();
	int why;

	X509_STORE_add_cert(store, x509_of(root));
	if (crl != NULL) {
		X509_STORE_add_crl(store, crl_of(crl));
		X509_STORE_set_flags(
		    store, X509_V_FLAG_CRL_CHECK | X509_V_FLAG_CRL_CHECK_ALL);
	}
	if (cross != NULL) {
		sk_X509_push(shown, x509_of(&chain.issuer));
		sk_X509_push(shown, x509_of(cross));
	}
	X509_STORE_CTX_init(ctx, store, x509_of(leaf), shown);
	X509_VERIFY_PARAM_set_time(
	    X509_STORE_CTX_get0_param(ctx), (time_t)NOW_S);
	why = X509_verify_cert(ctx) == 1 ? X509_V_OK
					 : X509_STORE_CTX_get_error(ctx);
	sk_X509_free(shown);
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	return why;
}

TEST(who_trusts_only_that_ca_takes_our_chains)
{
	static const char *const kinds[] = {"RSA", "EC", "ED25519"};
	FREED struct buf spki = {0}, leaf = {0};
	EVP_PKEY *key;
	struct ca_issue i;

	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	spki_of(&spki, key);
	i = issue_plain(&chain, buf_span(&spki));
	leaf_make(&leaf, &i, &chain);
	for (size_t k = 0; k < ROWS(kinds); k++) {
		FREED struct buf cross = {0}, pem = {0};
		struct other o;

		other_make(&o,
		    k == 0   ? EVP_PKEY_Q_keygen(NULL, NULL, "RSA", 2048UL)
		    : k == 1 ? EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256")
			     : EVP_PKEY_Q_keygen(NULL, NULL, "ED25519"),
		    "critical,CA:TRUE", SIGNS);
		MUST(pki_cross_make(&cross, o.key, buf_span(&o.cert),
		    buf_span(&chain.root), &err));
		no_leftovers();
		assert_int_equal(
		    judge(&o.cert, &leaf, &cross, NULL), X509_V_OK);
		assert_int_not_equal(
		    judge(&o.cert, &leaf, &chain.root, NULL), X509_V_OK);
		assert_true(
		    pki_same_ca(buf_span(&cross), buf_span(&chain.root)));
		assert_false(
		    pki_same_ca(buf_span(&o.cert), buf_span(&chain.root)));
		MUST(pki_pem_add(
		    &pem, "CERTIFICATE", buf_span(&chain.root), &err));
		assert_false(
		    pki_is_signed_by(buf_span(&cross), buf_span(&pem)));
		MUST(pki_pem_add(&pem, "CERTIFICATE", buf_span(&o.cert), &err));
		assert_true(pki_is_signed_by(buf_span(&cross), buf_span(&pem)));
		no_leftovers();
		other_free(&o);
	}
	EVP_PKEY_free(key);
}

/* Istio's own CAs may sign none, and then no leaf of theirs passes. */
TEST(its_leaves_pass_where_revocation_counts)
{
	FREED struct buf anchor = {0}, crl = {0}, none = {0}, below = {0};
	struct other o;

	other_make(&o, EVP_PKEY_Q_keygen(NULL, NULL, "RSA", 2048UL),
	    "critical,CA:TRUE", SIGNS);
	assert_int_equal(
	    pki_other_crl_make(&none, o.key, buf_span(&o.cert), NOW_S, &err),
	    E_UNSUPPORTED);
	MUST(pki_anchor_make(&anchor, o.key, buf_span(&o.cert), &err));
	MUST(pki_other_crl_make(&crl, o.key, buf_span(&anchor), NOW_S, &err));
	MUST(pki_other_crl_check(
	    buf_span(&crl), buf_span(&anchor), NOW_S, &err));
	assert_true(pki_same_ca(buf_span(&anchor), buf_span(&o.cert)));
	MUST(pki_cross_make(
	    &below, o.key, buf_span(&o.cert), buf_span(&chain.root), &err));
	assert_int_equal(judge(&anchor, &below, NULL, &crl), X509_V_OK);
	assert_int_equal(judge(&o.cert, &below, NULL, &crl),
	    X509_V_ERR_KEYUSAGE_NO_CRL_SIGN);
	assert_int_equal(
	    pki_other_crl_check(buf_span(&crl), buf_span(&o.cert), NOW_S, &err),
	    E_UNSUPPORTED);
	assert_int_equal(pki_other_crl_check(buf_span(&crl),
			     buf_span(&chain.root), NOW_S, &err),
	    E_NOTFOUND);
	assert_int_equal(pki_other_crl_check(buf_span(&crl), buf_span(&anchor),
			     NOW_S + 2 * 86400, &err),
	    E_INVAL);
	no_leftovers();
	other_free(&o);
}

TEST(what_it_may_not_certify_it_does_not)
{
	static const struct {
		const char *constraints;
		enum code rc;
	} rows[] = {{"critical,CA:TRUE,pathlen:0", E_DENIED},
	    {"critical,CA:TRUE,pathlen:1", E_DENIED},
	    {"critical,CA:TRUE,pathlen:2", E_OK}, {"CA:FALSE", E_INVAL}};
	struct other o;

	for (size_t k = 0; k < ROWS(rows); k++) {
		FREED struct buf cross = {0};

		other_make(&o, EVP_PKEY_Q_keygen(NULL, NULL, "EC", "P-256"),
		    rows[k].constraints, SIGNS);
		assert_int_equal(
		    pki_cross_make(&cross, o.key, buf_span(&o.cert),
			buf_span(&chain.root), &err),
		    rows[k].rc);
		assert_int_equal(
		    pki_cross_make(&cross, chain.root_key, buf_span(&o.cert),
			buf_span(&chain.root), &err),
		    rows[k].rc == E_INVAL ? E_INVAL : E_NOTFOUND);
		no_leftovers();
		other_free(&o);
	}
	assert_int_equal(
	    pki_cross_make(&(struct buf){0}, chain.root_key,
		span_str("no certificate"), buf_span(&chain.root), &err),
	    E_INVAL);
	assert_false(pki_is_signed_by(SPAN_EMPTY, SPAN_EMPTY));
}
