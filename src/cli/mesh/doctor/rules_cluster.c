/* Rules for quorate's own side: its node in this cluster, and what the CA lets
 * the cluster request. */
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"
#include "ca/model/restorable.h"
#include "deny/deny_policy.h"
#include "json/json.h"

/* Istio's name for a cluster that was given none. */
#define UNNAMED "Kubernetes"

/* The chart's Service, or else the first node that there is. */
static void describe_address(struct exam *x)
{
	const struct facts *f = x->f;
	const struct ca_cluster *c = cluster_of(
	    x, x->m->istiods.n > 0 ? x->m->istiods.v[0].cluster : "");

	snprintf(x->address, sizeof(x->address), "%s.%s.svc:%u",
	    f->node.release, f->node.kubectl.ns,
	    f->has_chart ? f->node.config.port_grpc : 8443U);
	for (size_t i = 0; !f->has_chart && c != NULL && i < f->view->nodes_n;
	     i++) {
		const struct ca_node *n = &f->view->nodes[i];

		if (!n->removed && n->api_addresses_n > 0 &&
		    span_eq(n->cluster, c->name))
			snprintf(x->address, sizeof(x->address), "%.*s:8443",
			    SPAN_ARG(n->api_addresses[0]));
	}
}

void cluster_describe(struct exam *x)
{
	const struct facts *f = x->f;

	describe_address(x);
	if (f->view != NULL)
		span_copy(x->trust_domain, sizeof(x->trust_domain),
		    f->view->trust_domain);
	else if (f->has_chart)
		snprintf(x->trust_domain, sizeof(x->trust_domain), "%s",
		    f->node.config.trust_domain);
}

static bool has_name(const struct ca_cluster *c, const char *id)
{
	for (size_t i = 0; i < c->aliases_n; i++)
		if (span_eq_str(c->aliases[i], id))
			return true;
	return span_eq_str(c->name, id);
}

const struct ca_cluster *cluster_of(const struct exam *x, const char *id)
{
	const struct ca_view *v = x->f->view;

	for (size_t i = 0; v != NULL && i < v->clusters_n; i++) {
		const struct ca_cluster *c = &v->clusters[i];

		if (!c->removed &&
		    (x->f->has_chart
			    ? span_eq_str(c->name, x->f->node.config.cluster)
			    : has_name(c, id[0] != '\0' ? id : UNNAMED)))
			return c;
	}
	return NULL;
}

/* ---- Commands ---- */

void cluster_chart_command(struct buf *b, const struct exam *x)
{
	mesh_command(b,
	    "helm upgrade %q deploy/helm/quorate --kube-context %q "
	    "--namespace %q --reuse-values ",
	    x->f->node.release, x->m->kubectl.context, x->f->node.kubectl.ns);
}

void cluster_plan_fix(struct exam *x, struct finding *finding)
{
	const struct kube_node *node = &x->f->node;
	struct buf b = {0};

	mesh_command(&b, "quorate migrate plan --kube-context %q",
	    x->m->kubectl.context);
	if (strcmp(x->m->kubectl.ns, ISTIO_NS) != 0)
		mesh_command(&b, " --istio-namespace %q", x->m->kubectl.ns);
	if (strcmp(node->kubectl.ns, "quorate-system") != 0)
		mesh_command(&b, " --kube-namespace %q", node->kubectl.ns);
	if (strcmp(node->release, "quorate") != 0)
		mesh_command(&b, " --kube-release %q", node->release);
	findings_command(x->r, finding, &b);
}

/* The option replaces its list, so the command repeats what is there. */
static void fix_list(struct exam *x, struct finding *finding,
    const struct ca_cluster *c, const char *option, const struct span *had,
    size_t had_n, const char *more)
{
	struct buf b = {0};
	CLEANUP(buf_free) struct buf list = {0};
	char name[300];

	span_copy(name, sizeof(name), c->name);
	for (size_t i = 0; i < had_n; i++)
		buf_printf(&list, "%.*s,", SPAN_ARG(had[i]));
	if (buf_add_str(&list, more) && buf_add_u8(&list, 0))
		mesh_command(&b, "quorate cluster set-jwks %q %s %s %q", name,
		    c->keys_by_node ? "--from-node" : "--jwks YOUR-JWKS.json",
		    option, (const char *)list.p);
	b.failed = b.failed || list.failed;
	findings_command(x->r, finding, &b);
}

/* ---- The node ---- */

/* A node does not start until its keys are as its configuration says. */
static void check_seal_key(struct exam *x)
{
	static const struct check on_volume = {"seal-key", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Move it to a Secret, as docs/how-to/seal-key.md describes."};

	if (x->f->has_chart && x->f->node.config.seal_key_file[0] == '\0')
		findings_find(x->r, NULL, &on_volume,
		    "The node's seal key is on its volume, so a copy of the "
		    "volume contains the node's private keys.");
}

static void check_access(struct exam *x)
{
	static const struct check open = {"rbac", SEVERITY_PROBLEM, ENFORCED_NO,
	    false,
	    "Turn on RBAC, in MicroK8s with `microk8s enable rbac`. If it is "
	    "on, remove the binding that grants this to all service accounts. "
	    "Then follow docs/how-to/microk8s.md#if-rbac-was-off."};
	static const struct check unasked = {"rbac-unchecked", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "Run this command as a user who may create SubjectAccessReviews."};

	if (x->f->access == ACCESS_OPEN)
		findings_find(x->r, NULL, &open,
		    "Every pod may read the Secrets in %s. In a cluster "
		    "without RBAC, it can also get any account's token and "
		    "empty the CRLs.",
		    x->f->node.kubectl.ns);
	else if (x->f->access == ACCESS_UNASKED)
		findings_find(x->r, NULL, &unasked,
		    "The API server does not allow every request, but whether "
		    "RBAC keeps pods from the Secrets in %s could not be "
		    "checked.",
		    x->f->node.kubectl.ns);
}

static void check_restorable(struct exam *x)
{
	static const struct check cannot = {"restore", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "docs/runbooks/lost-volume.md says what a restore needs."};
	const struct node_status *st = x->f->status;

	if (st == NULL || st->level < CA_LEVEL_1_3)
		return;
	if (x->f->view != NULL && !x->f->view->policy.key_copies &&
	    x->f->view->nodes_n > 1)
		findings_find(x->r, NULL, &cannot,
		    "No node can be restored if it loses its volume, because "
		    "%s.",
		    restorable_cause(RESTORABLE_OFF));
	for (size_t i = 0; i < st->members_n; i++) {
		const struct member_status *m = &st->members[i];
		enum restorable can = m->restorable;

		if (can == RESTORABLE_YES || can == RESTORABLE_OFF)
			continue;
		findings_find(x->r, NULL, &cannot,
		    "Node %llu (%s) cannot be restored if it loses its volume, "
		    "because %s.",
		    (unsigned long long)m->id, m->cluster,
		    restorable_cause(can));
	}
}

void cluster_check_node(struct exam *x)
{
	static const struct check no_chart = {"no-chart", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "None is needed if the node runs outside the cluster. Otherwise, "
	    "install the chart, or name it with --kube-namespace and "
	    "--kube-release."};
	static const struct check not_ready = {"node-not-ready",
	    SEVERITY_PROBLEM, ENFORCED_YES, false,
	    "The node's log and `quorate status` show what it is waiting for."};
	const struct kube_node *node = &x->f->node;
	struct buf b = {0};

	check_access(x);
	if (!x->f->has_chart) {
		findings_find(x->r, NULL, &no_chart,
		    "quorate's chart was not found as %s/%s, so the node's own "
		    "settings are not checked.",
		    node->kubectl.ns, node->release);
	} else if (!x->f->node_ready && x->m->has_pods) {
		mesh_kubectl_command(&b, x->m, node->kubectl.ns);
		mesh_command(&b, "logs %q-0", node->release);
		findings_command(x->r,
		    findings_find(x->r, NULL, &not_ready,
			"This cluster's node is not ready, so new revocations "
			"may not reach its ConfigMaps."),
		    &b);
	}
	check_seal_key(x);
	check_restorable(x);
}

void cluster_check_deny_rules(struct exam *x)
{
	static const struct check off = {"deny-rules", SEVERITY_NOTE,
	    ENFORCED_YES, false,
	    "None is needed. They are optional, and docs/how-to/deny-rules.md "
	    "says what they cost and how to turn them on."};
	static const struct check misplaced = {"deny-rules", SEVERITY_PROBLEM,
	    ENFORCED_YES, false, "Move them, and delete the old policies."};
	static const struct check unseen = {"deny-rules", SEVERITY_PROBLEM,
	    ENFORCED_YES, false, "Label that namespace, or add a selector."};
	const struct config *c = &x->f->node.config;
	const char *root = root_of(x);
	struct buf b = {0};
	struct finding *finding;
	bool on = false;

	if (!x->f->has_chart || c->kubernetes_protocols_only ||
	    x->m->istiods.n == 0)
		return;
	for (size_t i = 0; i < c->kubernetes_deny_policies.n; i++) {
		struct deny_place at;

		deny_place_read(&at, c->kubernetes_deny_policies.v[i]);
		if (strcmp(at.cluster, c->cluster) != 0)
			continue;
		if (strcmp(at.ns, root) == 0 && x->root_unseen)
			findings_find(x->r, NULL, &unseen,
			    "Deny rules have no effect, because istiod's "
			    "discoverySelectors leave out %s.",
			    root);
		if (strcmp(at.ns, root) == 0)
			return;
		on = true;
	}
	finding = findings_find(x->r, NULL, on ? &misplaced : &off,
	    "Deny rules are %s, so a blocked workload keeps its open "
	    "connections, and is not refused while its issuer's node is down.",
	    on ? "outside Istio's root namespace" : "off");
	/* Scripts run every command, so none turns on what is optional. */
	if (!on)
		return;
	cluster_chart_command(&b, x);
	mesh_command(
	    &b, "--set denyRules.enabled=true,denyRules.namespace=%q", root);
	findings_command(x->r, finding, &b);
}

void cluster_check_agent(struct exam *x, struct subject *s, const char *account)
{
	static const struct check unlisted = {"ztunnel-account",
	    SEVERITY_PROBLEM, ENFORCED_YES, true,
	    "Add it in the values of quorate's chart, which restarts the "
	    "node."};
	const struct config_list *agents =
	    &x->f->node.config.kubernetes_node_agents;
	struct buf b = {0};
	char name[330];

	snprintf(name, sizeof(name), "%s/%s", s->ns, account);
	for (size_t i = 0; i < agents->n; i++)
		if (strcmp(agents->v[i], name) == 0)
			return;
	if (!x->f->has_chart)
		return;
	cluster_chart_command(&b, x);
	if (agents->n == 0 && strcmp(account, "ztunnel") == 0) {
		mesh_command(
		    &b, "--set ambient=true,ztunnelNamespace=%q", s->ns);
	} else {
		mesh_command(&b, "--set ambient=true --set "
				 "config.kubernetes.node_agents='{'");
		for (size_t i = 0; i < agents->n; i++)
			mesh_command(&b, "%q,", agents->v[i]);
		mesh_command(&b, "%q'}'", name);
	}
	findings_command(x->r,
	    findings_find(x->r, s, &unlisted,
		"The account %s is not in the node's kubernetes.node_agents, "
		"so ztunnel gets no certificates for its pods.",
		name),
	    &b);
}

/* ---- What the CA allows ---- */

static void report_unregistered(struct exam *x, struct proxy *p, const char *id)
{
	static const struct check unregistered = {"cluster-name",
	    SEVERITY_PROBLEM, ENFORCED_YES, true,
	    "Approve this cluster's node with `quorate issuer approve`, or "
	    "give Istio the name that `quorate cluster list` shows."};

	findings_find(x->r, &p->s, &unregistered,
	    "No cluster %s is registered, so quorate refuses its "
	    "service-account tokens.",
	    x->f->has_chart ? x->f->node.config.cluster : id);
}

void cluster_check_name(struct exam *x, struct proxy *p)
{
	static const struct check alias = {"cluster-name", SEVERITY_PROBLEM,
	    ENFORCED_YES, true, "Register Istio's name as an alias."};
	static const struct check taken = {"cluster-name", SEVERITY_PROBLEM,
	    ENFORCED_YES, true,
	    "That is another cluster's name. Correct it, then restart the pods "
	    "that have it."};
	const char *id = p->cluster[0] != '\0' ? p->cluster : UNNAMED;
	const struct ca_cluster *c = cluster_of(x, id);
	char value[400];
	struct finding *finding;
	bool is_taken;

	if (x->f->view == NULL || (c != NULL && has_name(c, id)))
		return;
	if (c == NULL) {
		report_unregistered(x, p, id);
		return;
	}
	is_taken = ca_view_cluster(x->f->view, span_str(id)) != NULL;
	finding = findings_find(x->r, &p->s, is_taken ? &taken : &alias,
	    "Istio calls this cluster %s and quorate calls it %.*s, so quorate "
	    "refuses its requests.",
	    id, SPAN_ARG(c->name));
	snprintf(value, sizeof(value), "%smultiCluster.clusterName=%.*s",
	    p->ztunnel ? "" : "global.", SPAN_ARG(c->name));
	if (is_taken)
		proxy_fix(x, p, finding, value);
	else
		fix_list(
		    x, finding, c, "--alias", c->aliases, c->aliases_n, id);
}

void cluster_check_namespace(struct exam *x, struct subject *s, const char *id)
{
	static const struct check refused = {"namespace-not-allowed",
	    SEVERITY_PROBLEM, ENFORCED_YES, true,
	    "Allow the namespace. The option replaces the list, so for several "
	    "namespaces, run this check again after each command."};
	const struct ca_cluster *c = cluster_of(x, id);
	const struct span all = span_str("*");

	if (c == NULL || ca_namespace_allowed(c, span_str(s->ns)))
		return;
	fix_list(x,
	    findings_find(x->r, s, &refused,
		"Cluster %.*s may not request certificates for the namespace.",
		SPAN_ARG(c->name)),
	    c, "--namespaces", c->namespaces_n > 0 ? c->namespaces : &all,
	    c->namespaces_n > 0 ? c->namespaces_n : 1, s->ns);
}
