#include "node/core/node.h"
#include "node/raft/deliver.h"

#include "base/clock.h"

/* All that is given out here is of this node's issuer: its certificate is read
 * once, not for each leaf. */
static enum code read_issuer(struct node *n, struct span cert, struct err *e)
{
	struct proposals *all = &n->proposals;
	enum code rc;

	if (span_eq(buf_span(&all->issuer_cert), cert))
		return E_OK;
	buf_clear(&all->issuer_cert);
	buf_add_span(&all->issuer_cert, cert);
	rc = buf_check(&all->issuer_cert, e);
	if (rc == E_OK)
		rc = pki_issuer_from_cert(
		    buf_span(&all->issuer_cert), &all->issuer, e);
	if (rc != E_OK)
		buf_clear(&all->issuer_cert);
	return rc;
}

enum code deliver(
    struct node *n, struct proposal *p, const struct ca_issue *i, struct err *e)
{
	const struct ca_issuer *is = ca_view_issuer(n->view, i->issuer);
	struct buf der = {0};
	enum code rc;

	if (is == NULL)
		return err_set(e, E_INTERNAL,
		    "the issuer is missing from this node's state");
	rc = read_issuer(n, is->cert, e);
	if (rc == E_OK)
		rc = pki_leaf_der(&der, i, &n->proposals.issuer, e);
	if (rc == E_OK) {
		struct front_issued r = {.code = E_OK,
		    .why = "",
		    .cert = buf_span(&der),
		    .issuer_cert = is->cert,
		    .above = i->profile == CA_PROFILE_NODE
				 ? pki_chain_above_node(n->view, is->cert)
			     : i->uri.len > 0
				 ? pki_chain_above_workload(held_crls_newest(n),
				       is->cert, clock_unix_ms())
				 : pki_chain_above(n->view, is->cert),
		    .root_bundle = buf_span(&n->root_bundle)};

		n->proposals.issued++;
		failures_succeed(&n->failures);
		p->issued(p->arg, &r);
	}
	buf_free(&der);
	return rc;
}
