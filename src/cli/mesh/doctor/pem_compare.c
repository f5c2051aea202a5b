/* Compares roots, CRLs and istiod's certificate with the CA's. */
#include "cli/mesh/doctor/pem_compare.h"

#include <limits.h>

#include <openssl/err.h>
#include <openssl/pem.h>
#include <openssl/x509v3.h>

#include "base/text.h"
#include "ca/model/types.h"
#include "pki/chain.h"
#include "pki/pki.h"
#include "pki/foreign/upstream_crl.h"
#include "pki/void_crl.h"
#include "pki/x509/decode.h"

/* A node that works needs seconds to write a new CRL everywhere. */
#define WRITTEN_WITHIN_S 300

/* The blocks of one label, as X509 or X509_CRL. */
struct blocks {
	const ASN1_ITEM *type;
	void *v[PEM_BLOCKS_MAX];
	size_t n;
	bool malformed;
};

static void blocks_read(struct blocks *b, struct span text, const char *label,
    const ASN1_ITEM *type)
{
	BIO *in = text.len > 0 && text.len <= INT_MAX
		      ? BIO_new_mem_buf(text.p, (int)text.len)
		      : NULL;
	char *name, *header;
	uint8_t *der;
	long len;

	*b = (struct blocks){.type = type};
	ERR_clear_error();
	while (in != NULL && !b->malformed &&
	       PEM_read_bio(in, &name, &header, &der, &len) == 1) {
		const uint8_t *p = der;
		void *one = NULL;

		if (b->n < PEM_BLOCKS_MAX && span_eq_str(span_str(name), label))
			one = ASN1_item_d2i(NULL, &p, len, type);
		if (one != NULL)
			b->v[b->n++] = one;
		b->malformed = one == NULL;
		OPENSSL_free(name);
		OPENSSL_free(header);
		OPENSSL_free(der);
	}
	if (b->n == 0 ||
	    ERR_GET_REASON(ERR_peek_last_error()) != PEM_R_NO_START_LINE)
		b->malformed = true;
	BIO_free(in);
}

static void blocks_free(struct blocks *b)
{
	for (size_t i = 0; i < b->n; i++)
		ASN1_item_free(b->v[i], b->type);
	ERR_clear_error();
}

static enum pem_state worse(enum pem_state a, enum pem_state b)
{
	return a < b ? a : b;
}

static bool is_before(const ASN1_TIME *t, uint64_t unix_s)
{
	return t != NULL && pki_time_s(t) < unix_s;
}

/* ---- Roots ---- */

/* How many of a are in b. */
static size_t count_shared(const struct blocks *a, const struct blocks *b)
{
	size_t n = 0;

	for (size_t i = 0; i < a->n; i++) {
		size_t j = 0;

		while (j < b->n && X509_cmp(a->v[i], b->v[j]) != 0)
			j++;
		n += j < b->n;
	}
	return n;
}

static enum pem_state judge_roots(
    const struct blocks *have, const struct blocks *want)
{
	size_t shared = count_shared(want, have);

	if (have->malformed)
		return PEM_MALFORMED;
	if (want->malformed)
		return PEM_UNCOMPARED;
	if (shared < want->n)
		return shared == 0 ? PEM_FOREIGN : PEM_INCOMPLETE;
	return count_shared(have, want) < have->n ? PEM_BEHIND : PEM_CURRENT;
}

enum pem_state pem_compare_roots(struct span text, struct span published)
{
	struct blocks have, want;
	enum pem_state state;

	if (text.len == 0)
		return PEM_MISSING;
	blocks_read(&have, text, PEM_STRING_X509, ASN1_ITEM_rptr(X509));
	blocks_read(&want, published, PEM_STRING_X509, ASN1_ITEM_rptr(X509));
	state = judge_roots(&have, &want);
	blocks_free(&have);
	blocks_free(&want);
	return state;
}

/* ---- CRLs ---- */

static const ASN1_OCTET_STRING *authority_of(const X509_CRL *crl)
{
	int at = X509_CRL_get_ext_by_NID(crl, NID_authority_key_identifier, -1);

	return at < 0 ? NULL
		      : X509_EXTENSION_get_data(X509_CRL_get_ext(crl, at));
}

/* Two trust domains of one name have roots of one name, so the key counts. */
static X509_CRL *of_same_ca(const struct blocks *have, const X509_CRL *crl)
{
	const ASN1_OCTET_STRING *key = authority_of(crl);

	for (size_t i = 0; i < have->n; i++) {
		const ASN1_OCTET_STRING *other = authority_of(have->v[i]);

		if (X509_CRL_cmp(have->v[i], crl) == 0 &&
		    (key == NULL || other == NULL ||
			ASN1_OCTET_STRING_cmp(key, other) == 0))
			return have->v[i];
	}
	return NULL;
}

static bool lacks_entry(X509_CRL *have, X509_CRL *want)
{
	STACK_OF(X509_REVOKED) *entries = X509_CRL_get_REVOKED(want);

	for (int i = 0; i < sk_X509_REVOKED_num(entries); i++)
		if (X509_CRL_get0_by_serial(have, NULL,
			X509_REVOKED_get0_serialNumber(
			    sk_X509_REVOKED_value(entries, i))) == 0)
			return true;
	return false;
}

static bool is_void(const X509_CRL *crl)
{
	const ASN1_BIT_STRING *sig;

	X509_CRL_get0_signature(crl, &sig, NULL);
	return void_crl_has_signature(span_of(
	    ASN1_STRING_get0_data(sig), (size_t)ASN1_STRING_length(sig)));
}

static enum pem_state judge_crl(X509_CRL *have, X509_CRL *want, uint64_t now_s)
{
	const ASN1_TIME *issued = X509_CRL_get0_lastUpdate(want);
	int age = ASN1_TIME_compare(X509_CRL_get0_lastUpdate(have), issued);

	if (is_void(have)) /* pem_void_issuers is for those */
		return PEM_CURRENT;
	if (is_before(X509_CRL_get0_nextUpdate(have), now_s))
		return PEM_EXPIRED;
	/* A newer one may leave out certificates that have expired. */
	if (age <= 0 && lacks_entry(have, want))
		return PEM_BEHIND;
	if (age < 0 &&
	    is_before(issued, now_s - CA_CRL_BACKDATE_S - WRITTEN_WITHIN_S))
		return PEM_OLD;
	return PEM_CURRENT;
}

static enum pem_state judge_crls(
    const struct blocks *have, const struct blocks *want, uint64_t now_s)
{
	enum pem_state state = PEM_CURRENT;
	size_t shared = 0;

	if (have->malformed)
		return PEM_MALFORMED;
	if (want->malformed) {
		for (size_t i = 0; i < have->n; i++)
			if (is_before(
				X509_CRL_get0_nextUpdate(have->v[i]), now_s))
				return PEM_EXPIRED;
		return PEM_UNCOMPARED;
	}
	for (size_t i = 0; i < want->n; i++) {
		X509_CRL *crl = of_same_ca(have, want->v[i]);

		shared += crl != NULL;
		state = worse(state, crl == NULL
					 ? PEM_INCOMPLETE
					 : judge_crl(crl, want->v[i], now_s));
	}
	return shared == 0 ? PEM_FOREIGN : state;
}

enum pem_state pem_compare_crls(
    struct span text, struct span published, uint64_t now_s)
{
	const ASN1_ITEM *type = ASN1_ITEM_rptr(X509_CRL);
	struct blocks have, want;
	enum pem_state state;

	if (text.len == 0)
		return PEM_MISSING;
	blocks_read(&have, text, PEM_STRING_X509_CRL, type);
	blocks_read(&want, published, PEM_STRING_X509_CRL, type);
	state = judge_crls(&have, &want, now_s);
	blocks_free(&have);
	blocks_free(&want);
	return state;
}

json_t *pem_void_issuers(struct span text)
{
	json_t *ids = json_object();
	struct blocks crls;

	blocks_read(&crls, text, PEM_STRING_X509_CRL, ASN1_ITEM_rptr(X509_CRL));
	for (size_t i = 0; i < crls.n; i++) {
		const ASN1_OCTET_STRING *key = authority_of(crls.v[i]);
		int len = key != NULL ? ASN1_STRING_length(key) : 0;
		char hex[2 * CA_KEY_ID_LEN + 1];

		if (len < CA_KEY_ID_LEN || !is_void(crls.v[i]))
			continue;
		/* The extension ends with the key ID. */
		hex_encode(hex,
		    ASN1_STRING_get0_data(key) + len - CA_KEY_ID_LEN,
		    CA_KEY_ID_LEN);
		(void)json_object_set_new(ids, hex, json_true());
	}
	blocks_free(&crls);
	return ids;
}

static bool is_under_anchor(
    const struct ca_view *v, const struct ca_upstream *u)
{
	struct span anchors[PKI_ANCHORS_MAX];
	size_t n = pki_anchors(v, anchors);

	while (n-- > 0)
		if (span_eq(anchors[n], u->certs[u->certs_n - 1]))
			return true;
	return false;
}

static bool is_unused(const struct ca_view *v, struct span crl)
{
	struct ca_crl_facts facts;
	bool unused = false;

	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];

		if (pki_upstream_crl_read(
			crl, l->ca_cert, l->cert, &facts, NULL) != E_OK)
			continue;
		if (is_under_anchor(v, l->chain))
			return false;
		unused = true;
	}
	return unused;
}

enum code pem_drop_unused_crls(
    struct buf *published, const struct ca_view *v, struct err *e)
{
	struct blocks crls;
	enum code rc = E_OK;

	blocks_read(&crls, buf_span(published), PEM_STRING_X509_CRL,
	    ASN1_ITEM_rptr(X509_CRL));
	if (!crls.malformed)
		buf_clear(published);
	for (size_t i = 0; !crls.malformed && i < crls.n && rc == E_OK; i++) {
		uint8_t *der = NULL;
		int len = i2d_X509_CRL(crls.v[i], &der);

		if (len <= 0)
			rc = err_nomem(e);
		else if (!is_unused(v, span_of(der, (size_t)len)))
			rc = pki_pem_add(published, PEM_STRING_X509_CRL,
			    span_of(der, (size_t)len), e);
		OPENSSL_free(der);
	}
	blocks_free(&crls);
	return rc;
}

enum code pem_check_for_ztunnel(
    struct span text, ztunnel_check *check, struct err *e)
{
	struct blocks crls;
	enum code rc = E_OK;

	blocks_read(&crls, text, PEM_STRING_X509_CRL, ASN1_ITEM_rptr(X509_CRL));
	for (size_t i = 0; i < crls.n && rc == E_OK; i++) {
		uint8_t *der = NULL;
		int len = i2d_X509_CRL(crls.v[i], &der);

		rc = len > 0 ? check(span_of(der, (size_t)len), e)
			     : err_nomem(e);
		OPENSSL_free(der);
	}
	blocks_free(&crls);
	return rc;
}

/* ---- A server's certificate ---- */

static bool has_issuer_in(
    const struct blocks *chain, const struct blocks *roots)
{
	for (size_t i = 0; i < chain->n; i++)
		for (size_t j = 0; j < roots->n; j++)
			if (X509_check_issued(roots->v[j], chain->v[i]) ==
			    X509_V_OK)
				return true;
	return false;
}

static enum pem_state judge_serving(const struct blocks *chain,
    const struct blocks *roots, const char *name, uint64_t now_s)
{
	if (chain->malformed)
		return PEM_MALFORMED;
	if (!roots->malformed && !has_issuer_in(chain, roots))
		return PEM_FOREIGN;
	if (is_before(X509_get0_notAfter(chain->v[0]), now_s))
		return PEM_EXPIRED;
	if (X509_check_host(chain->v[0], name, 0,
		X509_CHECK_FLAG_NEVER_CHECK_SUBJECT, NULL) != 1)
		return PEM_INCOMPLETE;
	return roots->malformed ? PEM_UNCOMPARED : PEM_CURRENT;
}

enum pem_state pem_compare_serving(
    struct span text, struct span roots, const char *name, uint64_t now_s)
{
	struct blocks chain, trusted;
	enum pem_state state;

	if (text.len == 0)
		return PEM_MISSING;
	blocks_read(&chain, text, PEM_STRING_X509, ASN1_ITEM_rptr(X509));
	blocks_read(&trusted, roots, PEM_STRING_X509, ASN1_ITEM_rptr(X509));
	state = judge_serving(&chain, &trusted, name, now_s);
	blocks_free(&chain);
	blocks_free(&trusted);
	return state;
}
