/* footprint_8.c -- What each command writes at level 8, and what its signers
 * relied on.  Frozen: every node must judge a log of that level alike.
 *
 * A command carries whole objects, so it would undo a later change of one that
 * it writes.  Apply checks its own rules again whenever a command runs.  What a
 * command reads here is therefore what only the command line checked, or built
 * the command from.  A kind that is not listed concerns everything. */
#include "ca/apply/footprint.h"

#include "ca/internal.h"

static void reads_all_but(struct footprint *f, enum topic topic, uint64_t id)
{
	reads(f, numbered(topic, id));
	f->read[f->read_n - 1].but = true;
}

static void of_profile(struct footprint *f, const struct ca_profile *p)
{
	writes(f, named(PROFILE, p->name));
	reads(f, all(ROOT)); /* the corporate chain's name constraints */
	for (size_t i = 0; i < p->clusters_n; i++)
		reads(f, named(CLUSTER, p->clusters[i]));
}

static void of_cluster(struct footprint *f, const struct ca_cluster *c)
{
	if (c->keys_node == 0)
		writes(f, named(CLUSTER, c->name));
	writes(f, named(TOKEN_KEYS, c->name));
}

static void of_policy(
    struct footprint *f, const struct ca_policy *now, const struct ca_policy *p)
{
	writes(f, all(POLICY));
	if (p->admin_signatures != now->admin_signatures ||
	    p->node_signatures != now->node_signatures ||
	    p->cluster_signatures != now->cluster_signatures ||
	    p->revoke_signatures != now->revoke_signatures)
		reads(f, all(OPERATOR));
}

static void of_operator(struct footprint *f, const struct ca_operator *o)
{
	writes(f, named(OPERATOR, o->name));
	writes(f, named(OPERATOR, o->spki));
}

/* The command line asks who would still vote and issue.  The token keys that
 * the node registered end with it (ca_keys_hold).  A removal must not read
 * them, or a compromised node could void it by registering more. */
static void of_removal(
    struct footprint *f, const struct ca_view *v, uint64_t id)
{
	const struct ca_node *n = ca_view_node(v, id);

	ends(f, numbered(NODE, id));
	ends(f, numbered(ADDRESS, id));
	ends(f, numbered(ISSUING, id));
	if (n != NULL)
		ends(f, named(TOKEN_KEYS, n->cluster));
	reads(f, all(NODE));
	reads(f, all(VOTERS));
	reads_all_but(f, ISSUING, id);
}

static void of_node(
    struct footprint *f, const struct ca_view *v, const struct ca_node *n)
{
	if (n->removed) {
		of_removal(f, v, n->id);
		return;
	}
	writes(f, numbered(NODE, n->id));
	writes(f, numbered(ADDRESS, n->id));
	reads(f, named(CLUSTER, n->cluster));
	reads(f, all(ROOT));
}

/* The policy has an issuer's extensions.  Any node may have made a shared
 * issuer's key. */
static void of_new_issuer(struct footprint *f, uint64_t node)
{
	writes(f, numbered(ISSUERS, node));
	reads(f, node == CA_NODE_SHARED ? all(NODE) : numbered(NODE, node));
	if (node == CA_NODE_SHARED)
		reads(f, all(ISSUING));
	reads(f, all(ROOT));
	reads(f, all(POLICY));
}

/* A newer issuer of the same node would escape the command.  One without a
 * node, such as istiod's, stands for all. */
static void of_ended_issuer(
    struct footprint *f, const struct ca_view *v, const uint8_t *key_id)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);
	uint64_t node = is != NULL ? is->node : 0;

	writes(f, numbered(ISSUERS, node));
	ends(f, numbered(ISSUING, node));
	reads_all_but(f, ISSUING, node);
	reads(f, all(ROOT));
}

static void of_delegate(struct footprint *f, struct span cluster)
{
	writes(f, named(ISSUERS, cluster));
	reads(f, named(CLUSTER, cluster));
	reads(f, all(ROOT));
	reads(f, all(POLICY));
}

/* A corporate chain is checked against every name in use. */
static void of_roots(struct footprint *f)
{
	static const enum topic read[] = {
	    ROOT_CRL, ISSUERS, NODE, ADDRESS, PROFILE, POLICY};

	writes(f, all(ROOT));
	for (size_t i = 0; i < sizeof(read) / sizeof(*read); i++)
		reads(f, all(read[i]));
}

static void of_bundle(
    struct footprint *f, const struct ca_view *v, const struct ca_bundle *b)
{
	if (span_eq(b->trust_domain, v->trust_domain))
		of_roots(f);
	else
		writes(f, named(FOREIGN, b->trust_domain));
}

void footprint_at_8(
    struct footprint *f, const struct ca_view *v, const struct ca_admin *c)
{
	switch (c->kind) {
	case CA_ADMIN_SET_PROFILE: of_profile(f, &c->u.set_profile); break;
	case CA_ADMIN_SET_CLUSTER: of_cluster(f, &c->u.set_cluster); break;
	case CA_ADMIN_SET_OPERATOR: of_operator(f, &c->u.set_operator); break;
	case CA_ADMIN_SET_NODE: of_node(f, v, &c->u.set_node); break;
	case CA_ADMIN_ADD_ISSUER: of_new_issuer(f, c->u.add_issuer.node); break;
	case CA_ADMIN_SET_CUSTODY: of_new_issuer(f, CA_NODE_SHARED); break;
	case CA_ADMIN_RETIRE_ISSUER:
		of_ended_issuer(f, v, c->u.retire_issuer);
		break;
	case CA_ADMIN_REVOKE_ISSUER:
		of_ended_issuer(f, v, c->u.revoke_issuer.issuer);
		writes(f, all(ROOT_CRL));
		break;
	case CA_ADMIN_DELEGATE: of_delegate(f, c->u.delegate.cluster); break;
	case CA_ADMIN_SET_ROOT:
	case CA_ADMIN_SET_UPSTREAM: of_roots(f); break;
	case CA_ADMIN_SET_POLICY:
		of_policy(f, &v->policy, &c->u.set_policy);
		break;
	case CA_ADMIN_SET_TRUST_BUNDLE:
		of_bundle(f, v, &c->u.set_trust_bundle);
		break;
	case CA_ADMIN_SET_ROOT_CRL:
		writes(f, all(ROOT_CRL));
		reads(f, all(ROOT));
		break;
	case CA_ADMIN_SET_ADDRESS:
		writes(f, numbered(ADDRESS, c->u.set_address.node));
		reads(f, all(ROOT));
		break;
	default: writes(f, all(EVERYTHING));
	}
}
