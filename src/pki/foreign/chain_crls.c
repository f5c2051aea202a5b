/* chain_crls.c -- Finds the CRLs of a corporate chain among those that were
 * given.  The CRL of certs[i] covers certs[i - 1]. */
#include "pki/foreign/chain_parts.h"

#include "pki/foreign/upstream_crl.h"

static enum code newest_crl(struct chain_candidate *c, size_t i,
    struct ca_crl_facts *newest, struct err *e)
{
	struct err unusable = {0};

	c->crls[i] = SPAN_EMPTY;
	for (size_t k = 0; k < c->offer->crls_n; k++) {
		struct ca_crl_facts f;
		struct err why = {0};
		enum code rc = pki_upstream_crl_read(c->offer->crls[k],
		    c->certs[i]->der, c->certs[i - 1]->der, &f, &why);

		if (rc == E_OK &&
		    (c->crls[i].len == 0 ||
			ca_crl_replaces(&f, newest, &why) == E_OK)) {
			c->crls[i] = c->offer->crls[k];
			*newest = f;
		} else if (rc != E_OK && rc != E_NOTFOUND) {
			unusable = why;
		}
	}
	if (c->crls[i].len > 0)
		return E_OK;
	if (unusable.code != E_OK)
		return err_set(e, E_INVAL, "the CRL of \"%s\": %s",
		    c->certs[i]->name, unusable.text);
	return err_set(e, E_INVAL,
	    "the CRL of \"%s\" is missing, and Envoy needs one from every CA "
	    "in a chain; ask for its current CRL, and add it with --crl FILE",
	    c->certs[i]->name);
}

static enum code check_crl(struct chain_candidate *c, size_t i, struct err *e)
{
	struct ca_crl_facts f = {0};
	struct err why = {0};
	enum code rc = newest_crl(c, i, &f, e);

	if (rc != E_OK)
		return rc;
	if (f.revoked)
		return err_set(e, E_INVAL,
		    "the certificate of \"%s\" is revoked by \"%s\"; ask why, "
		    "and for a new certificate",
		    c->certs[f.root_revoked ? i : i - 1]->name,
		    c->certs[i]->name);
	rc = ca_crl_in_force(&f, c->offer->now_s, &why);
	if (rc == E_OK && c->offer->anchored)
		rc = ca_crl_suits_envoy(&f, &why);
	return rc == E_OK ? rc
			  : err_set(e, E_INVAL, "the CRL of \"%s\": %s",
				c->certs[i]->name, why.text);
}

enum code chain_crls_check(struct chain_candidate *c, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 1; rc == E_OK && i < c->n; i++)
		rc = check_crl(c, i, e);
	return rc;
}
