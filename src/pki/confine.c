/* An anchor has its root's name, key, validity and limits, and name constraints
 * of ours.  Verifiers do not check an anchor's signature, so it has none.
 *
 * Envoy rejects a whole secret, with our CRLs, for one certificate that it
 * cannot load.  So whatever it parses on loading is encoded anew, except the
 * subject, which must stay the same and is checked instead. */
#include "pki/confine.h"

#include "pki/foreign/flaws.h"
#include "pki/foreign/other_ca.h"
#include "pki/x509/decode.h"

#define BYTES(text) span_of(text, sizeof(text) - 1)
#define NAME_PREFIX_LEN 2 /* RFC 8446 §4.2.4 */

/* ---- What Envoy can use ---- */

static bool take_attribute(struct span *set)
{
	struct part p = {0};
	struct span pair;

	if (!der_take(set, DER_SEQUENCE, &pair, NULL) ||
	    !der_take(&pair, DER_OID, &p.oid, NULL) || pair.len == 0)
		return false;
	p.tag = pair.p[0];
	return der_take(&pair, p.tag, &p.value, NULL) && pair.len == 0 &&
	       !flaw_string_for_go(&p) && !flaw_string_for_envoy(&p);
}

/* Not empty, DER throughout, and with valid strings of the usual types. */
static bool is_plain_name(struct span name)
{
	struct span rdns, set = SPAN_EMPTY;

	if (!der_take(&name, DER_SEQUENCE, &rdns, NULL))
		return false;
	do {
		if ((set.len == 0 && !der_take(&rdns, DER_SET, &set, NULL)) ||
		    !take_attribute(&set))
			return false;
	} while (set.len + rdns.len > 0);
	return true;
}

/* The content of an AlgorithmIdentifier that suits the key, or empty. */
static struct span signature_for(X509 *x)
{
	const EVP_PKEY *key = X509_get0_pubkey(x);

	switch (key == NULL ? 0 : EVP_PKEY_get_base_id(key)) {
	case EVP_PKEY_EC:
		return BYTES("\x06\x08\x2a\x86\x48\xce\x3d\x04\x03\x02");
	case EVP_PKEY_RSA:
		return BYTES(
		    "\x06\x09\x2a\x86\x48\x86\xf7\x0d\x01\x01\x0b\x05\x00");
	case EVP_PKEY_ED25519: return BYTES("\x06\x03\x2b\x65\x70");
	default: return SPAN_EMPTY;
	}
}

static enum code check_root(struct flaw_ca *ca, X509 *x, struct err *e)
{
	const struct part uris = {.ca = ca, .tag = TAG_URI};
	const struct other_chain alone = {{x}, 1};

	if (flaw_subtree_over_odd_mesh(&uris))
		return err_set(
		    e, E_INVAL, "its trust domain is not a valid host name");
	if (span_eq_str(ca->trust_domain, "cluster.local"))
		return err_set(e, E_INVAL,
		    "Istio reads cluster.local in a policy as your own trust "
		    "domain, so no DENY rule would match; the other side "
		    "needs another name");
	if (x == NULL || !foreign_cert_read(ca->der, &ca->cert))
		return err_set(e, E_INVAL, "it is malformed");
	if (X509_check_ca(x) == 0)
		return err_set(e, E_INVAL, "it may not sign certificates");
	if (!is_plain_name(ca->cert.subject))
		return err_set(e, E_INVAL, "its subject is empty or malformed");
	if (signature_for(x).len == 0)
		return err_set(
		    e, E_INVAL, "its key is not ECDSA, RSA or Ed25519");
	return other_chain_admits(&alone, ca->trust_domain, NULL, 0, 0, e);
}

/* ---- Writing an anchor ---- */

static void put_subtree(struct buf *b, unsigned tag, struct span base)
{
	size_t at = der_begin(b);

	der_put(b, tag, base);
	der_end(b, at, DER_SEQUENCE);
}

struct subtrees {
	struct buf *out;
	bool excluded;
};

/* Ours for URIs and DNS names are at least as narrow as the root's. */
static void keep_subtree(void *arg, const struct part *p)
{
	const struct subtrees *s = arg;

	if (p->excluded == s->excluded && p->tag != TAG_URI &&
	    p->tag != TAG_DNS)
		put_subtree(s->out, p->tag, p->value);
}

/* RFC 5280 §4.2.1.10.  Envoy matches a principal against every URI and every
 * DNS name, whatever its syntax.  A permitted suffix would let a DNS name begin
 * with one of our IDs, so the empty subtree excludes them all. */
static void put_constraints(struct buf *b, const struct flaw_ca *ca)
{
	struct ext x = ext_begin(b, OID_NAME_CONSTRAINTS, true);
	size_t at = der_begin(b);

	put_subtree(b, TAG_URI, ca->trust_domain);
	parts_of_constraints(ca, keep_subtree, &(struct subtrees){b, false});
	der_end(b, at, DER_CONSTRUCTED_0);
	at = der_begin(b);
	put_subtree(b, TAG_DNS, SPAN_EMPTY);
	parts_of_constraints(ca, keep_subtree, &(struct subtrees){b, true});
	der_end(b, at, DER_CONSTRUCTED_0 + 1);
	der_end(b, x.value, DER_SEQUENCE);
	ext_end(b, x);
}

static void put_extensions(struct buf *b, const struct flaw_ca *ca)
{
	const struct foreign_cert *c = &ca->cert;
	size_t at = der_begin(b);

	ext_ca_constraints(b, c->has_pathlen ? c->pathlen : UINT8_MAX);
	ext_key_usage(b, KU_KEY_CERT_SIGN);
	if (c->subject_key_id.len > 0)
		ext_any_subject_key_id(b, c->subject_key_id);
	put_constraints(b, ca);
	der_end(b, at, DER_SEQUENCE);
	der_end(b, at, DER_CONSTRUCTED_0 + 3);
}

/* RFC 5280 §4.1, into an empty buffer.  It is its own issuer, because Envoy's
 * SPIFFE validator ends a chain nowhere else. */
static void put_anchor(
    struct buf *b, const struct flaw_ca *ca, X509 *x, struct span spki)
{
	const struct foreign_cert *c = &ca->cert;
	size_t at;

	der_u64(b, DER_INTEGER, X509_VERSION_3);
	der_end(b, 0, DER_CONSTRUCTED_0);
	der_uint(b, DER_INTEGER, c->serial);
	der_put(b, DER_SEQUENCE, signature_for(x));
	buf_add_span(b, c->subject);
	at = der_begin(b);
	der_time(b, c->not_before_s);
	der_time(b, c->not_after_s);
	der_end(b, at, DER_SEQUENCE);
	buf_add_span(b, c->subject);
	buf_add_span(b, spki);
	put_extensions(b, ca);
	der_end(b, 0, DER_SEQUENCE);
	der_put(b, DER_SEQUENCE, signature_for(x));
	der_bits(b, SPAN_EMPTY);
	der_end(b, 0, DER_SEQUENCE);
}

static enum code add_anchor(struct buf *pem, const struct flaw_ca *ca, X509 *x,
    size_t *room, struct err *e)
{
	size_t name_len = NAME_PREFIX_LEN + ca->cert.subject.len;
	struct buf der = {0};
	uint8_t *spki = NULL;
	int len;

	if (name_len > *room)
		return err_set(e, E_EXHAUSTED,
		    "the roots' subjects are too long for a TLS handshake");
	len = i2d_PUBKEY(X509_get0_pubkey(x), &spki);
	if (len <= 0)
		return err_set(e, E_INVAL, "its key is malformed");
	*room -= name_len;
	put_anchor(&der, ca, x, span_of(spki, (size_t)len));
	if (der.failed ||
	    pki_pem_add(pem, "CERTIFICATE", buf_span(&der), NULL) != E_OK)
		pem->failed = true;
	OPENSSL_free(spki);
	buf_free(&der);
	return E_OK;
}

/* ---- Renewed roots ---- */

struct root {
	struct flaw_ca ca;
	X509 *x;
	bool wanted;
};

static bool is_valid(const struct foreign_cert *c, uint64_t now_s)
{
	return c->not_before_s <= now_s && now_s < c->not_after_s;
}

/* Of copies with one name and key, Envoy tries only one, whatever its dates.
 * So keep a valid one, and of those the last to expire. */
static void choose_copy(struct root *a, struct root *b, uint64_t now_s)
{
	struct foreign_cert *x = &a->ca.cert, *y = &b->ca.cert;
	bool x_valid = is_valid(x, now_s), y_valid = is_valid(y, now_s);

	if (!a->wanted || !b->wanted || !span_eq(x->spki, y->spki) ||
	    X509_subject_name_cmp(a->x, b->x) != 0)
		return;
	if (x_valid && y_valid) {
		/* A leaf may name either key identifier. */
		if (!span_eq(x->subject_key_id, y->subject_key_id))
			return;
		/* By a proxy's clock, the renewal may not have begun. */
		if (x->not_before_s > y->not_before_s)
			x->not_before_s = y->not_before_s;
		y->not_before_s = x->not_before_s;
	}
	a->wanted =
	    x_valid != y_valid ? x_valid : x->not_after_s >= y->not_after_s;
	b->wanted = !a->wanted;
}

/* ---- A bundle ---- */

bool confine_is_federated(const struct ca_view *v, const struct ca_bundle *b)
{
	return b->certs_n > 0 && !span_eq(b->trust_domain, v->trust_domain);
}

static size_t room_for(const struct ca_view *v, const struct ca_bundle *b)
{
	size_t domains = 1;

	for (size_t i = 0; i < v->bundles_n; i++)
		if (&v->bundles[i] != b &&
		    confine_is_federated(v, &v->bundles[i]))
			domains++;
	return CONFINE_NAMES_MAX / domains;
}

static void leave_out(const struct ca_bundle *b, size_t i,
    const struct err *why, struct err *first)
{
	if (first->code == E_OK)
		err_set(first, why->code,
		    "Envoy cannot use root %zu of %.*s: %s", i + 1,
		    SPAN_ARG(b->trust_domain), why->text);
}

void confine_bundle(struct buf *pem, const struct ca_view *v,
    const struct ca_bundle *b, uint64_t now_s, struct err *left_out)
{
	struct root roots[CA_LIST_MAX];
	size_t room = room_for(v, b);

	*left_out = (struct err){0};
	for (size_t i = 0; i < b->certs_n; i++) {
		struct root *r = &roots[i];
		struct err why = {0};

		r->ca = (struct flaw_ca){
		    .der = b->certs[i], .trust_domain = b->trust_domain};
		r->x = pki_cert_decode_exact(r->ca.der);
		r->wanted = check_root(&r->ca, r->x, &why) == E_OK;
		if (!r->wanted)
			leave_out(b, i, &why, left_out);
		for (size_t k = 0; k < i; k++)
			choose_copy(&roots[k], r, now_s);
	}
	for (size_t i = 0; i < b->certs_n; i++) {
		struct root *r = &roots[i];
		struct err why = {0};

		if (r->wanted &&
		    add_anchor(pem, &r->ca, r->x, &room, &why) != E_OK)
			leave_out(b, i, &why, left_out);
		X509_free(r->x);
	}
	(void)openssl_done(E_OK);
}

uint64_t confine_next_change_s(const struct ca_view *v, uint64_t now_s)
{
	uint64_t next_s = UINT64_MAX;
	struct foreign_cert c;

	for (size_t i = 0; i < v->bundles_n; i++)
		for (size_t k = 0; k < v->bundles[i].certs_n; k++) {
			uint64_t at_s;

			if (!foreign_cert_read(v->bundles[i].certs[k], &c))
				continue;
			at_s = c.not_before_s > now_s ? c.not_before_s
						      : c.not_after_s;
			if (at_s > now_s && at_s < next_s)
				next_s = at_s;
		}
	return next_s;
}
