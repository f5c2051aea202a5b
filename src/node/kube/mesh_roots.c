#include "node/kube/mesh_roots.h"

#include <string.h>

#include "base/clock.h"
#include "node/core/node.h"
#include "node/core/self.h"
#include "pki/pki.h"

#define PEM_BEGIN "-----BEGIN "

struct tally {
	bool current, next, last; /* our roots that were found */
	bool without_crl;
};

/* Proxies check the CRL against this certificate, which may lack cRLSign even
 * though the imported one has it. */
static bool has_imported_crl(const struct ca_bundle *b, struct span cert)
{
	uint64_t now_s = clock_unix_ms() / 1000;

	for (size_t i = 0; b != NULL && i < b->crls_n; i++)
		if (pki_other_crl_check(b->crls[i], cert, now_s, NULL) == E_OK)
			return true;
	return false;
}

/* Is cert the anchor of that root?  A corporate root may also be above the CA
 * that the mesh has had so far, whose CRLs quorate lacks. */
static bool is_anchor(struct tally *t, const struct config *c,
    const struct ca_upstream *u, struct span root, struct span cert)
{
	if (!span_eq(cert, ca_upstream_anchor(u, root)))
		return false;
	if (ca_upstream_anchors(u) && !c->kubernetes_imported_crls_complete)
		t->without_crl = true;
	return true;
}

static void count(struct tally *t, const struct config *c,
    const struct ca_view *v, struct span cert)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	bool rotates = b != NULL && b->certs_n > 0 && b->of != CA_BUNDLE_OTHERS;
	bool current = is_anchor(t, c, &v->upstream, v->root_cert, cert);
	bool other =
	    rotates && is_anchor(t, c, &b->upstream, b->certs[0], cert);

	t->current |= current;
	t->next |= other && b->of == CA_BUNDLE_NEXT;
	t->last |= other && b->of == CA_BUNDLE_LAST;
	if (current || other)
		return;
	if (span_eq(cert, v->root_cert)) { /* the anchor until it was changed */
		t->last = true;
		return;
	}
	if (!c->kubernetes_imported_crls_complete || !has_imported_crl(b, cert))
		t->without_crl = true;
}

/* Takes one block off the front; empty: none is left. */
static struct span next_block(struct span *pem)
{
	const size_t n = strlen(PEM_BEGIN);
	const uint8_t *end = pem->len == 0 ? NULL : pem->p + pem->len;
	const uint8_t *from =
	    end == NULL ? NULL : memmem(pem->p, pem->len, PEM_BEGIN, n);
	const uint8_t *to;

	if (from == NULL)
		return SPAN_EMPTY;
	to = memmem(from + n, (size_t)(end - from) - n, PEM_BEGIN, n);
	if (to == NULL)
		to = end;
	*pem = span_of(to, (size_t)(end - to));
	return span_of(from, (size_t)(to - from));
}

/* What cannot be read here counts as another CA's root. */
static unsigned flaws_of(
    const struct config *c, const struct ca_view *v, struct span pem)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	bool has_next = b != NULL && b->certs_n > 0 && b->of == CA_BUNDLE_NEXT;
	struct span block = next_block(&pem);
	struct tally t = {.without_crl = block.len == 0};
	unsigned flaws = 0;

	for (; block.len > 0; block = next_block(&pem)) {
		struct buf der = {0};

		if (pki_pem_first(block, "CERTIFICATE", &der, NULL) == E_OK)
			count(&t, c, v, buf_span(&der));
		else
			t.without_crl = true;
		buf_free(&der);
	}
	if (!t.current && !t.next && !t.last)
		flaws = KUBE_NOT_OURS;
	else if (!t.current || (has_next && !t.next))
		flaws = KUBE_OUTDATED;
	return t.without_crl ? flaws | KUBE_NO_CRL : flaws;
}

unsigned mesh_roots_judge(void *ctx, struct span roots)
{
	struct node *n = ctx;
	struct ca_view *v = node_view(n);
	unsigned flaws = v == NULL ? KUBE_NOT_OURS | KUBE_NO_CRL
				   : flaws_of(&n->datadir.config, v, roots);

	ca_view_unref(v);
	return flaws;
}
