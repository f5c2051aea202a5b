/* chain_crls.c -- Finds the CRLs of a corporate chain among those that were
 * given.  The CRL of certs[i] covers certs[i - 1]. */
#include "pki/foreign/chain_parts.h"

#include "pki/foreign/upstream_crl.h"

struct given {
	struct span crl;           /* the newest complete one */
	struct ca_crl_facts facts; /* its own */
	struct ca_crl_facts delta; /* the newest that lists the certificate */
	struct err unusable;       /* why another of that CA is of no use */
};

static void sort_out(const struct chain_candidate *c, size_t i, struct given *g)
{
	for (size_t k = 0; k < c->offer->crls_n; k++) {
		struct ca_crl_facts f;
		struct err why = {0};
		enum code rc = pki_upstream_crl_inspect(c->offer->crls[k],
		    c->certs[i]->der, c->certs[i - 1]->der, &f, &why);

		if (rc == E_OK && f.delta) {
			g->unusable.code = ca_crl_publishable(&f, &g->unusable);
			if (ca_crl_lists(&f) &&
			    ca_crl_replaces(&f, &g->delta, NULL) == E_OK)
				g->delta = f;
		} else if (rc == E_OK &&
			   ca_crl_replaces(&f, &g->facts, NULL) == E_OK) {
			g->crl = c->offer->crls[k];
			g->facts = f;
		} else if (rc != E_OK && rc != E_NOTFOUND) {
			g->unusable = why;
		}
	}
}

static enum code check_not_revoked(const struct chain_candidate *c, size_t i,
    const struct given *g, struct err *e)
{
	bool outdated = ca_crl_replaces(&g->facts, &g->delta, NULL) == E_OK;
	const struct ca_crl_facts *f =
	    g->facts.revoked || outdated ? &g->facts : &g->delta;

	if (!f->revoked)
		return E_OK;
	return err_set(e, E_INVAL,
	    "the certificate of \"%s\" is revoked by \"%s\"%s; ask why, and "
	    "for a new certificate",
	    c->certs[f->root_revoked ? i : i - 1]->name, c->certs[i]->name,
	    f->delta ? ", in its delta CRL" : "");
}

static enum code check_usable(const struct chain_offer *offer,
    const struct ca_crl_facts *f, struct err *why)
{
	enum code rc = ca_crl_publishable(f, why);

	if (rc != E_OK && !f->delta) {
		err_drop_tail(why);
		err_append(
		    why, 0, ", or use %s", chain_advice_of(offer)->own_anchor);
	}
	if (rc == E_OK)
		rc = ca_crl_in_force(f, offer->now_s, why);
	return rc == E_OK && offer->anchored ? ca_crl_suits_envoy(f, why) : rc;
}

static enum code check_crl(struct chain_candidate *c, size_t i, struct err *e)
{
	struct given g = {0};
	enum code rc;

	sort_out(c, i, &g);
	c->crls[i] = SPAN_EMPTY;
	if ((rc = check_not_revoked(c, i, &g, e)) != E_OK)
		return rc;
	if (g.crl.len > 0 &&
	    check_usable(c->offer, &g.facts, &g.unusable) == E_OK)
		c->crls[i] = g.crl;
	if (c->crls[i].len > 0 ||
	    (c->offer->crls_optional && !c->offer->anchored))
		return E_OK;
	if (g.unusable.code != E_OK)
		return err_set(e, E_INVAL, "the CRL of \"%s\": %s",
		    c->certs[i]->name, g.unusable.text);
	(void)err_set(e, E_INVAL,
	    "the CRL of \"%s\" is missing, and %s; ask for its current CRL, "
	    "and %s",
	    c->certs[i]->name,
	    c->offer->anchored
		? "Envoy needs one from every CA in a chain"
		: "it is optional only after quorate upgrade finalize",
	    chain_advice_of(c->offer)->add_crl);
	if (c->offer->crls_optional)
		err_append(e, 0, ". With %s none is needed",
		    chain_advice_of(c->offer)->own_anchor);
	return E_INVAL;
}

enum code chain_crls_check(struct chain_candidate *c, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 1; rc == E_OK && i < c->n; i++)
		rc = check_crl(c, i, e);
	return rc;
}
