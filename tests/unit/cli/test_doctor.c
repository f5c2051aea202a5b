/* The rules of quorate doctor.  Each test changes the facts of a correct mesh
 * with one sidecar.  tests/mesh/doctor*.sh read such facts from a cluster. */
#include "cli/mesh/doctor/rules.h"
#include "cli/term/output.h"
#include "doctor_ca.h"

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
static struct ca_view view;
static struct ca_cluster clusters[2];
static struct ca_profile profile;
static json_t *istiod, *pod;

/* JSON in which ' stands for ". */
static json_t *parse(const char *text)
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

static json_t *change(json_t *o, const char *members)
{
	assert_int_equal(json_object_update_new(o, parse(members)), 0);
	return o;
}

static json_t *add(json_t *list, const char *text)
{
	json_array_append_new(list, parse(text));
	return json_array_get(list, json_array_size(list) - 1);
}

static json_t *add_pod(const char *members)
{
	return change(
	    add(f.mesh.workloads, "{" PROXY ",'role':'sidecar'}"), members);
}

static void put_map(json_t *maps, const char *ns, const struct buf *text)
{
	json_object_set_new(maps, ns,
	    json_pack("{s:s%, s:s}", "text", (const char *)text->p, text->len,
		"created", "2027-01-02T00:00:00Z"));
}

static void add_namespace(const char *ns, const char *labels)
{
	json_object_set_new(f.namespaces, ns, parse(labels));
	put_map(f.root_maps, ns, &f.roots);
	put_map(f.crl_maps, ns, &f.crls);
}

static void make_view(void)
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

	doctor_ca_new(&ca);
	make_view();
	doctor_ca_server(&serving, &ca, 60, HOST);
	f = (struct facts){.mesh = {.kubectl = {"ctx", "istio-system"},
			       .istiods = json_array(),
			       .ztunnels = json_array(),
			       .workloads = json_array(),
			       .unseen = json_array(),
			       .has_pods = true,
			       .has_ztunnels = true,
			       .serving = true},
	    .node = {.kubectl = {"ctx", "quorate-system"},
		.release = "quorate"},
	    .now_s = DOCTOR_NOW_S,
	    .has_chart = true,
	    .node_ready = true,
	    .view = &view,
	    .namespaces = json_object(),
	    .root_maps = json_object(),
	    .crl_maps = json_object(),
	    .class_defaults = json_array(),
	    .envoy_filters = json_array(),
	    .peer_authentications = parse("[" STRICT "]"),
	    .destination_rules = json_array(),
	    .serving = json_stringn((const char *)serving.p, serving.len)};
	MUST(config_read(&f.node.config, span_str(NODE_YAML), "node", &err));
	MUST(config_set(&f.node.config, "seal_key.file", "/run/key", &err));
	buf_add_span(&f.roots, buf_span(&ca.pem));
	doctor_ca_crl(&f.crls, &ca, 600, 1);
	add_namespace("istio-system", "{}");
	add_namespace("shop", "{'istio-injection':'enabled'}");
	istiod = add(f.mesh.istiods, ISTIOD);
	pod = add_pod("{}");
	findings_init(&r);
}

void after_each(void)
{
	findings_free(&r);
	facts_free(&f);
	doctor_ca_free(&ca);
}

/* The checks of all findings, in their order, with spaces between them. */
static void finds(const char *checks)
{
	char got[1000] = "";
	json_t *one;
	size_t i, n = 0;

	findings_free(&r);
	findings_init(&r);
	MUST(rules_apply(&r, &f, &err));
	json_array_foreach(r.findings, i, one)
	{
		n += (size_t)snprintf(got + n, sizeof(got) - n, "%s%s",
		    i > 0 ? " " : "", output_string(one, "check"));
	}
	assert_string_equal(got, checks);
}

/* The first row of a kind has "CERTIFICATES REVOCATION". */
static void row_is(const char *kind, const char *want)
{
	const json_t *row = output_find(r.rows, "kind", kind);
	char got[100];

	snprintf(got, sizeof(got), "%s %s", output_string(row, "certificates"),
	    output_string(row, "revocation"));
	assert_string_equal(got, want);
}

static void command_has(size_t finding, size_t n, const char *text)
{
	const char *command = json_string_value(json_array_get(
	    json_object_get(json_array_get(r.findings, finding), "commands"),
	    n));

	if (command == NULL || strstr(command, text) == NULL)
		fail_msg(
		    "no \"%s\" in: %s", text, command ? command : "(none)");
}

TEST(a_correct_mesh_has_no_findings)
{
	add(f.mesh.ztunnels, ZTUNNEL);
	finds("");
	row_is("istiod", "quorate yes");
	row_is("ztunnel", "quorate yes");
	row_is("namespace", "quorate yes");
	assert_int_equal(json_array_size(r.rows), 3);
}

TEST(a_sidecar_is_judged_by_its_own_settings)
{
	static const char *const rows[][3] = {
	    {"{'istio_version':'1.27.0'}", "", "quorate yes"},
	    {"{'istio_version':'1.26.9','crl_map':''}", "version",
		"quorate no"},
	    {"{'istio_version':''}", "version-unknown", "quorate unknown"},
	    {"{'istio_version':'24.10.0'}", "version-unknown",
		"quorate unknown"},
	    {"{'crl_map':''}", "crl-mount", "quorate no"},
	    {"{'crl_map':'other'}", "crl-mount", "quorate no"},
	    {"{'crl_sub_path':true}", "crl-mount", "quorate no"},
	    {"{'root_map':'other'}", "root-mount", "quorate unknown"},
	    {"{'running':'2027-01-01T23:59:59Z'}", "started-before-crls",
		"quorate unknown"},
	    {"{'running':'2027-01-02T00:00:00Z'}", "", "quorate yes"},
	    {"{'env':{'PILOT_ENABLE_CA_CRL':'0'}}", "crl-disabled",
		"quorate no"},
	    {"{'env':{'PILOT_CERT_PROVIDER':'custom'},'root_map':''}",
		"cert-provider", "quorate no"},
	    {"{'env':{'DISABLE_ENVOY':'true'}}", "no-envoy", "quorate no"},
	    {"{'env':{'TRUST_DOMAIN':'cluster.local'}}", "trust-domain",
		"none yes"},
	    {"{'cluster':''}", "cluster-name", "none yes"},
	    {"{'audience':'api'}", "token-audience", "none yes"},
	    {"{'ca_address':'" ISTIODS "'}", "ca-address", "none yes"},
	    {"{'ca_address':'quorate.quorate-system.svc:8444'}", "ca-address",
		"other no"},
	    {"{'ca_address':'cert-manager-istio-csr.cert-manager.svc:443'}",
		"istio-csr", "istio-csr partly"},
	    {"{'socket':true}", "other-ca", "other no"},
	    {"{'pod_signer':'quorate.io/workload','audience':'api'}", "",
		"kubelet yes"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		json_array_clear(f.mesh.workloads);
		add_pod(rows[i][0]);
		finds(rows[i][1]);
		row_is("namespace", rows[i][2]);
		row_is("istiod", "quorate yes");
	}
}

TEST(a_fix_with_istioctl_uses_its_paths_and_says_to_keep_the_value)
{
	change(istiod, "{'release':'','mesh':'trustDomain: other.example'}");
	finds("trust-domain");
	command_has(0, 0, "# istioctl install resets every value");
	command_has(0, 1, " --set meshConfig.trustDomain=corp.example");
}

TEST(a_namespace_is_as_good_as_all_of_its_pods)
{
	json_t *other = add_pod("{'istio_version':''}");

	finds("version-unknown");
	row_is("namespace", "quorate unknown");
	f.assumed_version = MESH_VERSION(1, 31, 0);
	finds("");
	change(other, "{'istio_version':'1.26.0'}");
	finds("version");
	row_is("namespace", "quorate partly");
}

TEST(ztunnel_enforces_what_its_version_can)
{
	static const char *const rows[][3] = {
	    {"{'istio_version':'1.28.10'}", "version", "quorate no"},
	    {"{'istio_version':'1.29.0'}", "version", "quorate partly"},
	    {"{'istio_version':'1.30.3'}", "version", "quorate partly"},
	    {"{'env':{}}", "ztunnel-crl", "quorate no"},
	    {"{'account':'agent'}", "ztunnel-account", "none yes"},
	    {"{'namespace':'kube-system'}",
		"ztunnel-account namespace-not-allowed root-configmap "
		"crl-configmap",
		"none no"},
	};

	json_array_clear(f.mesh.workloads);
	add_namespace("shop", "{'istio.io/dataplane-mode':'ambient'}");
	for (size_t i = 0; i < ROWS(rows); i++) {
		json_array_clear(f.mesh.ztunnels);
		change(add(f.mesh.ztunnels, ZTUNNEL), rows[i][0]);
		finds(rows[i][1]);
		row_is("ztunnel", rows[i][2]);
		row_is("namespace", rows[i][2]);
	}
}

TEST(a_crl_that_only_ztunnel_rejects_is_a_finding_for_ztunnel)
{
	doctor_ca_crl_v1(&f.crls, &ca);
	add_namespace("istio-system", "{}");
	add_namespace("shop", "{}");
	finds("");
	add(f.mesh.ztunnels, ZTUNNEL);
	finds("ztunnel-crl-format");
	row_is("ztunnel", "quorate no");
	row_is("namespace", "quorate yes");
}

TEST(a_ztunnel_pod_that_is_not_yet_replaced_counts)
{
	add(f.mesh.ztunnels, ZTUNNEL);
	add_pod("{'role':'ztunnel','namespace':'istio-system',"
		"'name':'DaemonSet/ztunnel','env':{}}");
	finds("ztunnel-crl");
	row_is("ztunnel", "quorate partly");
	command_has(0, 0, "rollout status DaemonSet/ztunnel");
}

TEST(nothing_that_was_not_read_is_a_yes)
{
	json_t **facts[] = {&f.root_maps, &f.crl_maps, &f.envoy_filters};

	for (size_t i = 0; i < ROWS(facts); i++) {
		json_t *kept = *facts[i];

		*facts[i] = NULL;
		finds("");
		*facts[i] = kept;
		row_is("namespace", "quorate unknown");
	}
	f.view = NULL;
	finds("");
	row_is("namespace", "quorate unknown");
	f.view = &view;
	f.mesh.has_pods = false;
	json_array_clear(f.mesh.workloads);
	finds("");
	row_is("namespace", "quorate unknown");
	json_object_del(istiod, "values");
	finds("unread");
	row_is("istiod", "unknown unknown");
}

TEST(without_the_ca_the_chart_still_shows_a_wrong_trust_domain)
{
	f.view = NULL;
	change(istiod, "{'mesh':'rootNamespace: istio-system'}");
	finds("trust-domain");
	command_has(0, 0, "--set meshConfig.trustDomain=corp.example");
}

TEST(a_template_is_changed_before_its_pods_are_restarted)
{
	change(istiod, "{'cluster':'west'}");
	change(pod, "{'cluster':'west'}");
	finds("cluster-name");
	command_has(0, 0, "--set global.multiCluster.clusterName=east");
	command_has(0, 1, "rollout restart deployment/till");
}

TEST(a_list_of_the_ca_keeps_its_entries)
{
	clusters[0].aliases[clusters[0].aliases_n++] = span_str("e");
	clusters[0].namespaces[0] = span_str("bank");
	change(pod, "{'cluster':'one'}");
	change(
	    istiod, "{'env':{'ISTIOD_CUSTOM_HOST':'192.0.2.1,pilot.example'}}");
	finds("istiod-profile cluster-name namespace-not-allowed");
	command_has(0, 0, "istio-system/istiod --dns " HOST ",pilot.example");
	command_has(1, 0, "east --from-node --alias e,one");
	command_has(2, 0, "--namespaces bank,istio-system,shop");
}

TEST(a_mesh_on_istiods_ca_is_told_to_migrate_and_nothing_else)
{
	change(istiod, "{'ca':true,'ca_address':''}");
	change(pod, "{'ca_address':'" ISTIODS "'}");
	json_object_clear(f.crl_maps);
	finds("other-ca");
	row_is("namespace", "istiod no");
	command_has(0, 0, "quorate migrate plan --kube-context ctx");
}

TEST(istiods_ca_is_not_turned_off_while_pods_use_it)
{
	change(istiod, "{'ca':true}");
	finds("istiod-ca");
	command_has(0, 0, "pilot.env.ENABLE_CA_SERVER=false");
	add_pod("{'ca_address':'" ISTIODS "'}");
	finds("istiod-ca other-ca");
	command_has(0, 0, "migrate plan");
	row_is("namespace", "mixed partly");
}

TEST(a_delegated_istiod_must_leave_the_crls_alone)
{
	struct ca_issuer issuer = {
	    .name = span_str("east.istiod"), .state = CA_ISSUER_ACTIVE};

	view.issuers = &issuer;
	view.issuers_n = 1;
	f.mesh.plugged_in = true;
	change(istiod, "{'ca':true,'ca_address':''}");
	change(pod, "{'ca_address':'" ISTIODS "'}");
	finds("delegated-ca istiod-crl");
	command_has(1, 0, "pilot.env.PILOT_ENABLE_CA_CRL=false");
	change(istiod, "{'env':{'PILOT_ENABLE_CA_CRL':'false'}}");
	finds("delegated-ca");
	row_is("namespace", "delegated partly");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 0);
}

TEST(beside_istio_csr_the_config_maps_decide)
{
	change(istiod, "{'ca_address':'istio-csr.cert-manager.svc:443'}");
	json_array_clear(f.mesh.workloads);
	view.profiles_n = 0;
	finds("istio-csr");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 0);
	f.node.config.kubernetes_protocols_only = true;
	json_object_clear(f.crl_maps);
	finds("istio-csr crl-configmap");
	row_is("namespace", "istio-csr no");
	assert_non_null(
	    strstr(output_string(json_array_get(r.findings, 1), "fix"),
		"protocolsOnly"));
}

TEST(istiod_needs_its_name_in_the_profile_and_in_the_secret)
{
	change(istiod, "{'name':'istiod-canary'}");
	finds("istiod-profile");
	profile.dns[0] = span_str("istiod-canary.istio-system.svc");
	finds("istiod-tls");
	profile.clusters[profile.clusters_n++] = span_str("west");
	finds("istiod-profile");
}

TEST(a_new_profile_for_istiod_is_limited_to_this_cluster)
{
	view.profiles_n = 0;
	finds("istiod-profile");
	command_has(0, 0, " --cluster east");
}

TEST(istiod_restarts_only_once_its_secret_is_filled)
{
	json_decref(f.serving);
	f.serving = json_null();
	finds("istiod-tls");
	command_has(0, 1, "secret/istiod-tls && kubectl");
}

TEST(a_remote_cluster_needs_no_istiod_but_the_trust_domain)
{
	json_array_clear(f.mesh.istiods);
	finds("no-istiod");
	f.mesh.remote = parse("{'cluster':'east'}");
	f.remote_config =
	    parse("[{'metadata':{'labels':{'istio.io/rev':'b'}},"
		  "'data':{'mesh':'trustDomain: corp.example'}}]");
	finds("remote-cluster");
	row_is("namespace", "quorate yes");
	assert_int_equal(findings_count(&r, SEVERITY_NOTE), 1);
	add(f.remote_config,
	    "{'metadata':{'name':'istio'},'data':{'mesh':''}}");
	finds("remote-cluster trust-domain");
	json_array_clear(f.remote_config);
	finds("remote-cluster trust-domain");
}

TEST(a_node_outside_the_cluster_is_known_by_its_address)
{
	struct ca_node node = {.cluster = span_str("east"),
	    .api_addresses = {span_str("ca.example")},
	    .api_addresses_n = 1};

	view.nodes = &node;
	view.nodes_n = 1;
	f.has_chart = false;
	change(pod, "{'ca_address':'ca.example:8443'}");
	finds("no-chart ca-address");
	command_has(1, 0, "global.caAddress=ca.example:8443");
	row_is("namespace", "quorate yes");
}

TEST(a_seal_key_on_the_volume_is_found)
{
	MUST(config_set(&f.node.config, "seal_key.file", "", &err));
	finds("seal-key");
}

TEST(deny_rules_outside_the_root_namespace_are_found)
{
	f.node.config.kubernetes_deny_policies.v[0][strlen("east/")] = 'x';
	finds("deny-rules");
	command_has(0, 0, "denyRules.namespace=istio-system");
}

TEST(no_command_turns_on_deny_rules)
{
	const json_t *finding;

	f.node.config.kubernetes_deny_policies.v[0][0] = 'x'; /* a remote's */
	finds("deny-rules");
	finding = json_array_get(r.findings, 0);
	assert_string_equal(output_string(finding, "severity"), "note");
	assert_int_equal(
	    json_array_size(json_object_get(finding, "commands")), 0);
}

TEST(deny_rules_that_istiod_does_not_read_are_found)
{
	static const char *const rows[][2] = {{"matchLabels: {a: b}", ""},
	    {"matchLabels: {a: c}", "deny-rules plain-text"},
	    {"matchExpressions: [{key: a, operator: Exists}]", ""},
	    {"matchExpressions: [{key: a, operator: NotIn, values: [b]}]",
		"deny-rules plain-text"}};
	char text[200];

	json_object_set_new(f.namespaces, "istio-system", parse("{'a':'b'}"));
	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		snprintf(text, sizeof(text),
		    "{'mesh':'{trustDomain: corp.example, discoverySelectors: "
		    "[{%s}]}'}",
		    rows[i][0]);
		change(istiod, text);
		finds(rows[i][1]);
	}
}

TEST(plain_text_is_a_note_that_changes_no_verdict)
{
	static const char *const rows[][2] = {{"[]", "plain-text"},
	    {NULL, "plain-text"}, /* unreadable */
	    {"[{'metadata':{'namespace':'shop'},"
	     "'spec':{'mtls':{'mode':'STRICT'}}}]",
		"plain-text"},
	    {"[{'metadata':{'namespace':'istio-system'},'spec':{'mtls':"
	     "{'mode':'STRICT'},'selector':{'matchLabels':{'a':'b'}}}}]",
		"plain-text"},
	    {"[" STRICT ",{'metadata':{'namespace':'istio-system',"
	     "'creationTimestamp':'2025'}}]",
		"plain-text"},
	    {"[" STRICT ",{'spec':{'mtls':{'mode':'UNSET'}}}]", ""},
	    {"[" STRICT ",{'spec':{'mtls':{'mode':'PERMISSIVE'}}}]",
		"plain-text"},
	    {"[" STRICT
	     ",{'spec':{'portLevelMtls':{'80':{'mode':'DISABLE'}}}}]",
		"plain-text"}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		json_decref(f.peer_authentications);
		f.peer_authentications = rows[i][0] ? parse(rows[i][0]) : NULL;
		finds(rows[i][1]);
		row_is("namespace", "quorate yes");
		assert_int_equal(findings_count(&r, SEVERITY_NOTE),
		    json_array_size(r.findings));
	}
}

TEST(a_missing_config_map_is_explained_by_the_nodes_selectors)
{
	json_object_del(f.crl_maps, "shop");
	finds("crl-configmap");
	command_has(0, 0, "quorate status");
	MUST(config_set(
	    &f.node.config, "kubernetes.namespace_selectors", "a=b,c=d", &err));
	f.selected = json_object();
	finds("crl-configmap");
	command_has(0, 0, "label namespace shop a=b c=d");
}

TEST(a_cluster_trust_bundle_replaces_the_root_config_map)
{
	change(pod, "{'root_map':'ClusterTrustBundle/" ROOT_BUNDLE "'}");
	json_object_del(f.root_maps, "shop");
	f.root_bundle = json_stringn((const char *)f.roots.p, f.roots.len);
	finds("");
	json_string_set(f.root_bundle, "");
	finds("root-bundle");
}

#define DEFAULTS(name, created, overlay)                                       \
	"{'metadata':{'name':'" name "','creationTimestamp':'" created "',"    \
	"'labels':{'" CLASS_LABEL "':'istio'}},'data':{'deployment':'" overlay \
	"'}}"

TEST(of_equally_old_defaults_the_first_by_name_counts)
{
	json_t *theirs =
	    add(f.class_defaults, DEFAULTS("a", "1", "spec: {x: 1}"));

	finds(""); /* no gateway, and nothing is hidden */
	add(f.class_defaults, DEFAULTS("quorate-gateways", "1", ""));
	finds("gateway-defaults");
	assert_non_null(
	    strstr(output_string(json_array_get(r.findings, 0), "message"),
		"does not mount"));
	command_has(0, 0, "{\\\"spec\\\":{\\\"x\\\":1,\\\"template\\\"");
	command_has(0, 1, "delete configmap quorate-gateways");
	change(json_object_get(theirs, "metadata"), "{'name':'z'}");
	finds("gateway-defaults");
	assert_non_null(
	    strstr(output_string(json_array_get(r.findings, 0), "message"),
		"ignores the ConfigMap z"));
}

TEST(defaults_that_cannot_be_read_are_not_replaced)
{
	add(f.class_defaults, DEFAULTS("a", "2", "spec: [1]"));
	add(f.class_defaults, DEFAULTS("quorate-gateways", "1", ""));
	finds("gateway-defaults");
	assert_int_equal(json_array_size(json_object_get(
			     json_array_get(r.findings, 0), "commands")),
	    0);
}

TEST(a_class_of_another_name_gets_defaults_of_its_own)
{
	add_pod("{'role':'router','managed':true,'crl_map':'',"
		"'gateway_class':'edge'}");
	finds("gateway-defaults");
	row_is("gateway", "quorate no");
	command_has(0, 0, "\"" CLASS_LABEL "\":\"edge\"");
}

TEST(an_envoy_filter_counts_where_it_applies)
{
	json_t *filter = add(f.envoy_filters,
	    "{'metadata':{'namespace':'bank'},'spec':{'a':[{'google_grpc':"
	    "{'stat_prefix':'quorate','target_uri':'old.svc:8443'}}]}}");

	finds("sds-keepalive sds-address");
	row_is("namespace", "quorate yes");
	change(istiod,
	    "{'mesh':'{trustDomain: corp.example, rootNamespace: bank}'}");
	finds("sds-keepalive sds-address deny-rules plain-text");
	row_is("namespace", "quorate partly");
	change(filter,
	    "{'metadata':{'namespace':'istio-system','name':'quorate-trust'}}");
	finds("sds-keepalive sds-address deny-rules plain-text");
	row_is("namespace", "quorate partly");
	command_has(0, 0, "deploy/istio/revocation.yaml");
}

/* ---- For people ---- */

static char *printed(bool all)
{
	char *text;
	size_t len;
	FILE *out = open_memstream(&text, &len);

	unsetenv("COLUMNS");
	findings_print(out, &r, all);
	fclose(out);
	return text;
}

static size_t count_lines(char *text, size_t width)
{
	size_t n = 0;

	for (char *rest = text, *line; (line = strsep(&rest, "\n")) != NULL;
	     n++)
		if (strlen(line) > width)
			fail_msg("too wide: %s", line);
	free(text);
	return n;
}

TEST(five_hundred_broken_namespaces_fit_on_a_screen)
{
	char ns[64];

	for (int i = 0; i < 500; i++) {
		snprintf(ns, sizeof(ns), "team-%050d", i);
		add_namespace(ns, "{'istio.io/rev':'a-tag'}");
		json_object_del(f.crl_maps, ns);
	}
	finds("crl-configmap");
	assert_in_range(count_lines(printed(false), 80), 10, 24);
	assert_in_range(count_lines(printed(true), 200), 500, 1600);
}

TEST(a_pods_text_reaches_neither_the_terminal_nor_the_shell)
{
	char *text;

	add_pod("{'name':'deployment/$(id)\\u001b','ca_address':'\\u001b[2J'}");
	finds("ca-address");
	command_has(0, 0, "restart 'deployment/$(id)'\"$(printf '\\033')\"''");
	text = printed(true);
	assert_null(strchr(text, '\033'));
	free(text);
}

/* ---- Federation ---- */

static json_t *federate(const char *namespaces)
{
	f.federating = parse(namespaces);
	f.domains = json_array();
	return add(f.domains, "{'trust_domain':'b.test','in_sds':true,"
			      "'not_after':'2040-01-01T00:00:00Z'}");
}

TEST(proxies_that_do_not_federate_are_no_problem)
{
	change(federate("{}"), "{'stale':true}");
	add(f.mesh.ztunnels, ZTUNNEL);
	finds("federation-roots federation-unused federation-ambient");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 0);
}

TEST(a_federated_domain_needs_usable_roots)
{
	json_t *domain = federate("{'shop':true}");

	finds("");
	change(domain, "{'sds_error':'Envoy cannot use root 1'}");
	finds("federation-roots");
	change(domain, "{'not_after':'2020-01-01T00:00:00Z'}");
	finds("federation-roots federation-roots");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 2);
}

TEST(a_federated_domain_must_not_be_an_alias)
{
	federate("{'shop':true}");
	change(istiod, "{'mesh':'{trustDomain: corp.example, "
		       "trustDomainAliases: [b.test, cluster.local]}'}");
	finds("federation-alias federation-alias");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 1);
}

#define FROM(source) "{'from':[{'source':{" source "}}]}"

TEST(a_policy_must_name_the_trust_domain_that_it_admits)
{
	static const struct {
		const char *ns, *action, *rule;
		bool loose;
	} rows[] = {
	    {"shop", "ALLOW", FROM("'namespaces':['a']"), true},
	    {"other", "ALLOW", FROM("'namespaces':['a']"), false},
	    {"istio-system", "", FROM("'serviceAccounts':['a/b']"), true},
	    {"shop", "", FROM("'principals':['a/ns/b/*']"), false},
	    {"shop", "", FROM("'principals':['a/ns/b/*','*/sa/c']"), true},
	    {"shop", "", FROM("'namespaces':['a'],'trustDomains':['b']"),
		false},
	    {"shop", "", "{'when':[{'key':'source.namespace','values':['a']}]}",
		true},
	    {"shop", "DENY", FROM("'namespaces':['a']"), false},
	    {"shop", "DENY", FROM("'notNamespaces':['a']"), true},
	};

	federate("{'shop':true}");
	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		json_decref(f.policies);
		f.policies = json_pack("[{s:{s:s}, s:{s:s, s:[o]}}]",
		    "metadata", "namespace", rows[i].ns, "spec", "action",
		    rows[i].action, "rules", parse(rows[i].rule));
		finds(rows[i].loose ? "federation-policy" : "");
	}
}

TEST(a_primarys_policies_apply_to_the_pods_of_its_remotes)
{
	federate("{}");
	add(f.envoy_filters, "{'metadata':{'namespace':'istio-system'},"
			     "'spec':{'name':'FEDERATED'}}");
	f.policies = parse("[{'metadata':{'namespace':'far'},'spec':{'rules':"
			   "[{'from':[{'source':{'namespaces':['a']}}]}]}}]");
	finds("federation-unused");
	json_decref(f.mesh.remote_secrets);
	f.mesh.remote_secrets = parse("['west']");
	finds("federation-policy");
}

TEST(a_service_entry_must_name_its_server)
{
	json_t *entry;

	federate("{'shop':true}");
	f.service_entries = json_array();
	entry = add(f.service_entries,
	    "{'spec':{'location':'MESH_INTERNAL','endpoints':"
	    "[{'labels':{'security.istio.io/tlsMode':'istio'}}]}}");
	finds("federation-server");
	change(json_object_get(entry, "spec"), "{'subjectAltNames':['a']}");
	finds("");
}

#define READ_AT(value)                                                         \
	"{'spec':{'google_grpc':{'target_uri':"                                \
	"'quorate.quorate-system.svc:8443','channel_args':{'args':{"           \
	"'grpc.keepalive_time_ms':1,'grpc.http2.max_pings_without_data':0,"    \
	"'quorate.roots_read':{'string_value':'" value "'}}}}}}"

TEST(all_filters_must_read_the_roots_again)
{
	add(f.envoy_filters, READ_AT("at-1"));
	add(f.envoy_filters, READ_AT("at-1"));
	finds("");
	add(f.envoy_filters, READ_AT("initial"));
	finds("sds-roots-read");
}
