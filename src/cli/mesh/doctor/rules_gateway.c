/* Rules for the CRL mount of gateways and waypoints, which Istio's templates
 * lack.  For the Gateway API, Istio adds the overlay of one ConfigMap per
 * class: the oldest, and of equally old ones the first by name. */
#include <stdlib.h>
#include <string.h>

#include "cli/mesh/doctor/rules_parts.h"
#include "cli/kube/yaml_json.h"

#define OUR_DEFAULTS "deploy/istio/gateway-api.yaml"

/* ---- Overlays ---- */

/* The member, which is made if it is not there.  Takes over `fresh`. */
static json_t *member_or(json_t *o, const char *name, json_t *fresh)
{
	const json_t *had = json_object_get(o, name);

	if (had == NULL || json_is_null(had))
		json_object_set(o, name, fresh);
	json_decref(fresh);
	return json_object_get(o, name);
}

/* The element of a list with that key, which is made if it is not there. */
static json_t *element_or(
    json_t *o, const char *list_name, const char *key, const char *value)
{
	json_t *list = member_or(o, list_name, json_array());

	if (output_find(list, key, value) == NULL)
		json_array_append_new(list, json_pack("{s:s}", key, value));
	return output_find(list, key, value);
}

static json_t *pod_spec(json_t *deployment)
{
	json_t *spec = member_or(deployment, "spec", json_object());

	return member_or(
	    member_or(spec, "template", json_object()), "spec", json_object());
}

/* Adds the mount to a Deployment overlay.  False: it has another shape. */
static bool add_mount(json_t *overlay)
{
	json_t *spec = pod_spec(overlay);
	json_t *mount =
	    element_or(element_or(spec, "containers", "name", "istio-proxy"),
		"volumeMounts", "mountPath", CRL_DIRECTORY);
	const char *name =
	    json_string_value(member_or(mount, "name", json_string(CRL_MAP)));

	json_object_del(mount, "subPath");
	return name != NULL &&
	       json_object_set_new(
		   member_or(element_or(spec, "volumes", "name", name),
		       "configMap", json_object()),
		   "name", json_string(CRL_MAP)) == 0;
}

/* The ConfigMap's overlay with the mount; NULL if it cannot be read.  *had: the
 * mount was there. */
static json_t *overlay_with_mount(const json_t *map, bool *had)
{
	json_auto_t *before = yaml_json(span_str(
	    output_string(json_object_get(map, "data"), "deployment")));
	json_t *after =
	    json_is_null(before) ? json_object() : json_deep_copy(before);

	if (!add_mount(after)) {
		json_decref(after);
		after = NULL;
	}
	*had = json_equal(before, after);
	return after;
}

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

static const char *metadata(const json_t *map, const char *name)
{
	return output_string(json_object_get(map, "metadata"), name);
}

static const char *marked(const json_t *map, const char *with, const char *key)
{
	return output_string(
	    json_object_get(json_object_get(map, "metadata"), with), key);
}

static bool is_ours(const json_t *map)
{
	return strncmp(metadata(map, "name"), "quorate-", 8) == 0;
}

static bool precedes(const json_t *a, const json_t *b)
{
	int order = strcmp(
	    metadata(a, "creationTimestamp"), metadata(b, "creationTimestamp"));

	return order != 0
		   ? order < 0
		   : strcmp(metadata(a, "name"), metadata(b, "name")) < 0;
}

/* The first that Istio would choose among ours, or among the others. */
static const json_t *first_of(
    const struct exam *x, const char *class, bool ours)
{
	const json_t *map, *first = NULL;
	size_t i;

	json_array_foreach(x->f->class_defaults, i, map)
	{
		if (strcmp(marked(map, "labels", CLASS_LABEL), class) == 0 &&
		    is_ours(map) == ours &&
		    (first == NULL || precedes(map, first)))
			first = map;
	}
	return first;
}

static const struct istiod *istiod_of_release(
    const struct exam *x, const char *release)
{
	KUBE_EACH(one, x->m->istiods)
		if (strcmp(one->chart.release, release) == 0)
			return one;
	return NULL;
}

/* istiod's chart makes such a ConfigMap from its value gatewayClasses. */
static void merge_command(
    struct buf *b, const struct exam *x, const json_t *map, json_t *overlay)
{
	const char *release =
	    marked(map, "annotations", "meta.helm.sh/release-name");
	const struct istiod *istiod = istiod_of_release(x, release);
	char *text;

	if (release[0] != '\0' && istiod != NULL) {
		mesh_command(b,
		    "helm upgrade %q istio/istiod --version %q --kube-context "
		    "%q --namespace %q --reuse-values --set-json "
		    "gatewayClasses.%q",
		    release, istiod->chart.version, x->m->kubectl.context,
		    x->m->kubectl.ns, marked(map, "labels", CLASS_LABEL));
		add_json(b, ".deployment=", json_incref(overlay));
		return;
	}
	text = json_dumps(overlay, JSON_COMPACT);
	mesh_kubectl_command(b, x->m, x->m->kubectl.ns);
	mesh_command(
	    b, "patch configmap %q --type=merge", metadata(map, "name"));
	add_json(
	    b, " --patch ", json_pack("{s:{s:s}}", "data", "deployment", text));
	free(text);
}

/* Somebody else has defaults for the class.  False: they have the mount, and
 * nothing of ours hides them. */
static bool check_theirs(
    struct exam *x, struct subject *s, const char *class, const json_t *theirs)
{
	static const struct check shared = {"gateway-defaults",
	    SEVERITY_PROBLEM, ENFORCED_NO, false,
	    "Keep one ConfigMap for the class, with the volume and the mount "
	    "of " OUR_DEFAULTS ". istiod then restarts the gateways. If the "
	    "ConfigMap comes from Git, change it there."};
	const json_t *ours = first_of(x, class, true);
	bool hidden = ours != NULL && precedes(ours, theirs), had;
	json_auto_t *overlay = overlay_with_mount(theirs, &had);
	json_t *finding = NULL;
	struct buf b = {0};

	if (hidden)
		finding = findings_find(x->r, s, &shared,
		    "Istio ignores the ConfigMap %s, because it uses only the "
		    "oldest defaults for the Gateway class %s: quorate's.",
		    metadata(theirs, "name"), class);
	else if (!had && (s != NULL || ours != NULL))
		finding = findings_find(x->r, s, &shared,
		    "The Gateway class %s does not mount the CRLs. Istio uses "
		    "only its oldest defaults, the ConfigMap %s.",
		    class, metadata(theirs, "name"));
	if (finding != NULL && overlay != NULL && !had) {
		merge_command(&b, x, theirs, overlay);
		findings_command(x->r, finding, &b);
	}
	if (finding != NULL && overlay != NULL && ours != NULL) {
		mesh_kubectl_command(&b, x->m, x->m->kubectl.ns);
		mesh_command(&b, "delete configmap %q", metadata(ours, "name"));
		findings_command(x->r, finding, &b);
	}
	return finding != NULL;
}

void gateway_check_defaults(struct exam *x)
{
	const json_t *map;
	size_t i;

	json_array_foreach(x->f->class_defaults, i, map)
	{
		const char *class = marked(map, "labels", CLASS_LABEL);

		if (map == first_of(x, class, false))
			check_theirs(x, NULL, class, map);
	}
}

/* Only this class's ConfigMap: one for another class could hide defaults. */
static void defaults_command(
    struct buf *b, const struct exam *x, const char *class)
{
	json_auto_t *overlay = json_object();
	char *text =
	    add_mount(overlay) ? json_dumps(overlay, JSON_COMPACT) : NULL;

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
	const json_t *theirs;

	/* Older versions of Istio do not label pods with their class. */
	if (class[0] == '\0')
		class = p->pods->role == PROXY_WAYPOINT ? "istio-waypoint"
							: "istio";
	theirs = first_of(x, class, false);
	if (theirs != NULL && check_theirs(x, &p->s, class, theirs))
		return;
	if (theirs == NULL && first_of(x, class, true) == NULL &&
	    x->f->class_defaults != NULL && !x->m->is_remote)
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
	json_t *overlay, *finding;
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
	overlay = json_object();
	b.failed = !add_mount(overlay);
	mesh_kubectl_command(&b, x->m, p->s.ns);
	mesh_command(&b, "patch %q", p->s.name);
	add_json(&b, " --patch ", overlay);
	findings_command(x->r, finding, &b);
}
