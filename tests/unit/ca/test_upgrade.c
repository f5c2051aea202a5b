/* test_upgrade.c -- The feature level: who may raise it, and what it gates. */
#include "ca/apply/offline.h"
#include "ca/internal.h"
#include "ca/apply/upgrade.h"
#include "one.h"

/* Node 1 votes, node 2 is a learner, and witness 3 has not joined yet. */
void before_each(void)
{
	struct ca_admin witness;

	world_started(&w);
	must(cmd_node(&w, 2));
	expect(
	    world_apply(&w, world_member(&w, 2, CA_MEMBER_LEARNER)), CA_OK, "");
	witness = cmd_node(&w, 3);
	witness.u.set_node.has_issuer = false;
	must(witness);
}

static uint32_t level_of(struct world *of)
{
	struct ca_view *v = world_view(of);
	uint32_t level = v->level;

	ca_view_unref(v);
	return level;
}

static struct ca_admin cmd_level(uint32_t level)
{
	return (struct ca_admin){.kind = CA_ADMIN_SET_LEVEL,
	    .u.set_level = {level, span_str("9.9.9")}};
}

static void sign_as(struct ca_confirmation *c, uint64_t node)
{
	FREED struct buf input = {0};

	assert_true(ca_confirmation_input(&input, span_str("td"), c));
	c->sig =
	    fake_sign(&w, (const char *)world_text(&w, "api%d", (int)node).p,
		buf_span(&input));
}

/* Signed by alice, and confirmed by nodes 1 to 3. */
static struct ca_entry *finalize(uint32_t level)
{
	struct ca_admin c = cmd_level(level);
	struct ca_entry *en = world_admin(&w, &c);

	en->format = CA_LEVEL_1_1;
	en->confirmations_n = 3;
	en->confirmations = world_get(&w, 3 * sizeof(*en->confirmations));
	for (uint64_t id = 1; id <= 3; id++) {
		struct ca_confirmation *one = &en->confirmations[id - 1];

		*one = (struct ca_confirmation){
		    .node = id, .time_ms = w.now_ms, .level = level};
		sign_as(one, id);
	}
	return en;
}

static void refused_at_6(
    const struct ca_entry *en, enum code code, const char *why)
{
	expect(world_apply(&w, en), CA_BAD_FORMAT, why);
	assert_int_equal(w.result.code, code);
	assert_int_equal(level_of(&w), CA_LEVEL_1_0);
}

TEST(the_level_rises_when_every_member_has_confirmed)
{
	assert_int_equal(level_of(&w), CA_LEVEL_1_0);
	expect(world_apply(&w, finalize(7)), CA_OK, "");
	assert_true(w.result.head && w.result.view_changed);
	assert_int_equal(level_of(&w), 7);
	world_reopen(&w);
	assert_int_equal(level_of(&w), 7);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

TEST(a_voter_a_learner_and_a_witness_each_block_it_by_name)
{
	static const char *const named[] = {"node 1 (east) has not confirmed",
	    "node 2 (cluster2) has not confirmed",
	    "node 3 (cluster3) has not confirmed"};

	for (size_t i = 0; i < 3; i++) {
		struct ca_entry *en = finalize(7);

		en->confirmations[i] = en->confirmations[(i + 1) % 3];
		refused_at_6(en, E_CONFLICT, named[i]);
	}
}

TEST(no_member_confirms_for_another)
{
	struct ca_entry *en = finalize(7);

	sign_as(&en->confirmations[1], 1);
	refused_at_6(en, E_CONFLICT, "not signed with its API key");
	en = finalize(7);
	en->confirmations[1].level = 6;
	sign_as(&en->confirmations[1], 2);
	refused_at_6(en, E_CONFLICT, "runs an older version");
	en->confirmations[1].level = 7;
	refused_at_6(en, E_CONFLICT, "not signed with its API key");
}

TEST(a_confirmation_from_a_clock_that_is_ahead_counts)
{
	struct ca_entry *en = finalize(7);

	en->confirmations[2].time_ms = w.now_ms + CA_CONFIRMATION_MS;
	sign_as(&en->confirmations[2], 3);
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(only_the_first_genesis_brings_a_level_and_only_one_that_is_known)
{
	struct ca_entry *en = world_genesis(&w);

	en->format = CA_LEVEL_1_1;
	en->u.genesis.level = cmd_level(CA_LEVEL_1_1).u.set_level;
	refused_at_6(en, E_CONFLICT, "feature level");
	world_close(&w);
	world_open(&w);
	en = world_genesis(&w);
	en->u.genesis.level = cmd_level(99).u.set_level;
	assert_int_equal(
	    ca_apply(w.ca, 1, en, span_str("genesis"), &w.result, &err),
	    E_UNSUPPORTED);
}

TEST(a_confirmation_counts_for_a_minute_either_way)
{
	struct ca_entry *en = finalize(7);
	struct ca_confirmation *c = &en->confirmations[2];

	c->time_ms = w.now_ms - CA_CONFIRMATION_MS - 1;
	sign_as(c, 3);
	refused_at_6(en, E_CONFLICT, "not from the last minute");
	c->time_ms = w.now_ms + CA_CONFIRMATION_MS + 1;
	sign_as(c, 3);
	refused_at_6(en, E_CONFLICT, "not from the last minute");
	c->time_ms = w.now_ms - CA_CONFIRMATION_MS;
	sign_as(c, 3);
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(a_removed_node_blocks_only_while_it_is_still_a_member)
{
	struct ca_admin gone = cmd_node(&w, 2);
	struct ca_entry *en;

	gone.u.set_node.removed = true;
	must_by_force(gone);
	en = finalize(7);
	en->confirmations[1] = en->confirmations[0];
	refused_at_6(en, E_CONFLICT, "node 2 (cluster2)");
	expect(world_apply(&w, world_member(&w, 2, CA_MEMBER_NONE)), CA_OK, "");
	en = finalize(7);
	en->confirmations[1] = en->confirmations[0];
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(it_takes_as_many_administrators_as_policy_does)
{
	struct ca_admin two = cmd_policy();
	struct ca_entry *en;

	must(cmd_operator(&w, "bob"));
	two.u.set_policy.admin_signatures = 2;
	two.u.set_policy.node_signatures = 1;
	must(two);
	en = finalize(7);
	refused_at_6(en, E_DENIED, "1 of the 2 signatures");
	world_sign(&w, en, "bob");
	expect(world_apply(&w, en), CA_OK, "");
}

/* A node that is rolled back replays the entry with 1.0, which cannot decode
 * it. */
TEST(a_refusal_at_level_6_has_the_leaf_and_state_of_an_undecodable_entry)
{
	struct ca_head ours = {0}, of_1_0 = {0};
	struct span raw = span_str("the same bytes");
	struct ca_result r;
	struct ca_entry *en;
	struct world old;

	MUST(world_restore(&old, &w.mem, &err));
	w.now_ms += 1000;
	en = finalize(7);
	en->confirmations_n = 2;
	expect(world_apply_raw(&w, en, raw), CA_BAD_FORMAT, "node 3");
	MUST(ca_apply(old.ca, w.index, NULL, raw, &r, &err));
	MUST(ca_head(w.ca, &ours, &err));
	MUST(ca_head(old.ca, &of_1_0, &err));
	assert_memory_equal(&ours, &of_1_0, sizeof(ours));
	world_close(&old);
}

TEST(an_entry_of_level_7_waits_for_finalize)
{
	struct ca_entry *en = world_entry(&w, CA_MARK);

	en->u.mark = 1;
	en->format = CA_LEVEL_1_1;
	refused_at_6(en, E_CONFLICT, "run `quorate upgrade finalize`");
	expect(world_apply(&w, finalize(7)), CA_OK, "");
	expect(world_apply(&w, en), CA_OK, "");
	en->format = CA_LEVEL_1_0;
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(the_command_does_not_carry_others_through_the_gate)
{
	const struct ca_admin both[] = {cmd_policy(), cmd_level(7)};
	struct ca_entry *en = world_envelope(&w, both, 2);

	world_sign(&w, en, "alice");
	en->format = CA_LEVEL_1_1;
	refused_at_6(en, E_CONFLICT, "needs feature level 7");
	expect(world_apply(&w, finalize(7)), CA_OK, "");
	en = world_envelope(&w, both, 2);
	world_sign(&w, en, "alice");
	en->format = CA_LEVEL_1_1;
	expect(world_apply(&w, en), CA_BAD_FORMAT,
	    "cannot be signed together with other commands");
}

TEST(a_level_is_never_lowered_or_entered_twice)
{
	expect(world_apply(&w, finalize(7)), CA_OK, "");
	expect(world_apply(&w, finalize(7)), CA_CONFLICT, "already in force");
	expect(world_apply(&w, finalize(6)), CA_CONFLICT, "cannot be lowered");
	expect(world_apply(&w, finalize(256)), CA_BAD_FORMAT, "at most 255");
	assert_int_equal(level_of(&w), 7);
}

TEST(a_valid_order_for_an_unknown_level_stops_apply_and_changes_nothing)
{
	uint32_t unknown = ca_level_max() + 1;
	struct ca_head before = {0}, after = {0};
	size_t nonces = mem_count(&w.mem, CA_T_NONCE);
	struct ca_result r;

	MUST(ca_head(w.ca, &before, &err));
	w.now_ms += 1000;
	REFUSED(ca_apply(w.ca, w.index + 1, finalize(unknown), span_str("x"),
		    &r, &err),
	    E_UNSUPPORTED, "install quorate 9.9.9 or later");
	assert_int_equal(r.unknown_level, unknown);
	MUST(ca_head(w.ca, &after, &err));
	assert_memory_equal(&before, &after, sizeof(before));
	assert_int_equal(mem_count(&w.mem, CA_T_NONCE), nonces);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

TEST(no_member_can_stop_the_others_by_naming_an_unknown_level)
{
	uint32_t unknown = ca_level_max() + 1;
	struct ca_entry *en;

	expect(world_apply(&w, finalize(7)), CA_OK, "");
	en = finalize(unknown);
	en->u.admin.signatures_n = 0;
	expect(world_apply(&w, en), CA_NOT_OPERATOR, "0 of the 1 signatures");
	en = finalize(unknown);
	en->confirmations_n = 2;
	expect(world_apply(&w, en), CA_CONFLICT, "node 3");
	en = world_entry(&w, CA_MARK);
	en->format = unknown;
	expect(world_apply(&w, en), CA_BAD_FORMAT, "needs feature level");
}

TEST(genesis_sets_the_first_level_and_only_the_first)
{
	struct ca_entry *en = world_genesis(&w);
	struct world fresh;

	en->format = CA_LEVEL_1_1;
	en->u.genesis.level = cmd_level(7).u.set_level;
	refused_at_6(en, E_CONFLICT, "needs feature level 7");
	world_open(&fresh);
	assert_int_equal(world_apply(&fresh, en), CA_OK);
	assert_int_equal(level_of(&fresh), 7);
	world_close(&fresh);
}

TEST(a_snapshot_has_the_level_that_its_trust_entries_give)
{
	struct world to;

	expect(world_apply(&w, finalize(7)), CA_OK, "");
	MUST(world_restore(&to, &w.mem, &err));
	assert_int_equal(level_of(&to), 7);
	world_close(&to);
	w.ca->meta.level = CA_LEVEL_1_0;
	MUST(state_put_row(w.ca, CA_T_META, span_str(META_SCALARS), row_meta,
	    &w.ca->meta, &err));
	REFUSED(world_restore(&to, &w.mem, &err), E_CORRUPT,
	    "feature level does not follow");
	world_close(&to);
}

/* ---- Level 8: a lift names its block ---- */

static enum ca_outcome lift(
    enum ca_revoke_by by, const char *what, uint64_t index)
{
	struct ca_admin c = cmd_lift(by, what);

	c.u.revoke.block_index = index;
	return world_do(&w, c);
}

static struct ca_block block(enum ca_revoke_by by, const char *what)
{
	struct ca_block b;

	must(cmd_revoke_all(by, what));
	MUST(ca_block_get(w.ca, by, span_str(what), &b, &err));
	return b;
}

TEST(a_lift_ends_no_block_that_was_ordered_or_repeated_after_it)
{
	static const struct {
		enum ca_revoke_by by;
		const char *what;
	} rows[] = {{CA_REVOKE_IDENTITY, "spiffe://td/ns/pay/sa/web"},
	    {CA_REVOKE_POD, "p-1"}, {CA_REVOKE_MACHINE, "east/m-1"},
	    {CA_REVOKE_NAMESPACE, "pay"}, {CA_REVOKE_CLUSTER, "east"}};

	expect(world_apply(&w, finalize(8)), CA_OK, "");
	for (size_t i = 0; i < ROWS(rows); i++) {
		enum ca_revoke_by by = rows[i].by;
		const char *what = rows[i].what;
		struct ca_block first = block(by, what), again;

		w.now_ms += 1000;
		again = block(by, what);
		assert_int_equal(again.since_ms, first.since_ms);
		expect(lift(by, what, first.index), CA_STALE, "blocked again");
		expect(lift(by, what, again.index), CA_OK, "");
		block(by, what);
		expect(lift(by, what, again.index), CA_STALE, "blocked again");
		expect(lift(by, what, 0), CA_OK, ""); /* as 1.1.0 signs it */
	}
}

TEST(a_lift_that_was_approved_at_level_7_ends_only_a_block_of_that_level)
{
	struct ca_admin two = cmd_policy();
	struct ca_admin lifts[] = {
	    cmd_lift(CA_REVOKE_POD, "old"), cmd_lift(CA_REVOKE_POD, "new")};

	expect(world_apply(&w, finalize(7)), CA_OK, "");
	assert_int_equal(block(CA_REVOKE_POD, "old").index, 0);
	expect(world_apply(&w, finalize(8)), CA_OK, "");
	block(CA_REVOKE_POD, "new");
	must(cmd_operator(&w, "bob"));
	two.u.set_policy.admin_signatures = 2;
	must(two);
	for (size_t i = 0; i < ROWS(lifts); i++) {
		struct ca_entry *en = world_admin(&w, &lifts[i]);

		world_sign(&w, en, "bob");
		expect(world_apply(&w, en), i == 0 ? CA_OK : CA_STALE, "");
	}
}

/* ---- Level 8: an operator's key has one encoding ---- */

static struct ca_admin hybrid(const char *name, const char *key_of)
{
	struct ca_admin c = cmd_operator(&w, key_of);

	((uint8_t *)c.u.set_operator.spki.p)[26] = 6; /* the point's form */
	c.u.set_operator.name = span_str(name);
	return c;
}

TEST(from_level_8_a_key_in_another_encoding_can_only_be_removed)
{
	struct ca_admin rob = hybrid("rob", "bob"),
			twin = hybrid("twin", "alice");

	expect(world_apply(&w, finalize(7)), CA_OK, "");
	must(rob);
	must(twin);
	expect(world_apply(&w, finalize(8)), CA_OK, "");
	expect(
	    world_do(&w, hybrid("eve", "eve")), CA_BAD_FORMAT, "uncompressed");
	expect(world_do(&w, cmd_operator(&w, "bob")), CA_CONFLICT,
	    "rob has that key");
	rob.u.set_operator.removed = twin.u.set_operator.removed = true;
	must(rob);
	must(twin);
	must(cmd_operator(&w, "bob"));
}
