/* Finds out which other clusters a cluster's istiod knows, and whether the
 * cluster is itself a remote of an istiod elsewhere. */
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/term/output.h"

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
		if (name[0] != '\0' &&
		    output_find(m->istiods, "cluster", name) == NULL)
			json_array_append_new(
			    m->remote_secrets, json_string(name));
	free(text);
}

static void set_text(json_t *o, const char *name, const char *text, size_t len)
{
	if (len > 0)
		json_object_set_new(o, name, json_stringn(text, len));
}

/* In a remote, the Service istiod selects no pods: it leads to the primary. */
static bool read_service(struct mesh *m, json_t *remote)
{
	static const char *const words[] = {"services", "--output=json", NULL};
	json_auto_t *list = mesh_get(m, "Istio's Services", words);
	json_t *one;
	bool found = false;
	size_t i;

	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		const json_t *spec = json_object_get(one, "spec");
		const char *name =
		    output_string(json_object_get(one, "metadata"), "name");
		const char *host = output_string(spec, "externalName");

		/* The Service of a revision tag is an alias of another. */
		if (strncmp(name, "istiod", 6) != 0 ||
		    strncmp(name, "istiod-revision-tag-", 20) == 0 ||
		    json_object_size(json_object_get(spec, "selector")) > 0)
			continue;
		found = true;
		set_text(remote, "address", host, strlen(host));
	}
	return found;
}

/* The injector's path names the cluster, as /inject/cluster/NAME/net/NETWORK or
 * as /inject/:ENV:cluster=NAME:ENV:net=NETWORK. */
static void take_cluster(json_t *remote, const char *path)
{
	const char *at = strstr(path, "/inject");
	const char *name = at == NULL ? NULL : strstr(at, "/cluster/");

	if (at != NULL && name == NULL)
		name = strstr(at, ":cluster=");
	if (name != NULL)
		set_text(remote, "cluster", name + 9, strcspn(name + 9, "/:"));
}

/* True if an injector is reached by a URL, as an external control plane is. */
static bool read_injectors(struct mesh *m, json_t *remote)
{
	static const char *const words[] = {"mutatingwebhookconfigurations",
	    "--selector=app=sidecar-injector", "--output=json", NULL};
	json_auto_t *list = mesh_get(m, "Istio's webhooks", words);
	json_t *one;
	bool found = false;
	size_t i;

	json_array_foreach(json_object_get(list, "items"), i, one)
	{
		const json_t *client = json_object_get(
		    json_array_get(json_object_get(one, "webhooks"), 0),
		    "clientConfig");
		const char *url = output_string(client, "url");

		take_cluster(remote,
		    output_string(json_object_get(client, "service"), "path"));
		take_cluster(remote, url);
		if (strncmp(url, "https://", 8) != 0)
			continue;
		found = true;
		set_text(remote, "address", url + 8, strcspn(url + 8, "/"));
	}
	return found;
}

static void read_primaries(struct mesh *m, json_t *remote)
{
	const char *const words[] = {
	    "namespace", m->kubectl.ns, "--output=json", NULL};
	json_auto_t *ns = mesh_get(m, "Istio's namespace", words);
	const char *names = output_string(
	    json_object_get(json_object_get(ns, "metadata"), "annotations"),
	    "topology.istio.io/controlPlaneClusters");

	set_text(remote, "primaries", names, strlen(names));
}

void mesh_read_topology(struct mesh *m)
{
	bool has_istiod = json_array_size(m->istiods) > 0;
	json_auto_t *remote = json_pack(
	    "{s:s, s:s, s:s}", "cluster", "", "address", "", "primaries", "");
	bool is_remote = read_service(m, remote);

	if (has_istiod)
		read_remote_secrets(m);
	if (is_remote || !has_istiod)
		is_remote = read_injectors(m, remote) || is_remote;
	if (is_remote) {
		read_primaries(m, remote);
		m->remote = json_incref(remote);
	}
}
