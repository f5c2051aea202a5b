/* related.c -- What each command writes, and what its signers relied on.
 *
 * A command carries whole objects, so it would undo a later change of one that
 * it writes.  Apply checks its own rules again whenever a command runs.  What a
 * command reads here is therefore what only the command line checked, or built
 * the command from.  A kind that is not listed concerns everything. */
#include "ca/apply/related.h"

#include "ca/internal.h"

enum topic {
	PROFILE,
	CLUSTER,
	TOKEN_KEYS,
	POLICY,
	OPERATOR,
	NODE,
	ADDRESS,
	VOTERS,
	ISSUERS,
	ISSUING, /* a node stops issuing */
	ROOT,
	ROOT_CRL,
	FOREIGN,
	EVERYTHING,
};

static const char *const topic_words[] = {
    [PROFILE] = "a profile on which it depends",
    [CLUSTER] = "the registration of a cluster on which it depends",
    [TOKEN_KEYS] = "the cluster's service-account signing keys",
    [POLICY] = "the policy",
    [OPERATOR] = "an operator on which it depends",
    [NODE] = "a node on which it depends",
    [ADDRESS] = "a node's address",
    [VOTERS] = "which nodes vote",
    [ISSUERS] = "issuers on which it depends",
    [ISSUING] = "which nodes issue",
    [ROOT] = "the root or the trusted roots",
    [ROOT_CRL] = "the root's CRL",
    [FOREIGN] = "the same federated trust domain",
    [EVERYTHING] = "something on which it may depend",
};

/* One object of a topic; without a name and an id, all of them. */
struct subject {
	enum topic topic;
	struct span name;
	uint64_t id;
	bool but; /* only in what is read: all except that one */
};

struct footprint {
	struct subject written[4];            /* a removal has the most */
	struct subject read[CA_LIST_MAX + 2]; /* a profile has the most */
	size_t written_n, read_n;
};

static struct subject all(enum topic topic)
{
	return (struct subject){.topic = topic};
}

static struct subject named(enum topic topic, struct span name)
{
	return (struct subject){.topic = topic, .name = name};
}

static struct subject numbered(enum topic topic, uint64_t id)
{
	return (struct subject){.topic = topic, .id = id};
}

static struct subject all_but(enum topic topic, uint64_t id)
{
	return (struct subject){.topic = topic, .id = id, .but = true};
}

static void reads(struct footprint *f, struct subject s)
{
	f->read[f->read_n++] = s;
}

/* The command ends it, whatever it has become since the signers saw it. */
static void ends(struct footprint *f, struct subject s)
{
	f->written[f->written_n++] = s;
}

static void writes(struct footprint *f, struct subject s)
{
	ends(f, s);
	reads(f, s);
}

/* ---- Each kind ---- */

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
	reads(f, all_but(ISSUING, id));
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
	reads(f, all_but(ISSUING, node));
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

static void of_command(
    struct footprint *f, const struct ca_view *v, const struct ca_admin *c)
{
	*f = (struct footprint){0};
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

/* ---- Two footprints ---- */

static bool is_whole(const struct subject *s)
{
	return s->name.len == 0 && s->id == 0;
}

/* a is written, and b is read. */
static bool overlap(const struct subject *a, const struct subject *b)
{
	if (a->topic == EVERYTHING || b->topic == EVERYTHING)
		return true;
	return a->topic == b->topic &&
	       (is_whole(a) || is_whole(b) ||
		   (a->id == b->id && span_eq(a->name, b->name)) != b->but);
}

static const char *concerns(const struct ca_view *v,
    const struct ca_envelope *request, const struct footprint *change)
{
	struct footprint f;

	for (size_t c = 0; c < request->commands_n; c++) {
		of_command(&f, v, &request->commands[c]);
		/* Its signers waived the checks for the state that they saw. */
		if (request->commands[c].force)
			return topic_words[EVERYTHING];
		for (size_t i = 0; i < change->written_n; i++)
			for (size_t k = 0; k < f.read_n; k++)
				if (overlap(&change->written[i], &f.read[k]))
					return topic_words[change->written[i]
							       .topic];
	}
	return NULL;
}

const char *related_change(const struct ca_view *v,
    const struct ca_envelope *request, const struct ca_entry *since)
{
	struct footprint change = {0};
	const char *what = NULL;

	if (since->kind != CA_ADMIN) {
		writes(&change, all(VOTERS));
		return concerns(v, request, &change);
	}
	for (size_t i = 0; what == NULL && i < since->u.admin.commands_n; i++) {
		of_command(&change, v, &since->u.admin.commands[i]);
		what = concerns(v, request, &change);
	}
	return what;
}
