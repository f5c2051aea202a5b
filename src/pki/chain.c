/* chain.c -- Builds the bundle and the chains from a view.
 *
 * An issuer can have two parents besides the self-signed root: the subordinate
 * certificate, and a cross-certificate.  OpenSSL and BoringSSL prefer a trusted
 * parent, else take the first one that they were sent, and never go back.  So
 * the order of the two decides who can verify a chain. */
#include "pki/chain.h"

#include "ca/query/chains.h"
#include "pki/pki.h"
#include "pki/foreign/upstream.h"

static const struct ca_bundle *own_bundle(const struct ca_view *v)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);

	return b != NULL && b->certs_n > 0 ? b : NULL;
}

/* ---- Anchors ---- */

size_t pki_anchors(const struct ca_view *v, struct span out[PKI_ANCHORS_MAX])
{
	const struct ca_bundle *b = own_bundle(v);
	size_t n = 0;

	out[n++] = ca_upstream_anchor(&v->upstream, v->root_cert);
	for (size_t i = 0; b != NULL && i < b->certs_n; i++) {
		out[n] = ca_upstream_anchor(&b->upstream, b->certs[i]);
		n += !span_eq(out[n], out[0]);
	}
	return n;
}

/* When the root of that chain may last have had the other kind of anchor; or 0.
 * Only a superseded chain shows that a change kept the anchor.  Level 7 stores
 * none, and neither does a root's first chain. */
static uint64_t anchor_changed_ms(
    const struct ca_view *v, const struct ca_upstream *u)
{
	uint64_t ms = u->changed_ms;

	for (size_t i = v->superseded_n; i > 0; i--) {
		const struct ca_superseded *s = &v->superseded[i - 1];

		if (s->changed_ms != ms ||
		    ca_view_upstream_like(v, &s->chain) != u)
			continue;
		if (s->chain.anchor != u->anchor)
			break;
		ms = s->chain.changed_ms;
	}
	return ms;
}

uint64_t pki_lacks_new_root_before_ms(
    const struct ca_view *v, uint64_t announced_ms)
{
	const struct ca_bundle *b = own_bundle(v);
	struct span anchors[PKI_ANCHORS_MAX];
	uint64_t ms;

	if (b == NULL)
		return 0;
	if (pki_anchors(v, anchors) > 1 &&
	    (ca_upstream_anchors(&v->upstream) ||
		ca_upstream_anchors(&b->upstream)))
		return announced_ms;
	ms = anchor_changed_ms(
	    v, b->of == CA_BUNDLE_NEXT ? &v->upstream : &b->upstream);
	return ms < announced_ms ? ms : announced_ms;
}

enum code pki_pem_roots(struct buf *out, const struct ca_view *v, struct err *e)
{
	struct span all[PKI_ANCHORS_MAX];
	size_t n = pki_anchors(v, all);
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < n; i++)
		rc = pki_pem_add(out, "CERTIFICATE", all[i], e);
	return rc;
}

struct pki_chain pki_own_roots(const struct ca_view *v)
{
	const struct ca_bundle *b = own_bundle(v);
	struct pki_chain c = {.certs = {v->root_cert}, .n = 1};

	if (b != NULL && b->of != CA_BUNDLE_OTHERS)
		c.certs[c.n++] = b->certs[0];
	return c;
}

/* ---- Chains ---- */

static void add(struct pki_chain *c, struct span cert)
{
	if (cert.len > 0)
		c->certs[c->n++] = cert;
}

static void add_intermediates(struct pki_chain *c, const struct ca_upstream *u)
{
	for (size_t i = 0; i + 1 < u->certs_n; i++)
		add(c, u->certs[i]);
}

static struct span imported_above(const struct ca_bundle *b, struct span cert)
{
	for (size_t i = 0; b->of == CA_BUNDLE_OTHERS && i < b->certs_n; i++)
		if (pki_names_issuer(cert, b->certs[i]) &&
		    !pki_names_itself(b->certs[i]))
			return b->certs[i];
	return SPAN_EMPTY;
}

struct pki_chain pki_cross_path(const struct ca_bundle *b)
{
	struct pki_chain c = {0};

	for (struct span cert = b->cross;
	     cert.len > 0 && c.n < PKI_CROSS_PATH_MAX;
	     cert = imported_above(b, cert))
		add(&c, cert);
	return c;
}

bool pki_chain_reaches(const struct pki_chain *c, struct span roots_pem)
{
	for (size_t i = 0; i < c->n; i++)
		if (pki_is_signed_by(c->certs[i], roots_pem))
			return true;
	return false;
}

static struct pki_chain cross_path(const struct ca_view *v)
{
	const struct ca_bundle *b = own_bundle(v);

	return b != NULL && ca_view_cross(v).len > 0 ? pki_cross_path(b)
						     : (struct pki_chain){0};
}

/* The previous root's bundle, if that root certified the issuer; else NULL. */
static const struct ca_bundle *last_over(
    const struct ca_view *v, struct span issuer)
{
	const struct ca_bundle *b = own_bundle(v);

	return b != NULL && b->of == CA_BUNDLE_LAST &&
		       pki_names_issuer(issuer, b->certs[0])
		   ? b
		   : NULL;
}

static struct pki_chain build(const struct ca_view *v, struct span issuer,
    const struct ca_upstream *u, bool with_cross)
{
	const struct ca_bundle *last = last_over(v, issuer);
	struct pki_chain c = {0};

	if (with_cross && (last == NULL || last->upstream.certs_n == 0))
		c = cross_path(v);
	add_intermediates(&c, last != NULL ? &last->upstream : u);
	return c;
}

/* A leaf outlives the cross-certificate's use, and would then not verify under
 * a corporate anchor. */
struct pki_chain pki_chain_above(const struct ca_view *v, struct span issuer)
{
	return build(
	    v, issuer, &v->upstream, !ca_upstream_anchors(&v->upstream));
}

struct pki_chain pki_chain_above_workload(
    const struct ca_view *v, struct span issuer, uint64_t now_ms)
{
	return build(v, issuer, ca_chain_for_workloads(v, now_ms),
	    !ca_upstream_anchors(&v->upstream));
}

/* While a self-signed root gives way, every client still trusts that one, and
 * some trust nothing else. */
struct pki_chain pki_chain_above_node(
    const struct ca_view *v, struct span issuer)
{
	const struct ca_bundle *b = own_bundle(v);

	return build(v, issuer, &v->upstream,
	    !ca_upstream_anchors(&v->upstream) ||
		(b != NULL && b->of == CA_BUNDLE_LAST &&
		    !ca_upstream_anchors(&b->upstream)));
}

/* A client that cannot verify this chain never gets a newer bundle.  So the
 * corporate path comes first if its root is the anchor, or may have been. */
struct pki_chain pki_chain_above_endpoint(
    const struct ca_view *v, struct span issuer, struct span cross)
{
	const struct ca_upstream *u = &v->upstream;
	bool corporate = ca_upstream_anchors(u) || u->changed_ms != 0;
	struct pki_chain c = {0};

	if (last_over(v, issuer) != NULL)
		return build(v, issuer, u, false);
	add(&c, corporate ? SPAN_EMPTY : cross);
	add_intermediates(&c, u);
	add(&c, corporate ? cross : SPAN_EMPTY);
	return c;
}

/* The imported or previous root that signed cert, if it is an anchor. */
static struct span other_root_of(const struct ca_view *v, struct span cert)
{
	const struct ca_bundle *b = own_bundle(v);
	struct span root = SPAN_EMPTY;
	struct buf pem = {0};

	if (b == NULL || cert.len == 0 || ca_upstream_anchors(&b->upstream))
		return root;
	for (size_t i = 0; i < b->certs_n; i++) {
		buf_clear(&pem);
		if (pki_pem_add(&pem, "CERTIFICATE", b->certs[i], NULL) ==
			E_OK &&
		    pki_is_signed_by(cert, buf_span(&pem)))
			root = b->certs[i];
	}
	buf_free(&pem);
	return root;
}

struct pki_chain pki_chain_to_anchor(
    const struct ca_view *v, struct span issuer)
{
	const struct ca_bundle *last = last_over(v, issuer);
	const struct ca_upstream *u =
	    last != NULL ? &last->upstream : &v->upstream;
	struct span root = last != NULL ? last->certs[0] : v->root_cert;
	struct pki_chain c = {.certs = {issuer}, .n = 1};
	struct pki_chain cross = cross_path(v);
	struct span other;

	if (ca_upstream_anchors(u)) {
		add_intermediates(&c, u);
	} else if (last == NULL && cross.n > 0 &&
		   (other = other_root_of(v, cross.certs[cross.n - 1])).len >
		       0) {
		for (size_t i = 0; i < cross.n; i++)
			add(&c, cross.certs[i]);
		root = other;
	}
	add(&c, ca_upstream_anchor(u, root));
	return c;
}

enum code pki_chain_pem(
    struct buf *out, const struct pki_chain *c, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < c->n; i++)
		rc = pki_pem_add(out, "CERTIFICATE", c->certs[i], e);
	return rc;
}
