/* Rules for the CRL mount of gateways and waypoints, which Istio's templates
 * lack.  For the Gateway API, Istio adds the overlay of one ConfigMap per
 * class: the oldest, and of equally old ones the first by name. */
#include <stdlib.h>
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"
#include "cli/kube/gateway_overlay.h"

#define OUR_DEFAULTS "deploy/istio/gateway-api.yaml"

/* Appends prefix and the JSON as one word.  Takes over value. */
static void add_json(struct buf *b, const char *prefix, json_t *value)
{
	char *text = json_dumps(value, JSON_COMPACT | JSON_ENSURE_ASCII);

	if (text != NULL)
		mesh_command(b, "%s%q", prefix, text);
	b->failed = b->failed || text == NULL;
	free(text);
	json_decref(value);
}

/* ---- The defaults of a class ---- */

static bool is_ours(const struct class_default *map)
{
	return strncmp(map->meta.name, "quorate-", 8) == 0;
}

static bool precedes(
    const struct class_default *a, const struct class_default *b)
{
	int order = strcmp(a->meta.created, b->meta.created);

	return order != 0 ? order < 0 : strcmp(a->meta.name, b->meta.name) < 0;
}

/* The first that Istio would choose among ours, or among the others. */
static const struct class_default *first_of(
    const struct exam *x, const char *class, bool ours)
{
	const struct class_default *first = NULL;

	KUBE_EACH(map, x->f->class_defaults) {
		if (strcmp(map->class, class) == 0 && is_ours(map) == ours &&
		    (first == NULL || precedes(map, first)))
			first = map;
	}
	return first;
}

static const struct mesh_istiod *istiod_of_release(
    const struct exam *x, const char *release)
{
	KUBE_EACH(one, x->m->istiods)
		if (strcmp(one->chart.release, release) == 0)
			return one;
	return NULL;
}

/* istiod's chart makes such a ConfigMap from its value gatewayClasses. */
static void merge_command(struct buf *b, const struct exam *x,
    const struct class_default *map, json_t *overlay)
{
	const char *release = map->release;
	const struct mesh_istiod *istiod = istiod_of_release(x, release);
	char *text;

	if (release[0] != '\0' && istiod != NULL) {
		mesh_command(b,
		    "helm upgrade %q istio/istiod --version %q --kube-context "
		    "%q --namespace %q --reuse-values --set-json "
		    "gatewayClasses.%q",
		    release, istiod->chart.version, x->m->kubectl.context,
		    x->m->kubectl.ns, map->class);
		add_json(b, ".deployment=", json_incref(overlay));
		return;
	}
	text = json_dumps(overlay, JSON_COMPACT);
	mesh_kubectl_command(b, x->m, x->m->kubectl.ns);
	mesh_command(b, "patch configmap %q --type=merge", map->meta.name);
	add_json(
	    b, " --patch ", json_pack("{s:{s:s}}", "data", "deployment", text));
	free(text);
}

/* Somebody else has defaults for the class.  False: they have the mount, and
 * nothing of ours hides them. */
static bool check_theirs(struct exam *x, struct subject *s, const char *class,
    const struct class_default *theirs)
{
	static const struct check shared = {"gateway-defaults",
	    SEVERITY_PROBLEM, ENFORCED_NO, false,
	    "Keep one ConfigMap for the class, with the volume and the mount "
	    "of " OUR_DEFAULTS ". istiod then restarts the gateways. If the "
	    "ConfigMap comes from Git, change it there."};
	const struct class_default *ours = first_of(x, class, true);
	bool hidden = ours != NULL && precedes(ours, theirs), had;
	json_auto_t *overlay =
	    gateway_overlay_with_mount(theirs->overlay, &had);
	struct finding *finding = NULL;
	struct buf b = {0};

	if (hidden)
		finding = findings_find(x->r, s, &shared,
		    "Istio ignores the ConfigMap %s, because it uses only the "
		    "oldest defaults for the Gateway class %s: quorate's.",
		    theirs->meta.name, class);
	else if (!had && (s != NULL || ours != NULL))
		finding = findings_find(x->r, s, &shared,
		    "The Gateway class %s does not mount the CRLs. Istio uses "
		    "only its oldest defaults, the ConfigMap %s.",
		    class, theirs->meta.name);
	if (finding != NULL && overlay != NULL && !had) {
		merge_command(&b, x, theirs, overlay);
		findings_command(x->r, finding, &b);
	}
	if (finding != NULL && overlay != NULL && ours != NULL) {
		mesh_kubectl_command(&b, x->m, x->m->kubectl.ns);
		mesh_command(&b, "delete configmap %q", ours->meta.name);
		findings_command(x->r, finding, &b);
	}
	return finding != NULL;
}

void gateway_check_defaults(struct exam *x)
{
	KUBE_EACH(map, x->f->class_defaults) {
		const char *class = map->class;

		if (map == first_of(x, class, false))
			check_theirs(x, NULL, class, map);
	}
}

/* Only this class's ConfigMap: one for another class could hide defaults. */
static void defaults_command(
    struct buf *b, const struct exam *x, const char *class)
{
	json_auto_t *overlay = gateway_overlay_new();
	char *text = json_dumps(overlay, JSON_COMPACT);

	add_json(b, "printf %s ",
	    json_pack("{s:s, s:s, s:{s:s+, s:{s:s}}, s:{s:s}}", "apiVersion",
		"v1", "kind", "ConfigMap", "metadata", "name", "quorate-",
		class, "labels", CLASS_LABEL, class, "data", "deployment",
		text));
	mesh_command(b, " | ");
	mesh_kubectl_command(b, x->m, x->m->kubectl.ns);
	mesh_command(b, "apply --filename -");
	free(text);
}

static void report_no_defaults(
    struct exam *x, struct proxy *p, const char *class)
{
	static const struct check none = {"gateway-defaults", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Add the defaults. istiod then restarts the gateways."};
	struct buf b = {0};

	if (strcmp(x->m->kubectl.ns, ISTIO_NS) == 0 &&
	    (strcmp(class, "istio") == 0 ||
		strcmp(class, "istio-waypoint") == 0 ||
		strcmp(class, "istio-east-west") == 0))
		mesh_command(&b,
		    "kubectl --context %q apply --filename " OUR_DEFAULTS
		    " --selector " CLASS_LABEL "=%q",
		    x->m->kubectl.context, class);
	else
		defaults_command(&b, x, class);
	findings_command(x->r,
	    findings_find(x->r, &p->s, &none,
		"The Gateway class %s has no defaults that mount the CRLs.",
		class),
	    &b);
}

/* ---- Gateways ---- */

static void check_managed(struct exam *x, struct proxy *p)
{
	static const struct check behind = {"crl-mount", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Wait for the rollout. If there is none, check the class's "
	    "defaults and the ConfigMap in the Gateway's parametersRef "
	    "against " OUR_DEFAULTS "."};
	const char *class = p->pods->gateway_class;
	const struct class_default *theirs;

	/* Older versions of Istio do not label pods with their class. */
	if (class[0] == '\0')
		class = p->pods->role == PROXY_WAYPOINT ? "istio-waypoint"
							: "istio";
	theirs = first_of(x, class, false);
	if (theirs != NULL && check_theirs(x, &p->s, class, theirs))
		return;
	if (theirs == NULL && first_of(x, class, true) == NULL &&
	    x->f->class_defaults.read && !x->m->is_remote)
		report_no_defaults(x, p, class);
	else
		proxy_fix(x, p,
		    findings_find(x->r, &p->s, &behind,
			"Pods of the Gateway class %s do not mount the CRLs.",
			class),
		    NULL);
}

void gateway_lacks_crls(struct exam *x, struct proxy *p)
{
	static const struct check unmounted = {"crl-mount", SEVERITY_PROBLEM,
	    ENFORCED_NO, false,
	    "Add the volume, which restarts the gateway. To keep it, add "
	    "deploy/istio/gateway.yaml to the values of the gateway's chart."};
	struct finding *finding;
	struct buf b = {0};

	if (p->pods->managed) {
		check_managed(x, p);
		return;
	}
	finding = findings_find(x->r, &p->s, &unmounted,
	    "The gateway does not mount the CRLs, so it accepts revoked "
	    "peers.");
	if (strncmp(p->s.name, "deployment/", 11) != 0 &&
	    strncmp(p->s.name, "DaemonSet/", 10) != 0)
		return;
	mesh_kubectl_command(&b, x->m, p->s.ns);
	mesh_command(&b, "patch %q", p->s.name);
	add_json(&b, " --patch ", gateway_overlay_new());
	findings_command(x->r, finding, &b);
}
