/* Who holds a shared issuer's key, and which of several such issuers signs. */
#include "../scene.h"
#include "ca/apply/shared.h"

#define SECOND 98 /* another shared issuer */
#define P (&c.u.set_profile)

void before_each(void)
{
	world_started(&w);
	scene_start();
	add_node(2);
	add_shared_issuer(SHARED);
	COMMAND(cmd_door(), P->ttl_max_s = 100 * DAY_S, CA_OK, "");
}

static void pass_on(uint64_t n, uint64_t to)
{
	APPLY(share_of(n, 1, to));
	APPLY(share_of(n, to, to));
}

static bool is_due(uint64_t n, uint64_t from, uint64_t to)
{
	return ca_share_due(view(), issuer(n), from, to, now_s());
}

static const struct ca_issuer *signing_for(uint64_t node)
{
	w.result = (struct ca_result){0};
	return ca_shared_for(view(), node, now_s(), &w.result);
}

TEST(a_share_is_of_a_valid_shared_issuer_between_members)
{
	ENTRY(share_of(SHARED, 9, 2), 0, CA_BAD_SIGNATURE, "did not sign");
	ENTRY(share_of(50, 1, 1), 0, CA_NOT_ALLOWED, "not due");
	ENTRY(share_of(1, 1, 1), 0, CA_NOT_ALLOWED, "not due");
	issuer_says(SECOND, 0, now_s() + DAY_S, 0);
	ORDER(cmd_issuer_of(SECOND, CA_NODE_SHARED));
	ENTRY(share_of(SECOND, 1, 1), 0, CA_NOT_ALLOWED, "not due");
	ORDER(cmd_retire(&w, 2));
	ENTRY(share_of(SHARED, 1, 2), 0, CA_NOT_ALLOWED, "not due");
}

TEST(a_key_is_offered_once_and_the_offer_goes_when_it_is_taken)
{
	add_node(3);
	pass_on(SHARED, 3);
	add_shared_issuer(SECOND);
	APPLY(share_of(SECOND, 1, 2));
	assert_false(ca_shared_reached(view(), issuer(SHARED), 2));
	APPLY(share_of(SHARED, 1, 2));
	assert_true(ca_shared_reached(view(), issuer(SHARED), 2));
	APPLY(share_of(SHARED, 3, 2));
	assert_false(is_due(SHARED, 1, 2));
	APPLY(share_of(SHARED, 2, 2));
	assert_null(ca_share_of(view(), issuer(SHARED), 1, 2));
	assert_non_null(ca_share_of(view(), issuer(SECOND), 1, 2));
	assert_false(is_due(SHARED, 1, 2));
	ENTRY(share_of(SHARED, 1, 2), 0, CA_REPEATED, "");
}

TEST(the_shares_of_an_expired_issuer_go)
{
	issuer_says(SECOND, 0, 0, now_s() + HOUR_S);
	add_shared_issuer(SECOND);
	pass_s(HOUR_S);
	APPLY(share_of(SHARED, 1, 2));
	assert_null(ca_share_of(view(), issuer(SECOND), 1, 1));
}

static void holders_are(size_t members, size_t voters, size_t needed)
{
	struct ca_holders h = ca_shared_holders(view(), issuer(SHARED));

	assert_int_equal(h.members, members);
	assert_int_equal(h.voters, voters);
	assert_int_equal(h.needed, needed);
}

TEST(only_current_voters_count_towards_the_holders_that_are_needed)
{
	pass_on(SHARED, 2);
	holders_are(2, 1, 1);
	add_witness(3);
	add_voter(3);
	holders_are(2, 1, 1);
	add_voter(2);
	holders_are(2, 2, 2);
	ORDER(cmd_remove_node(2));
	holders_are(1, 1, 1);
}

TEST(a_node_signs_with_the_newest_issuer_whose_key_and_crl_it_has)
{
	assert_null(signing_for(2));
	EXPECT(w.result.outcome, CA_ISSUER_NOT_ACTIVE, "does not have");
	for (uint64_t n = SECOND - 4; n <= SECOND; n++) {
		const uint64_t before = n == SECOND - 4 ? SHARED : n - 1;

		ORDER(cmd_issuer_of(n, CA_NODE_SHARED));
		assert_ptr_equal(ca_shared_newest(view(), now_s()), issuer(n));
		APPLY(share_of(n, 1, 1));
		assert_ptr_equal(signing_for(1), issuer(before));
		APPLY(world_freeze(&w, n));
		assert_ptr_equal(signing_for(1), issuer(before));
		sign_crl(n);
		assert_ptr_equal(signing_for(1), issuer(n));
	}
}

TEST(a_retired_or_expired_shared_issuer_signs_nothing)
{
	assert_null(ca_shared_newest(view(), now_s() + 400 * DAY_S));
	ORDER(cmd_retire(&w, SHARED));
	assert_null(signing_for(1));
	EXPECT(w.result.outcome, CA_ISSUER_NOT_ACTIVE, "no shared issuer");
}

TEST(the_shared_issuer_signs_no_ca_and_nothing_for_the_mesh)
{
	struct ca_issue *leaf = &world_issue(&w, WEB)->u.issue;

	ENTRY(long_leaf(1), i->usages = CA_USAGE_CA, CA_NOT_ALLOWED,
	    "signs no SPIFFE ID and no CA");
	COMMAND(cmd_door(),
	    (P->doors = CA_DOOR_VAULT, P->usages = CA_USAGE_CA,
		P->dns_n = P->networks_n = 0, P->ttl_max_s = 100 * DAY_S),
	    CA_BAD_FORMAT, "above six days");
	ORDER(cmd_policy());
	COMMAND(cmd_door(), P->ttl_max_s = 100 * DAY_S, CA_OK, "");
	leaf->profile_name = S("web");
	assert_int_equal(ca_life_s(view(), leaf, UINT64_MAX), DAY_S);
	assert_true(ca_issuer_fits(view(), issuer(1), leaf, &w.result));
}

TEST(each_node_has_its_own_quota_of_the_shared_issuer)
{
	pass_on(SHARED, 2);
	COMMAND(
	    cmd_policy(), c.u.set_policy.quota_cluster_per_h = 1, CA_OK, "");
	APPLY(long_leaf(1));
	ENTRY(long_leaf(1), 0, CA_QUOTA, "quota");
	ENTRY(long_leaf(1), en->proposer = 2, CA_OK, "");
}

static bool is_outdated(const struct ca_entry *leaf)
{
	return ca_shared_outdated(view(), issuer(SHARED), &leaf->u.issue);
}

TEST(a_certificate_is_outdated_while_its_chain_leads_to_the_previous_root)
{
	struct ca_entry *early = APPLIED(long_leaf(50));

	pass_s(10);
	ORDER(cmd_announce());
	assert_false(is_outdated(early));
	COMMAND(cmd_take_over(), c.force = true, CA_OK, "");
	assert_true(is_outdated(early));
	assert_false(is_outdated(long_leaf(50)));
	COMMAND(cmd_bundle(&w, "td", NULL),
	    (c.u.set_trust_bundle.of = CA_BUNDLE_LAST, c.force = true,
		sign_bundle(&c, "next")),
	    CA_OK, "");
	assert_false(is_outdated(early));
}

TEST(a_new_shared_issuer_ends_with_the_root_or_its_chain)
{
	assert_int_equal(
	    ca_shared_next_end_s(view(), now_s()), view()->root.not_after_s);
	corporate_end_s = view()->root.not_after_s + DAY_S;
	ORDER(cmd_upstream(corporate_chain("top", CA_ANCHOR_OWN), "root"));
	assert_int_equal(
	    ca_shared_next_end_s(view(), now_s()), view()->root.not_after_s);
}

static bool runs_out(uint64_t days_left)
{
	const struct ca_issuer is = {
	    .not_after_s = now_s() + days_left * DAY_S};

	return ca_shared_runs_out(view(), &is, now_s(), 0);
}

TEST(the_issuer_runs_out_by_the_longest_long_lived_profile)
{
	COMMAND(cmd_door(), (P->name = S("x"), P->ttl_max_s = 10 * DAY_S),
	    CA_OK, "");
	assert_true(runs_out(99));
	assert_false(runs_out(100));
	COMMAND(cmd_door(), (P->name = S("x"), P->removed = true), CA_OK, "");
	COMMAND(cmd_door(), P->ttl_max_s = DAY_S, CA_OK, "");
	assert_false(runs_out(0));
}

TEST(the_previous_root_is_held_no_longer_than_any_certificate_lives)
{
	issuer_says(SECOND, 0, 0, now_s() + 1000 * DAY_S);
	add_shared_issuer(SECOND);
	FORBIDS(shared_check_last_root(view(), w.now_ms,
		    w.now_ms + CA_LONG_LIFE_MAX_S * 1000 - 1000, &w.result),
	    CA_CONFLICT, "1 more days");
	assert_true(shared_check_last_root(
	    view(), w.now_ms, w.now_ms + CA_LONG_LIFE_MAX_S * 1000, &w.result));
}
