/* The rule for TLS that a proxy originates to servers outside the mesh. Istio's
 * agent adds the mesh's CRLs to every CA that it reads from a file, the
 * system's too, and Envoy then refuses a server whose CA has no CRL among them.
 */
#include "cli/mesh/doctor/rules_parts.h"

/* A note, because the server's CA may be one whose CRL the mesh has. */
void origination_check(struct exam *x)
{
	static const struct check breaks = {"tls-origination", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Give the CA by credentialName "
	    "(docs/how-to/trust-distribution.md#tls-origination)."};

	if (x->m->istiods.n > 0 && !x->f->destination_rules.read)
		findings_find(x->r, NULL, &breaks,
		    "DestinationRules could not be read. Those that verify an "
		    "outside server with a CA file fail once proxies have "
		    "CRLs.");
	KUBE_EACH(rule, x->f->destination_rules) {
		if (rule->verifies_with_file)
			findings_find(x->r, NULL, &breaks,
			    "The DestinationRule %s/%s verifies servers with a "
			    "CA file. Proxies that have the mesh's CRLs refuse "
			    "them, because their CA has none there.",
			    rule->meta.ns, rule->meta.name);
	}
}
