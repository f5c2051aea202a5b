/* Rules for federated trust domains: which proxies trust them, and which of
 * Istio's settings would take their identities for ours. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"
#include "json/json.h"

#define GUIDE "docs/how-to/federation.md"

/* ---- Each domain ---- */

static json_t *trusting_namespaces(const struct exam *x, const json_t *domain)
{
	json_t *list;

	if (!x->f->federating.read)
		return json_null();
	list = json_array();
	KUBE_EACH(ns, x->f->federating) {
		if (row_is(domain, "in_sds") &&
		    json_array_append_new(list, json_string(*ns)) != 0)
			x->r->failed = true;
	}
	return list;
}

static void check_domain(struct exam *x, const json_t *domain)
{
	const struct check roots = {"federation-roots",
	    facts_may_federate(x->f, NULL) ? SEVERITY_PROBLEM : SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Check `quorate federate list`, and get a current bundle from that "
	    "trust domain."};
	const char *name = output_string(domain, "trust_domain");
	const char *until = output_string(domain, "not_after");
	json_t *row = json_deep_copy(domain);
	json_auto_t *now = json_time_s(x->f->now_s);

	if (now != NULL && strcmp(until, json_string_value(now)) < 0)
		findings_find(x->r, NULL, &roots,
		    "The trust domain %s has no unexpired root.", name);
	if (row_is(domain, "stale"))
		findings_find(x->r, NULL, &roots,
		    "The bundle of %s is stale. %s", name,
		    output_string(domain, "error"));
	if (!row_has(domain, "sds_error", ""))
		findings_find(x->r, NULL, &roots, "%s.",
		    output_string(domain, "sds_error"));
	x->r->failed |= json_object_set_new(row, "namespaces",
			    trusting_namespaces(x, domain)) != 0;
	x->r->failed |= json_array_append_new(x->r->federation, row) != 0;
}

/* ---- Aliases ---- */

void federation_check_aliases(struct exam *x, const struct mesh_config *config)
{
	static const struct check foreign = {"federation-alias",
	    SEVERITY_PROBLEM, ENFORCED_YES, false,
	    "Remove it from trustDomainAliases."};
	static const struct check own = {"federation-alias", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Restart any workload that still has such a certificate."};

	if (!facts_may_federate(x->f, NULL))
		return;
	for (size_t i = 0; i < config->aliases.n; i++) {
		const char *alias = config->aliases.v[i];

		if (strcmp(alias, x->trust_domain) == 0)
			continue;
		if (output_find(x->f->domains, "trust_domain", alias) != NULL)
			findings_find(x->r, NULL, &foreign,
			    "The federated trust domain %s is also an alias, "
			    "so Istio takes its identities for yours.",
			    alias);
		else
			findings_find(x->r, NULL, &own,
			    "Proxies that federate refuse certificates for the "
			    "trust domain alias %s.",
			    alias);
	}
}

/* ---- AuthorizationPolicies ---- */

/* ALLOW admits who matches all fields; DENY spares who matches any negated one.
 */
static bool is_loose(const struct authorization_policy *policy)
{
	KUBE_EACH(source, policy->sources) {
		if (policy->action == ACTION_ALLOW &&
		    source->plain.any_domain && !source->plain.pinned)
			return true;
		if (policy->action == ACTION_DENY_OR_CUSTOM &&
		    source->negated.any_domain)
			return true;
	}
	return false;
}

static void check_policy(
    struct exam *x, const struct authorization_policy *policy)
{
	static const struct check loose = {"federation-policy",
	    SEVERITY_PROBLEM, ENFORCED_YES, false,
	    "Use principals that begin with a trust domain, such as "
	    "TRUST-DOMAIN/ns/NAMESPACE/*."};
	const char *ns = policy->meta.ns;

	if ((facts_may_federate(x->f, ns) || is_mesh_wide(x, ns)) &&
	    is_loose(policy))
		findings_find(x->r, NULL, &loose,
		    "The AuthorizationPolicy %s/%s admits identities without "
		    "naming their trust domain, so a federated domain can "
		    "issue one that matches.",
		    ns, policy->meta.name);
}

/* ---- ServiceEntries ---- */

/* Automatic mTLS expects the subjectAltNames and the endpoints' accounts. */
static void check_service_entry(
    struct exam *x, const struct service_entry *entry)
{
	static const struct check unnamed = {"federation-server",
	    SEVERITY_PROBLEM, ENFORCED_YES, false,
	    "Add the server's SPIFFE ID to its subjectAltNames."};

	if (entry->mutual && entry->internal && !entry->names_identity)
		findings_find(x->r, NULL, &unnamed,
		    "The ServiceEntry %s/%s names no identity, so any workload "
		    "of a federated domain can pose as its server.",
		    entry->meta.ns, entry->meta.name);
}

/* ---- The whole ---- */

void federation_check(struct exam *x)
{
	static const struct check unused = {"federation-unused", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Apply deploy/istio/federation.yaml and label the pods, as " GUIDE
	    " describes."};
	static const struct check ambient = {"federation-ambient",
	    SEVERITY_NOTE, ENFORCED_YES, false,
	    "Give those workloads a sidecar, or use a gateway (" GUIDE ")."};
	const struct facts *f = x->f;

	KUBE_EACH(policy, f->policies)
		check_policy(x, policy);
	KUBE_EACH(entry, f->service_entries)
		check_service_entry(x, entry);
	if (json_array_size(f->domains) == 0)
		return;
	for (size_t i = 0; i < json_array_size(f->domains); i++)
		check_domain(x, json_array_get(f->domains, i));
	if (f->federating.read && !facts_may_federate(f, NULL))
		findings_find(x->r, NULL, &unused,
		    "No proxy of this cluster trusts the federated trust "
		    "domains.");
	if (x->m->ztunnels.n > 0)
		findings_find(x->r, NULL, &ambient,
		    "Ambient mode cannot federate: ztunnel and waypoints "
		    "refuse the identities of federated trust domains.");
}
