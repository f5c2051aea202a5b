#include "ca/state/upstream_crl.h"

#include <stdio.h>
#include <string.h>

static void add_link(struct ca_view *v, const struct ca_crypto *c,
    const struct ca_upstream *u, size_t i)
{
	struct ca_crl_link *l = &v->links[v->links_n++];

	*l = (struct ca_crl_link){.current = u == &v->upstream,
	    .anchors = ca_upstream_anchors(u),
	    .depth = i,
	    .cert = u->certs[i],
	    .ca_cert = u->certs[i + 1],
	    .url = u->urls[i],
	    .crl = ca_view_upstream_crl(v, u, i)};
	memcpy(l->id, u->ids[i + 1], SHA256_LEN);
	for (const struct ca_crl_link *o = v->links; o < l; o++)
		l->repeats |= memcmp(o->id, l->id, SHA256_LEN) == 0;
	if (!c->upstream_crl_facts(l->crl, l->ca_cert, l->cert, &l->facts))
		l->facts = (struct ca_crl_facts){0};
}

void ca_view_link_crls(struct ca_view *v, const struct ca_crypto *c)
{
	const struct ca_upstream *all[2];
	size_t n = ca_view_upstreams(v, all);

	v->links_n = 0;
	for (size_t k = 0; k < n; k++)
		for (size_t i = 0; i + 1 < all[k]->certs_n; i++)
			add_link(v, c, all[k], i);
}

/* Does a mesh check its peers against that CA's CRL? */
static bool envoy_reads(const struct ca_view *v, const uint8_t id[SHA256_LEN])
{
	for (size_t i = 0; i < v->links_n; i++)
		if (v->links[i].anchors &&
		    memcmp(v->links[i].id, id, SHA256_LEN) == 0)
			return true;
	return false;
}

static enum code judge_against(const struct ca_view *v, struct span der,
    const struct ca_crl_verdict *got, struct err *e)
{
	const struct ca_crl_link *l = got->link;
	enum code rc;

	if (span_eq(der, l->crl))
		return err_set(e, E_EXISTS, "it is the current CRL already");
	rc = ca_crl_replaces(&got->facts, &l->facts, e);
	return rc == E_OK && envoy_reads(v, l->id)
		   ? ca_crl_suits_envoy(&got->facts, e)
		   : rc;
}

enum code ca_crl_judge(const struct ca_view *v, const struct ca_crypto *c,
    struct span der, struct ca_crl_verdict *out, struct err *e)
{
	if (v->links_n == 0)
		return err_set(e, E_NOTFOUND,
		    "this trust domain is not under a corporate CA");
	err_set(e, E_NOTFOUND,
	    "the CRL was not issued by a corporate CA above this trust domain");
	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = out->link = &v->links[i];
		struct err why = {0};

		if (l->repeats)
			continue;
		if (c->upstream_crl(
			der, l->ca_cert, l->cert, &out->facts, &why))
			return judge_against(v, der, out, e);
		if (why.code != E_NOTFOUND)
			return err_set(e, why.code, "%s", why.text);
		if (out->facts.same_name)
			err_set(e, E_NOTFOUND, "%s", why.text);
	}
	return E_NOTFOUND;
}

bool ca_issuer_cut_off(
    const struct ca_view *v, const struct ca_issuer *is, char *why, size_t size)
{
	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];

		if (!l->facts.revoked || !l->anchors ||
		    l->current == is->under_last)
			continue;
		snprintf(why, size,
		    "the corporate CA has revoked %s (%s), so nothing is "
		    "issued: see quorate status and "
		    "docs/runbooks/corporate-ca.md",
		    l->depth == 0 && !l->facts.root_revoked
			? "this trust domain's CA certificate"
			: "a CA above this trust domain",
		    ca_crl_reason_name(l->facts.reason));
		return true;
	}
	return false;
}
