#include "pki/foreign/path_check.h"

#include <stdlib.h>

#include <openssl/err.h>

#include "pki/foreign/foreign.h"
#include "pki/foreign/upstream_crl.h"
#include "pki/foreign/ztunnel.h"
#include "pki/x509/decode.h"

struct path_store {
	struct span ders[PATH_CRLS_MAX];
	size_t n;
	STACK_OF(X509_CRL) * crls;
	uint64_t now_s;
};

struct path_store *path_store_new(
    const struct span *crls, size_t n, uint64_t now_s)
{
	struct path_store *s = calloc(1, sizeof(*s));

	if (s == NULL ||
	    (s->crls = sk_X509_CRL_new_reserve(NULL, (int)n)) == NULL) {
		free(s);
		return NULL;
	}
	s->now_s = now_s;
	for (; s->n < n; s->n++) {
		const uint8_t *p = crls[s->n].p;
		X509_CRL *crl = d2i_X509_CRL(NULL, &p, (long)crls[s->n].len);

		s->ders[s->n] = crls[s->n];
		if (crl != NULL && sk_X509_CRL_push(s->crls, crl) <= 0)
			X509_CRL_free(crl);
	}
	return s;
}

void path_store_free(struct path_store *s)
{
	if (s != NULL)
		sk_X509_CRL_pop_free(s->crls, X509_CRL_free);
	free(s);
	ERR_clear_error();
}

/* ---- ztunnel ---- */

/* rustls-webpki takes the first CRL that claims a certificate, and rejects the
 * chain if the issuer did not sign it.  below: empty for any leaf of ca. */
static void check_first_crl(const struct path_store *s, struct span ca,
    struct span below, struct path_verdict *out)
{
	struct foreign_cert by;
	struct pki_summary name;
	size_t i = 0;

	if (out->fault != PATH_OK || !foreign_cert_read(ca, &by))
		return;
	while (i < s->n && !pki_crl_claims(s->ders[i], by.subject, below))
		i++;
	if (i == s->n || foreign_signed(s->ders[i], by.spki, NULL) == E_OK)
		return;
	/* It ignores a file in which it cannot parse every CRL. */
	for (i = 0; i < s->n; i++)
		if (ztunnel_crl_check(s->ders[i], NULL) != E_OK)
			return;
	pki_cert_summary(ca, &name);
	*out = (struct path_verdict){.fault = PATH_ZTUNNEL,
	    .above = below.len > 0,
	    .who = "ztunnel rejects"};
	snprintf(out->why, sizeof(out->why),
	    "two keys have the name \"%.32s\", and it reads only the first "
	    "one's CRL",
	    name.name);
}

/* ---- Go and Envoy ---- */

/* Each certificate keeps a pointer to its DER.  NULL: one cannot be decoded. */
static STACK_OF(X509) * decode_all(const struct span *ders, size_t n)
{
	STACK_OF(X509) *all = sk_X509_new_null();

	for (size_t i = 0; all != NULL && i < n; i++) {
		X509 *x = pki_cert_decode(ders[i]);

		if (x != NULL &&
		    X509_set_ex_data(x, 0, (void *)&ders[i]) == 1 &&
		    sk_X509_push(all, x) > 0)
			continue;
		X509_free(x);
		sk_X509_pop_free(all, X509_free);
		return NULL;
	}
	return all;
}

static struct span der_at(const X509_STORE_CTX *ctx, int depth)
{
	const X509 *x = sk_X509_value(X509_STORE_CTX_get0_chain(ctx), depth);
	const struct span *der = x != NULL ? X509_get_ex_data(x, 0) : NULL;

	return der != NULL ? *der : SPAN_EMPTY;
}

/* What was signed a moment ago may be ahead of this machine's clock. */
static int overlook(int ok, X509_STORE_CTX *ctx)
{
	int error = X509_STORE_CTX_get_error(ctx);

	return ok || error == X509_V_ERR_CERT_NOT_YET_VALID ||
	       error == X509_V_ERR_CRL_NOT_YET_VALID;
}

static enum path_fault fault_of(int error)
{
	switch (error) {
	case X509_V_ERR_CERT_REVOKED:
	case X509_V_ERR_CERT_HAS_EXPIRED:
	case X509_V_ERR_CRL_HAS_EXPIRED: return PATH_ENDED;
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT:
	case X509_V_ERR_UNABLE_TO_GET_ISSUER_CERT_LOCALLY:
	case X509_V_ERR_SELF_SIGNED_CERT_IN_CHAIN: return PATH_NO_ANCHOR;
	case X509_V_ERR_UNABLE_TO_GET_CRL:
	case X509_V_ERR_DIFFERENT_CRL_SCOPE: return PATH_NO_CRL;
	default: return PATH_INVALID;
	}
}

static void explain(const X509_STORE_CTX *ctx, struct path_verdict *out)
{
	int error = X509_STORE_CTX_get_error(ctx);
	bool of_crl = fault_of(error) == PATH_NO_CRL ||
		      error == X509_V_ERR_CERT_REVOKED ||
		      error == X509_V_ERR_CRL_HAS_EXPIRED ||
		      error == X509_V_ERR_CRL_SIGNATURE_FAILURE;
	struct pki_summary at;

	pki_cert_summary(der_at(ctx, X509_STORE_CTX_get_error_depth(ctx)), &at);
	out->fault = fault_of(error);
	out->who = of_crl ? "Envoy rejects" : "Envoy and Go reject";
	snprintf(out->why, sizeof(out->why), "%.60s, at \"%.32s\"",
	    X509_verify_cert_error_string(error), at.name);
}

/* With the flags that Envoy sets. */
static void verify(
    const struct path_store *s, X509_STORE_CTX *ctx, struct path_verdict *out)
{
	X509_STORE_CTX_set0_crls(ctx, s->crls);
	X509_STORE_CTX_set_time(ctx, 0, (time_t)s->now_s);
	X509_STORE_CTX_set_flags(ctx, X509_V_FLAG_CRL_CHECK |
					  X509_V_FLAG_CRL_CHECK_ALL |
					  X509_V_FLAG_TRUSTED_FIRST);
	X509_STORE_CTX_set_verify_cb(ctx, overlook);
	if (X509_verify_cert(ctx) != 1)
		explain(ctx, out);
	for (int i = 1; der_at(ctx, i).len > 0; i++)
		check_first_crl(s, der_at(ctx, i), der_at(ctx, i - 1), out);
}

static void check_to_anchor(
    const struct path_store *s, const struct path *p, struct path_verdict *out)
{
	STACK_OF(X509) *sent = decode_all(p->certs, p->certs_n);
	STACK_OF(X509) *anchors = decode_all(p->anchors, p->anchors_n);
	X509_STORE *store = X509_STORE_new();
	X509_STORE_CTX *ctx = X509_STORE_CTX_new();

	if (sent != NULL && anchors != NULL && store != NULL && ctx != NULL &&
	    X509_STORE_CTX_init(ctx, store, sk_X509_value(sent, 0), sent) ==
		1) {
		X509_STORE_CTX_set0_trusted_stack(ctx, anchors);
		verify(s, ctx, out);
	} else {
		*out = (struct path_verdict){.fault = PATH_INVALID,
		    .who = "OpenSSL rejects",
		    .why = "it cannot decode the chain"};
	}
	X509_STORE_CTX_free(ctx);
	X509_STORE_free(store);
	sk_X509_pop_free(anchors, X509_free);
	sk_X509_pop_free(sent, X509_free);
}

void path_check(
    const struct path_store *s, const struct path *p, struct path_verdict *out)
{
	*out = (struct path_verdict){0};
	if (p->anchors_n > 0)
		check_to_anchor(s, p, out);
	check_first_crl(s, p->certs[0], SPAN_EMPTY, out);
}
