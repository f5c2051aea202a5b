/* admin.c -- what operators and the root key sign.
 *
 * An envelope is admitted first: its time, its nonce, the trust that it was
 * decided on, its signatures.  From then on its nonce is kept, whatever becomes
 * of the commands: one that was refused must not take effect when it is sent
 * again, after the state has changed.
 *
 * Commands run one after the other, and each sees what those before it did. All
 * take effect or none. */
#include <string.h>

#include "ca/apply/address.h"
#include "ca/apply/custody.h"
#include "ca/apply/key_place.h"
#include "ca/apply/operator.h"
#include "ca/apply/oversight.h"
#include "ca/apply/restore.h"
#include "ca/apply/shared.h"
#include "ca/apply/suspend.h"
#include "ca/apply/upstream.h"
#include "ca/apply/import.h"
#include "ca/apply/upgrade.h"
#include "ca/internal.h"
#include "ca/model/issuer_exts.h"
#include "ca/model/root_keys.h"
#include "ca/model/note_key.h"
#include "ca/model/token_alg.h"

/* ---- One row each ---- */

enum code view_put(struct ca *ca, enum ca_table t, struct span key,
    row_fn *fields, const void *from, struct err *e)
{
	enum code rc = state_put_row(ca, t, key, fields, from, e);

	view_changed(ca);
	return rc;
}

enum code put_cluster(struct ca *ca, const struct ca_cluster *c, struct err *e)
{
	return view_put(ca, CA_T_CLUSTER, c->name, row_cluster, c, e);
}

enum code put_node(struct ca *ca, const struct ca_node *n, struct err *e)
{
	uint8_t key[8];

	return view_put(ca, CA_T_NODE, number_key(key, n->id), row_node, n, e);
}

enum code put_operator(
    struct ca *ca, const struct ca_operator *o, struct err *e)
{
	uint8_t key[SHA256_LEN];
	enum code rc = key_place_put(ca, o->spki, o->place, e);

	if (rc != E_OK)
		return rc;
	sha256_of(key, o->spki);
	return view_put(
	    ca, CA_T_OPERATOR, span_of(key, sizeof(key)), row_operator, o, e);
}

enum code put_policy(struct ca *ca, const struct ca_policy *p, struct err *e)
{
	struct ca_policy next = *p;
	uint8_t key[8];

	next.version = ++ca->meta.policy_version;
	return view_put(ca, CA_T_POLICY, number_key(key, next.version),
	    row_policy, &next, e);
}

enum code put_issuer(struct ca *ca, const struct ca_issuer *i, struct err *e)
{
	return view_put(ca, CA_T_ISSUER, span_of(i->key_id, CA_KEY_ID_LEN),
	    row_issuer, i, e);
}

enum code put_bundle(struct ca *ca, const struct ca_bundle *b, struct err *e)
{
	return view_put(ca, CA_T_BUNDLE, b->trust_domain, row_bundle, b, e);
}

/* ---- Commands that no state could take ---- */

static bool check_key(
    uint32_t level, const struct ca_cluster *c, size_t i, struct ca_result *out)
{
	const struct ca_token_key *k = &c->keys[i];
	uint32_t needed = token_alg_level(k->alg);

	if (needed == 0)
		return forbid(out, CA_BAD_FORMAT,
		    "service-account signing key %zu: algorithm \"%.*s\" is "
		    "not supported",
		    i + 1, (int)(k->alg.len > 20 ? 20 : k->alg.len),
		    (const char *)k->alg.p);
	if (k->spki.len == 0 || k->spki.len > CA_SPKI_MAX)
		return forbid(out, CA_BAD_FORMAT,
		    "service-account signing key %zu has no public key", i + 1);
	return check_level(level, needed,
	    "the algorithm of a service-account signing key", CA_BAD_FORMAT,
	    out);
}

static bool answers_to(const struct ca_cluster *c, struct span name)
{
	if (span_eq(c->name, name))
		return true;
	for (size_t i = 0; i < c->aliases_n; i++)
		if (span_eq(c->aliases[i], name))
			return true;
	return false;
}

/* A key or a name that two clusters claim decides nothing.  An alias they may
 * share: Istio calls every cluster "Kubernetes" that has no other name. */
static bool check_overlap(const struct ca_cluster *c,
    const struct ca_cluster *other, struct ca_result *out)
{
	for (size_t i = 0; i < c->keys_n; i++)
		for (size_t k = 0; k < other->keys_n; k++)
			if (span_eq(c->keys[i].spki, other->keys[k].spki))
				return forbid(out, CA_CONFLICT,
				    "service-account signing key %zu is "
				    "already registered for cluster \"%.*s\"",
				    i + 1, (int)other->name.len,
				    (const char *)other->name.p);
	if (answers_to(other, c->name))
		return forbid(out, CA_CONFLICT,
		    "cluster \"%.*s\" has that name as an alias",
		    (int)other->name.len, (const char *)other->name.p);
	for (size_t i = 0; i < c->aliases_n; i++)
		if (span_eq(other->name, c->aliases[i]))
			return forbid(out, CA_CONFLICT,
			    "alias %zu is a name of cluster \"%.*s\"", i + 1,
			    (int)other->name.len, (const char *)other->name.p);
	return true;
}

/* An empty text among them would match whatever is absent. */
static bool has_empty(const struct span *v, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (v[i].len == 0)
			return true;
	return false;
}

/* v is NULL in Genesis. */
static bool cluster_check(const struct ca_view *v, uint32_t level,
    const struct ca_cluster *c, struct ca_result *out)
{
	if (!name_is_label(c->name))
		return forbid(out, CA_BAD_FORMAT,
		    "a cluster name must be a lower-case DNS label");
	if (c->audiences_n == 0 || has_empty(c->audiences, c->audiences_n))
		return forbid(out, CA_BAD_FORMAT,
		    "a cluster needs at least one audience, and no audience "
		    "may be empty");
	if (has_empty(c->aliases, c->aliases_n))
		return forbid(out, CA_BAD_FORMAT, "an alias must not be empty");
	for (size_t i = 0; i < c->keys_n; i++)
		if (!check_key(level, c, i, out))
			return false;
	for (size_t i = 0; i < c->namespaces_n; i++)
		if (!name_is_label(c->namespaces[i]) &&
		    !span_eq_str(c->namespaces[i], "*"))
			return forbid(out, CA_BAD_FORMAT,
			    "namespace %zu is not a DNS label or *", i + 1);
	for (size_t i = 0; i < c->vm_namespaces_n; i++)
		if (!name_is_label(c->vm_namespaces[i]))
			return forbid(out, CA_BAD_FORMAT,
			    "VM namespace %zu is not a DNS label", i + 1);
	for (size_t i = 0; v != NULL && i < v->clusters_n; i++)
		if (!v->clusters[i].removed && !c->removed &&
		    !span_eq(v->clusters[i].name, c->name) &&
		    !check_overlap(c, &v->clusters[i], out))
			return false;
	return true;
}

static bool node_check(const struct ca_node *n, struct ca_result *out)
{
	static const uint8_t zero[CA_MESH_KEY_LEN];

	/* Raft keeps the largest numbers for itself. */
	if (n->id == 0 || n->id > UINT32_MAX || !name_is_label(n->cluster))
		return forbid(out, CA_BAD_FORMAT,
		    "a node needs a nonzero 32-bit id and a valid cluster "
		    "name");
	if (memcmp(n->mesh_key, zero, sizeof(zero)) == 0 ||
	    memcmp(n->log_key, zero, sizeof(zero)) == 0)
		return forbid(out, CA_BAD_FORMAT,
		    "a node needs a peer key and a log key");
	if (n->mesh_address.len == 0 || n->mesh_address.len > 299 ||
	    n->api_addresses_n == 0 ||
	    has_empty(n->api_addresses, n->api_addresses_n))
		return forbid(out, CA_BAD_FORMAT,
		    "a node needs a peer address and at least one API address");
	if (n->api_port == 0 || n->api_port > UINT16_MAX)
		return forbid(out, CA_BAD_FORMAT,
		    "a node needs an API port from 1 to 65535");
	if (n->api_spki.len == 0 || n->api_spki.len > CA_SPKI_MAX)
		return forbid(out, CA_BAD_FORMAT, "a node needs an API key");
	return true;
}

static bool witnesses_check(const struct ca_policy *p, struct ca_result *out)
{
	struct log_witness w[CA_WITNESSES_MAX];
	struct err why = {0};

	if (p->witnesses_n > CA_WITNESSES_MAX)
		return forbid(out, CA_BAD_FORMAT,
		    "at most %d log witnesses are allowed", CA_WITNESSES_MAX);
	for (size_t i = 0; i < p->witnesses_n; i++) {
		if (log_witness_read(p->witnesses[i], &w[i], &why) != E_OK)
			return forbid(out, CA_BAD_FORMAT, "log witness %zu: %s",
			    i + 1, why.text);
		for (size_t k = 0; k < i; k++)
			if (memcmp(w[k].key.key, w[i].key.key,
				CA_LOG_KEY_LEN) == 0)
				return forbid(out, CA_BAD_FORMAT,
				    "log witnesses %zu and %zu have the same "
				    "key",
				    k + 1, i + 1);
	}
	return true;
}

static bool lifetimes_check(const struct ca_policy *p, struct ca_result *out)
{
	if (p->ttl_max_s < 60 || p->ttl_max_s > CA_LEAF_LIFE_MAX_S)
		return forbid(out, CA_BAD_FORMAT,
		    "ttl_max must be from 60 s to %d s: a CRL is valid for "
		    "seven days and must outlast the certificates",
		    CA_LEAF_LIFE_MAX_S);
	if (p->ttl_default_s < 60 || p->ttl_default_s > p->ttl_max_s)
		return forbid(out, CA_BAD_FORMAT,
		    "ttl_default must be from 60 s to ttl_max");
	if (p->renew_max_s > 86400)
		return forbid(out, CA_BAD_FORMAT,
		    "renew_max must be at most 86400 s; --vm-renew-max allows "
		    "more for VMs");
	if (p->vm_renew_max_s > CA_VM_RENEW_MAX_S)
		return forbid(out, CA_BAD_FORMAT,
		    "vm_renew_max must be at most 3650 days");
	if (p->istiod_ttl_s != 0 &&
	    (p->istiod_ttl_s < 60 || p->istiod_ttl_s > CA_LEAF_LIFE_MAX_S))
		return forbid(out, CA_BAD_FORMAT,
		    "istiod_ttl must be 0, or from 60 s to six days");
	return true;
}

static bool policy_check(
    const struct ca_policy *p, size_t admins, struct ca_result *out)
{
	struct err why = {0};

	if (!lifetimes_check(p, out) || !offline_policy_check(p, out))
		return false;
	if (ca_issuer_exts_check(&p->issuer_exts, &why) != E_OK)
		return forbid(out, CA_BAD_FORMAT, "%.190s", why.text);
	if (p->recovery_cluster.len > 0 && !name_is_label(p->recovery_cluster))
		return forbid(out, CA_BAD_FORMAT,
		    "recovery_cluster must be a cluster's name");
	if (p->issuer_settle_ms > 3600000)
		return forbid(out, CA_BAD_FORMAT,
		    "issuer_settle must be at most one hour");
	if (p->delegated_ttl_s != 0 &&
	    (p->delegated_ttl_s < 86400 ||
		p->delegated_ttl_s > CA_ISSUER_LIFE_S))
		return forbid(out, CA_BAD_FORMAT,
		    "delegated_ttl must be 0, or from one day to one year");
	if (p->retention_s != 0 && p->retention_s < CA_RETENTION_MIN_S)
		return forbid(out, CA_BAD_FORMAT,
		    "retention must be 0 (keep everything) or at least 30 "
		    "days");
	if (p->admin_signatures < 1 || p->admin_signatures > admins)
		return forbid(out, CA_BAD_FORMAT,
		    "admin_signatures must be from 1 to the number of "
		    "administrators, %zu",
		    admins);
	/* Who may change the numbers must be as many as any of them wants. */
	if (p->node_signatures > p->admin_signatures ||
	    p->cluster_signatures > p->admin_signatures ||
	    p->revoke_signatures > p->admin_signatures)
		return forbid(out, CA_BAD_FORMAT,
		    "node, cluster and revoke signatures must not exceed "
		    "admin_signatures (%u), because that many administrators "
		    "can change the policy",
		    p->admin_signatures);
	return witnesses_check(p, out);
}

enum code ca_policy_check(
    const struct ca_policy *p, size_t admins, struct err *e)
{
	struct ca_result result = {0};

	return policy_check(p, admins, &result)
		   ? E_OK
		   : err_set(e, E_INVAL, "%s", result.why);
}

/* ---- Commands ---- */

/* Nobody signs with its issuers any more. */
static enum code retire_all(
    struct ca *ca, const struct ca_view *v, uint64_t node, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->issuers_n; i++) {
		struct ca_issuer is = v->issuers[i];

		if (is.node != node || is.state != CA_ISSUER_ACTIVE)
			continue;
		is.state = CA_ISSUER_RETIRED;
		rc = put_issuer(ca, &is, e);
	}
	return rc;
}

static enum code remove_node(struct ca *ca, const struct ca_view *v,
    const struct ca_node *had, struct ca_result *out, struct err *e)
{
	struct ca_node gone = *had;
	size_t live = 0;
	enum code rc;

	for (size_t i = 0; i < v->nodes_n; i++)
		live += !v->nodes[i].removed;
	if (had->removed)
		return refuse(out, CA_CONFLICT, "node %llu is already removed",
		    (unsigned long long)had->id);
	/* Nobody could take it away: raft always has a member. */
	if (live == 1)
		return refuse(out, CA_CONFLICT,
		    "node %llu is the last node and cannot be removed",
		    (unsigned long long)had->id);
	gone.removed = true;
	if ((rc = put_node(ca, &gone, e)) == E_OK)
		rc = upstream_skip_sequence(ca, v, e);
	return rc == E_OK ? retire_all(ca, v, had->id, e) : rc;
}

enum code enter_node(struct ca *ca, const struct ca_view *v,
    const struct ca_node *n, struct ca_result *out, struct err *e)
{
	const struct ca_node *had = ca_view_node(v, n->id);
	struct ca_node next;

	if (!node_check(n, out) || !shared_check_node(v, had, n, out))
		return E_OK;
	if (had == NULL && n->id <= ca->meta.last_node_id)
		return refuse(out, CA_NODE_ID_USED,
		    "node ids are never reused; the next id is %llu",
		    (unsigned long long)ca->meta.last_node_id + 1);
	if (had != NULL && (had->removed || memcmp(had->mesh_key, n->mesh_key,
						CA_MESH_KEY_LEN) != 0))
		return refuse(out, CA_NODE_ID_USED,
		    "id %llu belongs to another or a removed node; the next id "
		    "is %llu",
		    (unsigned long long)n->id,
		    (unsigned long long)ca->meta.last_node_id + 1);
	for (size_t i = 0; i < v->nodes_n; i++)
		if (v->nodes[i].id != n->id &&
		    memcmp(v->nodes[i].mesh_key, n->mesh_key,
			CA_MESH_KEY_LEN) == 0)
			return refuse(out, CA_CONFLICT,
			    "node %llu already has that peer key",
			    (unsigned long long)v->nodes[i].id);
	if (n->id > ca->meta.last_node_id)
		ca->meta.last_node_id = n->id;
	next = *n;
	next.member = had == NULL ? CA_MEMBER_NONE : had->member;
	next.moved = had == NULL ? (struct ca_moved){0} : had->moved;
	if (had != NULL)
		next.heir_of = had->heir_of;
	return put_node(ca, &next, e);
}

static enum code set_node(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_node *n = &c->u.set_node;
	const struct ca_node *had = ca_view_node(v, n->id);

	if (n->removed && had == NULL)
		return refuse(out, CA_NOT_FOUND, "there is no node %llu",
		    (unsigned long long)n->id);
	return n->removed ? remove_node(ca, v, had, out, e)
			  : enter_node(ca, v, n, out, e);
}

static enum code enter_issuer(struct ca *ca, struct span cert,
    struct span crl_series, const struct ca_cert_facts *f,
    const struct ca_node *n, struct err *e)
{
	struct ca_issuer is = {.node = n->id,
	    .name = n->cluster,
	    .cert = cert,
	    .crl_series = crl_series,
	    .spki = f->spki,
	    .not_before_s = f->not_before_s,
	    .not_after_s = f->not_after_s,
	    .added_ms = ca->meta.time_ms,
	    .state = CA_ISSUER_ACTIVE};

	memcpy(is.key_id, f->key_id, CA_KEY_ID_LEN);
	return put_issuer(ca, &is, e);
}

/* Those that were signed ahead would bring the former kind of key back. */
static enum code retire_other_kinds(struct ca *ca, const struct ca_view *v,
    uint64_t node, uint32_t kind, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->issuers_n; i++) {
		struct ca_issuer is = v->issuers[i];

		if (is.node != node || is.state != CA_ISSUER_ACTIVE ||
		    is.not_before_s <= ca->meta.time_ms / 1000 ||
		    ca_key_kind(is.spki) == kind)
			continue;
		is.state = CA_ISSUER_RETIRED;
		rc = put_issuer(ca, &is, e);
	}
	return rc;
}

static enum code add_shared(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, const struct ca_cert_facts *f,
    struct ca_result *out, struct err *e)
{
	const struct ca_node all = {
	    .id = CA_NODE_SHARED, .cluster = span_str(CA_SHARED_NAME)};

	return ca_view_issuer(v, f->key_id) != NULL
		   ? roots_certify_again(ca, v, c, f, out, e)
		   : enter_issuer(ca, c->u.add_issuer.cert,
			 c->u.add_issuer.crl_series, f, &all, e);
}

static enum code add_issuer(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	struct span cert = c->u.add_issuer.cert;
	const struct ca_node *n = ca_view_node(v, c->u.add_issuer.node);
	struct ca_cert_facts f = {0};
	struct err why = {0};
	enum code rc;

	if (!ca->crypto.issuer(ca->crypto.ctx, cert, v->root_cert, &f, &why))
		return refuse(out, CA_BAD_SIGNATURE, "%.180s", why.text);
	if (c->u.add_issuer.node == CA_NODE_SHARED && v->level >= CA_LEVEL_1_1)
		return add_shared(ca, v, c, &f, out, e);
	if (n == NULL || n->removed)
		return refuse(out, CA_NOT_FOUND, "there is no node %llu",
		    (unsigned long long)c->u.add_issuer.node);
	if (!n->has_issuer)
		return refuse(out, CA_CONFLICT,
		    "node %llu is a witness node and cannot have an issuer",
		    (unsigned long long)n->id);
	if (ca_view_issuer(v, f.key_id) != NULL)
		return roots_certify_again(ca, v, c, &f, out, e);
	rc = retire_other_kinds(ca, v, n->id, ca_key_kind(f.spki), e);
	return rc == E_OK ? enter_issuer(ca, cert, SPAN_EMPTY, &f, n, e) : rc;
}

static enum code set_cluster(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_cluster *cl = &c->u.set_cluster;

	if (cl->removed && !cluster_serves(ca_view_cluster(v, cl->name)))
		return refuse(out, CA_NOT_FOUND, "there is no such cluster");
	return cluster_check(v, v->level, cl, out) ? put_cluster(ca, cl, e)
						   : E_OK;
}

static enum code set_policy(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	struct ca_policy p = c->u.set_policy;
	uint64_t until_ms = ca->meta.time_ms + v->policy.ttl_max_s * 1000;

	p.longer_until_ms = v->policy.longer_until_ms;
	if (p.ttl_max_s < v->policy.ttl_max_s && until_ms > p.longer_until_ms)
		p.longer_until_ms = until_ms;
	offline_policy_follow(&p, &v->policy, ca->meta.time_ms);
	return policy_check(&p, admins_of(v), out) ? put_policy(ca, &p, e)
						   : E_OK;
}

static enum code prune_tokens(
    struct ca *ca, const struct ca_view *v, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < v->tokens_n; i++)
		if (v->tokens[i].expires_ms < ca->meta.time_ms)
			rc = state_del(ca, CA_T_TOKEN,
			    span_of(v->tokens[i].secret_hash, SHA256_LEN), e);
	return rc;
}

static enum code create_token(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	const struct ca_join_token *t = &c->u.create_join_token;
	enum code rc;

	if (!name_is_label(t->cluster))
		return refuse(out, CA_BAD_FORMAT,
		    "a cluster name must be a lower-case DNS label");
	if (t->expires_ms <= ca->meta.time_ms)
		return refuse(out, CA_EXPIRED, "the join token has expired");
	if (t->expires_ms - ca->meta.time_ms > CA_TOKEN_LIFE_MAX_MS)
		return refuse(out, CA_BAD_FORMAT,
		    "a join token can be valid for at most seven days");
	for (size_t i = 0; i < v->tokens_n; i++)
		if (memcmp(v->tokens[i].secret_hash, t->secret_hash,
			SHA256_LEN) == 0)
			return refuse(
			    out, CA_CONFLICT, "this join token already exists");
	if ((rc = prune_tokens(ca, v, e)) != E_OK)
		return rc;
	return view_put(ca, CA_T_TOKEN, span_of(t->secret_hash, SHA256_LEN),
	    row_token, t, e);
}

/* ---- Revocation ---- */

static enum code revoke(struct ca *ca, const struct ca_view *v,
    const struct ca_admin *c, struct ca_result *out, struct err *e)
{
	(void)v;
	return apply_revoke(ca, &c->u.revoke, out, e);
}

static const struct {
	admin_fn *run;
	bool trust; /* it changes who is trusted */
} commands[] = {
    [CA_ADMIN_SET_NODE] = {set_node, true},
    [CA_ADMIN_ADD_ISSUER] = {add_issuer, true},
    [CA_ADMIN_SET_CLUSTER] = {set_cluster, true},
    [CA_ADMIN_SET_POLICY] = {set_policy, true},
    [CA_ADMIN_CREATE_JOIN_TOKEN] = {create_token, false},
    [CA_ADMIN_SET_OPERATOR] = {operator_set, true},
    [CA_ADMIN_REVOKE] = {revoke, false},
    [CA_ADMIN_RETIRE_ISSUER] = {trust_retire_issuer, true},
    [CA_ADMIN_REVOKE_ISSUER] = {trust_revoke_issuer, true},
    [CA_ADMIN_SET_TRUST_BUNDLE] = {trust_set_bundle, true},
    [CA_ADMIN_LIFT_BLOCK] = {apply_lift, false},
    [CA_ADMIN_SET_ROOT_CRL] = {trust_set_root_crl, true},
    [CA_ADMIN_SET_PROFILE] = {profile_set, true},
    [CA_ADMIN_DELEGATE] = {trust_delegate, true},
    [CA_ADMIN_SET_ROOT] = {trust_set_root, true},
    [CA_ADMIN_SET_LEVEL] = {upgrade_not_alone, true},
    [CA_ADMIN_SET_UPSTREAM] = {upstream_set, true},
    [CA_ADMIN_SET_ADDRESS] = {address_set, true},
    [CA_ADMIN_IMPORT] = {import_authorize, false},
    [CA_ADMIN_FORMER_ISSUER] = {import_former_issuer, true},
    [CA_ADMIN_SET_CUSTODY] = {custody_set, true},
    [CA_ADMIN_SUSPEND] = {suspend_apply, false},
    [CA_ADMIN_LIFT_SUSPENSION] = {suspend_lift, false},
    [CA_ADMIN_RESTORE] = {restore_apply, true},
};
#define COMMANDS_LEN (sizeof(commands) / sizeof(*commands))

bool ca_changes_trust(enum ca_admin_kind kind)
{
	return (unsigned)kind < COMMANDS_LEN && commands[kind].trust;
}

/* ---- The envelope ---- */

enum code admin_run(struct ca *ca, const struct ca_admin *c,
    struct ca_result *out, struct err *e)
{
	const struct ca_view *was, *v;
	struct ca_view *held;
	enum code rc = view_current(ca, &was, e);

	if (rc != E_OK)
		return rc;
	/* The command may replace the view that it reads. */
	held = ca_view_ref(ca->view);
	rc = commands[c->kind].run(ca, was, c, out, e);
	if (rc == E_OK && !refused(out) && commands[c->kind].trust &&
	    !c->force && (rc = view_current(ca, &v, e)) == E_OK)
		(void)left_check(was, v, ca->meta.time_ms / 1000, out);
	ca_view_unref(held);
	return rc;
}

static enum code run_each(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e)
{
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && !refused(out) && i < env->commands_n;
	     i++) {
		const struct ca_admin *c = &env->commands[i];

		if (c->kind == CA_ADMIN_ACKNOWLEDGE)
			return oversight_acknowledge(ca, env, out, e);
		if ((unsigned)c->kind >= COMMANDS_LEN ||
		    commands[c->kind].run == NULL)
			return refuse(out, CA_BAD_FORMAT,
			    "command %zu is of an unknown kind", i + 1);
		rc = admin_run(ca, c, out, e);
	}
	return rc;
}

static enum code run_commands(struct ca *ca, const struct ca_envelope *env,
    struct ca_result *out, struct err *e)
{
	const struct ca_view *was;
	struct ca_view *held;
	enum code rc = view_current(ca, &was, e);

	if (rc != E_OK)
		return rc;
	held = ca_view_ref(ca->view);
	rc = run_each(ca, env, out, e);
	if (rc == E_OK && !refused(out) &&
	    ca_changes_trust(env->commands[0].kind))
		rc = oversight_watch(ca, was, env, e);
	ca_view_unref(held);
	return rc;
}

enum code put_meta(
    struct ca *ca, const char *name, struct span val, struct err *e)
{
	return state_put(ca, CA_T_META, span_str(name), val, e);
}

/* So that nobody passes one off as a record that was pruned. */
enum code count_act(struct ca *ca, struct err *e)
{
	uint8_t row[8];
	uint64_t n;
	enum code rc = meta_number(ca, META_ACTS, &n, e);

	return rc == E_OK ? state_put(ca, CA_T_META, span_str(META_ACTS),
				number_key(row, n + 1), e)
			  : rc;
}

enum code apply_admin(struct ca *ca, const struct ca_envelope *env,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	enum code rc = envelope_admit(ca, env, out, e);

	if (rc != E_OK || refused(out) ||
	    (rc = envelope_note_attempt(ca, env, e)) != E_OK)
		return rc;
	state_keep(ca); /* refused or not, it is not to be tried again */
	ca->decided_on = env->chain;
	ca->nonce = env->nonce;
	rc = run_commands(ca, env, out, e);
	ca->nonce = NULL;
	ca->decided_on = SPAN_EMPTY;
	if (rc != E_OK || refused(out) ||
	    (rc = envelope_applied(ca, env, e)) != E_OK)
		return rc;
	if (ca_changes_trust(env->commands[0].kind))
		return chain_extend(ca, raw, row, e);
	row->listed = CA_T_ACT;
	row->revoked = out->revoked;
	return count_act(ca, e);
}

/* ---- Genesis ---- */

static bool founders_check(const struct ca_genesis *g, struct ca_result *out)
{
	for (size_t i = 0; i < g->founders_n; i++) {
		const struct ca_operator *o = &g->founders[i];

		if (!operator_check(g->level.level, o, out))
			return false;
		if ((o->roles & CA_ROLE_ADMIN) == 0 || o->removed)
			return forbid(out, CA_BAD_FORMAT,
			    "each operator of Genesis must be an "
			    "administrator");
		for (size_t k = 0; k <= i; k++) {
			const struct ca_operator *other =
			    k < i ? &g->founders[k] : &g->op;

			if (span_eq(o->name, other->name) ||
			    span_eq(o->spki, other->spki))
				return forbid(out, CA_BAD_FORMAT,
				    "two administrators of Genesis have the "
				    "same name or key");
		}
	}
	return true;
}

static bool genesis_check(const struct ca *ca, const struct ca_genesis *g,
    struct ca_cert_facts *root, struct ca_result *out)
{
	const struct ca_crypto *c = &ca->crypto;
	uint32_t level = g->level.level != 0 ? g->level.level : CA_LEVEL_1_0;
	struct err why = {0};

	if (!c->root(c->ctx, g->root_cert, root, &why))
		return forbid(out, CA_BAD_SIGNATURE, "%.180s", why.text);
	if (ca_level_check(level, ca_root_level(ca_key_kind(root->spki)),
		"a root key other than P-256", &why) != E_OK)
		return forbid(out, CA_BAD_SIGNATURE, "%.180s", why.text);
	if (!c->verify_issuer(
		c->ctx, root->spki, g->signed_bytes, g->signature))
		return forbid(out, CA_BAD_SIGNATURE,
		    "Genesis is not signed with the root key");
	if (g->trust_domain.len == 0 || g->node.id != 1 ||
	    !g->node.has_issuer || g->issuers_n == 0 ||
	    (g->op.roles & CA_ROLE_ADMIN) == 0 || g->op.removed ||
	    g->node.removed || g->cluster.removed)
		return forbid(out, CA_BAD_FORMAT,
		    "Genesis needs a trust domain, node 1 with an issuer, and "
		    "an administrator");
	return node_check(&g->node, out) &&
	       operator_check(level, &g->op, out) &&
	       cluster_check(NULL, level, &g->cluster, out) &&
	       founders_check(g, out) &&
	       policy_check(&g->policy, 1 + g->founders_n, out) &&
	       (g->level.level == 0 ||
		   upgrade_check_target(ca, &g->level, out));
}

static enum code enter_issuers(struct ca *ca, const struct ca_genesis *g,
    struct ca_result *out, struct err *e)
{
	const struct ca_crypto *c = &ca->crypto;
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < g->issuers_n; i++) {
		struct ca_cert_facts f = {0};
		struct err why = {0};

		if (!c->issuer(c->ctx, g->issuers[i], g->root_cert, &f, &why))
			return refuse(
			    out, CA_BAD_SIGNATURE, "%.180s", why.text);
		rc = enter_issuer(
		    ca, g->issuers[i], SPAN_EMPTY, &f, &g->node, e);
	}
	return rc;
}

static enum code enter_operators(
    struct ca *ca, const struct ca_genesis *g, struct err *e)
{
	enum code rc = put_operator(ca, &g->op, e);

	for (size_t i = 0; rc == E_OK && i < g->founders_n; i++)
		rc = put_operator(ca, &g->founders[i], e);
	return rc;
}

enum code apply_genesis(struct ca *ca, const struct ca_genesis *g,
    struct span raw, struct record_row *row, struct ca_result *out,
    struct err *e)
{
	struct ca_cert_facts root = {0};
	struct ca_node first = g->node;
	uint8_t sum[SHA256_LEN];
	enum code rc;

	if (!genesis_check(ca, g, &root, out))
		return E_OK;
	sha256_of(sum, g->root_cert);

	ca->meta.genesis_ms = ca->meta.time_ms;
	ca->meta.last_node_id = first.id;
	first.member = CA_MEMBER_VOTER;
	first.moved = (struct ca_moved){0};
	if ((rc = put_meta(ca, META_TRUST_DOMAIN, g->trust_domain, e)) !=
		E_OK ||
	    (rc = put_meta(ca, META_ROOT_CERT, g->root_cert, e)) != E_OK ||
	    (rc = put_meta(ca, META_ROOT_CRL, g->root_crl, e)) != E_OK ||
	    (rc = put_meta(ca, META_ROOTS, span_of(sum, sizeof(sum)), e)) !=
		E_OK ||
	    (rc = put_meta(ca, META_GENESIS, raw, e)) != E_OK ||
	    (rc = key_place_put(ca, root.spki, g->root_place, e)) != E_OK ||
	    (rc = enter_operators(ca, g, e)) != E_OK ||
	    (rc = put_cluster(ca, &g->cluster, e)) != E_OK ||
	    (rc = put_node(ca, &first, e)) != E_OK ||
	    (rc = put_policy(ca, &g->policy, e)) != E_OK ||
	    (rc = enter_issuers(ca, g, out, e)) != E_OK || refused(out) ||
	    (rc = upstream_genesis(ca, g, out, e)) != E_OK || refused(out) ||
	    (g->level.level != 0 &&
		(rc = upgrade_enter(ca, &g->level, out, e)) != E_OK) ||
	    (rc = chain_extend(ca, raw, row, e)) != E_OK)
		return rc;
	ca->started = true;
	return E_OK;
}
