/* The root key says who may have a shared issuer's key. */
#include "../scene.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"

#define SECOND 98 /* another shared issuer */
#define KEY_A "a recovery key, of 32 bytes....."
#define KEY_B "b recovery key, of 32 bytes....."

void before_each(void)
{
	world_started(&w);
	scene_start_offline(2, CA_LEVEL_1_2);
	add_shared_issuer(SHARED);
}

static struct ca_admin signed_for(uint64_t n, struct ca_custody is)
{
	FREED struct buf input = {0};

	memcpy(is.issuer, issuer(n)->key_id, CA_KEY_ID_LEN);
	assert_true(
	    ca_custody_input(&input, span_of(view()->chain, SHA256_LEN), &is));
	is.root_sig = fake_sign(&w, "root", buf_span(&input));
	return (struct ca_admin){
	    .kind = CA_ADMIN_SET_CUSTODY, .u.set_custody = is};
}
#define CUSTODY(...) signed_for(SHARED, (struct ca_custody){__VA_ARGS__})

TEST(the_root_keys_signature_covers_the_content_and_counts_once)
{
	COMMAND(CUSTODY(.recovery = S(KEY_A)),
	    c.u.set_custody.recovery = S(KEY_B), CA_BAD_SIGNATURE, "root key");
	COMMAND(CUSTODY(.last_node = 2), c.u.set_custody.last_node = 0,
	    CA_BAD_SIGNATURE, "root key");
	ORDER(CUSTODY(.last_node = 2));
	EXPECT(world_do(&w, c), CA_BAD_SIGNATURE, "root key");
}

TEST(a_malformed_custody_is_refused)
{
	COMMAND(signed_for(1, (struct ca_custody){0}), 0, CA_NOT_FOUND,
	    "no such shared");
	COMMAND(CUSTODY(.recovery = S("short")), 0, CA_BAD_FORMAT, "length");
	COMMAND(CUSTODY(.wraps = S(KEY_A)), 0, CA_BAD_FORMAT, "length");
	COMMAND(CUSTODY(.first = 1), 0, CA_BAD_FORMAT, "length");
	COMMAND(CUSTODY(.clusters_n = 1), 0, CA_BAD_FORMAT, "cluster's name");
}

TEST(only_chosen_clusters_get_the_key)
{
	ORDER(CUSTODY(.clusters = {S("elsewhere")}, .clusters_n = 1));
	ENTRY(share_of(SHARED, 1, 2), 0, CA_NOT_ALLOWED, "not due");
	ENTRY(share_of(SHARED, 2, 2), 0, CA_NOT_ALLOWED, "not due");
}

TEST(a_node_that_is_older_than_the_key_needs_a_wrapping_key)
{
	static const uint8_t wrap[CA_WRAP_LEN] = {[7] = 2};

	ORDER(CUSTODY(.last_node = 2));
	ENTRY(share_of(SHARED, 1, 2), 0, CA_NOT_ALLOWED, "not due");
	add_node(3);
	APPLY(share_of(SHARED, 1, 3));
	ORDER(CUSTODY(.last_node = 2, .wraps = {wrap, sizeof(wrap)}));
	APPLY(share_of(SHARED, 1, 2));
}

TEST(a_holder_logs_one_copy_for_the_current_recovery_key)
{
	uint64_t to =
	    ca_custody_recovery(&(struct ca_custody){.recovery = S(KEY_B)});

	ORDER(CUSTODY(.recovery = S(KEY_A)));
	ENTRY(share_of(SHARED, 1, to), 0, CA_NOT_ALLOWED, "not due");
	ORDER(CUSTODY(.recovery = S(KEY_B)));
	ENTRY(share_of(SHARED, 2, to), 0, CA_NOT_ALLOWED, "not due");
	APPLY(share_of(SHARED, 1, to));
	ENTRY(share_of(SHARED, 1, to), 0, CA_REPEATED, "");
}

TEST(only_a_shared_issuers_crl_number_may_rise_to_its_age)
{
	uint64_t age_s;

	pass_s(HOUR_S);
	age_s = now_s() - issuer(SHARED)->not_before_s - CA_BACKDATE_S;
	ENTRY(world_freeze(&w, 1), en->u.freeze_crl.number++, CA_CONFLICT,
	    "next CRL");
	ENTRY(world_freeze(&w, SHARED), en->u.freeze_crl.number = age_s + 1,
	    CA_CONFLICT, "next CRL");
	ENTRY(world_freeze(&w, SHARED), en->u.freeze_crl.number = age_s, CA_OK,
	    "");
}

TEST(level_7_has_no_custody_and_consecutive_crl_numbers)
{
	scene_start();
	add_shared_issuer(SHARED);
	pass_s(HOUR_S);
	COMMAND(CUSTODY(.hsm = true), 0, CA_BAD_FORMAT, "level 8");
	ENTRY(world_freeze(&w, SHARED), en->u.freeze_crl.number++, CA_CONFLICT,
	    "next CRL");
}

TEST(an_unknown_issuer_has_no_custody)
{
	COMMAND(CUSTODY(.last_node = 2), c.u.set_custody.issuer[0] ^= 1,
	    CA_NOT_FOUND, "no such shared");
	ORDER(CUSTODY(.last_node = 2));
	assert_int_equal(ca_custody_of(view(), NULL)->last_node, 0);
}

TEST(an_input_that_memory_cut_short_is_not_offered_for_signing)
{
	FREED struct buf input = {.failed = true};

	assert_false(
	    ca_custody_input(&input, S("chain"), &(struct ca_custody){0}));
}

static const struct ca_custody *custody(void)
{
	return ca_custody_of(view(), issuer(SHARED));
}

TEST(only_an_issuing_member_of_a_chosen_cluster_is_reported_as_missed)
{
	static const uint8_t wraps[2][CA_WRAP_LEN] = {{[7] = 1}, {[7] = 2}};

	add_witness(3);
	ORDER(CUSTODY(.last_node = 3, .wraps = {wraps[0], CA_WRAP_LEN}));
	assert_int_equal(ca_custody_missed(view(), custody()), 2);
	ORDER(CUSTODY(.last_node = 3, .wraps = span_of(wraps, sizeof(wraps))));
	assert_int_equal(ca_custody_missed(view(), custody()), 0);
	ORDER(CUSTODY(.last_node = 3, .clusters = {S("cluster2")},
	    .clusters_n = 1));
	assert_int_equal(ca_custody_missed(view(), custody()), 2);
}

TEST(a_recovery_key_is_current_until_the_root_changes)
{
	ORDER(CUSTODY(.last_node = 2));
	assert_false(ca_custody_is_current(view(), custody()));
	ORDER(CUSTODY(.recovery = S(KEY_A)));
	assert_true(ca_custody_is_current(view(), custody()));
	ORDER(cmd_announce());
	COMMAND(cmd_take_over(), c.force = true, CA_OK, "");
	assert_false(ca_custody_is_current(view(), custody()));
}

TEST(no_more_holders_are_needed_than_the_chosen_clusters_have_voters)
{
	static const struct {
		const char *nodes; /* whose clusters are chosen */
		size_t needed;
	} rows[] = {{"", 3}, {"1234", 3}, {"12", 2}, {"16", 1}, {"6", 1}};

	for (uint64_t id = 3; id <= 6; id++) {
		add_node(id);
		add_voter(id - 1); /* node 6 does not vote */
	}
	for (size_t r = 0; r < ROWS(rows); r++) {
		struct ca_custody is = {0};

		for (const char *n = rows[r].nodes; *n != '\0'; n++)
			is.clusters[is.clusters_n++] =
			    cmd_node(&w, (uint64_t)(*n - '0'))
				.u.set_node.cluster;
		ORDER(signed_for(SHARED, is));
		assert_int_equal(
		    ca_shared_holders(view(), issuer(SHARED)).needed,
		    rows[r].needed);
	}
}

static const struct ca_issuer *signing_for(uint64_t node)
{
	w.result = (struct ca_result){0};
	return ca_shared_for(view(), node, now_s(), &w.result);
}

TEST(an_older_key_does_not_take_over_from_a_successor_with_a_custody)
{
	static const struct {
		uint64_t retired, last_node, signs; /* 0: none does */
	} rows[] = {{SECOND, 2, 0}, {SECOND, 0, SHARED}, {SHARED, 2, SECOND}};

	for (size_t r = 0; r < ROWS(rows); r++) {
		scene_start_offline(2, CA_LEVEL_1_2);
		add_shared_issuer(SHARED);
		add_shared_issuer(SECOND);
		ORDER(signed_for(rows[r].retired,
		    (struct ca_custody){.last_node = rows[r].last_node}));
		ORDER(cmd_retire(&w, rows[r].retired));
		assert_ptr_equal(signing_for(1),
		    rows[r].signs != 0 ? issuer(rows[r].signs) : NULL);
	}
}

TEST(a_node_that_is_left_out_of_a_new_key_stops_once_the_others_can_issue)
{
	static const uint8_t wraps[2][CA_WRAP_LEN] = {{[7] = 1}, {[7] = 2}};
	struct ca_custody is = {
	    .last_node = 2, .wraps = {wraps[0], CA_WRAP_LEN}};

	APPLY(share_of(SHARED, 2, 2));
	ORDER(cmd_issuer_of(SECOND, CA_NODE_SHARED));
	ORDER(signed_for(SECOND, is));
	assert_ptr_equal(signing_for(2), issuer(SHARED));
	APPLY(share_of(SECOND, 1, 1));
	sign_crl(SECOND);
	assert_null(signing_for(2));
	EXPECT(w.result.outcome, CA_ISSUER_NOT_ACTIVE, "node 2 does not have");

	/* Node 2 only waits for its copy, and node 1 has one already. */
	is.wraps.p = wraps[1];
	ORDER(signed_for(SECOND, is));
	assert_ptr_equal(signing_for(2), issuer(SHARED));
	assert_ptr_equal(signing_for(1), issuer(SECOND));

	/* A key from level 7 has no last node. */
	is = (struct ca_custody){.clusters = {S("east")}, .clusters_n = 1};
	ORDER(signed_for(SECOND, is));
	assert_ptr_equal(signing_for(2), issuer(SHARED));
}

TEST(a_crl_number_that_is_ahead_of_the_issuers_age_still_rises)
{
	const struct ca_issuer *is = issuer(SHARED);
	const uint64_t last = now_s() - is->not_before_s;

	assert_int_equal(
	    ca_crl_next_number(view(), is, last, now_s()), last + 1);
}
