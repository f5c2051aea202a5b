/* chain_trial.c -- Verifies a trial leaf and issuer under a corporate chain.
 *
 * The CA key signs nothing for a trial.  The trial issuer only names our
 * certificate as its issuer, and the verifier is told to overlook that one
 * signature, and that the two trial certificates are on no CRL.  Their names
 * are not the real ones, which fit.h checks. */
#include "pki/foreign/chain_parts.h"

#define TRIAL_LIFE_S 60
enum { DEPTH_LEAF, DEPTH_ISSUER, DEPTH_OURS };

struct trial {
	const struct chain_candidate *c;
	EVP_PKEY *key; /* of both trial certificates, which it also signs */
	X509 *leaf;
	X509_STORE *anchor;
	STACK_OF(X509) * untrusted; /* the trial issuer first */
	STACK_OF(X509_CRL) * crls;
};

static void trial_free(struct trial *t)
{
	EVP_PKEY_free(t->key);
	X509_free(t->leaf);
	X509_STORE_free(t->anchor);
	sk_X509_pop_free(t->untrusted, X509_free);
	sk_X509_CRL_pop_free(t->crls, X509_CRL_free);
}

/* With the extensions that make.c and leaf.c write.  subject: DER. */
static X509 *certificate(const struct trial *t, const X509_NAME *issuer,
    struct span subject, bool ca)
{
	const char *exts[][2] = {
	    {"basicConstraints",
		ca ? "critical,CA:TRUE,pathlen:0" : "critical,CA:FALSE"},
	    {"keyUsage", ca ? "critical,keyCertSign,cRLSign"
			    : "critical,digitalSignature"},
	    {ca ? NULL : "extendedKeyUsage", "serverAuth,clientAuth"},
	};
	time_t now = (time_t)t->c->offer->now_s;
	X509_NAME *name = d2i_X509_NAME(NULL, &subject.p, (long)subject.len);
	X509 *x = X509_new();
	bool ok = x != NULL && name != NULL &&
		  X509_set_version(x, X509_VERSION_3) == 1 &&
		  X509_set_issuer_name(x, issuer) == 1 &&
		  X509_set_subject_name(x, name) == 1 &&
		  ASN1_TIME_set(X509_getm_notBefore(x), now - TRIAL_LIFE_S) &&
		  ASN1_TIME_set(X509_getm_notAfter(x), now + TRIAL_LIFE_S) &&
		  X509_set_pubkey(x, t->key) == 1;

	for (size_t i = 0; ok && i < 3 && exts[i][0] != NULL; i++) {
		X509_EXTENSION *ext =
		    X509V3_EXT_nconf(NULL, NULL, exts[i][0], exts[i][1]);

		ok = ext != NULL && X509_add_ext(x, ext, -1) == 1;
		X509_EXTENSION_free(ext);
	}
	X509_NAME_free(name);
	if (ok && X509_sign(x, t->key, EVP_sha256()) > 0)
		return x;
	X509_free(x);
	return NULL;
}

/* Takes x. */
static bool add_untrusted(struct trial *t, X509 *x)
{
	if (x != NULL && sk_X509_push(t->untrusted, x) > 0)
		return true;
	X509_free(x);
	return false;
}

static bool add_trial_certificates(struct trial *t)
{
	static const uint8_t key_id[CA_KEY_ID_LEN];
	const X509_NAME *ours = X509_get_subject_name(t->c->certs[0]->x);
	struct buf name = {0};
	bool ok;

	put_ca_name(
	    &name, span_str("trial"), span_str("trial"), " issuer", key_id);
	ok = !name.failed &&
	     add_untrusted(t, certificate(t, ours, buf_span(&name), true));
	buf_free(&name);
	if (ok)
		t->leaf = certificate(t,
		    X509_get_subject_name(sk_X509_value(t->untrusted, 0)),
		    span_of("\x30\x00", 2), false);
	return t->leaf != NULL;
}

static bool has_crl(const struct chain_candidate *c, size_t i)
{
	return c->offer->anchored && i < c->n && c->crls[i].len > 0;
}

static bool add_crl(struct trial *t, struct span der)
{
	X509_CRL *crl = d2i_X509_CRL(NULL, &der.p, (long)der.len);

	if (crl != NULL && sk_X509_CRL_push(t->crls, crl) > 0)
		return true;
	X509_CRL_free(crl);
	return false;
}

static bool add_path(struct trial *t)
{
	const struct chain_candidate *c = t->c;

	for (size_t i = 1; i < c->n; i++)
		if ((has_crl(c, i) && !add_crl(t, c->crls[i])) ||
		    !add_untrusted(t, X509_dup(c->certs[i - 1]->x)))
			return false;
	return X509_STORE_add_cert(t->anchor, c->certs[c->n - 1]->x) == 1;
}

/* Whether a CRL must cover the root itself is for ca_crl_suits_envoy. */
static int overlook(int ok, X509_STORE_CTX *ctx)
{
	int depth = X509_STORE_CTX_get_error_depth(ctx);
	const struct trial *t = X509_STORE_CTX_get_app_data(ctx);

	switch (ok ? X509_V_OK : X509_STORE_CTX_get_error(ctx)) {
	case X509_V_OK: return 1;
	case X509_V_ERR_CERT_SIGNATURE_FAILURE: return depth == DEPTH_ISSUER;
	case X509_V_ERR_UNABLE_TO_GET_CRL:
	case X509_V_ERR_DIFFERENT_CRL_SCOPE:
		return depth < DEPTH_OURS ||
		       !has_crl(t->c, (size_t)depth - DEPTH_OURS + 1);
	case X509_V_ERR_PERMITTED_VIOLATION:
	case X509_V_ERR_EXCLUDED_VIOLATION: return depth < DEPTH_OURS;
	default: return 0;
	}
}

static enum code explain(
    const struct trial *t, const X509_STORE_CTX *ctx, struct err *e)
{
	int error = X509_STORE_CTX_get_error(ctx);
	int at = X509_STORE_CTX_get_error_depth(ctx) - DEPTH_OURS;
	const char *why = X509_verify_cert_error_string(error);

	return err_set(e, E_INVAL,
	    "a trial certificate does not verify under this chain in "
	    "OpenSSL: %s, at \"%s\"; show this message to the corporate CA's "
	    "operators",
	    why,
	    at >= 0 && (size_t)at < t->c->n ? t->c->certs[at]->name
					    : "the trial certificate");
}

static enum code verify(struct trial *t, int purpose, struct err *e)
{
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();
	enum code rc = E_OK;

	if (ctx == NULL ||
	    X509_STORE_CTX_init(ctx, t->anchor, t->leaf, t->untrusted) != 1 ||
	    X509_STORE_CTX_set_app_data(ctx, t) != 1 ||
	    X509_STORE_CTX_set_purpose(ctx, purpose) != 1) {
		X509_STORE_CTX_free(ctx);
		return openssl_fault(e, "could not start a verification");
	}
	X509_STORE_CTX_set0_crls(ctx, t->crls);
	X509_STORE_CTX_set_time(ctx, 0, (time_t)t->c->offer->now_s);
	X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_CRL_CHECK |
					  X509_V_FLAG_CRL_CHECK_ALL |
					  X509_V_FLAG_POLICY_CHECK);
	X509_STORE_CTX_set_verify_cb(ctx, overlook);
	if (X509_verify_cert(ctx) != 1)
		rc = explain(t, ctx, e);
	X509_STORE_CTX_free(ctx);
	return rc;
}

enum code chain_trial(const struct chain_candidate *c, struct err *e)
{
	/* OpenSSL links only a signature of the issuer's family of keys. */
	bool rsa = EVP_PKEY_is_a(X509_get0_pubkey(c->certs[0]->x), "RSA");
	struct trial t = {.c = c,
	    .anchor = X509_STORE_new(),
	    .untrusted = sk_X509_new_null(),
	    .crls = sk_X509_CRL_new_null()};
	enum code rc =
	    pki_key_new(rsa ? CA_KEY_RSA2048 : CA_KEY_P256, &t.key, e);

	if (rc == E_OK &&
	    (t.anchor == NULL || t.untrusted == NULL || t.crls == NULL ||
		!add_trial_certificates(&t) || !add_path(&t)))
		rc = openssl_fault(e, "could not make a trial certificate");
	if (rc == E_OK)
		rc = verify(&t, X509_PURPOSE_SSL_SERVER, e);
	if (rc == E_OK)
		rc = verify(&t, X509_PURPOSE_SSL_CLIENT, e);
	trial_free(&t);
	return rc;
}
