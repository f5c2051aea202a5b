/* Finds out which other clusters a cluster's istiod knows, and whether the
 * cluster is itself a remote of an istiod elsewhere. */
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/kube/shape.h"

static bool is_own_cluster(const struct mesh *m, const char *name)
{
	KUBE_EACH(one, m->istiods)
		if (strcmp(one->cluster, name) == 0)
			return true;
	return false;
}

/* Istio names a cluster by the key of its kubeconfig in a remote secret.
 * kubectl prints only the keys, so no credential reaches this process. */
static void read_remote_secrets(struct mesh *m)
{
	static const char *const words[] = {"secrets",
	    "--selector=istio/multiCluster=true",
	    ("--output=go-template={{range .items}}{{range $name, $_ := .data}}"
	     "{{$name}}{{\"\\n\"}}{{end}}{{end}}"),
	    NULL};
	char *text = mesh_get_text(m, "remote secrets", words);
	char *rest = text, *name;

	m->has_remote_secrets = text != NULL;
	/* istiod ignores a remote secret for its own cluster. */
	while ((name = strsep(&rest, "\n")) != NULL)
		if (name[0] != '\0' && !is_own_cluster(m, name))
			KUBE_APPEND(&m->pool, m->remote_secrets,
			    kube_pool_printf(&m->pool, "%s", name));
	free(text);
}

/* In a remote, the Service istiod selects no pods: it leads to the primary. */
static bool read_service(struct mesh *m)
{
	static const char *const words[] = {"services", "--output=json", NULL};
	const json_t *list = mesh_get(m, "Istio's Services", words);
	json_t *one;
	bool found = false;
	size_t i;

	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		const char *name = TEXT_AT(one, "metadata", "name");

		/* The Service of a revision tag is an alias of another. */
		found |= strncmp(name, "istiod", 6) == 0 &&
			 strncmp(name, "istiod-revision-tag-", 20) != 0 &&
			 json_object_size(AT(one, "spec", "selector")) == 0;
	}
	return found;
}

/* The injector's path names the cluster, as /inject/cluster/NAME/net/NETWORK or
 * as /inject/:ENV:cluster=NAME:ENV:net=NETWORK. */
static void take_cluster(struct mesh *m, const char *path)
{
	const char *at = strstr(path, "/inject");
	const char *name = at == NULL ? NULL : strstr(at, "/cluster/");

	if (at != NULL && name == NULL)
		name = strstr(at, ":cluster=");
	if (name != NULL && strcspn(name + 9, "/:") > 0)
		m->remote.cluster = kube_pool_printf(
		    &m->pool, "%.*s", (int)strcspn(name + 9, "/:"), name + 9);
}

/* True if an injector is reached by a URL, as an external control plane is. */
static bool read_injectors(struct mesh *m)
{
	static const char *const words[] = {"mutatingwebhookconfigurations",
	    "--selector=app=sidecar-injector", "--output=json", NULL};
	const json_t *list = mesh_get(m, "Istio's webhooks", words);
	json_t *one;
	bool found = false;
	size_t i;

	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		const json_t *client = json_object_get(
		    json_array_get(json_object_get(one, "webhooks"), 0),
		    "clientConfig");
		const char *url = TEXT_AT(client, "url");

		take_cluster(m, TEXT_AT(client, "service", "path"));
		take_cluster(m, url);
		found |= strncmp(url, "https://", 8) == 0;
	}
	return found;
}

static void read_primaries(struct mesh *m)
{
	const char *const words[] = {
	    "namespace", m->kubectl.ns, "--output=json", NULL};
	const json_t *ns = mesh_get(m, "Istio's namespace", words);

	m->remote.primaries = TEXT_AT(ns, "metadata", "annotations",
	    "topology.istio.io/controlPlaneClusters");
}

void mesh_read_topology(struct mesh *m)
{
	bool has_istiod = m->istiods.n > 0;

	m->remote.cluster = m->remote.primaries = "";
	m->is_remote = read_service(m);
	if (has_istiod)
		read_remote_secrets(m);
	if (m->is_remote || !has_istiod)
		m->is_remote = read_injectors(m) || m->is_remote;
	if (m->is_remote)
		read_primaries(m);
}
