/* The rules of quorate doctor.  Each test changes the facts of a correct mesh
 * with one sidecar.  tests/mesh/doctor*.sh read such facts from a cluster. */
#include "doctor_facts.h"

TEST(a_correct_mesh_has_no_findings)
{
	add(ztunnels, ZTUNNEL);
	finds("");
	row_is("istiod", "quorate yes");
	row_is("ztunnel", "quorate yes");
	row_is("namespace", "quorate yes");
	assert_int_equal(json_array_size(report.rows), 3);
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
		json_array_clear(workloads);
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

	json_array_clear(workloads);
	add_namespace("shop", "{'istio.io/dataplane-mode':'ambient'}");
	for (size_t i = 0; i < ROWS(rows); i++) {
		json_array_clear(ztunnels);
		change(add(ztunnels, ZTUNNEL), rows[i][0]);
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
	add(ztunnels, ZTUNNEL);
	finds("ztunnel-crl-format");
	row_is("ztunnel", "quorate no");
	row_is("namespace", "quorate yes");
}

TEST(a_crl_without_a_number_is_a_note_for_ztunnel)
{
	doctor_ca_crl_unnumbered(&f.crls, &ca);
	add_namespace("istio-system", "{}");
	add_namespace("shop", "{}");
	finds("");
	add(ztunnels, ZTUNNEL);
	finds("ztunnel-crl-number");
	row_is("ztunnel", "quorate yes");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 0);
}

static struct node_status *status;

/* It takes o.  NULL frees the last one. */
static void node_says(json_t *o)
{
	node_status_free(status);
	status = NULL;
	if (o != NULL)
		assert_int_equal(node_status_read(&status, o, NULL), E_OK);
	f.status = status;
	json_decref(o);
}

TEST(a_suspension_is_a_finding_where_it_is_not_known_to_work)
{
	node_says(json_pack("{s:[{s:i, s:s, s:[s]}]}", "suspended", "node", 9,
	    "cluster", "far", "issuers", "00"));
	finds("suspension");
	row_is("namespace", "quorate partly");
	node_says(json_pack("{s:[{s:i, s:s, s:[]}]}", "suspended", "node", 9,
	    "cluster", "far", "issuers"));
	add(ztunnels, ZTUNNEL);
	finds("");
	change(json_array_get(ztunnels, 0), "{'istio_version':'1.32.0'}");
	finds("suspension-untested");
	row_is("ztunnel", "quorate unknown");
	node_says(NULL);
}

TEST(a_node_that_cannot_be_restored_is_a_finding)
{
	node_says(json_pack("{s:i, s:[{s:i, s:s, s:s}]}", "level", 9, "members",
	    "id", 2, "cluster", "far", "restorable", "yes"));
	finds("");
	node_says(json_pack("{s:i, s:[{s:i, s:s, s:s}]}", "level", 9, "members",
	    "id", 2, "cluster", "far", "restorable", "seal-key-on-volume"));
	finds("restore");
	node_says(NULL);
}

TEST(a_ztunnel_pod_that_is_not_yet_replaced_counts)
{
	add(ztunnels, ZTUNNEL);
	add_pod("{'role':'ztunnel','namespace':'istio-system',"
		"'name':'DaemonSet/ztunnel','env':{}}");
	finds("ztunnel-crl");
	row_is("ztunnel", "quorate partly");
	command_has(0, 0, "rollout status DaemonSet/ztunnel");
}

TEST(nothing_that_was_not_read_is_a_yes)
{
	json_t **facts[] = {
	    &f.root_maps.by_ns, &f.crl_maps.by_ns, &raw.envoy_filters};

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
	json_array_clear(workloads);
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
	json_object_clear(f.crl_maps.by_ns);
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
	json_array_clear(workloads);
	view.profiles_n = 0;
	finds("istio-csr");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 0);
	f.node.config.kubernetes_protocols_only = true;
	json_object_clear(f.crl_maps.by_ns);
	finds("istio-csr crl-configmap");
	row_is("namespace", "istio-csr no");
	assert_non_null(
	    strstr(output_string(json_array_get(report.findings, 1), "fix"),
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
	f.serving = (struct pem_object){.exists.no = true};
	finds("istiod-tls");
	command_has(0, 1, "secret/istiod-tls && kubectl");
}

TEST(a_remote_cluster_needs_no_istiod_but_the_trust_domain)
{
	json_array_clear(istiods);
	finds("no-istiod");
	f.mesh.is_remote = true;
	f.mesh.remote.cluster = "east";
	raw.remote_config =
	    parse("[{'metadata':{'labels':{'istio.io/rev':'b'}},"
		  "'data':{'mesh':'trustDomain: corp.example'}}]");
	finds("remote-cluster");
	row_is("namespace", "quorate yes");
	assert_int_equal(findings_count(&r, SEVERITY_NOTE), 1);
	add(raw.remote_config,
	    "{'metadata':{'name':'istio'},'data':{'mesh':''}}");
	finds("remote-cluster trust-domain");
	json_array_clear(raw.remote_config);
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
	finding = json_array_get(report.findings, 0);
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

	json_object_set_new(raw.namespaces, "istio-system", parse("{'a':'b'}"));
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
		json_decref(raw.peer_authentications);
		raw.peer_authentications =
		    rows[i][0] ? parse(rows[i][0]) : NULL;
		finds(rows[i][1]);
		row_is("namespace", "quorate yes");
		assert_int_equal(findings_count(&r, SEVERITY_NOTE),
		    json_array_size(report.findings));
	}
}

TEST(a_missing_config_map_is_explained_by_the_nodes_selectors)
{
	json_object_del(f.crl_maps.by_ns, "shop");
	finds("crl-configmap");
	command_has(0, 0, "quorate status");
	MUST(config_set(
	    &f.node.config, "kubernetes.namespace_selectors", "a=b,c=d", &err));
	f.selected.read = true;
	finds("crl-configmap");
	command_has(0, 0, "label namespace shop a=b c=d");
}

TEST(a_cluster_trust_bundle_replaces_the_root_config_map)
{
	change(pod, "{'root_map':'ClusterTrustBundle/" ROOT_BUNDLE "'}");
	json_object_del(f.root_maps.by_ns, "shop");
	f.root_bundle = pem_object_with(buf_span(&f.roots));
	finds("");
	f.root_bundle = pem_object_with(span_str(""));
	finds("root-bundle");
}

#define DEFAULTS(name, created, overlay)                                       \
	"{'metadata':{'name':'" name "','creationTimestamp':'" created "',"    \
	"'labels':{'" CLASS_LABEL "':'istio'}},'data':{'deployment':'" overlay \
	"'}}"

TEST(of_equally_old_defaults_the_first_by_name_counts)
{
	json_t *theirs =
	    add(raw.class_defaults, DEFAULTS("a", "1", "spec: {x: 1}"));

	finds(""); /* no gateway, and nothing is hidden */
	add(raw.class_defaults, DEFAULTS("quorate-gateways", "1", ""));
	finds("gateway-defaults");
	assert_non_null(
	    strstr(output_string(json_array_get(report.findings, 0), "message"),
		"does not mount"));
	command_has(0, 0, "{\\\"spec\\\":{\\\"x\\\":1,\\\"template\\\"");
	command_has(0, 1, "delete configmap quorate-gateways");
	change(json_object_get(theirs, "metadata"), "{'name':'z'}");
	finds("gateway-defaults");
	assert_non_null(
	    strstr(output_string(json_array_get(report.findings, 0), "message"),
		"ignores the ConfigMap z"));
}

TEST(defaults_that_cannot_be_read_are_not_replaced)
{
	add(raw.class_defaults, DEFAULTS("a", "2", "spec: [1]"));
	add(raw.class_defaults, DEFAULTS("quorate-gateways", "1", ""));
	finds("gateway-defaults");
	assert_int_equal(json_array_size(json_object_get(
			     json_array_get(report.findings, 0), "commands")),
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
	json_t *filter = add(raw.envoy_filters,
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

TEST(a_check_that_was_not_completed_is_not_called_no_problem)
{
	char *text;

	add_pod("{'istio_version':''}");
	finds("version-unknown");
	text = printed(false);
	assert_non_null(strstr(text, "\n1 check could not be completed. "));
	assert_null(strstr(text, "No problems"));
	free(text);
}

TEST(five_hundred_broken_namespaces_fit_on_a_screen)
{
	char ns[64];

	for (int i = 0; i < 500; i++) {
		snprintf(ns, sizeof(ns), "team-%050d", i);
		add_namespace(ns, "{'istio.io/rev':'a-tag'}");
		json_object_del(f.crl_maps.by_ns, ns);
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

#define READ_AT(value)                                                         \
	"{'spec':{'google_grpc':{'target_uri':"                                \
	"'quorate.quorate-system.svc:8443','channel_args':{'args':{"           \
	"'grpc.keepalive_time_ms':1,'grpc.http2.max_pings_without_data':0,"    \
	"'quorate.roots_read':{'string_value':'" value "'}}}}}}"

TEST(all_filters_must_read_the_roots_again)
{
	add(raw.envoy_filters, READ_AT("at-1"));
	add(raw.envoy_filters, READ_AT("at-1"));
	finds("");
	add(raw.envoy_filters, READ_AT("initial"));
	finds("sds-roots-read");
}

TEST(a_running_pod_with_a_revoked_issuers_certificate_is_to_be_restarted)
{
	change(pod, "{'name':'deployment/till','pods':['till-1']}");
	f.stranded =
	    parse("[{'namespace':'shop','pod':'till-0'},"
		  "{'namespace':'pay','pod':'till-1'},"
		  "{'namespace':'shop','pod':'till-1','cluster':'far'}]");
	for (size_t i = 0; i < 2; i++)
		json_object_set_new(json_array_get(f.stranded, i), "cluster",
		    json_string(f.node.config.cluster));
	finds("");
	change(json_array_get(f.stranded, 0), "{'pod':'till-1'}");
	finds("revoked-issuer");
	command_has(0, 0, "rollout restart deployment/till");
}

TEST(workloads_that_cannot_renew_are_a_note)
{
	f.unrenewed = parse("[{'cluster':'far','workloads':['shop/cart']}]");
	finds("");
	json_object_set_new(json_array_get(f.unrenewed, 0), "cluster",
	    json_string(f.node.config.cluster));
	finds("cannot-renew");
	assert_int_equal(findings_count(&r, SEVERITY_NOTE), 1);
}

TEST(a_deny_rule_that_outlasts_its_block_is_a_note)
{
	f.held_rules = parse("[{'rule':'td/ns/shop/sa/cart','why':'of this'}]");
	finds("deny-rule-held");
	assert_int_equal(findings_count(&r, SEVERITY_NOTE), 1);
}

TEST(a_cluster_without_rbac_is_a_problem_and_an_unasked_one_is_named)
{
	f.access = ACCESS_OPEN;
	finds("rbac");
	assert_int_equal(findings_count(&r, SEVERITY_PROBLEM), 1);
	f.access = ACCESS_UNASKED;
	finds("rbac-unchecked");
}
