#include "auth/spiffe_bundle.h"

#include <stdlib.h>
#include <string.h>

#include <jansson.h>

#include "base/text.h"
#include "pki/pki.h"
#include "pki/x509/decode.h"

static struct span text_of(const json_t *string)
{
	return span_of(json_string_value(string), json_string_length(string));
}

/* NULL if the key is to be skipped. */
static const json_t *root_in(const json_t *key)
{
	struct span kty = text_of(json_object_get(key, "kty"));

	if (!span_eq_str(text_of(json_object_get(key, "use")), "x509-svid") ||
	    !(span_eq_str(kty, "EC") || span_eq_str(kty, "RSA") ||
		span_eq_str(kty, "OKP")))
		return NULL;
	return json_array_get(json_object_get(key, "x5c"), 0);
}

/* One that OpenSSL cannot read would make a proxy reject all of its roots. */
static enum code check_root(struct span der, struct err *e)
{
	const struct ca_crypto crypto = pki_ca_crypto();
	X509 *x;

	if (der.len > CA_POLLED_ROOT_MAX)
		return err_set(e, E_INVAL,
		    "the certificate has more than %d bytes",
		    CA_POLLED_ROOT_MAX);
	if (!crypto.anchor(crypto.ctx, der, e))
		return E_INVAL;
	if ((x = pki_cert_decode(der)) == NULL)
		return err_set(e, E_INVAL, "the certificate is malformed");
	X509_free(x);
	return E_OK;
}

/* Takes *der if it is new. */
static enum code add_root(
    struct spiffe_bundle *b, struct buf *der, struct err *e)
{
	struct ca_served *s = &b->served;
	enum code rc;

	for (size_t i = 0; i < s->certs_n; i++)
		if (span_eq(s->certs[i], buf_span(der)))
			return E_OK;
	if (s->certs_n == CA_LIST_MAX)
		return err_set(e, E_INVAL, "the bundle has more than %d roots",
		    CA_LIST_MAX);
	if ((rc = check_root(buf_span(der), e)) != E_OK)
		return rc;
	b->ders[s->certs_n] = *der;
	s->certs[s->certs_n++] = buf_span(der);
	*der = (struct buf){0};
	return E_OK;
}

static int by_bytes(const void *left, const void *right)
{
	const struct span *a = left, *b = right;

	if (a->len != b->len)
		return a->len < b->len ? -1 : 1;
	return memcmp(a->p, b->p, a->len);
}

static enum code read_keys(
    struct spiffe_bundle *b, const json_t *keys, struct err *e)
{
	if (!json_is_array(keys))
		return err_set(e, E_INVAL,
		    "the response is not a SPIFFE bundle: it has no array "
		    "named keys");
	for (size_t i = 0; i < json_array_size(keys); i++) {
		const json_t *root = root_in(json_array_get(keys, i));
		struct buf der = {0};
		enum code rc;

		if (root == NULL)
			continue;
		rc = base64_decode(&der, text_of(root), BASE64_STD, e);
		if (rc == E_OK)
			rc = add_root(b, &der, e);
		buf_free(&der);
		if (rc != E_OK)
			return err_wrap(e, rc, "keys[%zu]", i);
	}
	qsort(
	    b->served.certs, b->served.certs_n, sizeof(struct span), by_bytes);
	return E_OK;
}

/* 0 unless it is a positive number. */
static uint64_t number_of(const json_t *n)
{
	double real = json_number_value(n);

	if (real <= 0)
		return 0;
	if (json_is_integer(n))
		return (uint64_t)json_integer_value(n);
	return real < 0x1p64 ? (uint64_t)real : UINT64_MAX;
}

/* Jansson's integers have 63 bits.  A larger sequence number is rounded, which
 * never makes a later one lower. */
static json_t *load(struct span text, json_error_t *why)
{
	const char *p = (const char *)text.p;
	json_t *o = json_loadb(p, text.len, JSON_REJECT_DUPLICATES, why);

	if (o != NULL || json_error_code(why) != json_error_numeric_overflow)
		return o;
	return json_loadb(
	    p, text.len, JSON_REJECT_DUPLICATES | JSON_DECODE_INT_AS_REAL, why);
}

enum code spiffe_bundle_read(
    struct spiffe_bundle *out, struct span text, struct err *e)
{
	json_error_t why = {0};
	enum code rc;
	json_t *o;

	*out = (struct spiffe_bundle){0};
	if (text.len > SPIFFE_BUNDLE_MAX)
		return err_set(e, E_INVAL, "the bundle has more than %zu bytes",
		    SPIFFE_BUNDLE_MAX);
	if ((o = load(text, &why)) == NULL)
		return err_set(e, E_INVAL,
		    "the response is not a SPIFFE bundle: invalid JSON at byte "
		    "%d",
		    why.position);
	out->served.sequence = number_of(json_object_get(o, "spiffe_sequence"));
	out->hint_s = number_of(json_object_get(o, "spiffe_refresh_hint"));
	rc = read_keys(out, json_object_get(o, "keys"), e);
	json_decref(o);
	if (rc != E_OK)
		spiffe_bundle_free(out);
	return rc;
}

void spiffe_bundle_free(struct spiffe_bundle *b)
{
	for (size_t i = 0; i < b->served.certs_n; i++)
		buf_free(&b->ders[i]);
	*b = (struct spiffe_bundle){0};
}
