/* Rules for the roots and CRLs in a namespace, and for why the node has not
 * written them. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"

struct fault {
	const char *text; /* NULL: it is none */
	enum enforced effect;
};

static const struct fault root_faults[PEM_CURRENT + 1] = {
    [PEM_MISSING] = {"is missing or empty, so proxies cannot start",
	ENFORCED_YES},
    [PEM_MALFORMED] = {"is not a list of certificates, so proxies cannot start",
	ENFORCED_YES},
    [PEM_FOREIGN] = {"has only another CA's roots", ENFORCED_NO},
    [PEM_INCOMPLETE] = {"lacks a root that quorate publishes", ENFORCED_YES},
    [PEM_BEHIND] = {"has a root that quorate does not publish",
	ENFORCED_PARTLY},
    [PEM_UNCOMPARED] = {NULL, ENFORCED_UNKNOWN},
};

static const struct fault crl_faults[PEM_CURRENT + 1] = {
    [PEM_MISSING] = {"is missing or empty, so proxies check no revocation",
	ENFORCED_NO},
    [PEM_MALFORMED] = {"is not a list of CRLs", ENFORCED_NO},
    [PEM_FOREIGN] = {"has only another CA's CRLs", ENFORCED_NO},
    [PEM_EXPIRED] = {"has an expired CRL. Envoy rejects all of that CA's "
		     "certificates, and ztunnel misses newer revocations",
	ENFORCED_PARTLY},
    [PEM_INCOMPLETE] = {"lacks the CRL of one CA. Envoy rejects all of that "
			"CA's certificates, and ztunnel accepts them all",
	ENFORCED_PARTLY},
    [PEM_BEHIND] = {"lacks a revocation that quorate has published",
	ENFORCED_PARTLY},
    [PEM_OLD] = {"is no longer updated, so it will miss the next revocation",
	ENFORCED_PARTLY},
    [PEM_UNCOMPARED] = {NULL, ENFORCED_UNKNOWN},
};

/* ---- Why ---- */

static bool excludes(const char *pattern, const char *ns)
{
	size_t len = strlen(pattern);

	return len > 0 && pattern[len - 1] == '*'
		   ? strncmp(pattern, ns, len - 1) == 0
		   : strcmp(pattern, ns) == 0;
}

/* False, and no command, unless the namespace is excluded. */
static bool fix_excluded(struct buf *b, const struct exam *x, const char *ns)
{
	const struct config_list *patterns =
	    &x->f->node.config.kubernetes_exclude_namespaces;
	size_t kept = 0;

	cluster_chart_command(b, x);
	mesh_command(b, "--set-json excludeNamespaces='['");
	for (size_t i = 0; i < patterns->n; i++)
		if (!excludes(patterns->v[i], ns))
			mesh_command(b, "%s'\"'%q'\"'", kept++ > 0 ? "," : "",
			    patterns->v[i]);
	mesh_command(b, "']'");
	if (kept == patterns->n)
		buf_clear(b);
	return kept < patterns->n;
}

/* Only a selector of the form KEY=VALUE,KEY=VALUE says which labels to add. */
static void fix_unselected(struct buf *b, const struct exam *x, const char *ns)
{
	const struct config_list *selectors =
	    &x->f->node.config.kubernetes_namespace_selectors;

	for (size_t i = 0; i < selectors->n && b->len == 0; i++) {
		const char *at = selectors->v[i];

		if (strpbrk(at, " !(") != NULL || strchr(at, '=') == NULL ||
		    strstr(at, "kubernetes.io/metadata.name") != NULL)
			continue;
		mesh_command(b, "kubectl --context %q label namespace %q",
		    x->m->kubectl.context, ns);
		while (*at != '\0') {
			int len = (int)strcspn(at, ",");
			char label[400];

			snprintf(label, sizeof(label), "%.*s", len, at);
			mesh_command(b, " %q", label);
			at += len + (at[len] == ',');
		}
	}
}

/* Returns the fix in words. */
static const char *explain(struct buf *b, const struct exam *x, const char *ns)
{
	if (x->f->node.config.kubernetes_protocols_only)
		return "The chart has protocolsOnly, so the node writes "
		       "nothing "
		       "for Istio. See docs/how-to/replace-ejbca.md.";
	if (ns != NULL && fix_excluded(b, x, ns))
		return "The namespace is in the chart's excludeNamespaces. "
		       "Remove it there, or move its workloads out of the "
		       "mesh.";
	if (ns != NULL && x->f->selected.read &&
	    !namespace_names_have(x->f->selected, ns)) {
		fix_unselected(b, x, ns);
		return "The namespace matches none of the chart's "
		       "discoverySelectors. Label it, or add a selector.";
	}
	mesh_command(b, "quorate status");
	return "The node cannot write it, or another program overwrites it. "
	       "The node's alarms give the reason; see also "
	       "docs/how-to/trust-distribution.md.";
}

/* ns: NULL if the object is in no namespace. */
static void report_fault(struct exam *x, struct subject *s, const char *check,
    const char *object, const struct fault *fault, const char *ns)
{
	struct check c = {check, SEVERITY_PROBLEM, fault->effect, false, NULL};
	struct buf b = {0};

	subject_limit(s, fault->effect);
	if (fault->text == NULL)
		return;
	c.fix = explain(&b, x, ns);
	findings_command(x->r,
	    findings_find(x->r, s, &c, "The %s %s.", object, fault->text), &b);
}

/* ---- What ---- */

static enum pem_state compare(struct exam *x, struct pem_object o, bool crls)
{
	struct compared *last = crls ? &x->last_crls : &x->last_roots;

	if (!o.exists.yes)
		return o.exists.no ? PEM_MISSING : PEM_UNCOMPARED;
	if (o.pem.p == last->text)
		return last->state;
	last->text = o.pem.p;
	last->state = crls ? pem_compare_crls(o.pem, x->crls, x->f->now_s)
			   : pem_compare_roots(o.pem, x->roots);
	return last->state;
}

static enum pem_state compare_map(struct exam *x, const char *ns, bool crls)
{
	return compare(
	    x, map_copy_in(crls ? x->f->crl_maps : x->f->root_maps, ns), crls);
}

void maps_check_roots(struct exam *x, struct subject *s)
{
	enum pem_state state = compare_map(x, s->ns, false);

	if (state <= PEM_FOREIGN && strcmp(s->certificates, "quorate") == 0)
		s->certificates = "none";
	report_fault(x, s, "root-configmap", "ConfigMap " ROOT_MAP,
	    &root_faults[state], s->ns);
}

void maps_check_bundle(struct exam *x, struct subject *s)
{
	enum pem_state state = compare(x, x->f->root_bundle, false);

	report_fault(x, s, "root-bundle", "ClusterTrustBundle " ROOT_BUNDLE,
	    &root_faults[state], NULL);
}

void maps_check_crls(struct exam *x, struct subject *s)
{
	report_fault(x, s, "crl-configmap", "ConfigMap " CRL_MAP,
	    &crl_faults[compare_map(x, s->ns, true)], s->ns);
	suspended_check_crls(x, s);
}

void maps_check_ztunnel(struct exam *x, struct subject *s)
{
	static const struct check rejected = {"ztunnel-crl-format",
	    SEVERITY_PROBLEM, ENFORCED_NO, false,
	    "Import that CA again with `quorate root import --ca-key`, which "
	    "converts its CRL; a corporate CA must issue one of version 2, "
	    "with a CRL number. Then restart ztunnel: one that started with "
	    "this file checks nothing until it is restarted."};
	static const struct check unnumbered = {"ztunnel-crl-number",
	    SEVERITY_NOTE, ENFORCED_YES, false,
	    "Before you upgrade Istio, ask that CA for a CRL with a number."};
	struct span text = map_copy_in(x->f->crl_maps, s->ns).pem;
	struct err e = {0};

	if (pem_check_for_ztunnel(text, ztunnel_crl_check, &e) != E_OK)
		findings_find(x->r, s, &rejected,
		    "ztunnel ignores all CRLs, because %s.", e.text);
	if (pem_check_for_ztunnel(text, ztunnel_crl_check_future, &e) != E_OK)
		findings_find(x->r, s, &unnumbered, "In ConfigMap %s, %s.",
		    CRL_MAP, e.text);
}
