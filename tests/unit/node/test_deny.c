/* From blocks to a deny policy, and when a rule may go. */
#include "../test.h"

#include "deny/deny_marks.h"
#include "deny/deny_policy.h"
#include "node/kube/deny_lift.h"

#define CART "td/ns/shop/sa/cart"
#define NOW_MS 1800000000000ULL

static struct deny_place at;
static struct deny_blocks node;
static struct deny_plan plan;
static json_t *policy, *cart;

static struct ca_crl crl;
static struct deny_crl one = {.crl = &crl};
static const struct deny_crls crls = {&one, 1};

void before_each(void)
{
	deny_place_read(&at, "east/istio-system/quorate-deny");
	cart = json_pack("{s:b}", CART, true);
	node = (struct deny_blocks){.trust_domain = span_str("td"),
	    .applied = 50,
	    .merged = 40,
	    .confirmed = true};
}

void after_each(void)
{
	deny_plan_free(&plan);
	json_decref(cart);
	json_decref(policy);
	policy = NULL;
}

static bool writes(const struct deny_blocks *b)
{
	deny_plan_free(&plan);
	MUST(deny_plan_make(&plan, &at, policy, b, &err));
	if (plan.policy == NULL)
		return false;
	json_decref(policy);
	policy = json_incref(plan.policy);
	return true;
}

static bool command_writes(json_t *rules, uint64_t journaled_at)
{
	return writes(&(struct deny_blocks){.trust_domain = span_str("td"),
	    .accepted = rules,
	    .journaled_at = journaled_at});
}

static bool says(const char *part)
{
	char *text = json_dumps(policy, JSON_COMPACT);
	bool found = strstr(text, part) != NULL;

	free(text);
	return found;
}

TEST(only_workloads_and_whole_namespaces_have_rules)
{
	static const struct {
		enum ca_revoke_by by;
		const char *what, *rule;
	} rows[] = {{CA_REVOKE_IDENTITY, "spiffe://" CART, CART},
	    {CA_REVOKE_NAMESPACE, "pay", "td/ns/pay/sa/*"},
	    {CA_REVOKE_IDENTITY, "spiffe://other/ns/a/sa/b", ""},
	    {CA_REVOKE_NAMESPACE, "west/pay", ""},
	    {CA_REVOKE_NAMESPACE, "", ""}, {CA_REVOKE_CLUSTER, "west", ""},
	    {CA_REVOKE_POD, "1234", ""}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		char rule[DENY_RULE_SIZE] = "";

		assert_int_equal(deny_rule_of(rule, span_str("td"), rows[i].by,
				     span_str(rows[i].what)),
		    rows[i].rule[0] != '\0');
		assert_string_equal(rule, rows[i].rule);
	}
}

TEST(without_blocks_a_policy_denies_nobody)
{
	assert_true(writes(&node));
	assert_true(
	    says("{\"action\":\"DENY\",\"rules\":[{\"from\":[{"
		 "\"source\":{\"principals\":[\"td/ns/-/sa/-\"]}}]}]}"));
	deny_place_read(&at, "east/istio-system/quorate-deny-waypoints");
	assert_true(writes(&node));
	assert_true(says("\"GatewayClass\",\"name\":\"istio-waypoint\""));
}

TEST(a_rule_goes_only_after_a_lift_that_a_quorum_has_confirmed)
{
	assert_true(command_writes(cart, 0));
	assert_false(writes(&node));
	node.released = cart;
	node.confirmed = false;
	assert_false(writes(&node));
	assert_true(plan.unsure);
	node.confirmed = true;
	assert_true(writes(&node));
	assert_false(says(CART));
}

TEST(an_earlier_lift_does_not_remove_the_rule_of_a_journaled_block)
{
	assert_true(command_writes(cart, 0));
	assert_true(command_writes(cart, 40));
	node.released = cart;
	assert_false(writes(&node));
	node.merged = 41;
	node.lost = 40; /* that journal's node is removed instead */
	assert_false(writes(&node));
	node.lost = UINT64_MAX;
	assert_true(writes(&node));
}

TEST(an_index_beyond_the_log_holds_rules_only_until_the_next_crls)
{
	assert_true(command_writes(cart, INT64_MAX));
	node.released = cart;
	assert_true(writes(&node) && says(CART));
	node.applied = node.merged = 51;
	assert_true(writes(&node) && !says(CART));
}

TEST(a_node_that_is_behind_adds_only_what_it_has_journaled)
{
	struct deny_blocks behind = {
	    .trust_domain = span_str("td"), .applied = 30, .logged = cart};

	assert_true(writes(&behind) && says(CART));
	node.released = cart;
	assert_true(writes(&node));
	assert_false(writes(&behind));
	behind.accepted = cart;
	assert_true(writes(&behind) && says(CART));
}

TEST(a_policy_that_istio_would_not_enforce_is_repaired)
{
	static const char *const edits[] = {"{\"spec\":{\"selector\":{}}}",
	    "{\"spec\":{\"action\":\"AUDIT\"}}",
	    "{\"metadata\":{\"labels\":{\"istio.io/rev\":\"x\",\"a\":\"b\"}}}",
	    "{\"metadata\":{\"annotations\":{\"istio.io/dry-run\":\"true\"}}}"};

	assert_true(command_writes(cart, 0));
	for (size_t i = 0; i < sizeof(edits) / sizeof(*edits); i++) {
		json_t *edit = json_loads(edits[i], 0, NULL);

		json_object_update_recursive(policy, edit);
		json_decref(edit);
		assert_true(writes(&node) && plan.in_force == NULL);
		assert_true(!writes(&node) && json_equal(plan.in_force, cart));
	}
	assert_true(says("\"labels\":{\"a\":\"b\"}"));
}

TEST(random_rules_are_read_back_up_to_the_limit_and_none_is_displaced)
{
	json_t *all = json_object();
	unsigned seed = 89;

	while (json_object_size(all) < DENY_RULES_MAX) {
		char rule[60];

		(void)snprintf(rule, sizeof(rule), "td/ns/n%x/sa/%s",
		    (unsigned)rand_r(&seed),
		    json_object_size(all) % 3 == 0 ? "*" : "a.b");
		json_object_set(all, rule, json_true());
		if (json_object_size(all) % 250 != 0)
			continue;
		assert_true(command_writes(all, 0));
		assert_true(!writes(&node) && json_equal(plan.in_force, all));
	}
	assert_false(command_writes(cart, 0));
	assert_int_equal(plan.left_out, 1);
	json_decref(all);
}

/* Blocked at index 10 and lifted at 20. */
static enum deny_need need(uint64_t published, uint64_t days_later)
{
	const struct deny_crl *waits;

	return deny_lift_need(&crls, &(struct deny_history){10, 20, NOW_MS},
	    published, NOW_MS + days_later * 86400000, &waits);
}

TEST(a_lifted_rule_waits_for_every_crl_that_may_concern_it)
{
	static const struct {
		const char *what;
		uint64_t window_s, dirty, content, published;
		enum deny_need need;
	} rows[] = {
	    {"the issuer had no certificate", 0, 0, 5, 6, DENY_NEEDLESS},
	    {"an earlier command revoked them", 0, 8, 5, 99, DENY_KEPT},
	    {"it may have issued one offline", 60, 0, 5, 99, DENY_NEEDED},
	    {"it has stated that it did not", 60, 0, 11, 99, DENY_NEEDLESS},
	    {"its CRL is not signed", 0, 10, 5, 99, DENY_NEEDED},
	    {"a node does not publish it", 0, 10, 11, 11, DENY_KEPT},
	    {"all do", 0, 10, 11, 12, DENY_NEEDLESS},
	    {"the merge revoked more", 60, 25, 21, 99, DENY_KEPT},
	    {"a later revocation hides the facts", 0, 25, 5, 99, DENY_KEPT}};

	for (size_t i = 0; i < sizeof(rows) / sizeof(*rows); i++) {
		one.complete_upto =
		    rows[i].window_s != 0 ? rows[i].content : UINT64_MAX;
		crl.dirty_index = rows[i].dirty;
		crl.content_index = rows[i].content;
		crl.signed_index = rows[i].content + 1;
		if (need(rows[i].published, 7) != rows[i].need ||
		    need(rows[i].published, 8) != DENY_NEEDLESS)
			fail_msg("%s", rows[i].what);
	}
}

TEST(members_and_removed_nodes_have_merged_up_to_separate_indexes)
{
	one.complete_upto = 5;
	assert_int_equal(deny_lift_merged(&crls, false), 5);
	assert_int_equal(deny_lift_merged(&crls, true), UINT64_MAX);
	one.removed = true;
	assert_int_equal(deny_lift_merged(&crls, false), UINT64_MAX);
	assert_int_equal(deny_lift_merged(&crls, true), 5);
}

/* ---- Lifts without a quorum ---- */

/* blocks: JSON, as in deny_marks.h. */
static bool journal_writes(const char *blocks)
{
	json_t *rules = json_pack("{s:o}", CART, json_loads(blocks, 0, NULL));
	bool wrote = command_writes(rules, 45);

	json_decref(rules);
	return wrote;
}

TEST(a_journaled_lift_removes_the_rule_and_its_block_does_not_bring_it_back)
{
	assert_true(journal_writes("{\"a1\": true}"));
	assert_true(journal_writes("{\"a1\": false}"));
	assert_false(says(CART));
	assert_false(journal_writes("{\"a1\": true}"));
	assert_int_equal(plan.missing + plan.kept, 0);
	assert_true(journal_writes("{\"a1\": false, \"b2\": true}"));
	assert_true(says(CART));
}

TEST(a_rule_stays_for_another_nodes_block_or_hold)
{
	assert_true(journal_writes("{\"b2\": true}"));
	assert_true(journal_writes("{\"a1\": false, \"a1-1\": true}"));
	assert_true(journal_writes("{\"b2\": false}"));
	assert_int_equal(plan.kept, 1);
	assert_true(journal_writes("{\"a1\": false, \"a1-1\": false}"));
	assert_false(says(CART));
}

TEST(a_lift_removes_a_rule_once_so_that_a_logged_block_keeps_it)
{
	node.logged = json_pack("{s:{s:b}}", CART, "a1", true);
	assert_true(writes(&node));
	assert_true(journal_writes("{\"a1\": false}"));
	assert_false(writes(&node));
	json_object_set(json_object_get(node.logged, CART), "b2", json_true());
	assert_true(writes(&node));
	assert_false(journal_writes("{\"a1\": false}"));
	assert_true(says(CART));
	json_decref(node.logged);
}

TEST(after_the_merge_the_log_decides_again)
{
	assert_true(journal_writes("{\"a1\": false}"));
	node.logged = json_pack("{s:{s:b}}", CART, "a1", true);
	node.merged = 46;
	node.revoked = 47;
	assert_false(writes(&node));
	node.revoked = 46;
	node.confirmed = false;
	assert_false(writes(&node));
	assert_true(plan.unsure);
	node.confirmed = true;
	assert_true(writes(&node));
	assert_true(says(CART));
	assert_false(says("quorate.io/blocks"));
	json_decref(node.logged);
}

TEST(marks_are_limited_and_a_full_list_removes_no_rule)
{
	json_t *marks =
	    deny_marks_read("{\"x\": true, \"0123456789abcdef-1\": 1}");
	json_t *lifted = json_pack("{s:b}", "a1", false), *text, *back;

	assert_int_equal(json_object_size(marks), 0);
	for (unsigned n = 0; n <= DENY_MARKS_MAX; n++) {
		char rule[32];

		(void)snprintf(rule, sizeof(rule), "td/ns/n%u/sa/*", n);
		assert_int_equal(deny_marks_join(marks, rule, lifted),
		    n + 1 < DENY_MARKS_MAX);
	}
	text = deny_marks_text(marks);
	back = deny_marks_read(json_string_value(text));
	assert_int_equal(json_object_size(back), DENY_MARKS_MAX);
	assert_true(json_equal(back, marks));
	json_decref(back);
	json_decref(text);
	json_decref(lifted);
	json_decref(marks);
}
