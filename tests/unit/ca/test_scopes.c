/* Blocks of namespaces and clusters, and the comment of a revocation. */
#include "ca/apply/offline.h"
#include "ca/internal.h"
#include "ca/model/scopes.h"
#include "one.h"

#define PAY "spiffe://td/ns/pay/sa/web"
#define PAYROLL "spiffe://td/ns/payroll/sa/web"

static struct ca_entry *request(const char *uri, const char *cluster)
{
	struct ca_entry *en = world_issue(&w, uri);

	en->u.issue.cluster = span_str(cluster);
	en->u.issue.not_after_s = w.now_ms / 1000 + 86400;
	world_bind(en);
	return en;
}

static void is_issued(const char *uri, const char *cluster)
{
	expect(world_apply(&w, request(uri, cluster)), CA_OK, "");
}

static void is_blocked(const char *uri, const char *cluster, const char *why)
{
	expect(world_apply(&w, request(uri, cluster)), CA_BLOCKED, why);
}

static void start_with_west(void)
{
	start_at_level_7();
	must(cmd_cluster(&w, "west"));
}

TEST(a_blocked_namespace_gets_nothing_in_any_cluster_until_it_is_lifted)
{
	struct ca_entry *before;

	start_with_west();
	expect(world_apply(&w, before = request(PAY, "east")), CA_OK, "");
	must(cmd_revoke_all(CA_REVOKE_NAMESPACE, "pay"));
	assert_int_equal(w.result.revoked, 0);
	is_blocked(PAY, "east", "the namespace is blocked");
	is_blocked("spiffe://td/ns/pay/sa/new", "west", "the namespace");
	expect(
	    world_apply(&w, world_renew(&w, before)), CA_BLOCKED, "namespace");
	is_issued(PAYROLL, "east");
	must(cmd_lift(CA_REVOKE_NAMESPACE, "pay"));
	is_issued(PAY, "east");
	expect(world_do(&w, cmd_lift(CA_REVOKE_NAMESPACE, "pay")), CA_NOT_FOUND,
	    "the namespace is not blocked");
}

TEST(a_namespace_can_be_blocked_in_one_cluster)
{
	start_with_west();
	must(cmd_revoke_all(CA_REVOKE_NAMESPACE, "west/pay"));
	is_blocked(PAY, "west", "the namespace");
	is_issued(PAY, "east");
	is_issued(PAYROLL, "west");
}

TEST(a_blocked_cluster_gets_nothing_and_a_namespace_of_its_name_does)
{
	start_with_west();
	must(cmd_revoke_all(CA_REVOKE_CLUSTER, "west"));
	is_blocked(PAY, "west", "the cluster is blocked");
	is_issued("spiffe://td/ns/west/sa/web", "east");
	must(cmd_lift(CA_REVOKE_CLUSTER, "west"));
	is_issued(PAY, "west");
}

TEST(the_namespace_of_the_requester_counts_and_a_node_has_no_scope)
{
	static const struct {
		const char *requester;
		size_t n;
	} rows[] = {{"system:serviceaccount:mesh:ztunnel", 5},
	    {"spiffe://td/ns/mesh/sa/cert-manager", 5},
	    {"system:serviceaccount:pay:web", 3}, {"mesh", 3}, {"", 3}};
	struct ca_issue i = {.uri = span_str(PAY), .cluster = span_str("east")};
	struct scopes s;

	for (size_t k = 0; k < ROWS(rows); k++) {
		i.requester = span_str(rows[k].requester);
		scopes_of(&s, &i);
		assert_int_equal(s.n, rows[k].n);
		assert_true(span_eq_str(s.names[s.n - 1].what,
		    rows[k].n == 5 ? "east/mesh" : "east/pay"));
	}
	i.profile = CA_PROFILE_NODE;
	scopes_of(&s, &i);
	assert_int_equal(s.n, 0);
}

TEST(a_block_needs_a_kubernetes_name)
{
	static const char *const bad[] = {
	    "Pay", "pay/", "/pay", "a/b/c", "pay,shop", "*"};

	start_at_level_7();
	for (size_t i = 0; i < ROWS(bad); i++)
		expect(
		    world_do(&w, cmd_revoke_all(CA_REVOKE_NAMESPACE, bad[i])),
		    CA_BAD_FORMAT, "namespace");
	expect(world_do(&w, cmd_revoke_all(CA_REVOKE_CLUSTER, "east/pay")),
	    CA_BAD_FORMAT, "cluster");
}

TEST(a_block_keeps_its_first_comment_which_is_one_line_of_text)
{
	static const char *const bad[] = {
	    "a\nb", "a\x1b[2K", "\xff", "\xc2\x9b"};
	struct ca_admin c = cmd_revoke_all(CA_REVOKE_IDENTITY, PAY);
	struct ca_block b;

	start_at_level_7();
	for (size_t i = 0; i < ROWS(bad); i++) {
		c.u.revoke.comment = span_str(bad[i]);
		c.kind = i % 2 == 0 ? CA_ADMIN_REVOKE : CA_ADMIN_LIFT_BLOCK;
		expect(world_do(&w, c), CA_BAD_FORMAT, "one line");
	}
	c.kind = CA_ADMIN_REVOKE;
	c.u.revoke.comment = span_str("INC-1 f\xc3\xbcr pay");
	must(c);
	must(cmd_revoke_all(CA_REVOKE_IDENTITY, PAY));
	MUST(ca_block_get(w.ca, CA_REVOKE_IDENTITY, span_str(PAY), &b, &err));
	assert_true(span_eq(b.comment, c.u.revoke.comment));
}
