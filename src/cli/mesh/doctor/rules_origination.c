/* The rule for TLS that a proxy originates to servers outside the mesh. Istio's
 * agent adds the mesh's CRLs to every CA that it reads from a file, the
 * system's too, and Envoy then refuses a server whose CA has no CRL among them.
 */
#include "cli/mesh/doctor/rules_parts.h"

static bool verifies_with_file(const json_t *tls)
{
	return (row_has(tls, "mode", "SIMPLE") ||
		   row_has(tls, "mode", "MUTUAL")) &&
	       output_string(tls, "credentialName")[0] == '\0' &&
	       !json_is_true(json_object_get(tls, "insecureSkipVerify"));
}

/* owner is a rule's spec, or one of its subsets. */
static bool is_affected(const json_t *owner)
{
	const json_t *policy = json_object_get(owner, "trafficPolicy"), *part;
	bool found = verifies_with_file(json_object_get(policy, "tls"));
	size_t i;

	json_array_foreach(
	    json_object_get(policy, "portLevelSettings"), i, part)
	{
		found |= verifies_with_file(json_object_get(part, "tls"));
	}
	return found;
}

static bool any_is_affected(const json_t *spec)
{
	const json_t *subsets = json_object_get(spec, "subsets");
	bool found = is_affected(spec);

	for (size_t i = 0; i < json_array_size(subsets); i++)
		found |= is_affected(json_array_get(subsets, i));
	return found;
}

/* A note, because the server's CA may be one whose CRL the mesh has. */
void origination_check(struct exam *x)
{
	static const struct check breaks = {"tls-origination", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Give the CA by credentialName "
	    "(docs/how-to/trust-distribution.md#tls-origination)."};
	const json_t *rule;
	size_t i;

	if (x->m->istiods.n > 0 && x->f->destination_rules == NULL)
		findings_find(x->r, NULL, &breaks,
		    "DestinationRules could not be read. Those that verify an "
		    "outside server with a CA file fail once proxies have "
		    "CRLs.");
	json_array_foreach(x->f->destination_rules, i, rule)
	{
		const json_t *metadata = json_object_get(rule, "metadata");

		if (any_is_affected(json_object_get(rule, "spec")))
			findings_find(x->r, NULL, &breaks,
			    "The DestinationRule %s/%s verifies servers with a "
			    "CA file. Proxies that have the mesh's CRLs refuse "
			    "them, because their CA has none there.",
			    output_string(metadata, "namespace"),
			    output_string(metadata, "name"));
	}
}
