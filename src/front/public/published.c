#include "front/public/published.h"

#include <stdlib.h>
#include <string.h>

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/rsa.h>
#include <openssl/x509.h>

#include "base/text.h"
#include "ca/apply/suspend.h"
#include "ca/model/endpoint.h"
#include "json/json.h"
#include "pki/chain.h"
#include "pki/crl_overlay.h"
#include "pki/foreign/go_spiffe.h"
#include "pki/pki.h"
#include "pki/x509/decode.h"
#include "pki/mesh_crls.h"
#include "pki/void_crl.h"

/* ---- Keys as JWK (RFC 7517, RFC 7518 §6) ---- */

static json_t *json_base64url(struct span s)
{
	struct buf text;
	json_t *out = NULL;

	buf_init(&text);
	if (base64_encode(&text, s, BASE64_URL))
		out = json_span(buf_span(&text));
	buf_free(&text);
	return out;
}

/* False: the key lacks that number, or it has more than 8192 bits. */
static bool put_number(
    json_t *o, const char *name, EVP_PKEY *key, const char *param, int len)
{
	BIGNUM *n = NULL;
	uint8_t bytes[1024];
	bool ok = false;

	if (EVP_PKEY_get_bn_param(key, param, &n) == 1) {
		if (len == 0)
			len = BN_num_bytes(n);
		ok = len <= (int)sizeof(bytes) &&
		     BN_bn2binpad(n, bytes, len) == len;
	}
	if (ok)
		json_set(o, name, json_base64url(span_of(bytes, (size_t)len)));
	BN_free(n);
	return ok;
}

static bool put_ec(json_t *o, EVP_PKEY *key)
{
	static const struct {
		const char *group, *crv;
		int len;
	} curves[] = {{"prime256v1", "P-256", 32}, {"secp384r1", "P-384", 48},
	    {"secp521r1", "P-521", 66}};
	char name[64];
	size_t len;

	if (EVP_PKEY_get_utf8_string_param(
		key, "group", name, sizeof(name), &len) != 1)
		return false;
	for (size_t i = 0; i < sizeof(curves) / sizeof(curves[0]); i++) {
		if (strcmp(name, curves[i].group) != 0)
			continue;
		json_set(o, "kty", json_string("EC"));
		json_set(o, "crv", json_string(curves[i].crv));
		return put_number(o, "x", key, "qx", curves[i].len) &&
		       put_number(o, "y", key, "qy", curves[i].len);
	}
	return false;
}

/* RFC 8037 §2 */
static bool put_okp(json_t *o, EVP_PKEY *key, const char *crv)
{
	uint8_t x[64];
	size_t len = sizeof(x);

	if (EVP_PKEY_get_raw_public_key(key, x, &len) != 1)
		return false;
	json_set(o, "kty", json_string("OKP"));
	json_set(o, "crv", json_string(crv));
	json_set(o, "x", json_base64url(span_of(x, len)));
	return true;
}

static bool put_key(json_t *o, EVP_PKEY *key)
{
	switch (key == NULL ? 0 : EVP_PKEY_get_base_id(key)) {
	case EVP_PKEY_EC: return put_ec(o, key);
	case EVP_PKEY_ED25519: return put_okp(o, key, "Ed25519");
	case EVP_PKEY_ED448: return put_okp(o, key, "Ed448");
	case EVP_PKEY_RSA:
		json_set(o, "kty", json_string("RSA"));
		return put_number(o, "n", key, "n", 0) &&
		       put_number(o, "e", key, "e", 0);
	default: return false;
	}
}

/* E_NOTFOUND: a key that has no JWK here. */
static enum code jwk_of(json_t **out, struct span cert, struct err *e)
{
	X509 *x = pki_cert_decode(cert);
	json_t *o = json_object(), *chain = json_array();
	bool ok = x != NULL && put_key(o, X509_get0_pubkey(x));
	enum code rc = E_OK;

	json_array_append_new(chain, json_base64(cert));
	json_set(o, "use", json_string("x509-svid"));
	json_set(o, "x5c", chain);
	X509_free(x);
	ERR_clear_error();
	if (!ok)
		rc = E_NOTFOUND;
	else if (json_failed(o) || json_array_size(chain) != 1)
		rc = err_nomem(e);
	if (rc == E_OK)
		*out = o;
	else
		json_decref(o);
	return rc;
}

/* ---- Bundles ---- */

/* One that has no JWK is in the PEM bundle alone: what one foreign root looks
 * like must not keep our own CRLs from being published. */
static enum code add_key(json_t *keys, struct span cert, struct err *e)
{
	json_t *jwk = NULL;
	enum code rc = jwk_of(&jwk, cert, e);

	if (rc != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	return json_array_append_new(keys, jwk) == 0 ? E_OK : err_nomem(e);
}

static enum code bundle_of(json_t **out, const struct span *certs, size_t n,
    uint64_t sequence, struct err *e)
{
	json_t *o = json_object(), *keys = json_array();
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n; i++)
		rc = add_key(keys, certs[i], e);
	json_set(o, "keys", keys);
	json_set(o, "spiffe_sequence", json_u64(sequence));
	json_set(
	    o, "spiffe_refresh_hint", json_integer(ENDPOINT_REFRESH_HINT_S));
	if (rc == E_OK && json_failed(o))
		rc = err_nomem(e);
	if (rc == E_OK) {
		*out = o;
		return E_OK;
	}
	json_decref(o);
	return rc;
}

/* Takes o. */
static enum code dump(struct buf *out, json_t *o, struct err *e)
{
	char *text = json_failed(o)
			 ? NULL
			 : json_dumps(o, JSON_INDENT(1) | JSON_SORT_KEYS);
	bool ok =
	    text != NULL && buf_add_str(out, text) && buf_add_str(out, "\n");

	free(text);
	json_decref(o);
	return ok ? E_OK : err_nomem(e);
}

enum code published_bundle(
    const struct ca_view *v, struct buf *out, struct err *e)
{
	const struct ca_bundle *more = ca_view_bundle(v, v->trust_domain);
	uint64_t sequence =
	    1 + v->upstream.sequence + (more == NULL ? 0 : more->sequence);
	struct span anchors[PKI_ANCHORS_MAX];
	size_t n = pki_anchors(v, anchors);
	json_t *o = NULL;
	enum code rc = bundle_of(&o, anchors, n, sequence, e);

	return rc == E_OK ? dump(out, o, e) : rc;
}

/* Roots that operators chose may be meant for other verifiers than Go. */
static enum code foreign_bundle_of(
    json_t **out, const struct ca_bundle *b, struct err *e)
{
	struct span readable[CA_LIST_MAX];
	size_t n = 0;

	for (size_t i = 0; i < b->certs_n; i++)
		if (!ca_bundle_is_polled(b) || go_spiffe_reads(b->certs[i]))
			readable[n++] = b->certs[i];
	return bundle_of(out, readable, n, b->sequence, e);
}

enum code published_federated(
    const struct ca_view *v, struct buf *out, struct err *e)
{
	json_t *o = json_object(), *domains = json_object();
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->bundles_n; i++) {
		const struct ca_bundle *b = &v->bundles[i];
		char *name = span_dup_str(b->trust_domain);
		json_t *one = NULL;

		if (name == NULL)
			rc = err_nomem(e);
		else if (b->certs_n > 0 &&
			 !span_eq(b->trust_domain, v->trust_domain))
			rc = foreign_bundle_of(&one, b, e);
		if (rc == E_OK && one != NULL)
			json_set(domains, name, one);
		free(name);
	}
	json_set(o, "trust_domains", domains);
	if (rc == E_OK)
		return dump(out, o, e);
	json_decref(o);
	return rc;
}

/* ---- CRLs ---- */

enum code published_crl(const struct ca *ca, const struct ca_view *v,
    const uint8_t issuer[CA_KEY_ID_LEN], struct buf *out, struct err *e)
{
	const struct ca_crl *c = ca_view_crl(v, issuer);
	struct ca_offline_crl held;
	struct span tbs;
	enum code rc;

	if (c == NULL || c->number == 0)
		return err_set(e, E_NOTFOUND, "this issuer has no CRL yet");
	if (crl_overlay_published(ca, v, v->held_crls, issuer, &held))
		return buf_add_span(out, held.der) ? E_OK : err_nomem(e);
	rc = ca_crl_tbs(ca, issuer, c->number, &tbs, e);
	if (rc == E_NOTFOUND)
		return err_set(e, E_CORRUPT, "a signed CRL has no bytes");
	return rc == E_OK ? pki_crl_der(out, tbs, c->signature, e) : rc;
}

static enum code add_crl(const struct ca *ca, const struct ca_view *v,
    const struct ca_crl *c, struct buf *out, struct err *e)
{
	struct buf der = {0};
	enum code rc = published_crl(ca, v, c->issuer, &der, e);

	if (rc == E_OK)
		rc = pki_pem_add(out, "X509 CRL", buf_span(&der), e);
	buf_free(&der);
	return rc;
}

/* judge: the node whose proxies get the CRLs; 0: they are for anyone. */
static bool is_voided(const struct ca *ca, const struct ca_view *v,
    const struct ca_issuer *is, uint64_t judge)
{
	return judge != 0 && is != NULL &&
	       ca_issuer_needs_void_crl(v, is, ca_time_ms(ca) / 1000) &&
	       ca_is_suspended_for(v, &v->suspended, is->node, judge);
}

/* Also for issuers that are not valid yet, because ztunnel accepts one for
 * which it has no CRL. */
static enum code add_void_crls(const struct ca *ca, const struct ca_view *v,
    uint64_t judge, struct buf *out, struct err *e)
{
	struct buf der = {0};
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->issuers_n; i++) {
		if (!is_voided(ca, v, &v->issuers[i], judge))
			continue;
		buf_clear(&der);
		if ((rc = void_crl_make(&der, &v->issuers[i], e)) == E_OK)
			rc = pki_pem_add(out, "X509 CRL", buf_span(&der), e);
	}
	buf_free(&der);
	return rc;
}

/* done: one that out has already, or NULL. */
static enum code add_crls(const struct ca *ca, const struct ca_view *v,
    const struct ca_crl *done, enum ca_audience who, uint64_t judge,
    struct buf *out, struct err *e)
{
	struct span corporate[CA_CRL_LINKS_MAX];
	size_t n = pki_corporate_crls(v, ca_time_ms(ca) / 1000, who, corporate);
	const struct ca_bundle *more = ca_view_bundle(v, v->trust_domain);
	enum code rc = pki_pem_add(out, "X509 CRL", v->root_crl, e);

	/* None yet: no leaf of it is out. */
	for (size_t i = 0; rc == E_OK && i < v->crls_n; i++)
		if (&v->crls[i] != done &&
		    ca_crl_counts(v, &v->crls[i], ca_time_ms(ca) / 1000) &&
		    !is_voided(
			ca, v, ca_view_issuer(v, v->crls[i].issuer), judge))
			rc = add_crl(ca, v, &v->crls[i], out, e);
	if (rc == E_OK)
		rc = add_void_crls(ca, v, judge, out, e);
	for (size_t i = 0; rc == E_OK && more != NULL && i < more->crls_n; i++)
		rc = pki_pem_add(out, "X509 CRL", more->crls[i], e);
	/* Under either anchor, so that proxies have them before it changes. */
	for (size_t i = 0; rc == E_OK && i < n; i++)
		rc = pki_pem_add(out, "X509 CRL", corporate[i], e);
	return rc;
}

enum code published_crls(const struct ca *ca, const struct ca_view *v,
    uint64_t judge, struct buf *out, struct err *e)
{
	return add_crls(ca, v, NULL, CA_FOR_MESH, judge, out, e);
}

enum code published_every_crl(const struct ca *ca, const struct ca_view *v,
    const struct ca_issuer *first, struct buf *out, struct err *e)
{
	const struct ca_crl *own =
	    first != NULL ? ca_view_crl(v, first->key_id) : NULL;
	uint64_t now_s = ca_time_ms(ca) / 1000;
	enum code rc = E_OK;

	if (own != NULL && ca_crl_counts(v, own, now_s))
		rc = add_crl(ca, v, own, out, e);
	for (size_t i = 0; rc == E_OK && i < v->crls_n; i++) {
		const struct ca_crl *c = &v->crls[i];
		const struct ca_issuer *is = ca_view_issuer(v, c->issuer);

		if (c->number != 0 && is != NULL && ca_is_shared(is) &&
		    ca_crl_goes_on(is, now_s))
			rc = add_crl(ca, v, c, out, e);
	}
	return rc == E_OK ? add_crls(ca, v, own, CA_FOR_ANYONE, 0, out, e) : rc;
}
