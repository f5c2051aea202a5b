#include "ca/apply/well_formed.h"

#include <string.h>

#include "ca/apply/upgrade.h"
#include "ca/model/issuer_exts.h"
#include "ca/model/note_key.h"
#include "ca/model/token_alg.h"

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

bool well_formed_cluster(const struct ca_view *v, uint32_t level,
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

bool well_formed_node(const struct ca_node *n, struct ca_result *out)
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

bool well_formed_policy(
    const struct ca_policy *p, size_t admins, struct ca_result *out)
{
	struct err why = {0};

	if (!lifetimes_check(p, out) || !offline_policy_check(p, out))
		return false;
	if (ca_issuer_exts_check(&p->issuer_exts, &why) != E_OK)
		return forbid(out, CA_BAD_FORMAT, "%s", why.text);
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

	return well_formed_policy(p, admins, &result)
		   ? E_OK
		   : err_set(e, E_INVAL, "%s", result.why);
}
