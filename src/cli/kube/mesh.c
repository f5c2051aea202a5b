#include "cli/kube/mesh.h"

#include <stdlib.h>
#include <string.h>

#include "base/text.h"
#include "cli/kube/mesh_parts.h"
#include "cli/term/output.h"

void mesh_unseen(struct mesh *m, const char *what, const struct err *why)
{
	char text[sizeof(why->text) + 100];

	snprintf(text, sizeof(text), "cannot read %s: %s", what, why->text);
	/* JSON takes only UTF-8, which kubectl's message need not be. */
	for (char *c = text; *c != '\0'; c++)
		if ((unsigned char)*c > 0x7f)
			*c = '?';
	json_array_append_new(m->unseen, json_string(text));
	if (why->code != E_NOTFOUND && strstr(text, "forbidden") == NULL)
		m->unreliable = true;
}

char *mesh_get_text(struct mesh *m, const char *what, const char *const *words)
{
	CLEANUP(buf_free) struct buf out = {0};
	struct err e = {0};
	char *text = NULL;

	if (kubectl_read(&m->kubectl, words, &out, &e) == E_OK) {
		text = strndup(out.len > 0 ? (const char *)out.p : "", out.len);
		if (text == NULL)
			(void)!err_nomem(&e);
	}
	if (text == NULL)
		mesh_unseen(m, what, &e);
	return text;
}

json_t *mesh_get(struct mesh *m, const char *what, const char *const *words)
{
	char *text = mesh_get_text(m, what, words);
	struct err e = {0};
	json_t *o;

	if (text == NULL)
		return NULL;
	/* kubectl prints nothing for an object that is not there. */
	o = text[0] == '\0' ? json_object() : json_loads(text, 0, NULL);
	if (o == NULL) {
		(void)!err_set(&e, E_INVAL, "kubectl did not print JSON");
		mesh_unseen(m, what, &e);
	}
	free(text);
	return o;
}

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

static json_t *version_text(unsigned v)
{
	return v == 0 ? json_string("")
		      : json_sprintf(
			    "%u.%u.%u", v / 1000000, v / 1000 % 1000, v % 1000);
}

static unsigned image_version(const char *image)
{
	const char *slash = strrchr(image, '/');
	const char *name = slash != NULL ? slash : image;
	const char *tag = name + strcspn(name, ":@");

	return *tag == ':' ? parse_version(tag + 1 + (tag[1] == 'v')) : 0;
}

json_t *mesh_image_version(const char *image)
{
	return version_text(image_version(image));
}

unsigned mesh_version_of(const char *text)
{
	unsigned v = parse_version(text);

	/* Others are a vendor's tags, or the placeholder in Istio's source. */
	return v >= MESH_VERSION(1, 1, 0) && v < MESH_VERSION(2, 0, 0) ? v : 0;
}

unsigned mesh_version(const json_t *row)
{
	return mesh_version_of(output_string(row, "istio_version"));
}

/* ---- Deployments and DaemonSets ---- */

const char *mesh_env(const json_t *row, const char *name)
{
	return output_string(json_object_get(row, "env"), name);
}

static const char *member(
    const json_t *metadata, const char *of, const char *name)
{
	return output_string(json_object_get(metadata, of), name);
}

/* Variables with a literal value; the last of a name counts. */
static json_t *variables(const json_t *container)
{
	json_t *env = json_object(), *one;
	size_t i;

	json_array_foreach(json_object_get(container, "env"), i, one)
	{
		json_object_set_new(env, output_string(one, "name"),
		    json_string(output_string(one, "value")));
	}
	return env;
}

/* Every pod is of the current template, and available. */
static bool is_rolled_out(const json_t *o, bool daemons)
{
	const json_t *status = json_object_get(o, "status");
	uint64_t wanted =
	    daemons ? output_number(status, "desiredNumberScheduled")
		    : output_number(json_object_get(o, "spec"), "replicas");

	if (output_number(status, "observedGeneration") <
	    output_number(json_object_get(o, "metadata"), "generation"))
		return false;
	if (daemons)
		return output_number(status, "updatedNumberScheduled") >=
			   wanted &&
		       output_number(status, "numberAvailable") >= wanted;
	return output_number(status, "updatedReplicas") >= wanted &&
	       output_number(status, "replicas") <= wanted &&
	       output_number(status, "availableReplicas") >= wanted;
}

/* What istiods and ztunnels have in common.  chart: "istiod-" or "ztunnel-". */
static json_t *describe(const json_t *o, const char *chart, bool daemons)
{
	const json_t *meta = json_object_get(o, "metadata");
	const json_t *spec = json_object_get(
	    json_object_get(json_object_get(o, "spec"), "template"), "spec");
	const json_t *first =
	    json_array_get(json_object_get(spec, "containers"), 0);
	const char *label = member(meta, "labels", "helm.sh/chart");
	const char *version = strncmp(label, chart, strlen(chart)) == 0
				  ? label + strlen(chart)
				  : "";
	const char *revision =
	    member(meta, daemons ? "annotations" : "labels", "istio.io/rev");
	unsigned running = image_version(output_string(first, "image"));

	return json_pack("{s:s, s:s, s:s, s:s, s:s, s:s, s:o, s:b, s:o, s:O?}",
	    "name", output_string(meta, "name"), "namespace",
	    output_string(meta, "namespace"), "revision",
	    revision[0] != '\0' ? revision : "default", "account",
	    output_string(spec, "serviceAccountName"), "release",
	    member(meta, "annotations", "meta.helm.sh/release-name"), "version",
	    version, "istio_version",
	    version_text(running != 0 ? running : parse_version(version)),
	    "rolled_out", is_rolled_out(o, daemons), "env", variables(first),
	    "template",
	    json_object_get(json_object_get(o, "spec"), "template"));
}

/* ---- istiods ---- */

/* A member of a ConfigMap's data; the caller frees it.  "": there is none. */
static char *map_text(struct mesh *m, const char *name, const char *key)
{
	struct err e = {0};
	json_auto_t *map = NULL;

	if (kubectl_get(&m->kubectl, "configmap", name, &map, &e) != E_OK)
		mesh_unseen(m, name, &e);
	return strdup(output_string(json_object_get(map, "data"), key));
}

/* The value of a line "KEY: VALUE" of a YAML text that does not stand further
 * in. */
static json_t *yaml_line(const char *text, const char *key)
{
	size_t len = strlen(key);

	while (text != NULL && strncmp(text, key, len) != 0) {
		text = strchr(text, '\n');
		text = text == NULL ? NULL : text + 1;
	}
	if (text == NULL)
		return json_string("");
	text += len;
	text += strspn(text, " \"'");
	return json_stringn(text, strcspn(text, "\"'\r\n "));
}

/* Of one revision: what it tells pods. */
static void read_settings(struct mesh *m, json_t *istiod, const char *revision)
{
	bool plain = revision[0] == '\0' || strcmp(revision, "default") == 0;
	char name[300];
	json_t *values;
	char *text;

	snprintf(name, sizeof(name), "istio%s%s", plain ? "" : "-",
	    plain ? "" : revision);
	text = map_text(m, name, "mesh");
	json_object_set_new(
	    istiod, "trust_domain", yaml_line(text, "trustDomain:"));
	if (text != NULL && text[0] != '\0')
		json_object_set_new(istiod, "mesh", json_string(text));
	free(text);
	snprintf(name, sizeof(name), "istio-sidecar-injector%s%s",
	    plain ? "" : "-", plain ? "" : revision);
	text = map_text(m, name, "values");
	values = text == NULL ? NULL : json_loads(text, 0, NULL);
	json_object_set_new(istiod, "ca_address",
	    json_string(
		output_string(json_object_get(values, "global"), "caAddress")));
	if (values != NULL)
		json_object_set_new(istiod, "values", values);
	free(text);
}

bool mesh_env_is_on(const json_t *row, const char *name, bool otherwise)
{
	struct span text = span_str(mesh_env(row, name));

	if (text_is(text, "true") || text_is(text, "t") || text_is(text, "1"))
		return true;
	if (text_is(text, "false") || text_is(text, "f") || text_is(text, "0"))
		return false;
	return otherwise;
}

static void add_istiod(struct mesh *m, const json_t *deployment)
{
	json_t *o = describe(deployment, "istiod-", false);

	if (o == NULL)
		return;
	json_object_update_new(
	    o, json_pack("{s:b, s:b, s:s}", "ca",
		   mesh_env_is_on(o, "ENABLE_CA_SERVER", true), "external",
		   mesh_env_is_on(o, "EXTERNAL_ISTIOD", false), "cluster",
		   mesh_env(o, "CLUSTER_ID")));
	read_settings(m, o, output_string(o, "revision"));
	json_array_append_new(m->istiods, o);
}

static enum code read_istiods(struct mesh *m, struct err *e)
{
	static const char *const words[] = {
	    "deployments", "--selector=app=istiod", "--output=json", NULL};
	CLEANUP(buf_free) struct buf text = {0};
	json_auto_t *list = NULL;
	json_t *one;
	size_t i;
	enum code rc = kubectl_read(&m->kubectl, words, &text, e);

	if (rc == E_OK)
		list = json_loadb((const char *)text.p, text.len, 0, NULL);
	if (rc == E_OK && text.len > 0 &&
	    !json_is_array(json_object_get(list, "items")))
		rc = err_set(e, E_UNAVAILABLE,
		    "kubectl get deployments did not print a list; check "
		    "context %s",
		    m->kubectl.context);
	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		add_istiod(m, one);
	}
	return rc;
}

/* ---- ztunnels ---- */

static void add_ztunnel(struct mesh *m, const json_t *daemons)
{
	json_t *o = describe(daemons, "ztunnel-", true);

	if (o == NULL)
		return;
	json_object_update_new(
	    o, json_pack("{s:s, s:s, s:b}", "cluster",
		   mesh_env(o, "ISTIO_META_CLUSTER_ID"), "ca_address",
		   mesh_env(o, "CA_ADDRESS"), "crl",
		   mesh_env(o, "CRL_PATH")[0] != '\0'));
	json_array_append_new(m->ztunnels, o);
}

/* Not every version of the chart labels the DaemonSet, but each selects its
 * pods by app=ztunnel. */
static void read_ztunnels(struct mesh *m)
{
	static const char *const words[] = {
	    "daemonsets", "--all-namespaces", "--output=json", NULL};
	json_auto_t *list = mesh_get(m, "DaemonSets of all namespaces", words);
	json_t *one;
	size_t i;

	m->has_ztunnels = list != NULL;
	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		const json_t *selector =
		    json_object_get(json_object_get(one, "spec"), "selector");

		if (strcmp(member(selector, "matchLabels", "app"), "ztunnel") ==
		    0)
			add_ztunnel(m, one);
	}
}

/* ---- What else there is ---- */

static bool is_there(
    struct mesh *m, const char *kind, const char *name, const char *output)
{
	const char *const words[] = {kind, name, output, NULL};
	CLEANUP(buf_free) struct buf text = {0};
	struct err e = {0};

	if (kubectl_read(&m->kubectl, words, &text, &e) != E_OK)
		mesh_unseen(m, name, &e);
	return text.len > 0;
}

static size_t count_machines(struct mesh *m)
{
	static const char *const words[] = {
	    "workloadentries.networking.istio.io", "--all-namespaces",
	    "--output=name", NULL};
	char *text = mesh_get_text(m, "WorkloadEntries", words);
	size_t n = 0;

	for (const char *c = text; c != NULL && *c != '\0'; c++)
		n += *c == '\n';
	free(text);
	return n;
}

enum code mesh_read(
    struct mesh *m, const char *context, const char *ns, struct err *e)
{
	enum code rc;

	*m = (struct mesh){.kubectl = {context, ns},
	    .istiods = json_array(),
	    .ztunnels = json_array(),
	    .workloads = json_array(),
	    .remote_secrets = json_array(),
	    .unseen = json_array()};
	rc = read_istiods(m, e);
	if (rc != E_OK)
		return rc;
	mesh_read_pods(m);
	read_ztunnels(m);
	mesh_read_topology(m);
	m->plugged_in = is_there(m, "secret", "cacerts", "--output=name");
	m->has_serving = is_there(m, "secret", "istiod-tls", "--output=name");
	m->serving = is_there(
	    m, "secret", "istiod-tls", "--output=jsonpath={.data.ca\\.crt}");
	m->machines = count_machines(m);
	return E_OK;
}

void mesh_free(struct mesh *m)
{
	json_decref(m->istiods);
	json_decref(m->ztunnels);
	json_decref(m->workloads);
	json_decref(m->remote_secrets);
	json_decref(m->remote);
	json_decref(m->unseen);
}
