/* The facts of a correct mesh with one sidecar, for the tests of doctor's
 * rules. It defines before_each and after_each, so only a test program includes
 * it. */
#ifndef QUORATE_TESTS_DOCTOR_FACTS_H
#define QUORATE_TESTS_DOCTOR_FACTS_H

#include "cli/mesh/doctor/rules.h"
#include "cli/term/output.h"
#include "doctor_ca.h"
#include "doctor_mesh.h"

#define OURS "quorate.quorate-system.svc:8443"
#define ISTIODS "istiod.istio-system.svc:15012"
#define HOST "istiod.istio-system.svc"
#define PROXY                                                                  \
	"'namespace':'shop','name':'deployment/till','ca_address':'" OURS "'," \
	"'revision':'default','istio_version':'1.31.0','cluster':'east',"      \
	"'crl_map':'istio-ca-crl','root_map':'istio-ca-root-cert',"            \
	"'audience':'istio-ca','env':{'TRUST_DOMAIN':'corp.example'}"
#define ISTIOD                                                                 \
	"{'name':'istiod','namespace':'istio-system','revision':'default',"    \
	"'account':'istiod','release':'istiod','version':'1.31.0',"            \
	"'istio_version':'1.31.0','cluster':'east','ca_address':'" OURS "',"   \
	"'mesh':'trustDomain: corp.example','values':{'global':{}}}"
#define ZTUNNEL                                                                \
	"{'name':'ztunnel','namespace':'istio-system','account':'ztunnel',"    \
	"'release':'ztunnel','version':'1.31.0','istio_version':'1.31.0',"     \
	"'cluster':'east','ca_address':'https://" OURS "',"                    \
	"'env':{'CRL_PATH':'/var/run/secrets/istio/crl/ca-crl.pem'}}"
#define STRICT                                                                 \
	"{'metadata':{'namespace':'istio-system','creationTimestamp':'2026'}," \
	"'spec':{'mtls':{'mode':'STRICT'}}}"
#define NODE_YAML                                                              \
	"trust_domain: corp.example\ncluster: east\n"                          \
	"api_addresses: [quorate.quorate-system.svc]\n"                        \
	"kubernetes: {node_agents: [istio-system/ztunnel], server: pod,\n"     \
	"  deny_policies: [east/istio-system/quorate-deny]}\n"

static struct doctor_ca ca;
static struct facts f;
static struct findings r;
/* The same as the command prints it. */
static struct {
	json_t *rows, *findings;
} report;
static struct ca_view view;
static struct ca_cluster clusters[2];
static struct ca_profile profile;
/* The components in short, from which finds() makes those of f.mesh. */
static json_t *istiods, *ztunnels, *workloads;
static json_t *istiod, *pod;
/* Objects as kubectl lists them, which finds() reads.  NULL: unseen. */
static struct {
	json_t *namespaces;
	json_t *class_defaults;
	json_t *envoy_filters;
	json_t *peer_authentications;
	json_t *policies;
	json_t *service_entries;
	json_t *remote_config;
} raw;

/* JSON in which ' stands for ". */
static inline json_t *parse(const char *text)
{
	char *copy = strdup(text);
	json_t *value;

	for (char *at = copy; at != NULL && *at != '\0'; at++)
		if (*at == '\'')
			*at = '"';
	value = json_loads(copy, 0, NULL);
	free(copy);
	if (value == NULL)
		fail_msg("not JSON: %s", text);
	return value;
}

static inline json_t *change(json_t *o, const char *members)
{
	assert_int_equal(json_object_update_new(o, parse(members)), 0);
	return o;
}

static inline json_t *add(json_t *list, const char *text)
{
	json_array_append_new(list, parse(text));
	return json_array_get(list, json_array_size(list) - 1);
}

static inline json_t *add_pod(const char *members)
{
	return change(add(workloads, "{" PROXY ",'role':'sidecar'}"), members);
}

static inline void put_map(json_t *maps, const char *ns, const struct buf *text)
{
	json_object_set_new(maps, ns,
	    json_pack("{s:s%, s:s}", "text", (const char *)text->p, text->len,
		"created", "2027-01-02T00:00:00Z"));
}

static inline void add_namespace(const char *ns, const char *labels)
{
	json_object_set_new(raw.namespaces, ns, parse(labels));
	put_map(f.root_maps.by_ns, ns, &f.roots);
	put_map(f.crl_maps.by_ns, ns, &f.crls);
}

static inline struct pem_object pem_object_with(struct span pem)
{
	const char *copy =
	    kube_pool_printf(&f.mesh.pool, "%.*s", SPAN_ARG(pem));

	return (struct pem_object){.exists.yes = true, .pem = span_str(copy)};
}

static inline void make_view(void)
{
	clusters[0] = (struct ca_cluster){.name = span_str("east"),
	    .audiences = {span_str("istio-ca")},
	    .audiences_n = 1,
	    .namespaces = {span_str("*"), span_str("istio-system")},
	    .namespaces_n = 2,
	    .keys_by_node = true};
	clusters[1] = (struct ca_cluster){.name = span_str("west")};
	profile = (struct ca_profile){.name = span_str("istiod"),
	    .accounts = {span_str("istio-system/istiod")},
	    .accounts_n = 1,
	    .dns = {span_str(HOST)},
	    .dns_n = 1};
	view = (struct ca_view){.trust_domain = span_str("corp.example"),
	    .clusters = clusters,
	    .clusters_n = 2,
	    .profiles = &profile,
	    .profiles_n = 1};
}

void before_each(void)
{
	struct buf serving FREED = {0};

	istiods = json_array();
	ztunnels = json_array();
	workloads = json_array();
	doctor_ca_new(&ca);
	make_view();
	doctor_ca_server(&serving, &ca, 60, HOST);
	f = (struct facts){.mesh = {.kubectl = {"ctx", "istio-system"},
			       .has_pods = true,
			       .has_ztunnels = true,
			       .serving = true},
	    .node = {.kubectl = {"ctx", "quorate-system"},
		.release = "quorate"},
	    .now_s = DOCTOR_NOW_S,
	    .has_chart = true,
	    .node_ready = true,
	    .access = ACCESS_CLOSED,
	    .view = &view,
	    .destination_rules.read = true};
	f.root_maps.by_ns = kube_pool_hold(&f.mesh.pool, json_object());
	f.crl_maps.by_ns = kube_pool_hold(&f.mesh.pool, json_object());
	f.serving = pem_object_with(buf_span(&serving));
	memset(&raw, 0, sizeof(raw));
	raw.namespaces = json_object();
	raw.class_defaults = json_array();
	raw.envoy_filters = json_array();
	raw.peer_authentications = parse("[" STRICT "]");
	MUST(config_read(&f.node.config, span_str(NODE_YAML), "node", &err));
	MUST(config_set(&f.node.config, "seal_key.file", "/run/key", &err));
	buf_add_span(&f.roots, buf_span(&ca.pem));
	doctor_ca_crl(&f.crls, &ca, 600, 1);
	add_namespace("istio-system", "{}");
	add_namespace("shop", "{'istio-injection':'enabled'}");
	istiod = add(istiods, ISTIOD);
	pod = add_pod("{}");
	findings_init(&r);
}

void after_each(void)
{
	findings_free(&r);
	facts_free(&f);
	doctor_ca_free(&ca);
	json_decref(istiods);
	json_decref(ztunnels);
	json_decref(workloads);
	json_decref(raw.namespaces);
	json_decref(raw.class_defaults);
	json_decref(raw.envoy_filters);
	json_decref(raw.peer_authentications);
	json_decref(raw.policies);
	json_decref(raw.service_entries);
	json_decref(raw.remote_config);
}

static inline void read_objects(void)
{
	struct kube_pool *pool = &f.mesh.pool;

	doctor_mesh_fill(&f.mesh, istiods, ztunnels, workloads);
	f.namespaces = mesh_namespaces_read(pool, raw.namespaces, NULL);
	f.class_defaults = class_defaults_read(pool, raw.class_defaults);
	f.envoy_filters = envoy_filters_read(pool, raw.envoy_filters);
	f.peer_authentications =
	    peer_authentications_read(pool, raw.peer_authentications);
	f.policies = authorization_policies_read(pool, raw.policies);
	f.service_entries = service_entries_read(pool, raw.service_entries);
	f.remote_configs = mesh_configs_read(pool, raw.remote_config);
}

/* The checks of all findings, in their order, with spaces between them. */
static inline void finds(const char *checks)
{
	char got[1000] = "";
	json_t *one;
	size_t i, n = 0;

	findings_free(&r);
	findings_init(&r);
	read_objects();
	MUST(rules_apply(&r, &f, &err));
	report.rows = kube_pool_hold(&r.pool, findings_rows_json(&r));
	report.findings = kube_pool_hold(&r.pool, findings_json(&r));
	json_array_foreach(report.findings, i, one)
	{
		n += (size_t)snprintf(got + n, sizeof(got) - n, "%s%s",
		    i > 0 ? " " : "", output_string(one, "check"));
	}
	assert_string_equal(got, checks);
}

/* The first row of a kind has "CERTIFICATES REVOCATION". */
static inline void row_is(const char *kind, const char *want)
{
	const json_t *row = output_find(report.rows, "kind", kind);
	char got[100];

	snprintf(got, sizeof(got), "%s %s", output_string(row, "certificates"),
	    output_string(row, "revocation"));
	assert_string_equal(got, want);
}

static inline void command_has(size_t finding, size_t n, const char *text)
{
	const char *command = json_string_value(json_array_get(
	    json_object_get(
		json_array_get(report.findings, finding), "commands"),
	    n));

	if (command == NULL || strstr(command, text) == NULL)
		fail_msg(
		    "no \"%s\" in: %s", text, command ? command : "(none)");
}

#endif
