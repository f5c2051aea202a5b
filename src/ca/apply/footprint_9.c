/* footprint_9.c -- What each command writes at level 9.
 *
 * A command carries whole objects, so it would undo a later change of one that
 * it writes.  Only that voids it: apply checks its own rules whenever a command
 * runs, and `quorate submit` runs those of the command line again.  A kind that
 * is not listed concerns everything. */
#include "ca/apply/footprint.h"

static void of_cluster(struct footprint *f, const struct ca_cluster *c)
{
	if (c->keys_node == 0)
		writes(f, named(CLUSTER, c->name));
	writes(f, named(TOKEN_KEYS, c->name));
}

/* Any node may have made the key of a shared issuer that waits for approval. */
static void end_shared_keys(struct footprint *f)
{
	ends(f, numbered(ISSUERS, CA_NODE_SHARED));
}

/* The token keys that a removed node registered end with it (ca_keys_hold).  A
 * compromised node must not void its removal by registering more. */
static void of_node(
    struct footprint *f, const struct ca_view *v, const struct ca_node *n)
{
	const struct ca_node *had = ca_view_node(v, n->id);

	writes(f, numbered(NODE, n->id));
	if (!n->removed) {
		writes(f, numbered(ADDRESS, n->id));
		return;
	}
	ends(f, numbered(ADDRESS, n->id));
	end_shared_keys(f);
	if (had != NULL)
		ends(f, named(TOKEN_KEYS, had->cluster));
}

/* A newer issuer of the same node would escape the command.  One without a
 * node, such as istiod's, stands for all. */
static void of_ended_issuer(
    struct footprint *f, const struct ca_view *v, const uint8_t *key_id)
{
	const struct ca_issuer *is = ca_view_issuer(v, key_id);

	writes(f, numbered(ISSUERS, is != NULL ? is->node : 0));
	end_shared_keys(f);
}

void footprint_at_9(
    struct footprint *f, const struct ca_view *v, const struct ca_admin *c)
{
	const struct ca_bundle *b = &c->u.set_trust_bundle;

	switch (c->kind) {
	case CA_ADMIN_SET_PROFILE:
		writes(f, named(PROFILE, c->u.set_profile.name));
		break;
	case CA_ADMIN_SET_CLUSTER: of_cluster(f, &c->u.set_cluster); break;
	case CA_ADMIN_SET_POLICY: writes(f, all(POLICY)); break;
	case CA_ADMIN_SET_OPERATOR:
		writes(f, named(OPERATOR, c->u.set_operator.name));
		writes(f, named(OPERATOR, c->u.set_operator.spki));
		break;
	case CA_ADMIN_SET_NODE: of_node(f, v, &c->u.set_node); break;
	case CA_ADMIN_SET_ADDRESS:
		writes(f, numbered(ADDRESS, c->u.set_address.node));
		break;
	case CA_ADMIN_ADD_ISSUER:
		writes(f, numbered(ISSUERS, c->u.add_issuer.node));
		break;
	case CA_ADMIN_SET_CUSTODY:
		writes(f, numbered(ISSUERS, CA_NODE_SHARED));
		break;
	case CA_ADMIN_RETIRE_ISSUER:
		of_ended_issuer(f, v, c->u.retire_issuer);
		break;
	case CA_ADMIN_REVOKE_ISSUER:
		of_ended_issuer(f, v, c->u.revoke_issuer.issuer);
		writes(f, all(ROOT_CRL));
		break;
	case CA_ADMIN_DELEGATE:
		writes(f, named(ISSUERS, c->u.delegate.cluster));
		break;
	case CA_ADMIN_SET_ROOT_CRL: writes(f, all(ROOT_CRL)); break;
	case CA_ADMIN_SET_UPSTREAM: writes(f, all(ROOT)); break;
	case CA_ADMIN_SET_ROOT:
		writes(f, all(ROOT));
		writes(f, all(ROOT_CRL));
		break;
	case CA_ADMIN_SET_TRUST_BUNDLE:
		writes(f, span_eq(b->trust_domain, v->trust_domain)
			      ? all(ROOT)
			      : named(FOREIGN, b->trust_domain));
		break;
	default: writes(f, all(EVERYTHING));
	}
}
