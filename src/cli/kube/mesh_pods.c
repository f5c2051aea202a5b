/* Lists the pods that have an Istio proxy, grouped by what owns them. */
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/term/output.h"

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
	RUNNING,
	CRL_SUB_PATH,
	AUDIENCE,
	POD_SIGNER,
	SOCKET,
	GATEWAY_CLASS,
	MANAGED,
	TRUST_DOMAIN,
	CERT_PROVIDER,
	ENABLE_CRL,
	CRL_PATH,
	DISABLE_ENVOY,
	FIELDS
};

/* clang-format off */
#define CRL_DIR "/var/run/secrets/istio/crl"
#define CRL_FILE CRL_DIR "/ca-crl.pem"
/* `body` for the container's mount at a path, or for its volume. */
#define MOUNT(path, body)                                                      \
	"{{range .volumeMounts}}{{if eq .mountPath \"" path "\" \""            \
	path "/\"}}" body "{{end}}{{end}}"
#define VOLUME(path, body)                                                     \
	MOUNT(path, "{{$v := .name}}{{range $s.volumes}}"                      \
	    "{{if eq .name $v}}" body "{{end}}{{end}}")
#define PROJECTED(kind, body)                                                  \
	"{{with .projected}}{{range .sources}}{{with ." kind "}}" body         \
	"{{end}}{{end}}{{end}}"
#define SOURCE                                                                 \
	"{{with .configMap}}" TEXT(".name") "{{end}}"                          \
	PROJECTED("clusterTrustBundle", "ClusterTrustBundle/" TEXT(".name"))
#define STARTED(list)                                                          \
	"{{range $p.status." list "}}{{if eq .name $c.name}}"                  \
	"{{with .state}}{{with .running}}" TEXT(".startedAt")                  \
	"{{end}}{{end}}{{end}}{{end}}"

/* kubectl prints one line of these for each proxy, because the whole pods of a
 * large cluster exceed the limit on its output.  The dot and $c are the proxy's
 * container, $p is its pod, and $s that pod's spec. */
static const char *const fields[FIELDS] = {
    [POD_NS] = "{{$m.namespace}}",
    [POD_NAME] = "{{$m.name}}",
    [OWNER_KIND] = OWNER("kind"),
    [OWNER_NAME] = OWNER("name"),
    [HASH] = META("labels", "pod-template-hash"),
    [CA] = VARIABLE("CA_ADDR"),
    [ZTUNNEL_CA] = VARIABLE("CA_ADDRESS"),
    [ARGO_HASH] = META("labels", "rollouts-pod-template-hash"),
    [ROLE] = "{{range $i, $a := .args}}{{if eq $i 1}}{{js $a}}{{end}}{{end}}"
	"{{if eq .name \"agentgateway\"}} agentgateway{{end}}",
    [IMAGE] = TEXT(".image"),
    [REVISION] = META("annotations", "istio.io/rev"),
    [CRL] = MOUNT(CRL_DIR, "y") MOUNT(CRL_FILE, "y"),
    [CLUSTER] = VARIABLE("ISTIO_META_CLUSTER_ID"),
    [CREATED] = "{{$m.creationTimestamp}}",
    [CRL_MAP] = VOLUME(CRL_DIR, SOURCE) VOLUME(CRL_FILE, SOURCE),
    [ROOT_MAP] = VOLUME("/var/run/secrets/istio", SOURCE),
    [RUNNING] = STARTED("containerStatuses") STARTED("initContainerStatuses"),
    [CRL_SUB_PATH] = MOUNT(CRL_DIR, "{{if .subPath}}y{{end}}")
	MOUNT(CRL_FILE, "y"),
    [AUDIENCE] = VOLUME("/var/run/secrets/tokens",
	PROJECTED("serviceAccountToken",
	    "{{if eq .path \"istio-token\"}}" TEXT(".audience") "{{end}}")),
    [POD_SIGNER] = VOLUME("/var/run/secrets/workload-spiffe-credentials",
	PROJECTED("podCertificate", TEXT(".signerName"))),
    [SOCKET] = VOLUME("/var/run/secrets/workload-spiffe-uds",
	"{{if or .csi .hostPath}}y{{end}}")
	VOLUME("/run/secrets/workload-spiffe-uds",
	"{{if or .csi .hostPath}}y{{end}}"),
    [GATEWAY_CLASS] =
	META("labels", "gateway.networking.k8s.io/gateway-class-name"),
    [MANAGED] = META("labels", "gateway.istio.io/managed"),
    [TRUST_DOMAIN] = VARIABLE("TRUST_DOMAIN"),
    [CERT_PROVIDER] = VARIABLE("PILOT_CERT_PROVIDER"),
    [ENABLE_CRL] = VARIABLE("PILOT_ENABLE_CA_CRL"),
    [CRL_PATH] = VARIABLE("CRL_PATH"),
    [DISABLE_ENVOY] = VARIABLE("DISABLE_ENVOY"),
};
/* clang-format on */

static bool make_template(struct buf *b)
{
	buf_printf(b,
	    "--output=go-template={{range $p := .items}}{{$m := .metadata}}"
	    "{{$s := .spec}}{{range $list, $of := .spec}}"
	    "{{if eq $list \"containers\" \"initContainers\"}}"
	    "{{range $c := $of}}"
	    "{{if eq .name \"istio-proxy\" \"agentgateway\"}}");
	for (size_t i = 0; i < FIELDS; i++)
		buf_printf(b, "%s%s", i > 0 ? TAB : "", fields[i]);
	buf_printf(b, "{{\"\\n\"}}{{end}}{{end}}{{end}}{{end}}{{end}}");
	return buf_add_u8(b, 0) && !b->failed;
}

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
	json_t *env = json_pack("{s:s, s:s, s:s, s:s, s:s}", "TRUST_DOMAIN",
	    f[TRUST_DOMAIN], "PILOT_CERT_PROVIDER", f[CERT_PROVIDER],
	    "PILOT_ENABLE_CA_CRL", f[ENABLE_CRL], "CRL_PATH", f[CRL_PATH],
	    "DISABLE_ENVOY", f[DISABLE_ENVOY]);

	return json_pack("{s:s, s:o, s:s, s:b, s:b, s:s, s:s, s:o, s:s, s:b, "
			 "s:s, s:s, s:b, s:s, s:s, s:b, s:s, s:b, s:o}",
	    "namespace", f[POD_NS], "name", owner(f), "ca_address",
	    f[ZTUNNEL_CA][0] != '\0' ? f[ZTUNNEL_CA] : f[CA], "ztunnel",
	    ztunnel, "gateway", !ztunnel && strcmp(role, "sidecar") != 0,
	    "role", role, "revision",
	    f[REVISION][0] != '\0' ? f[REVISION] : "default", "istio_version",
	    mesh_image_version(f[IMAGE]), "cluster", f[CLUSTER], "crl",
	    f[CRL][0] != '\0', "crl_map", f[CRL_MAP], "root_map", f[ROOT_MAP],
	    "crl_sub_path", f[CRL_SUB_PATH][0] != '\0', "audience", f[AUDIENCE],
	    "pod_signer", f[POD_SIGNER], "socket", f[SOCKET][0] != '\0',
	    "gateway_class", f[GATEWAY_CLASS], "managed", f[MANAGED][0] != '\0',
	    "env", env);
}

/* Times in RFC 3339 and UTC sort as texts; "" is no time. */
static bool keep_earliest(json_t *row, const char *name, const char *time)
{
	const char *had = output_string(row, name);

	if (had[0] != '\0' && (time[0] == '\0' || strcmp(had, time) <= 0))
		return true;
	return json_object_set_new(row, name, json_string(time)) == 0;
}

/* rows: the rows of m->workloads by their description. */
static bool add_pod(struct mesh *m, json_t *rows, const char *const f[FIELDS])
{
	json_auto_t *fresh = describe(f);
	json_t *row;
	char *key = fresh == NULL ? NULL : json_dumps(fresh, JSON_COMPACT);
	bool ok = key != NULL;

	row = ok ? json_object_get(rows, key) : NULL;
	if (ok && row == NULL) {
		row = fresh;
		ok = json_object_set_new(row, "pods", json_array()) == 0 &&
		     json_object_set(rows, key, row) == 0 &&
		     json_array_append(m->workloads, row) == 0;
	}
	ok = ok && keep_earliest(row, "started", f[CREATED]) &&
	     keep_earliest(row, "running", f[RUNNING]);
	ok = ok && json_array_append_new(json_object_get(row, "pods"),
		       json_string(f[POD_NAME])) == 0;
	free(key);
	return ok;
}

static bool take_pods(struct mesh *m, char *text)
{
	json_auto_t *rows = json_object();
	char *line;
	bool ok = rows != NULL;

	while (ok && (line = strsep(&text, "\n")) != NULL) {
		const char *f[FIELDS];

		for (size_t i = 0; i < FIELDS; i++)
			f[i] = line != NULL ? strsep(&line, "\t") : "";
		if (f[CA][0] != '\0' || f[ZTUNNEL_CA][0] != '\0')
			ok = add_pod(m, rows, f);
	}
	return ok;
}

void mesh_read_pods(struct mesh *m)
{
	static const char what[] = "pods of all namespaces";
	CLEANUP(buf_free) struct buf output = {0};
	bool made = make_template(&output);
	const char *const words[] = {"pods", "--all-namespaces",
	    "--field-selector=status.phase!=Succeeded,status.phase!=Failed",
	    (const char *)output.p, "--allow-missing-template-keys=true", NULL};
	char *text = made ? mesh_get_text(m, what, words) : NULL;
	struct err e = {0};

	m->has_pods = text != NULL && take_pods(m, text);
	if (!made || (text != NULL && !m->has_pods)) {
		(void)!err_set(&e, E_INVAL,
		    "kubectl printed text that is not UTF-8, or memory ran "
		    "out");
		mesh_unseen(m, what, &e);
	}
	free(text);
}
