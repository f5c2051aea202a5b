#include "pki/trust_check.h"

#include <stdio.h>
#include <string.h>

#include "base/shown.h"
#include "pki/chain.h"
#include "pki/foreign/upstream.h"
#include "pki/foreign/upstream_crl.h"
#include "pki/foreign/verifiers.h"
#include "pki/mesh_crls.h"

#define WAY_CRL                                                                \
	"give that CA's current CRL with --crl, or to quorate crl upload"
#define WAY_LEVEL                                                              \
	"run quorate upgrade finalize first, so that nodes keep a CRL for "    \
	"each CA key and partition"
#define WAY_WAIT                                                               \
	"wait for the policy's ttl-max and issuer-settle after the last "      \
	"change"
#define WAY_OWN "use --anchor own for as long as both keys are in use"
#define WAY_SUBJECT "give each CA a subject of its own"
#define WAY_CHAIN "ask the corporate CA to correct that, or use --anchor own"

struct check {
	const struct ca_view *v;
	struct path_store *store;
	uint64_t now_s;
	struct trust_findings *out;
	struct span anchors[PKI_ANCHORS_MAX];
	size_t anchors_n;
	bool is_change, istio;
};

static const struct trust_finding *finding_for(
    const struct trust_findings *all, const uint8_t ca[SHA256_LEN])
{
	for (size_t i = 0; i < all->n; i++)
		if (memcmp(all->list[i].ca, ca, SHA256_LEN) == 0)
			return &all->list[i];
	return NULL;
}

static const char *way_out_of(
    const struct ca_view *v, const struct path_verdict *got)
{
	switch (got->fault) {
	case PATH_ZTUNNEL: return got->above ? WAY_OWN : WAY_SUBJECT;
	case PATH_NO_CRL: return v->level < CA_LEVEL_1_2 ? WAY_LEVEL : WAY_CRL;
	case PATH_ENDED: return WAY_CRL;
	case PATH_NO_ANCHOR: return WAY_WAIT;
	default: return WAY_CHAIN;
	}
}

/* what: the kind of CA that p->certs[0] is.  way_out: NULL for the usual one.
 * False: the path fails. */
static bool try_path(struct check *c, const struct path *p, const char *what,
    const char *way_out)
{
	struct trust_finding f = {0};
	struct path_verdict got;
	struct pki_summary ca;

	sha256_of(f.ca, p->certs[0]);
	if (finding_for(c->out, f.ca) != NULL)
		return false;
	path_check(c->store, p, &got);
	if (got.fault == PATH_OK ||
	    (!c->istio &&
		(got.fault == PATH_NO_CRL || got.fault == PATH_ZTUNNEL)))
		return true;
	pki_cert_summary(p->certs[0], &ca);
	f.fault = got.fault;
	f.way_out = way_out != NULL ? way_out : way_out_of(c->v, &got);
	snprintf(f.text, sizeof(f.text),
	    "%s certificates under %s \"%.32s\": %.100s", got.who, what,
	    ca.name, got.why);
	if (c->out->n < TRUST_FINDINGS_MAX)
		c->out->list[c->out->n++] = f;
	return false;
}

/* ---- Roots ---- */

/* Where the verifiers differ from OpenSSL. */
static bool try_verifiers(struct check *c, const struct ca_upstream *u)
{
	struct trust_finding f = {.way_out = WAY_CHAIN};
	struct span crls[CA_UPSTREAM_MAX] = {0};
	struct verifiers_verdict said;
	size_t who = 0;

	if (!c->istio)
		return true;
	for (size_t i = 0; i + 1 < u->certs_n; i++)
		crls[i] = ca_view_upstream_crl(c->v, u, i);
	verifiers_judge(&(struct verifiers_chain){u->certs, u->certs_n, crls,
			    true, c->v->trust_domain},
	    &said);
	while (who < VERIFIERS && said.rejects[who].code == E_OK)
		who++;
	if (who == VERIFIERS)
		return true;
	sha256_of(f.ca, u->certs[0]);
	f.fault = who == VERIFIER_ZTUNNEL ? PATH_ZTUNNEL : PATH_INVALID;
	err_drop_tail(&said.rejects[who]); /* the finding has its own remedy */
	text_fit(f.text, sizeof(f.text), "%s", said.rejects[who].text);
	if (c->out->n < TRUST_FINDINGS_MAX)
		c->out->list[c->out->n++] = f;
	return who == VERIFIER_ZTUNNEL;
}

/* Under the root's present anchor, and under a corporate anchor that it has
 * just left: proxies take new roots only when they renew. */
static bool try_chain(
    struct check *c, const struct ca_upstream *u, const char *what)
{
	const struct ca_upstream *present = ca_view_upstream_like(c->v, u);
	struct path p = {u->certs, u->certs_n - 1, c->anchors, c->anchors_n};
	bool ok = true;

	if (present == NULL || u->not_after_s < c->now_s)
		return false;
	if (ca_upstream_anchors(present))
		return try_path(c, &p, what, NULL) && try_verifiers(c, u);
	for (size_t i = 0; i < c->v->superseded_n; i++) {
		const struct ca_superseded *s = &c->v->superseded[i];

		if (!ca_upstream_anchors(&s->chain) ||
		    !ca_upstream_same_root(&s->chain, u) ||
		    c->now_s >= ca_superseded_renewed_s(c->v, s))
			continue;
		p.anchors = &s->chain.certs[s->chain.certs_n - 1];
		p.anchors_n = 1;
		ok = try_path(c, &p, what, WAY_WAIT) && try_verifiers(c, u) &&
		     ok;
	}
	return ok;
}

/* Those of `had`, which may be an earlier view than the one that is checked. */
static void try_superseded(struct check *c, const struct ca_view *had)
{
	for (size_t i = 0; i < had->superseded_n; i++)
		if (c->now_s < ca_superseded_until_s(c->v, &had->superseded[i]))
			(void)try_chain(c, &had->superseded[i].chain,
			    "the earlier chain of");
}

static void try_issuers(struct check *c, struct span root)
{
	for (size_t i = 0; i < c->v->issuers_n; i++) {
		const struct ca_issuer *is = &c->v->issuers[i];
		struct span certs[1 + PKI_CHAIN_MAX] = {is->cert};
		struct pki_chain above;

		if (is->state == CA_ISSUER_REVOKED ||
		    is->not_before_s > c->now_s || is->not_after_s < c->now_s ||
		    ca_is_shared(is) || !pki_names_issuer(is->cert, root))
			continue;
		above = pki_chain_above(c->v, is->cert);
		memcpy(certs + 1, above.certs, above.n * sizeof(certs[0]));
		(void)try_path(c,
		    &(struct path){
			certs, 1 + above.n, c->anchors, c->anchors_n},
		    "the issuer", NULL);
	}
}

/* A change does not say again for each issuer what fails for the root. */
static void try_root(struct check *c, struct span root,
    const struct ca_upstream *u, const char *what)
{
	bool ok = u->certs_n > 0 && try_chain(c, u, what);

	if (!ca_upstream_anchors(u))
		ok = try_path(c, &(struct path){&root, 1, NULL, 0}, what, NULL);
	if (ok || !c->is_change)
		try_issuers(c, root);
}

static void try_bundle(struct check *c, const struct ca_bundle *b)
{
	size_t first = c->out->n;

	for (size_t i = 0; b != NULL && i < b->certs_n; i++)
		if (b->of == CA_BUNDLE_OTHERS)
			(void)try_path(c,
			    &(struct path){&b->certs[i], 1, NULL, 0},
			    "the imported CA", NULL);
		else
			try_root(c, b->certs[i], &b->upstream,
			    b->of == CA_BUNDLE_NEXT ? "the next root"
						    : "the previous root");
	for (size_t i = first; b != NULL && i < c->out->n; i++)
		c->out->list[i].unused = b->of == CA_BUNDLE_NEXT;
}

/* ---- A view ---- */

/* In the order of published_crls.  Issuers' own CRLs are left out: their names
 * are unique, and an issuer signs nothing before its CRL is published. */
static struct path_store *store_of(const struct ca_view *v, uint64_t now_s)
{
	const struct ca_bundle *b = ca_view_bundle(v, v->trust_domain);
	struct span crls[PATH_CRLS_MAX] = {v->root_crl};
	size_t n = 1;

	for (size_t i = 0; b != NULL && i < b->crls_n; i++)
		crls[n++] = b->crls[i];
	n += pki_corporate_crls(v, now_s, CA_FOR_MESH, crls + n);
	return path_store_new(crls, n, now_s);
}

/* before: NULL, or a view whose chains are in use whether v knows them or not.
 */
static enum code check_view(const struct ca_view *v,
    const struct ca_view *before, uint64_t now_s, bool istio,
    struct trust_findings *out, struct err *e)
{
	struct check c = {.v = v,
	    .store = store_of(v, now_s),
	    .now_s = now_s,
	    .out = out,
	    .istio = istio};

	out->n = 0;
	if (c.store == NULL)
		return err_nomem(e);
	c.is_change = before != NULL;
	c.anchors_n = pki_anchors(v, c.anchors);
	try_root(&c, v->root_cert, &v->upstream, "the root");
	try_bundle(&c, ca_view_bundle(v, v->trust_domain));
	try_superseded(&c, before != NULL ? before : v);
	if (before != NULL && before->upstream.certs_n > 0)
		(void)try_chain(&c, &before->upstream, "the earlier chain of");
	path_store_free(c.store);
	return E_OK;
}

enum code trust_check_view(const struct ca_view *v, uint64_t now_s, bool istio,
    struct trust_findings *out, struct err *e)
{
	return check_view(v, NULL, now_s, istio, out, e);
}

/* Envoy's verdict comes first, so a chain that only ztunnel rejects can still
 * get worse. */
static bool failed_before(
    const struct trust_findings *had, const struct trust_finding *f)
{
	const struct trust_finding *old = finding_for(had, f->ca);

	return old != NULL && (!old->unused || f->unused) &&
	       (old->fault != PATH_ZTUNNEL || f->fault == PATH_ZTUNNEL);
}

enum code trust_check_change(const struct ca_view *before,
    const struct ca_view *after, uint64_t now_s, bool istio,
    struct trust_findings *out, struct err *e)
{
	struct trust_findings had;
	size_t n = 0;
	enum code rc = check_view(after, before, now_s, istio, out, e);

	if (rc != E_OK || out->n == 0 ||
	    (rc = check_view(before, NULL, now_s, istio, &had, e)) != E_OK)
		return rc;
	for (size_t i = 0; i < out->n; i++)
		if (!failed_before(&had, &out->list[i]))
			out->list[n++] = out->list[i];
	out->n = n;
	return E_OK;
}
