#include "ca/state/upstream_crl.h"

#include <stdio.h>
#include <string.h>

static bool same_id(const uint8_t a[SHA256_LEN], const uint8_t b[SHA256_LEN])
{
	return memcmp(a, b, SHA256_LEN) == 0;
}

/* ---- The CRL of each certificate ---- */

/* The newest that covers it.  A row under the CA's own id may be a partition
 * from level 7, and counts without facts if nothing covers the certificate. */
static void find_crl(
    const struct ca_view *v, const struct ca_crypto *c, struct ca_crl_link *l)
{
	for (size_t i = 0; i < v->upstream_crls_n; i++) {
		const struct ca_upstream_crl *row = &v->upstream_crls[i];
		struct ca_crl_facts f;
		uint8_t id[SHA256_LEN];

		if (!c->upstream_crl_facts(row->der, l->ca_cert, l->cert, &f))
			f = (struct ca_crl_facts){0};
		ca_crl_id(id, l->id, &f, v->level);
		if ((!same_id(row->id, l->id) && !same_id(row->id, id)) ||
		    (l->row != NULL &&
			ca_crl_replaces(&f, &l->facts, NULL) != E_OK))
			continue;
		l->row = row;
		l->crl = row->der;
		l->facts = f;
	}
}

static void add_links(struct ca_view *v, const struct ca_crypto *c,
    const struct ca_upstream *u, const struct ca_superseded *superseded)
{
	const struct ca_upstream *present =
	    superseded != NULL ? ca_view_upstream_like(v, u) : u;

	for (size_t i = 0; present != NULL && i + 1 < u->certs_n; i++) {
		struct ca_crl_link *l = &v->links[v->links_n++];

		*l = (struct ca_crl_link){.chain = u,
		    .superseded = superseded,
		    .current = u == &v->upstream,
		    .anchors =
			ca_upstream_anchors(u) || ca_upstream_anchors(present),
		    .depth = i,
		    .cert = u->certs[i],
		    .ca_cert = u->certs[i + 1],
		    .url = u->urls[i]};
		memcpy(l->id, u->ids[i + 1], SHA256_LEN);
		find_crl(v, c, l);
		for (const struct ca_crl_link *o = v->links; o < l; o++)
			l->repeats |= same_id(o->id, l->id) && o->row == l->row;
	}
}

void ca_view_link_crls(struct ca_view *v, const struct ca_crypto *c)
{
	const struct ca_upstream *all[2];
	size_t n = ca_view_upstreams(v, all);

	v->links_n = 0;
	for (size_t k = 0; k < n; k++)
		add_links(v, c, all[k], NULL);
	for (size_t k = v->superseded_n; k-- > 0;)
		add_links(v, c, &v->superseded[k].chain, &v->superseded[k]);
}

/* ---- A new CRL ---- */

/* Does a mesh check its peers against that CA's CRL? */
static bool envoy_reads(const struct ca_view *v, const uint8_t id[SHA256_LEN])
{
	for (size_t i = 0; i < v->links_n; i++)
		if (v->links[i].anchors && v->links[i].superseded == NULL &&
		    same_id(v->links[i].id, id))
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

enum code ca_crl_lifts_none(const struct ca_view *v, const struct ca_crypto *c,
    struct span der, const uint8_t ca[SHA256_LEN], struct err *e)
{
	struct ca_crl_facts f;
	enum code rc = E_OK;

	for (const struct ca_crl_link *l = v->links;
	     rc == E_OK && l < v->links + v->links_n; l++)
		if (same_id(l->id, ca) && l->facts.revoked &&
		    c->upstream_crl_facts(der, l->ca_cert, l->cert, &f) &&
		    !f.revoked && f.this_s > l->facts.this_s)
			rc = ca_crl_replaces(&f, &l->facts, e);
	return rc;
}

/* Level 8.  A complete CRL may be older than the first certificate's partition,
 * and still be the newest for another certificate. */
static enum code judge_for_any(const struct ca_view *v,
    const struct ca_crypto *c, struct span der, struct ca_crl_verdict *got,
    struct err *e)
{
	struct ca_crl_verdict next = *got;
	enum code rc = judge_against(v, der, got, e);

	while (rc == E_CONFLICT && ++next.link < v->links + v->links_n) {
		const struct ca_crl_link *l = next.link;

		if (l->repeats || !same_id(l->id, got->link->id) ||
		    !c->upstream_crl_facts(
			der, l->ca_cert, l->cert, &next.facts))
			continue;
		*got = next;
		rc = judge_against(v, der, got, e);
	}
	return rc == E_OK ? ca_crl_lifts_none(v, c, der, got->link->id, e) : rc;
}

enum code ca_crl_judge(const struct ca_view *v, const struct ca_crypto *c,
    struct span der, struct ca_crl_verdict *out, struct err *e)
{
	bool partitions = v->level >= CA_LEVEL_1_2;
	enum code rc = err_set(e, E_NOTFOUND, "%s",
	    v->links_n == 0 ? "this trust domain is not under a corporate CA"
			    : "the CRL was not issued by a corporate CA above "
			      "this trust domain");

	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = out->link = &v->links[i];
		struct err why = {0};

		if (!partitions && (l->repeats || rc != E_NOTFOUND))
			continue;
		if (c->upstream_crl(
			der, l->ca_cert, l->cert, &out->facts, &why))
			return partitions ? judge_for_any(v, c, der, out, e)
					  : judge_against(v, der, out, e);
		if (rc == E_NOTFOUND &&
		    (why.code != E_NOTFOUND || out->facts.same_name))
			rc = err_set(e, why.code, "%s", why.text);
	}
	return rc;
}

struct ca_upstream_crl ca_crl_row(
    const struct ca_view *v, const struct ca_crl_verdict *got, struct span der)
{
	struct ca_upstream_crl row = {0};

	if (got->link->row != NULL)
		row = *got->link->row;
	ca_crl_id(row.id, got->link->id, &got->facts, v->level);
	row.der = der;
	return row;
}

/* ---- Revocation ---- */

bool ca_issuer_cut_off(
    const struct ca_view *v, const struct ca_issuer *is, char *why, size_t size)
{
	for (size_t i = 0; i < v->links_n; i++) {
		const struct ca_crl_link *l = &v->links[i];

		if (!l->facts.revoked || !l->anchors || l->superseded != NULL ||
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
