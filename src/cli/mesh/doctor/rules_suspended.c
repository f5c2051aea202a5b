/* Rules for suspended issuers: proxies must have their void CRLs, and no
 * others. */
#include "cli/kube/mesh.h"
#include "cli/mesh/doctor/rules_parts.h"

#include <string.h>

/* From this version on, its verifier may pass over a void CRL. */
#define ZTUNNEL_UNTESTED MESH_VERSION(1, 32, 0)

static size_t suspensions(const struct exam *x)
{
	return x->f->status != NULL ? x->f->status->suspended_n : 0;
}

/* A suspended cluster accepts its own issuers. */
static bool applies_here(
    const struct exam *x, const struct suspension_status *row)
{
	if (!x->f->has_chart ||
	    strcmp(row->cluster, x->f->node.config.cluster) != 0)
		return true;
	for (size_t i = 0; i < x->f->view->nodes_n; i++) {
		const struct ca_node *n = &x->f->view->nodes[i];

		if (!n->removed &&
		    span_eq_str(n->cluster, x->f->node.config.cluster) &&
		    node_status_suspension(x->f->status, n->id) != NULL)
			return false;
	}
	return true;
}

static bool lacks_void(
    const struct suspension_status *row, const json_t *voided)
{
	for (size_t i = 0; i < row->issuers_n; i++)
		if (json_object_get(
			voided, node_status_suspended_issuer(row, i)) == NULL)
			return true;
	return false;
}

static void compare(struct exam *x, struct subject *s, json_t *voided)
{
	static const char fix[] =
	    "The node cannot write it, or another program "
	    "overwrites it. `quorate status` gives the "
	    "reason.";
	static const struct check accepts = {
	    "suspension", SEVERITY_PROBLEM, ENFORCED_PARTLY, false, fix};
	static const struct check refuses = {
	    "suspension", SEVERITY_PROBLEM, ENFORCED_YES, false, fix};
	const char *key_id;
	json_t *crl;

	for (size_t i = 0; i < suspensions(x); i++) {
		const struct suspension_status *row =
		    &x->f->status->suspended[i];

		if (applies_here(x, row) && lacks_void(row, voided))
			findings_find(x->r, s, &accepts,
			    "The ConfigMap " CRL_MAP " lets proxies accept the "
			    "suspended issuers of cluster %s.",
			    row->cluster);
	}
	json_object_foreach(voided, key_id, crl)
	{
		if (node_status_suspension_of(x->f->status, key_id) == NULL)
			findings_find(x->r, s, &refuses,
			    "The ConfigMap " CRL_MAP " has a void CRL of an "
			    "issuer that is not suspended, so proxies refuse "
			    "its certificates.");
	}
}

void suspended_check_crls(struct exam *x, struct subject *s)
{
	struct span text = map_copy_in(x->f->crl_maps, s->ns).pem;

	if (x->f->view == NULL || text.len == 0)
		return;
	if (text.p != x->last_voided.text) {
		json_decref(x->last_voided.issuers);
		x->last_voided.text = text.p;
		x->last_voided.issuers = pem_void_issuers(text);
	}
	x->r->failed |= x->last_voided.issuers == NULL;
	compare(x, s, x->last_voided.issuers);
}

void suspended_check_ztunnel(struct exam *x, struct proxy *p)
{
	static const struct check untested = {"suspension-untested",
	    SEVERITY_UNKNOWN, ENFORCED_UNKNOWN, false,
	    "Call a workload of the suspended cluster, and check that ztunnel "
	    "refuses it. Or revoke those issuers."};

	if (p->version >= ZTUNNEL_UNTESTED && suspensions(x) > 0)
		findings_find(x->r, &p->s, &untested,
		    "It is not known whether a ztunnel after 1.31 refuses a "
		    "suspended issuer.");
}
