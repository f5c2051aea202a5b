#include "cli/kube/components.h"

#include <stdlib.h>

#include "cli/kube/shape.h"

/* ---- Versions ---- */

/* Of a text that starts with MAJOR.MINOR or MAJOR.MINOR.PATCH; else 0. */
static unsigned parse_version(const char *text)
{
	unsigned part[3] = {0};
	size_t n = 0;

	while (n < 3) {
		size_t digits = strspn(text, "0123456789");

		if (digits == 0 || digits > 3)
			break;
		part[n++] = (unsigned)strtoul(text, NULL, 10);
		text += digits;
		if (*text++ != '.')
			break;
	}
	return n < 2 ? 0 : MESH_VERSION(part[0], part[1], part[2]);
}

static const char *version_text(struct kube_pool *pool, unsigned v)
{
	return v == 0 ? ""
		      : kube_pool_printf(pool, "%u.%u.%u", v / 1000000,
			    v / 1000 % 1000, v % 1000);
}

static unsigned image_version(const char *image)
{
	const char *slash = strrchr(image, '/');
	const char *name = slash != NULL ? slash : image;
	const char *tag = name + strcspn(name, ":@");

	return *tag == ':' ? parse_version(tag + 1 + (tag[1] == 'v')) : 0;
}

const char *mesh_image_version(struct kube_pool *pool, const char *image)
{
	return version_text(pool, image_version(image));
}

unsigned mesh_version_of(const char *text)
{
	unsigned v = parse_version(text);

	/* Others are a vendor's tags, or the placeholder in Istio's source. */
	return v >= MESH_VERSION(1, 1, 0) && v < MESH_VERSION(2, 0, 0) ? v : 0;
}

/* ---- Deployments and DaemonSets ---- */

static const json_t *pod_spec(const json_t *o)
{
	return AT(o, "spec", "template", "spec");
}

static const json_t *container(const json_t *o)
{
	return json_array_get(AT(pod_spec(o), "containers"), 0);
}

/* The literal value of a variable; the last of a name counts. */
static const char *variable(const json_t *o, const char *name)
{
	const json_t *env = AT(container(o), "env");

	for (size_t i = json_array_size(env); i > 0; i--)
		if (IS_AT(name, json_array_get(env, i - 1), "name"))
			return TEXT_AT(json_array_get(env, i - 1), "value");
	return "";
}

static bool is_on(const json_t *o, const char *name, bool otherwise)
{
	return shape_is_on(variable(o, name), otherwise);
}

/* Every pod is of the current template, and available. */
static bool is_rolled_out(const json_t *o, bool daemons)
{
	const json_t *status = json_object_get(o, "status");
	uint64_t wanted = daemons ? NUMBER_AT(status, "desiredNumberScheduled")
				  : NUMBER_AT(o, "spec", "replicas");

	if (NUMBER_AT(status, "observedGeneration") <
	    NUMBER_AT(o, "metadata", "generation"))
		return false;
	if (daemons)
		return NUMBER_AT(status, "updatedNumberScheduled") >= wanted &&
		       NUMBER_AT(status, "numberAvailable") >= wanted;
	return NUMBER_AT(status, "updatedReplicas") >= wanted &&
	       NUMBER_AT(status, "replicas") <= wanted &&
	       NUMBER_AT(status, "availableReplicas") >= wanted;
}

/* prefix: of the chart's label.  marks: the part of the metadata that names the
 * revision. */
static struct mesh_chart chart_of(struct kube_pool *pool, const json_t *o,
    const char *prefix, const char *marks)
{
	const json_t *meta = AT(o, "metadata");
	const char *label = TEXT_AT(meta, "labels", "helm.sh/chart");
	const char *version = strncmp(label, prefix, strlen(prefix)) == 0
				  ? label + strlen(prefix)
				  : "";
	const char *revision = TEXT_AT(meta, marks, "istio.io/rev");
	unsigned running = image_version(TEXT_AT(container(o), "image"));

	return (struct mesh_chart){
	    .release =
		TEXT_AT(meta, "annotations", "meta.helm.sh/release-name"),
	    .version = version,
	    .istio_version = version_text(
		pool, running != 0 ? running : parse_version(version)),
	    .ns = TEXT_AT(meta, "namespace"),
	    .revision = revision[0] != '\0' ? revision : "default",
	};
}

struct ztunnel ztunnel_read(struct kube_pool *pool, const json_t *o)
{
	struct mesh_chart chart = chart_of(pool, o, "ztunnel-", "annotations");

	return (struct ztunnel){
	    .name = TEXT_AT(o, "metadata", "name"),
	    .ns = chart.ns,
	    .account = TEXT_AT(pod_spec(o), "serviceAccountName"),
	    .cluster = variable(o, "ISTIO_META_CLUSTER_ID"),
	    .istio_version = chart.istio_version,
	    .chart = chart,
	    .rolled_out = is_rolled_out(o, true),
	    .uses_bundle = is_on(o, "ENABLE_CLUSTER_TRUST_BUNDLE_API", false),
	    .ca_address = variable(o, "CA_ADDRESS"),
	    .crl_path = variable(o, "CRL_PATH"),
	};
}

struct mesh_istiod istiod_read(struct kube_pool *pool, const json_t *o)
{
	struct mesh_chart chart = chart_of(pool, o, "istiod-", "labels");
	struct mesh_istiod istiod = {
	    .name = TEXT_AT(o, "metadata", "name"),
	    .ns = chart.ns,
	    .revision = chart.revision,
	    .account = TEXT_AT(pod_spec(o), "serviceAccountName"),
	    .cluster = variable(o, "CLUSTER_ID"),
	    .istio_version = chart.istio_version,
	    .chart = chart,
	    .rolled_out = is_rolled_out(o, false),
	    .ca = is_on(o, "ENABLE_CA_SERVER", true),
	    .external = is_on(o, "EXTERNAL_ISTIOD", false),
	    .writes_crls = is_on(o, "PILOT_ENABLE_CA_CRL", true),
	    .uses_bundle = is_on(o, "ENABLE_CLUSTER_TRUST_BUNDLE_API", false),
	    .cert_provider = variable(o, "PILOT_CERT_PROVIDER"),
	    .custom_hosts = variable(o, "ISTIOD_CUSTOM_HOST"),
	};

	istiod_read_settings(pool, &istiod, "", "");
	return istiod;
}

/* ---- What an istiod tells pods ---- */

/* The value of a line "KEY: VALUE" of a YAML text that does not stand further
 * in. */
static const char *yaml_line(
    struct kube_pool *pool, const char *text, const char *key)
{
	size_t len = strlen(key);

	while (text != NULL && strncmp(text, key, len) != 0) {
		text = strchr(text, '\n');
		text = text == NULL ? NULL : text + 1;
	}
	if (text == NULL)
		return "";
	text += len;
	text += strspn(text, " \"'");
	return kube_pool_printf(
	    pool, "%.*s", (int)strcspn(text, "\"'\r\n "), text);
}

void istiod_read_settings(struct kube_pool *pool, struct mesh_istiod *istiod,
    const char *config, const char *values)
{
	const json_t *all = kube_pool_hold(pool, json_loads(values, 0, NULL));
	const json_t *global = AT(all, "global");

	istiod->trust_domain = yaml_line(pool, config, "trustDomain:");
	istiod->config =
	    mesh_config_read(pool, config[0] != '\0' ? config : NULL);
	istiod->ca_address = TEXT_AT(global, "caAddress");
	istiod->injector = (struct injector){
	    .read = all != NULL,
	    .tag = TEXT_AT(global, "tag"),
	    .cert_provider = TEXT_AT(global, "pilotCertProvider"),
	    .audience = TEXT_AT(global, "sds", "token", "aud"),
	};
}
