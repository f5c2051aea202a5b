/* Lists the pods that have an Istio proxy, grouped by what owns them. */
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/term/output.h"

/* kubectl prints one line for each proxy, because the whole pods of a large
 * cluster exceed the limit on its output. */
/* clang-format off */
/* The ConfigMap or ClusterTrustBundle that is mounted at a path. */
#define SOURCE(path)                                                           \
	"{{range .volumeMounts}}{{if eq .mountPath \"" path "\" \"" path "/\"}}" \
	"{{$v := .name}}{{range $s.volumes}}{{if eq .name $v}}"                \
	"{{with .configMap}}" TEXT(".name") "{{end}}"                          \
	"{{with .projected}}{{range .sources}}{{with .clusterTrustBundle}}"    \
	"ClusterTrustBundle/" TEXT(".name") "{{end}}{{end}}{{end}}"            \
	"{{end}}{{end}}{{end}}{{end}}"
#define PROXY                                                                  \
	"{{if eq .name \"istio-proxy\" \"agentgateway\"}}"                     \
	"{{$m.namespace}}" TAB                                                 \
	"{{$m.name}}" TAB                                                      \
	OWNER("kind") TAB                                                      \
	OWNER("name") TAB                                                      \
	META("labels", "pod-template-hash") TAB                                 \
	VARIABLE("CA_ADDR") TAB                                                \
	VARIABLE("CA_ADDRESS") TAB                                             \
	META("labels", "rollouts-pod-template-hash") TAB                        \
	"{{range $i, $a := .args}}{{if eq $i 1}}{{js $a}}{{end}}{{end}}"       \
	"{{if eq .name \"agentgateway\"}} agentgateway{{end}}" TAB             \
	TEXT(".image") TAB                                                     \
	META("annotations", "istio.io/rev") TAB                                 \
	"{{range .volumeMounts}}"                                              \
	"{{if eq .mountPath \"/var/run/secrets/istio/crl\" "                   \
	"\"/var/run/secrets/istio/crl/\"}}crl{{end}}{{end}}" TAB               \
	VARIABLE("ISTIO_META_CLUSTER_ID") TAB                                  \
	"{{$m.creationTimestamp}}" TAB                                         \
	SOURCE("/var/run/secrets/istio/crl") TAB                               \
	SOURCE("/var/run/secrets/istio") "{{\"\\n\"}}"                                  \
	"{{end}}"
#define PODS                                                                   \
	"--output=go-template={{range .items}}"                                \
	"{{$m := .metadata}}{{$s := .spec}}{{range $list, $of := .spec}}"      \
	"{{if eq $list \"containers\" \"initContainers\"}}"                    \
	"{{range $of}}" PROXY "{{end}}{{end}}{{end}}{{end}}"
/* clang-format on */

enum {
	POD_NS,
	POD_NAME,
	OWNER_KIND,
	OWNER_NAME,
	HASH,
	CA,
	ZTUNNEL_CA,
	ARGO_HASH,
	ROLE,
	IMAGE,
	REVISION,
	CRL,
	CLUSTER,
	CREATED,
	CRL_MAP,
	ROOT_MAP,
	FIELDS
};

/* The length of NAME in "NAME-HASH"; 0 if the text does not end like that. */
static int before_hash(const char *text, const char *hash)
{
	size_t len = strlen(text), n = strlen(hash);

	if (n == 0 || len < n + 2 || text[len - n - 1] != '-' ||
	    strcmp(text + len - n, hash) != 0)
		return 0;
	return (int)(len - n - 1);
}

/* What a person restarts.  A Deployment and an Argo Rollout name their
 * ReplicaSets after themselves and a hash, which each keeps in its own label.
 */
static json_t *owner(const char *const f[FIELDS])
{
	bool set = strcmp(f[OWNER_KIND], "ReplicaSet") == 0;
	int rollout = before_hash(f[OWNER_NAME], f[ARGO_HASH]);
	int deployment = before_hash(f[OWNER_NAME], f[HASH]);

	if (f[OWNER_KIND][0] == '\0')
		return json_sprintf("pod/%s", f[POD_NAME]);
	if (set && rollout > 0)
		return json_sprintf("Rollout/%.*s", rollout, f[OWNER_NAME]);
	if (set && deployment > 0)
		return json_sprintf(
		    "deployment/%.*s", deployment, f[OWNER_NAME]);
	return json_sprintf("%s/%s", f[OWNER_KIND], f[OWNER_NAME]);
}

static const char *role_of(const char *const f[FIELDS])
{
	if (strstr(f[ROLE], " agentgateway") != NULL)
		return "agentgateway";
	if (f[ZTUNNEL_CA][0] != '\0')
		return "ztunnel";
	if (strcmp(f[ROLE], "router") == 0 || strcmp(f[ROLE], "waypoint") == 0)
		return f[ROLE];
	return "sidecar";
}

/* What the pods of one row have in common. */
static json_t *describe(const char *const f[FIELDS])
{
	const char *role = role_of(f);
	bool ztunnel = strcmp(role, "ztunnel") == 0;

	return json_pack("{s:s, s:o, s:s, s:b, s:b, s:s, s:s, s:o, s:s, s:b, "
			 "s:s, s:s}",
	    "namespace", f[POD_NS], "name", owner(f), "ca_address",
	    f[ZTUNNEL_CA][0] != '\0' ? f[ZTUNNEL_CA] : f[CA], "ztunnel",
	    ztunnel, "gateway", !ztunnel && strcmp(role, "sidecar") != 0,
	    "role", role, "revision",
	    f[REVISION][0] != '\0' ? f[REVISION] : "default", "istio_version",
	    mesh_image_version(f[IMAGE]), "cluster", f[CLUSTER], "crl",
	    f[CRL][0] != '\0', "crl_map", f[CRL_MAP], "root_map", f[ROOT_MAP]);
}

/* rows: the rows of m->workloads by their description. */
static bool add_pod(struct mesh *m, json_t *rows, const char *const f[FIELDS])
{
	json_t *fresh = describe(f), *row;
	char *key = fresh == NULL ? NULL : json_dumps(fresh, JSON_COMPACT);
	bool ok = key != NULL;

	row = ok ? json_object_get(rows, key) : NULL;
	if (ok && row == NULL) {
		row = fresh;
		ok = json_object_set_new(row, "pods", json_array()) == 0 &&
		     json_object_set(rows, key, row) == 0 &&
		     json_array_append(m->workloads, row) == 0;
	}
	if (ok && (row == fresh ||
		      strcmp(f[CREATED], output_string(row, "started")) < 0))
		ok = json_object_set_new(
			 row, "started", json_string(f[CREATED])) == 0;
	ok = ok && json_array_append_new(json_object_get(row, "pods"),
		       json_string(f[POD_NAME])) == 0;
	free(key);
	json_decref(fresh);
	return ok;
}

static bool take_pods(struct mesh *m, char *text)
{
	json_t *rows = json_object();
	char *line;
	bool ok = rows != NULL;

	while (ok && (line = strsep(&text, "\n")) != NULL) {
		const char *f[FIELDS];

		for (size_t i = 0; i < FIELDS; i++)
			f[i] = line != NULL ? strsep(&line, "\t") : "";
		if (f[CA][0] != '\0' || f[ZTUNNEL_CA][0] != '\0')
			ok = add_pod(m, rows, f);
	}
	json_decref(rows);
	return ok;
}

void mesh_read_pods(struct mesh *m)
{
	static const char what[] = "pods of all namespaces";
	static const char *const words[] = {"pods", "--all-namespaces",
	    "--field-selector=status.phase!=Succeeded,status.phase!=Failed",
	    (PODS), "--allow-missing-template-keys=true", NULL};
	char *text = mesh_get_text(m, what, words);
	struct err e = {0};

	m->has_pods = text != NULL && take_pods(m, text);
	if (text != NULL && !m->has_pods) {
		(void)!err_set(&e, E_INVAL,
		    "kubectl printed text that is not UTF-8, or memory ran "
		    "out");
		mesh_unseen(m, what, &e);
	}
	free(text);
}
