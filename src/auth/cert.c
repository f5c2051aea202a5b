/* cert.c -- client certificates: of workloads that renew, and of operators. */
#include <string.h>

#include <openssl/err.h>
#include <openssl/x509v3.h>

#include "auth/internal.h"
#include "ca/model/names.h"
#include "pki/pki.h"
#include "pki/x509/decode.h"

/* ---- Workloads ---- */

/* What one verification needs; everything is freed by trust_free. */
struct trust {
	X509_STORE *store; /* our issuers: the log holds none without a root */
	X509_STORE_CTX *ctx;
};

static void trust_free(struct trust *t)
{
	X509_STORE_CTX_free(t->ctx);

	X509_STORE_free(t->store);
}

static bool add_issuers(struct trust *t, const struct ca_view *v)
{
	bool ok = true;

	for (size_t i = 0; ok && i < v->issuers_n; i++) {
		X509 *x;

		/* What a delegated one signed is in no log: it proves nothing
		 * here. */
		if (v->issuers[i].state == CA_ISSUER_REVOKED ||
		    ca_is_delegated(&v->issuers[i]))
			continue;
		x = pki_cert_decode(v->issuers[i].cert);
		ok = x != NULL && X509_STORE_add_cert(t->store, x) == 1;
		X509_free(x);
	}
	return ok;
}

static bool trust_make(struct trust *t, const struct ca_view *v)
{
	t->store = X509_STORE_new();
	t->ctx = X509_STORE_CTX_new();
	return t->store != NULL && t->ctx != NULL &&
	       X509_STORE_set_flags(t->store, X509_V_FLAG_PARTIAL_CHAIN) == 1 &&
	       add_issuers(t, v);
}

/* Did one of the log's issuers sign it? */
static enum code verify_chain(
    const struct ca_view *v, X509 *leaf, int purpose, struct err *e)
{
	struct trust t = {0};
	enum code rc = E_OK;

	if (!trust_make(&t, v) ||
	    X509_STORE_CTX_init(t.ctx, t.store, leaf, NULL) != 1 ||
	    X509_VERIFY_PARAM_set_purpose(
		X509_STORE_CTX_get0_param(t.ctx), purpose) != 1)
		rc = err_set(
		    e, E_INTERNAL, "could not check the client certificate");
	else if (X509_verify_cert(t.ctx) != 1)
		rc = err_set(e, E_UNAUTH, "the client certificate: %s",
		    X509_verify_cert_error_string(
			X509_STORE_CTX_get_error(t.ctx)));
	trust_free(&t);
	return rc;
}

/* The one URI among the names (X509-SVID §2); SPAN_EMPTY otherwise. */
static struct span one_uri(const GENERAL_NAMES *names)
{
	struct span uri = SPAN_EMPTY;

	for (int i = 0; i < sk_GENERAL_NAME_num(names); i++) {
		const GENERAL_NAME *n = sk_GENERAL_NAME_value(names, i);
		const ASN1_STRING *s;

		if (n->type != GEN_URI)
			continue;
		if (uri.len != 0)
			return SPAN_EMPTY;
		s = n->d.uniformResourceIdentifier;
		uri = span_of(
		    ASN1_STRING_get0_data(s), (size_t)ASN1_STRING_length(s));
	}
	return uri;
}

static void put_text(char *out, struct span s)
{
	if (s.len > 0)
		memcpy(out, s.p, s.len);
	out[s.len] = '\0';
}

static enum code take_uri(const struct ca_view *v, struct span uri,
    struct auth_identity *out, struct err *e)
{
	struct spiffe_id id;

	if (spiffe_parse(uri, v->trust_domain, &id, NULL) != E_OK ||
	    id.ns.len >= sizeof(out->ns) || id.sa.len >= sizeof(out->sa))
		return err_set(e, E_UNAUTH,
		    "the client certificate does not belong to a workload of "
		    "this trust domain");
	put_text(out->uri, uri);
	put_text(out->requester, uri);
	put_text(out->ns, id.ns);
	put_text(out->sa, id.sa);
	out->via = CA_VIA_CERT;
	return E_OK;
}

static enum code take_names(const struct ca_view *v, X509 *leaf,
    struct auth_identity *out, struct err *e)
{
	GENERAL_NAMES *names =
	    X509_get_ext_d2i(leaf, NID_subject_alt_name, NULL, NULL);
	enum code rc = take_uri(v, one_uri(names), out, e);

	sk_GENERAL_NAME_pop_free(names, GENERAL_NAME_free);
	return rc;
}

static enum code take_serial(const struct ca_view *v, X509 *leaf, int purpose,
    uint8_t out[CA_SERIAL_LEN], struct err *e)
{
	const ASN1_INTEGER *serial;
	enum code rc;

	if (leaf == NULL)
		return err_set(e, E_UNAUTH, "no client certificate");
	rc = verify_chain(v, leaf, purpose, e);
	ERR_clear_error();
	if (rc != E_OK)
		return rc;
	serial = X509_get0_serialNumber(leaf);
	if (ASN1_STRING_type(serial) != V_ASN1_INTEGER ||
	    ASN1_STRING_length(serial) != CA_SERIAL_LEN)
		return err_set(e, E_UNAUTH,
		    "the client certificate's serial is not a serial of this "
		    "CA");
	memcpy(out, ASN1_STRING_get0_data(serial), CA_SERIAL_LEN);
	return E_OK;
}

enum code auth_peer_serial(const struct ca_view *view, SSL *ssl,
    uint8_t out[CA_SERIAL_LEN], struct err *e)
{
	return take_serial(
	    view, SSL_get0_peer_certificate(ssl), X509_PURPOSE_ANY, out, e);
}

enum code auth_client_cert(const struct ca_view *view, SSL *ssl,
    struct auth_identity *out, struct err *e)
{
	X509 *leaf = SSL_get0_peer_certificate(ssl);
	enum code rc;

	*out = (struct auth_identity){0};
	rc = take_serial(view, leaf, X509_PURPOSE_SSL_CLIENT, out->parent, e);
	if (rc == E_OK)
		rc = take_names(view, leaf, out, e);
	ERR_clear_error();
	return rc;
}

/* ---- Operators ---- */

enum code auth_peer_key(SSL *ssl, struct buf *out, struct err *e)
{
	X509 *cert = SSL_get0_peer_certificate(ssl);
	uint8_t *der = NULL;
	int len;

	if (cert == NULL)
		return err_set(e, E_UNAUTH,
		    "this request needs an operator's client certificate "
		    "(--identity DIR)");
	len = i2d_X509_PUBKEY(X509_get_X509_PUBKEY(cert), &der);
	if (len > 0)
		buf_add_span(out, span_of(der, (size_t)len));
	OPENSSL_free(der);
	ERR_clear_error();
	return buf_check(out, e);
}

enum code auth_operator(const struct ca_view *view, struct span key,
    uint32_t roles, const struct ca_operator **out, struct err *e)
{
	/* Its key lets in an operator where none is left
	 * (ca/apply/signatures.c). */
	static const struct ca_operator root = {.roles = CA_ROLE_ADMIN};
	const struct ca_operator *op =
	    span_eq(key, view->root.spki) ? &root : ca_view_operator(view, key);

	*out = NULL;
	/* Commands up to 1.3 know this text, and then ask another node. */
	if (op == NULL || op->removed)
		return err_set_kind(e, E_DENIED,
		    op == NULL ? ERR_UNKNOWN_OPERATOR : 0,
		    "the client certificate's key does not belong to an "
		    "operator%s",
		    op != NULL ? " any more" : "");
	if ((op->roles & (roles | CA_ROLE_ADMIN)) == 0)
		return err_set(e, E_DENIED,
		    "operator \"%.*s\" lacks the required role: %s",
		    (int)op->name.len, (const char *)op->name.p,
		    (roles & CA_ROLE_REVOKER) != 0 ? "admin or revoker"
						   : "admin");
	*out = op;
	return E_OK;
}
