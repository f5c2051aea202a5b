/* signatures.c -- whose signatures an envelope needs, and how many. */
#include "ca/internal.h"

/* 0: as many as policy itself. */
static uint32_t wanted_for(const struct ca_policy *p, enum ca_admin_kind kind)
{
	switch (kind) {
	case CA_ADMIN_SET_NODE:
	case CA_ADMIN_RESTORE:
	case CA_ADMIN_SET_ADDRESS:
	case CA_ADMIN_ADD_ISSUER:
	case CA_ADMIN_SET_CUSTODY:
	case CA_ADMIN_FORMER_ISSUER:
	case CA_ADMIN_RETIRE_ISSUER:
	case CA_ADMIN_REVOKE_ISSUER:
	case CA_ADMIN_SET_TRUST_BUNDLE:
	case CA_ADMIN_SET_ROOT_CRL:
	case CA_ADMIN_SET_UPSTREAM:
	case CA_ADMIN_LIFT_SUSPENSION:
	case CA_ADMIN_DELEGATE: return p->node_signatures;
	case CA_ADMIN_SET_CLUSTER:
	case CA_ADMIN_CREATE_JOIN_TOKEN:
	case CA_ADMIN_SET_PROFILE:
	case CA_ADMIN_IMPORT:
	case CA_ADMIN_LIFT_BLOCK: return p->cluster_signatures;
	case CA_ADMIN_REVOKE:
	case CA_ADMIN_SUSPEND:
	case CA_ADMIN_SHUN: return p->revoke_signatures;
	case CA_ADMIN_ACKNOWLEDGE: return 1;
	default: return 0;
	}
}

uint32_t ca_signatures_for(
    const struct ca_policy *p, const struct ca_admin *c, size_t n)
{
	uint32_t most = 0;

	for (size_t i = 0; i < n; i++) {
		uint32_t one = wanted_for(p, c[i].kind);

		if (one == 0)
			return p->admin_signatures;
		if (one > most)
			most = one;
	}
	return most;
}

uint32_t ca_roles_for(const struct ca_envelope *env)
{
	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind != CA_ADMIN_REVOKE &&
		    env->commands[i].kind != CA_ADMIN_SUSPEND)
			return CA_ROLE_ADMIN;
	return CA_ROLE_ADMIN | CA_ROLE_REVOKER;
}

/* Is anything in it said to be by a node? */
static bool has_node_order(const struct ca_envelope *env)
{
	for (size_t i = 0; i < env->commands_n; i++)
		if (env->commands[i].kind == CA_ADMIN_SET_CLUSTER &&
		    env->commands[i].u.set_cluster.keys_node != 0)
			return true;
	return false;
}

static bool same_spans(
    const struct span *a, size_t a_n, const struct span *b, size_t b_n)
{
	bool same = a_n == b_n;

	for (size_t i = 0; same && i < a_n; i++)
		same = span_eq(a[i], b[i]);
	return same;
}

static bool same_but_keys(
    const struct ca_cluster *a, const struct ca_cluster *b)
{
	return a->removed == b->removed && a->keys_by_node == b->keys_by_node &&
	       a->token_review == b->token_review &&
	       span_eq(a->issuer, b->issuer) &&
	       span_eq(a->api_address, b->api_address) &&
	       same_spans(a->audiences, a->audiences_n, b->audiences,
		   b->audiences_n) &&
	       same_spans(a->aliases, a->aliases_n, b->aliases, b->aliases_n) &&
	       same_spans(a->namespaces, a->namespaces_n, b->namespaces,
		   b->namespaces_n) &&
	       same_spans(a->vm_namespaces, a->vm_namespaces_n,
		   b->vm_namespaces, b->vm_namespaces_n);
}

static bool verifies(const struct ca *ca, const struct ca_envelope *env,
    size_t i, struct ca_result *out)
{
	const struct ca_signature *s = &env->signatures[i];

	return ca->crypto.verify(
		   ca->crypto.ctx, s->spki, env->signed_bytes, s->sig) ||
	       forbid(out, CA_BAD_SIGNATURE, "signature %zu does not verify",
		   i + 1);
}

/* The one thing that a node orders: with which keys its own cluster signs
 * tokens, where operators leave that to it. */
static bool check_node_order(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct ca_result *out)
{
	const struct ca_cluster *c = &env->commands[0].u.set_cluster;
	const struct ca_cluster *had = ca_view_cluster(v, c->name);
	const struct ca_node *n = ca_view_node(v, c->keys_node);
	const struct ca_signature *s = &env->signatures[0];

	if (env->commands_n != 1 || env->signatures_n != 1 || n == NULL ||
	    n->removed || !span_eq(n->cluster, c->name) ||
	    !span_eq(n->api_spki, s->spki))
		return forbid(out, CA_NOT_OPERATOR,
		    "a node may only update the service-account signing keys "
		    "of its own cluster");
	if (had == NULL || had->removed || !had->keys_by_node ||
	    !same_but_keys(had, c))
		return forbid(out, CA_NOT_ALLOWED,
		    "nodes of cluster \"%.*s\" are not authorized to make this "
		    "change to its registration",
		    (int)c->name.len, (const char *)c->name.p);
	return verifies(ca, env, 0, out);
}

/* Does it let somebody in, and takes nothing from anybody? */
static bool lets_in(const struct ca_view *v, const struct ca_admin *c)
{
	const struct ca_operator *o = &c->u.set_operator, *had;

	if (c->kind != CA_ADMIN_SET_OPERATOR || o->removed)
		return false;
	had = ca_view_operator(v, o->spki);
	return had == NULL || had->removed || (had->roles & ~o->roles) == 0;
}

/* The root key lets operators in, also where none is left, and does nothing
 * else.  It is not one of them: nobody else has to sign. */
bool is_appointment(const struct ca_view *v, const struct ca_envelope *env)
{
	bool all = env->signatures_n == 1 &&
		   span_eq(env->signatures[0].spki, v->root.spki);

	for (size_t i = 0; all && i < env->commands_n; i++)
		all = lets_in(v, &env->commands[i]);
	return all;
}

bool check_signatures(const struct ca *ca, const struct ca_view *v,
    const struct ca_envelope *env, struct ca_result *out)
{
	uint32_t roles = ca_roles_for(env);
	uint32_t wanted =
	    ca_signatures_for(&v->policy, env->commands, env->commands_n);

	if (has_node_order(env))
		return check_node_order(ca, v, env, out);
	if (is_appointment(v, env))
		return ca->crypto.verify_issuer(ca->crypto.ctx, v->root.spki,
			   env->signed_bytes, env->signatures[0].sig) ||
		       forbid(out, CA_BAD_SIGNATURE,
			   "signature 1 does not verify");

	for (size_t i = 0; i < env->signatures_n; i++) {
		const struct ca_signature *s = &env->signatures[i];
		const struct ca_operator *o = ca_view_operator(v, s->spki);

		for (size_t k = 0; k < i; k++)
			if (span_eq(env->signatures[k].spki, s->spki))
				return forbid(out, CA_BAD_SIGNATURE,
				    "one operator signed twice");
		if (o != NULL && !o->removed && (o->roles & roles) == 0)
			return forbid(out, CA_NOT_OPERATOR,
			    "operator %.*s may not run this command: it needs "
			    "the role admin%s",
			    (int)o->name.len, (const char *)o->name.p,
			    (roles & CA_ROLE_REVOKER) != 0 ? " or revoker"
							   : "");
		if (o == NULL || o->removed)
			return forbid(out, CA_NOT_OPERATOR,
			    "signature %zu is not from a registered operator",
			    i + 1);
		if (!verifies(ca, env, i, out))
			return false;
	}
	if (env->signatures_n < wanted)
		return forbid(out, CA_NOT_OPERATOR,
		    "the command has %zu of the %u signatures that the policy "
		    "requires",
		    env->signatures_n, wanted);
	return true;
}
