/* node.yaml: what is taken, and what an operator reads when it is not. */
#include <unistd.h>

#include "../test.h"
#include "base/fs.h"
#include "config/config.h"

#define BASE "trust_domain: eu.example\ncluster: east\n"
#define TEN "aaaaaaaaaa"
#define LONG TEN TEN TEN TEN TEN TEN TEN

TEST(a_minimal_file_gets_every_default)
{
	struct config c;

	MUST(config_parse(&c, span_str(BASE), "f", &err));
	assert_string_equal(c.trust_domain, "eu.example");
	assert_string_equal(c.listen, "127.0.0.1");
	assert_string_equal(c.mesh_address, "127.0.0.1:7700");
	assert_int_equal(c.api_addresses.n, 1);
	assert_string_equal(c.api_addresses.v[0], "127.0.0.1");
	assert_int_equal(c.port_grpc, 8443);
	assert_int_equal(c.heartbeat_ms, 100);
	assert_int_equal(c.election_ms, 1000);
	assert_int_equal(c.store_reserve, 256 << 20);
	assert_int_equal(c.log_level, LOG_INFO);
	assert_int_equal(c.reads, READS_SAFE);
	config_free(&c);
}

TEST(every_kind_of_value_is_read)
{
	static const char text[] =
	    BASE "listen: '::1'\nmesh_address: n3.example:7710\n"
		 "api_addresses: [n3.example, 10.0.0.3]\n"
		 "ports: {grpc: 9443, mesh: 7710}\n"
		 "raft:\n  heartbeat_ms: 50\n  election_ms: 400\n"
		 "store:\n  reserve: 1 GiB\n  map_size: 67108864\n"
		 "log:\n  level: debug\n";
	struct config c;

	MUST(config_parse(&c, span_str(text), "f", &err));
	assert_string_equal(c.listen, "::1");
	assert_string_equal(c.mesh_address, "n3.example:7710");
	assert_int_equal(c.api_addresses.n, 2);
	assert_string_equal(c.api_addresses.v[1], "10.0.0.3");
	assert_int_equal(c.port_grpc, 9443);
	assert_int_equal(c.port_https, 8444);
	assert_int_equal(c.port_mesh, 7710);
	assert_int_equal(c.election_ms, 400);
	assert_int_equal(c.store_reserve, 1 << 30);
	assert_int_equal(c.store_map_size, 67108864);
	assert_int_equal(c.log_level, LOG_DEBUG);
	config_free(&c);
}

TEST(others_reach_it_where_it_advertises)
{
	struct config c;

	MUST(config_parse(&c,
	    span_str(BASE "listen: '::'\nadvertise: '2001:db8::7'\n"
			  "api_addresses: [ca.example]\nrole: witness\n"),
	    "f", &err));
	assert_string_equal(c.mesh_address, "[2001:db8::7]:7700");
	assert_int_equal(c.api_addresses.n, 2);
	assert_string_equal(c.api_addresses.v[0], "2001:db8::7");
	assert_string_equal(c.api_addresses.v[1], "ca.example");
	assert_int_equal(c.role, ROLE_WITNESS);
	config_free(&c);
}

TEST(a_node_agent_may_have_the_longest_names_of_kubernetes)
{
	char agent[63 + 1 + 253 + 2] = "";
	struct config c;

	MUST(config_init(&c, &err));
	memset(agent, 'a', sizeof(agent) - 2);
	agent[63] = '/';
	MUST(config_set(&c, "kubernetes.node_agents", agent, &err));
	agent[sizeof(agent) - 2] = 'a';
	assert_int_equal(
	    config_set(&c, "kubernetes.node_agents", agent, &err), E_INVAL);
	config_free(&c);
}

TEST(errors_say_where_what_and_what_is_allowed)
{
	static const struct {
		const char *text, *want;
	} rows[] = {
	    {BASE "lisen: 10.0.0.1\n",
		"node.yaml:3: unknown key \"lisen\"; `quorated --help` lists "
		"the keys"},
	    {BASE "raft:\n  election: 1000\n",
		"node.yaml:4: unknown key \"raft.election\"; `quorated "
		"--help` lists the keys"},
	    {BASE "raft:\n  heartbeat_ms: 5\n",
		"node.yaml:4: raft.heartbeat_ms is \"5\", expected a whole "
		"number from 10 to 10000"},
	    {BASE "raft: {heartbeat_ms: fast}\n",
		"node.yaml:3: raft.heartbeat_ms is \"fast\", expected a whole "
		"number from 10 to 10000"},
	    {BASE "ports:\n  grpc: 70000\n",
		"node.yaml:4: ports.grpc is \"70000\", expected a whole "
		"number from 1 to 65535"},
	    {BASE "ports:\n  grpc: -1\n",
		"node.yaml:4: ports.grpc is \"-1\", expected a whole number "
		"from 1 to 65535"},
	    {BASE "ports:\n  grpc: [1, 2]\n",
		"node.yaml:4: ports.grpc is a list, expected a whole number "
		"from 1 to 65535"},
	    {BASE "listen: node.example\n",
		"node.yaml:3: listen is \"node.example\", expected an IPv4 "
		"or IPv6 address"},
	    {"trust_domain: eu.example\ncluster: East\n",
		"node.yaml:2: cluster is \"East\", expected a DNS label: "
		"a-z, 0-9 and '-', at most 63"},
	    {BASE "store:\n  reserve: 1kb\n",
		"node.yaml:4: store.reserve is \"1kb\", expected a size such "
		"as 256MiB, from 1048576 to 1099511627776 bytes"},
	    {BASE "store:\n  reserve: 99999999999TiB\n",
		"node.yaml:4: store.reserve is \"99999999999TiB\", expected a "
		"size such as 256MiB, from 1048576 to 1099511627776 bytes"},
	    {BASE "log: {level: loud}\n",
		"node.yaml:3: log.level is \"loud\", expected one of debug, "
		"info, warn, error"},
	    {BASE "kubernetes: {protocols_only: 1}\n",
		"node.yaml:3: kubernetes.protocols_only is \"1\", expected "
		"true or false"},
	    {BASE "raft: {reads: stale}\n",
		"node.yaml:3: raft.reads is \"stale\", expected safe or "
		"lease"},
	    {BASE "api_addresses: 10.0.0.1\n",
		"node.yaml:3: api_addresses is not a list, expected a list of "
		"at most 64 strings"},
	    {BASE "api_addresses: [[a]]\n",
		"node.yaml:3: api_addresses has a list item that is not a "
		"string, expected a list of at most 64 strings"},
	    {BASE "log:\n  level: {a: b}\n",
		"node.yaml:4: log.level has nested keys, expected one of "
		"debug, info, warn, error"},
	    {"cluster: east\n",
		"node.yaml: trust_domain is missing; it is the --trust-domain "
		"given to quorate init"},
	    {"trust_domain: eu.example\n",
		"node.yaml: cluster is missing; it is the --cluster given to "
		"quorate init or join"},
	    {"", "node.yaml: trust_domain is missing; it is the "
		 "--trust-domain given to quorate init"},
	    {BASE "raft: {heartbeat_ms: 400}\n",
		"node.yaml: raft.election_ms is 1000, expected at least 3 "
		"times raft.heartbeat_ms (400)"},
	    {BASE "ports: {http: 7701}\n",
		"node.yaml: ports.http and the port after ports.mesh "
		"(snapshots) are both 7701; give each its own"},
	    {BASE "listen: 0.0.0.0\n",
		"node.yaml: listen is 0.0.0.0, which other hosts cannot "
		"connect to: set advertise to this node's name or address"},
	    {BASE "listen: 0.0.0.0\nmesh_address: n:7700\n",
		"node.yaml: listen is 0.0.0.0, which other hosts cannot "
		"connect to: set advertise to this node's name or address"},
	    {BASE "mesh_address: no-port\n",
		"node.yaml: mesh_address is \"no-port\", expected HOST:PORT"},
	    {"cluster: b: c\n",
		"node.yaml:1: this is not YAML: mapping values are not "
		"allowed in this context"},
	    {BASE "log: {level: info\n",
		"node.yaml:4: this is not YAML: did not find expected ',' or "
		"'}'"},
	    {BASE "# Z\xfcrich\n",
		"node.yaml:3: this is not YAML: invalid leading UTF-8 octet"},
	    {BASE "log: info\nraft: {}\n",
		"node.yaml:3: log must have nested keys, such as level"},
	    {BASE "log.level: info\n",
		"node.yaml:3: unknown key \"log.level\"; `quorated --help` "
		"lists the keys"},
	    {BASE "? [a]\n: b\n", "node.yaml:3: a key must be a word"},
	    {"east\n", "node.yaml:1: expected keys and their values; "
		       "`quorated --help` lists the keys"},
	    {BASE "log: {level: info}\nlog: {}\n",
		"node.yaml:4: duplicate key log, which line 3 has too; keep "
		"one"},
	    {BASE "log:\n  level: info\n  level: info\n",
		"node.yaml:5: duplicate key level, which line 4 has too; keep "
		"one"},
	    {BASE "---\n" BASE, "node.yaml:3: the file has more than one YAML "
				"document; merge them"},
	    {"cluster: \"ea\\0st\"\n",
		"node.yaml:1: a string contains a NUL byte; remove it"},
	    {"cluster: " LONG "\n", "node.yaml:1: cluster is \"" LONG
				    "\", expected a DNS label: a-z, 0-9 and "
				    "'-', at most 63"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct config c;
		struct err e = {0};

		assert_int_equal(
		    config_parse(&c, span_str(rows[i].text), "node.yaml", &e),
		    E_INVAL);
		assert_string_equal(e.text, rows[i].want);
	}
}

TEST(yaml_as_kubernetes_users_write_it_is_read)
{
	static const char text[] =
	    "\xef\xbb\xbf---\r\ncluster: &name east\r\n"
	    "trust_domain: >\r\n  eu.example\r\n"
	    "advertise: *name\r\nlisten: ~\r\nlog:\r\n"
	    "store: {reserve: 1.5Gi, map_size: 3.2e+10}\r\n"
	    "raft:\r\n  <<: {election_ms: 9s, heartbeat_ms: !!int 200}\r\n"
	    "  election_ms: 2s\r\n"
	    "kubernetes: {protocols_only: No}\r\n...\r\n---\r\n";
	struct config c;

	MUST(config_parse(&c, span_str(text), "f", &err));
	assert_string_equal(c.trust_domain, "eu.example");
	assert_string_equal(c.advertise, "east");
	assert_string_equal(c.listen, "127.0.0.1");
	assert_int_equal(c.store_reserve, 3ULL << 29);
	assert_int_equal(c.store_map_size, 32000000000);
	assert_int_equal(c.election_ms, 2000);
	assert_int_equal(c.heartbeat_ms, 200);
	config_free(&c);
}

TEST(a_key_given_twice_is_refused)
{
	struct config c;
	struct err e;

	assert_int_equal(
	    config_parse(&c, span_str(BASE "cluster: b\n"), "f", &e), E_INVAL);
	assert_string_equal(e.text,
	    "f:3: duplicate key cluster, which line 2 has too; keep one");
}

TEST(what_is_saved_loads_again)
{
	char dir[] = "test-config-XXXXXX", path[64];
	struct config a, b;

	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/node.yaml", dir);
	MUST(config_init(&a, &err));
	MUST(config_set(&a, "trust_domain", "eu.example", &err));
	MUST(config_set(&a, "cluster", "east", &err));
	MUST(config_set(&a, "raft.heartbeat_ms", "20", &err));
	MUST(config_set(&a, "raft.election_ms", "99", &err));
	MUST(config_set(&a, "store.reserve", "3MiB", &err));
	MUST(config_set(&a, "raft.reads", "lease", &err));
	MUST(config_set(&a, "raft.compact_after", "2000", &err));
	MUST(config_set(&a, "commit.min_clusters", "2", &err));
	MUST(config_set(&a, "log.level", "warn", &err));
	MUST(config_set(&a, "api_addresses", "x", &err));
	MUST(config_set(&a, "api_addresses", "y", &err));
	MUST(config_check(&a, &err));
	MUST(config_save(&a, path, &err));
	MUST(config_load(&b, path, &err));
	assert_int_equal(b.heartbeat_ms, 20);
	assert_int_equal(b.election_ms, 99);
	assert_int_equal(b.store_reserve, 3 << 20);
	assert_int_equal(b.reads, READS_LEASE);
	assert_int_equal(b.compact_after, 2000);
	assert_int_equal(b.commit_min_clusters, 2);
	assert_int_equal(b.log_level, LOG_WARN);
	assert_int_equal(b.api_addresses.n, 2);
	assert_string_equal(b.mesh_address, a.mesh_address);
	config_free(&a);
	config_free(&b);
	unlink(path);
	rmdir(dir);
}

TEST(every_key_but_node_id_is_in_the_help)
{
	static const char *const names[] = {
#define KEY(field, section, key, kind, def, min, max, help) key,
#include "config/config.def"
#undef KEY
	};

	for (int form = CONFIG_FORM_HELP; form <= CONFIG_FORM_MAN; form++) {
		FREED struct buf out = {0};

		assert_true(config_print(&out, (enum config_form)form));
		assert_true(buf_add_u8(&out, 0));
		for (size_t i = 0; i < ROWS(names); i++)
			assert_int_equal(
			    strstr((char *)out.p, names[i]) != NULL,
			    strcmp(names[i], "node_id") != 0);
	}
}

TEST(node_id_is_read)
{
	struct config c;

	MUST(config_parse(&c, span_str(BASE "node_id: 3\n"), "f", &err));
	assert_int_equal(c.node_id, 3);
	config_free(&c);
}

TEST(namespace_rules_are_checked)
{
	static const char *const wrong[][2] = {
	    {"namespace_selectors: [a in b]",
		"namespace_selectors: \"a in b\" is not a label selector"},
	    {"exclude_namespaces: [Shop]", "exclude_namespaces has \"Shop\""},
	    {"exclude_namespaces: ['*']", "exclude_namespaces has \"*\""},
	    {"exclude_namespaces: ['a*b']", "exclude_namespaces has \"a*b\""},
	};
	char text[200];
	struct config c;

	for (size_t i = 0; i < ROWS(wrong); i++) {
		snprintf(text, sizeof(text), BASE "kubernetes:\n  %s\n",
		    wrong[i][0]);
		assert_int_equal(
		    config_parse(&c, span_str(text), "f", &err), E_INVAL);
		assert_non_null(strstr(err.text, wrong[i][1]));
	}
}

#define WEST "remote_kubeconfigs: /k, remote_clusters: [west], "

TEST(remote_access_is_checked)
{
	static const char *const wrong[][2] = {
	    {"remote_clusters: [west]", "needs kubernetes.remote_kubeconfigs"},
	    {"remote_clusters: [../west]", "has \"../west\""},
	    {"remote_clusters: [east]", "names of other clusters"},
	    {"remote_clusters: [west, west]", "each of them once"},
	    {WEST "remote_node_agents: [south/a/b]", "has \"south/a/b\""},
	    {WEST "remote_node_agents: [west/b]", "has \"west/b\""},
	};
	char text[300];
	struct config c;

	for (size_t i = 0; i < ROWS(wrong); i++) {
		snprintf(
		    text, sizeof(text), BASE "kubernetes: {%s}\n", wrong[i][0]);
		REFUSED(config_parse(&c, span_str(text), "f", &err), E_INVAL,
		    wrong[i][1]);
	}
	REFUSED(config_parse(&c,
		    span_str(BASE "role: witness\nkubernetes: {" WEST "}"), "f",
		    &err),
	    E_INVAL, "a witness node");
	MUST(config_parse(&c,
	    span_str(
		BASE "kubernetes: {" WEST "remote_node_agents: [west/a/b]}"),
	    "f", &err));
	config_free(&c);
}

#define NAMES TEN "," TEN "," TEN "," TEN "," TEN "," TEN "," TEN "," TEN ","

TEST(a_selector_may_list_many_namespaces)
{
	struct config c;

	MUST(config_parse(&c,
	    span_str(BASE "kubernetes:\n"
			  "  namespace_selectors: ['name in (" NAMES NAMES NAMES
			  "z)']\n"
			  "  exclude_namespaces: [kube-system, gke-*]\n"),
	    "f", &err));
	assert_true(strlen(c.kubernetes_namespace_selectors.v[0]) > 253);
	assert_string_equal(c.kubernetes_exclude_namespaces.v[1], "gke-*");
	config_free(&c);
}

/* 1.0 refuses keys that it does not know, and a node may be rolled back. */
TEST(an_empty_list_is_not_saved)
{
	char dir[] = "test-config-XXXXXX", path[64];
	FREED struct buf text = {0};
	struct config c;

	assert_non_null(mkdtemp(dir));
	snprintf(path, sizeof(path), "%s/node.yaml", dir);
	MUST(config_parse(&c, span_str(BASE), "f", &err));
	MUST(config_save(&c, path, &err));
	MUST(fs_read(path, 4096, &text, &err));
	config_free(&c);
	unlink(path);
	rmdir(dir);
	assert_true(buf_add_u8(&text, 0));
	assert_null(strstr((char *)text.p, "namespace"));
}
