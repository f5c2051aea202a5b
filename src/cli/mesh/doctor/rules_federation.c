/* Rules for federated trust domains: which proxies trust them, and which of
 * Istio's settings would take their identities for ours. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"
#include "json/json.h"

#define GUIDE "docs/how-to/federation.md"

/* ---- Each domain ---- */

static json_t *trusting_namespaces(const struct exam *x, const json_t *domain)
{
	json_t *list, *value;
	const char *ns;

	if (x->f->federating == NULL)
		return json_null();
	list = json_array();
	json_object_foreach(x->f->federating, ns, value)
	{
		if (row_is(domain, "in_sds") &&
		    json_array_append_new(list, json_string(ns)) != 0)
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

/* What the fields of a source or the conditions of a rule say of a peer. */
struct match {
	bool any_domain; /* one matches identities of every trust domain */
	bool pinned;     /* one names trust domains */
};

static const struct {
	const char *field, *negated, *key;
	bool has_domain;
} attributes[] = {
    {"principals", "notPrincipals", "source.principal", true},
    {"trustDomains", "notTrustDomains", "source.trustDomain", true},
    {"namespaces", "notNamespaces", "source.namespace", false},
    {"serviceAccounts", "notServiceAccounts", "source.serviceAccount", false},
};

static void note_values(struct match *m, const json_t *values, bool has_domain)
{
	bool any = !has_domain;

	if (json_array_size(values) == 0)
		return;
	for (size_t i = 0; i < json_array_size(values); i++) {
		const char *text = json_string_value(json_array_get(values, i));

		any |= text != NULL && text[0] == '*';
	}
	m->any_domain |= any;
	m->pinned |= !any;
}

/* ALLOW admits who matches all fields; DENY spares who matches any negated one.
 */
static bool admits_foreign(const json_t *source, const json_t *when, bool deny)
{
	struct match m = {0};

	for (size_t i = 0; i < sizeof(attributes) / sizeof(*attributes); i++) {
		note_values(&m,
		    json_object_get(source,
			deny ? attributes[i].negated : attributes[i].field),
		    attributes[i].has_domain);
		note_values(&m,
		    json_object_get(output_find(when, "key", attributes[i].key),
			deny ? "notValues" : "values"),
		    attributes[i].has_domain);
	}
	return m.any_domain && (deny || !m.pinned);
}

static bool is_loose(const json_t *spec)
{
	const json_t *rules = json_object_get(spec, "rules"), *rule;
	bool deny = row_has(spec, "action", "DENY") ||
		    row_has(spec, "action", "CUSTOM");
	size_t i;

	json_array_foreach(rules, i, rule)
	{
		const json_t *from = json_object_get(rule, "from");

		for (size_t k = 0; k == 0 || k < json_array_size(from); k++)
			if (admits_foreign(
				json_object_get(
				    json_array_get(from, k), "source"),
				json_object_get(rule, "when"), deny))
				return !row_has(spec, "action", "AUDIT");
	}
	return false;
}

static void check_policy(struct exam *x, const json_t *policy)
{
	static const struct check loose = {"federation-policy",
	    SEVERITY_PROBLEM, ENFORCED_YES, false,
	    "Use principals that begin with a trust domain, such as "
	    "TRUST-DOMAIN/ns/NAMESPACE/*."};
	const json_t *metadata = json_object_get(policy, "metadata");
	const char *ns = output_string(metadata, "namespace");

	if ((facts_may_federate(x->f, ns) || is_mesh_wide(x, ns)) &&
	    is_loose(json_object_get(policy, "spec")))
		findings_find(x->r, NULL, &loose,
		    "The AuthorizationPolicy %s/%s admits identities without "
		    "naming their trust domain, so a federated domain can "
		    "issue one that matches.",
		    ns, output_string(metadata, "name"));
}

/* ---- ServiceEntries ---- */

/* Automatic mTLS expects the subjectAltNames and the endpoints' accounts. */
static bool takes_any_server(const json_t *spec)
{
	const json_t *endpoints = json_object_get(spec, "endpoints"), *one;
	bool mutual = false;
	size_t i;

	json_array_foreach(endpoints, i, one)
	{
		if (!row_has(one, "serviceAccount", ""))
			return false;
		mutual |= row_has(json_object_get(one, "labels"),
		    "security.istio.io/tlsMode", "istio");
	}
	return mutual && row_has(spec, "location", "MESH_INTERNAL") &&
	       json_array_size(json_object_get(spec, "subjectAltNames")) == 0;
}

static void check_service_entry(struct exam *x, const json_t *entry)
{
	static const struct check unnamed = {"federation-server",
	    SEVERITY_PROBLEM, ENFORCED_YES, false,
	    "Add the server's SPIFFE ID to its subjectAltNames."};
	const json_t *metadata = json_object_get(entry, "metadata");

	if (takes_any_server(json_object_get(entry, "spec")))
		findings_find(x->r, NULL, &unnamed,
		    "The ServiceEntry %s/%s names no identity, so any workload "
		    "of a federated domain can pose as its server.",
		    output_string(metadata, "namespace"),
		    output_string(metadata, "name"));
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

	for (size_t i = 0; i < json_array_size(f->policies); i++)
		check_policy(x, json_array_get(f->policies, i));
	for (size_t i = 0; i < json_array_size(f->service_entries); i++)
		check_service_entry(x, json_array_get(f->service_entries, i));
	if (json_array_size(f->domains) == 0)
		return;
	for (size_t i = 0; i < json_array_size(f->domains); i++)
		check_domain(x, json_array_get(f->domains, i));
	if (f->federating != NULL && !facts_may_federate(f, NULL))
		findings_find(x->r, NULL, &unused,
		    "No proxy of this cluster trusts the federated trust "
		    "domains.");
	if (x->m->ztunnels.n > 0)
		findings_find(x->r, NULL, &ambient,
		    "Ambient mode cannot federate: ztunnel and waypoints "
		    "refuse the identities of federated trust domains.");
}
