/* Lists the pods that have an Istio proxy, grouped by what owns them. */
#include <stdlib.h>
#include <string.h>

#include "cli/kube/mesh_parts.h"
#include "cli/kube/shape.h"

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
    [CRL_SUB_PATH] = MOUNT(CRL_DIR, "{{if or .subPath .subPathExpr}}y{{end}}")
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
static const char *owner(struct kube_pool *pool, const char *const f[FIELDS])
{
	bool set = strcmp(f[OWNER_KIND], "ReplicaSet") == 0;
	int rollout = before_hash(f[OWNER_NAME], f[ARGO_HASH]);
	int deployment = before_hash(f[OWNER_NAME], f[HASH]);

	if (f[OWNER_KIND][0] == '\0')
		return kube_pool_printf(pool, "pod/%s", f[POD_NAME]);
	if (set && rollout > 0)
		return kube_pool_printf(
		    pool, "Rollout/%.*s", rollout, f[OWNER_NAME]);
	if (set && deployment > 0)
		return kube_pool_printf(
		    pool, "deployment/%.*s", deployment, f[OWNER_NAME]);
	return kube_pool_printf(pool, "%s/%s", f[OWNER_KIND], f[OWNER_NAME]);
}

static enum proxy_role role_of(const char *const f[FIELDS])
{
	if (strstr(f[ROLE], " agentgateway") != NULL)
		return PROXY_AGENTGATEWAY;
	if (f[ZTUNNEL_CA][0] != '\0')
		return PROXY_ZTUNNEL;
	if (strcmp(f[ROLE], "router") == 0)
		return PROXY_ROUTER;
	return strcmp(f[ROLE], "waypoint") == 0 ? PROXY_WAYPOINT
						: PROXY_SIDECAR;
}

/* What the pods of one row have in common. */
static struct workload describe(
    struct kube_pool *pool, const char *const f[FIELDS])
{
	return (struct workload){
	    .name = owner(pool, f),
	    .ns = f[POD_NS],
	    .revision = f[REVISION][0] != '\0' ? f[REVISION] : "default",
	    .cluster = f[CLUSTER],
	    .istio_version = mesh_image_version(pool, f[IMAGE]),
	    .ca_address = f[ZTUNNEL_CA][0] != '\0' ? f[ZTUNNEL_CA] : f[CA],
	    .role = role_of(f),
	    .managed = f[MANAGED][0] != '\0',
	    .gateway_class = f[GATEWAY_CLASS],
	    .trust_domain = f[TRUST_DOMAIN],
	    .cert_provider = f[CERT_PROVIDER],
	    .root_map = f[ROOT_MAP],
	    .crl_map = f[CRL_MAP],
	    .crl_sub_path = f[CRL_SUB_PATH][0] != '\0',
	    .crl_disabled = !shape_is_on(f[ENABLE_CRL], true),
	    .crl_path = f[CRL_PATH],
	    .audience = f[AUDIENCE],
	    .pod_signer = f[POD_SIGNER],
	    .socket = f[SOCKET][0] != '\0',
	    .proxyless = shape_is_on(f[DISABLE_ENVOY], false),
	    .started = "",
	    .running = "",
	};
}

/* Pods share a row if this is the same.  No field contains a tab. */
static bool make_key(
    struct buf *key, const struct workload *w, const char *const f[FIELDS])
{
	const char *const texts[] = {w->ns, w->name, w->revision, w->cluster,
	    w->istio_version, w->ca_address, w->gateway_class, w->trust_domain,
	    w->cert_provider, w->root_map, w->crl_map, w->crl_path, w->audience,
	    w->pod_signer, f[ENABLE_CRL], f[DISABLE_ENVOY]};

	buf_printf(key, "%d %d %d %d %d", (int)w->role, w->managed,
	    f[CRL][0] != '\0', w->crl_sub_path, w->socket);
	for (size_t i = 0; i < sizeof(texts) / sizeof(*texts); i++)
		buf_printf(key, "\t%s", texts[i]);
	return buf_add_u8(key, 0) && !key->failed;
}

/* Times in RFC 3339 and UTC sort as texts; "" is no time. */
static const char *earlier(const char *a, const char *b)
{
	return a[0] != '\0' && (b[0] == '\0' || strcmp(a, b) <= 0) ? a : b;
}

/* places: where each key's row is in m->workloads. */
static bool add_pod(struct mesh *m, json_t *places, const char *const f[FIELDS])
{
	struct workload fresh = describe(&m->pool, f), *row;
	CLEANUP(buf_free) struct buf key = {0};
	json_t *place;

	if (!make_key(&key, &fresh, f))
		return false;
	if ((place = json_object_get(places, (const char *)key.p)) == NULL) {
		place = json_integer((json_int_t)m->workloads.n);
		if (json_object_set_new(places, (const char *)key.p, place) !=
		    0)
			return false;
		KUBE_APPEND(&m->pool, m->workloads, fresh);
	}
	if (m->pool.failed)
		return false;
	row = &m->workloads.v[json_integer_value(place)];
	row->started = earlier(row->started, f[CREATED]);
	row->running = earlier(row->running, f[RUNNING]);
	KUBE_APPEND(&m->pool, row->pods, f[POD_NAME]);
	return !m->pool.failed;
}

/* JSON, in which they may be printed, takes only UTF-8. */
static bool keep_fields(struct kube_pool *pool, const char *f[FIELDS])
{
	for (size_t i = 0; i < FIELDS; i++) {
		f[i] = f[i][0] == '\0' ? ""
				       : json_string_value(kube_pool_hold(
					     pool, json_string(f[i])));
		if (f[i] == NULL)
			return false;
	}
	return true;
}

bool mesh_take_pods(struct mesh *m, char *text)
{
	json_auto_t *places = json_object();
	char *line;
	bool ok = places != NULL;

	while (ok && (line = strsep(&text, "\n")) != NULL) {
		const char *f[FIELDS];

		for (size_t i = 0; i < FIELDS; i++)
			f[i] = line != NULL ? strsep(&line, "\t") : "";
		if (f[CA][0] != '\0' || f[ZTUNNEL_CA][0] != '\0')
			ok = keep_fields(&m->pool, f) && add_pod(m, places, f);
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

	m->has_pods = text != NULL && mesh_take_pods(m, text);
	if (!made || (text != NULL && !m->has_pods)) {
		(void)!err_set(&e, E_INVAL,
		    "kubectl printed text that is not UTF-8, or memory ran "
		    "out");
		mesh_unseen(m, what, &e);
	}
	free(text);
}
