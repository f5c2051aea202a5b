/* test_own_address.c -- The command that an alarm names, the Service that it is
 * read from, and the newest addresses in peers.json. */
#include <sys/stat.h>

#include "../test.h"

#include "base/fs.h"
#include "datadir/address.h"
#include "json/balancer.h"
#include "node/observe/own_address.h"

/* hosts: with spaces between them. */
static struct ca_address address(const char *peer, const char *hosts)
{
	struct ca_address a = {
	    .node = 2, .mesh_address = span_str(peer), .api_port = 8444};

	while (*hosts != '\0') {
		size_t len = strcspn(hosts, " ");

		a.api_addresses[a.api_addresses_n++] = span_of(hosts, len);
		hosts += len + (hosts[len] == ' ');
	}
	return a;
}

TEST(the_command_has_only_what_differs_and_is_safe_in_a_shell)
{
	static const struct {
		const char *peer, *hosts;
		uint32_t port;
		const char *words;
	} rows[] = {
	    {"b.test:7700", "b.test svc", 8444, "b.test"},
	    {"[fd00::1]:7700", "fd00::1 svc", 8444, "fd00::1"},
	    {"a.test:7700", "a.test svc", 9444, "a.test --api-port 9444"},
	    {"[fd00::1]:7800", "a.test svc", 8444,
		"a.test --peer-address '[fd00::1]:7800'"},
	    {"a.test:7700", "b.test svc", 8444,
		"b.test --peer-address a.test:7700"},
	    {"b.test:7700", "b.test", 8444,
		"--api-address b.test --peer-address b.test:7700"},
	    {"a.test:7700", "a.test $(x)'\033", 8444,
		"--api-address a.test --api-address '$(x)'\\''?'"},
	};
	const struct ca_address from = address("a.test:7700", "a.test svc");

	for (size_t i = 0; i < sizeof(rows) / sizeof(rows[0]); i++) {
		struct ca_address to = address(rows[i].peer, rows[i].hosts);
		FREED struct buf got = {0};
		char want[200];

		to.api_port = rows[i].port;
		own_address_command(&got, &from, &to);
		assert_true(buf_add_u8(&got, 0));
		(void)snprintf(want, sizeof(want),
		    "quorate member set-address 2 %s", rows[i].words);
		assert_string_equal((const char *)got.p, want);
	}
}

TEST(a_service_with_several_addresses_agrees_if_one_is_in_the_log)
{
	json_t *service = json_pack("{s:{s:{s:[{s:s}, {s:s, s:s}]}}}", "status",
	    "loadBalancer", "ingress", "ip", "10.0.0.1", "ip", "fd00::1",
	    "hostname", "lb.test");
	json_t *pending = json_pack("{s:{s:{}}}", "status", "loadBalancer");

	assert_string_equal(
	    json_balancer_address(service, span_str("10.0.0.9")), "10.0.0.1");
	assert_string_equal(
	    json_balancer_address(service, span_str("fd00:0::1")), "fd00::1");
	assert_string_equal(
	    json_balancer_address(service, span_str("lb.test")), "lb.test");
	assert_null(json_balancer_address(pending, SPAN_EMPTY));
	assert_null(json_balancer_address(NULL, SPAN_EMPTY));
	json_decref(service);
	json_decref(pending);
}

static void keep(const char *dir, uint8_t key, const char *peer,
    uint64_t revision, const char *want)
{
	static struct ca_node one;
	const struct ca_view v = {.nodes = &one, .nodes_n = 1};
	FREED struct buf text = {0};

	one = (struct ca_node){.id = 2,
	    .cluster = span_str("west"),
	    .mesh_key = {key},
	    .mesh_address = span_str(peer),
	    .moved.revision = revision};
	MUST(datadir_peers(dir, &v, &err));
	MUST(datadir_get(dir, DATADIR_PEERS, &text, &err));
	assert_non_null(memmem(text.p, text.len, want, strlen(want)));
}

TEST(replaying_old_entries_leaves_the_newer_address_in_peers_json)
{
	char dir[SCRATCH_MAX], node[SCRATCH_MAX + 10];

	scratch_make(dir);
	MUST(fs_join(node, sizeof(node), dir, DATADIR_NODE, &err));
	assert_int_equal(mkdir(node, 0700), 0);
	keep(dir, 1, "a.test:1", 0, "\"a.test:1\"}"); /* as 1.0 writes it */
	keep(dir, 1, "c.test:1", 7, "c.test");
	keep(dir, 1, "b.test:1", 6, "c.test");
	assert_int_equal(datadir_peer_revision(dir, 2), 7);
	keep(dir, 2, "d.test:1", 0, "d.test"); /* another node has the ID */
	assert_int_equal(datadir_peer_revision(dir, 2), 0);
	scratch_remove(dir);
}
