#include "cli/kube/mesh.h"

#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/kube/shape.h"

void mesh_unseen(struct mesh *m, const char *what, const struct err *why)
{
	char text[sizeof(why->text) + 100];

	snprintf(text, sizeof(text), "cannot read %s: %s", what, why->text);
	/* JSON takes only UTF-8, which kubectl's message need not be. */
	for (char *c = text; *c != '\0'; c++)
		if ((unsigned char)*c > 0x7f)
			*c = '?';
	KUBE_APPEND(
	    &m->pool, m->unseen, kube_pool_printf(&m->pool, "%s", text));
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
	return kube_pool_hold(&m->pool, o);
}

json_t *mesh_get_as(struct mesh *m, const char *what, const char *const *words,
    json_t *(*parse)(struct span text))
{
	CLEANUP(buf_free) struct buf text = {0};
	struct err e = {0};
	json_t *o = NULL;

	if (kubectl_read(&m->kubectl, words, &text, &e) == E_OK) {
		o = parse(buf_span(&text));
		(void)!err_set(&e, E_INVAL, "kubectl's output is malformed");
	}
	if (o == NULL && what != NULL)
		mesh_unseen(m, what, &e);
	return kube_pool_hold(&m->pool, o);
}

/* ---- istiods ---- */

/* A member of the data of a revision's ConfigMap; "": there is none. */
static const char *map_text(
    struct mesh *m, const char *prefix, const char *revision, const char *key)
{
	bool plain = strcmp(revision, "default") == 0;
	struct err e = {0};
	json_t *map = NULL;
	char name[300];

	snprintf(name, sizeof(name), "%s%s%s", prefix, plain ? "" : "-",
	    plain ? "" : revision);
	if (kubectl_get(&m->kubectl, "configmap", name, &map, &e) != E_OK)
		mesh_unseen(m, name, &e);
	return TEXT_AT(kube_pool_hold(&m->pool, map), "data", key);
}

static void add_istiod(struct mesh *m, const json_t *deployment)
{
	struct mesh_istiod one = istiod_read(&m->pool, deployment);
	const char *config = map_text(m, "istio", one.revision, "mesh");
	const char *values =
	    map_text(m, "istio-sidecar-injector", one.revision, "values");

	istiod_read_settings(&m->pool, &one, config, values);
	KUBE_APPEND(&m->pool, m->istiods, one);
}

static enum code read_istiods(struct mesh *m, struct err *e)
{
	static const char *const words[] = {
	    "deployments", "--selector=app=istiod", "--output=json", NULL};
	CLEANUP(buf_free) struct buf text = {0};
	json_t *list = NULL, *one;
	size_t i;
	enum code rc = kubectl_read(&m->kubectl, words, &text, e);

	if (rc == E_OK)
		list = kube_pool_hold(&m->pool,
		    json_loadb((const char *)text.p, text.len, 0, NULL));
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

/* Not every version of the chart labels the DaemonSet, but each selects its
 * pods by app=ztunnel. */
static void read_ztunnels(struct mesh *m)
{
	static const char *const words[] = {
	    "daemonsets", "--all-namespaces", "--output=json", NULL};
	const json_t *list = mesh_get(m, "DaemonSets of all namespaces", words);
	json_t *one;
	size_t i;

	m->has_ztunnels = list != NULL;
	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		if (IS_AT("ztunnel", one, "spec", "selector", "matchLabels",
			"app"))
			KUBE_APPEND(
			    &m->pool, m->ztunnels, ztunnel_read(&m->pool, one));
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

struct yes_no mesh_has_secret(struct mesh *m, const char *name)
{
	char *text =
	    mesh_get_text(m, name, WORDS("secret", name, "--output=name"));
	struct yes_no has = {
	    text != NULL && text[0] != '\0', text != NULL && text[0] == '\0'};

	free(text);
	return has;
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

	*m = (struct mesh){.kubectl = {context, ns}};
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
	return m->pool.failed ? err_nomem(e) : E_OK;
}

void mesh_free(struct mesh *m)
{
	kube_pool_free(&m->pool);
}

/* ---- Finding a row ---- */

const struct mesh_istiod *mesh_istiod_of(
    const struct mesh *m, const char *revision)
{
	KUBE_EACH(one, m->istiods)
		if (strcmp(one->revision, revision) == 0)
			return one;
	return NULL;
}

bool mesh_mounts_roots(const struct mesh *m, const char *root_map)
{
	KUBE_EACH(one, m->workloads)
		if (strcmp(one->root_map, root_map) == 0)
			return true;
	return false;
}
