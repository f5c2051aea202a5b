/* test_oversight.c -- Which actions are flagged, and who can clear a flag. */
#include "ca/apply/oversight.h"
#include "one.h"

#define DAY_MS (86400 * 1000ULL)
#define NEWCOMER "not an administrator before"

/* A level's world in which alice and these are administrators, and two sign. */
static void start(uint32_t level, const char *second, const char *third)
{
	struct ca_entry *en;
	struct ca_admin policy = cmd_policy();

	world_close(&w);
	world_open(&w);
	en = world_genesis(&w);
	en->format = level;
	en->u.genesis.level = (struct ca_level){level, span_str("1.x")};
	expect(world_apply(&w, en), CA_OK, "");
	must(cmd_operator(&w, second));
	if (third != NULL)
		must(cmd_operator(&w, third));
	policy.u.set_policy.admin_signatures = 2;
	must(policy);
}

/* Applies the commands with these signatures; the entry's index. */
static uint64_t all_by(
    const struct ca_admin *c, size_t n, const char *one, const char *two)
{
	struct ca_entry *en = world_envelope(&w, c, n);

	world_sign(&w, en, one);
	if (two != NULL)
		world_sign(&w, en, two);
	expect(world_apply(&w, en), CA_OK, "");
	return w.index;
}

static uint64_t by(struct ca_admin c, const char *one, const char *two)
{
	return all_by(&c, 1, one, two);
}

static uint64_t appoint(const char *name)
{
	return by(cmd_operator(&w, name), "root", NULL);
}

static struct ca_admin removal(const char *name)
{
	struct ca_admin c = cmd_operator(&w, name);

	c.u.set_operator.removed = true;
	return c;
}

static struct ca_admin counts(
    uint32_t admin, uint32_t node, uint32_t cluster, uint32_t revoke)
{
	struct ca_admin c = cmd_policy();

	c.u.set_policy.admin_signatures = admin;
	c.u.set_policy.node_signatures = node;
	c.u.set_policy.cluster_signatures = cluster;
	c.u.set_policy.revoke_signatures = revoke;
	return c;
}

static struct ca_admin cmd_acknowledge(uint64_t index)
{
	return (struct ca_admin){
	    .kind = CA_ADMIN_ACKNOWLEDGE, .u.acknowledge = index};
}

static enum ca_outcome acknowledge(uint64_t index, const char *who)
{
	struct ca_admin c = cmd_acknowledge(index);
	struct ca_entry *en = world_envelope(&w, &c, 1);

	en->format = CA_LEVEL_1_2;
	world_sign(&w, en, who);
	return world_apply(&w, en);
}

/* Its kind, or 0. */
static int flag_in(struct world *in, uint64_t index)
{
	struct ca_view *v = world_view(in);
	int kind = 0;

	for (size_t i = 0; i < v->flagged_n; i++)
		if (v->flagged[i].index == index)
			kind = (int)v->flagged[i].kind;
	ca_view_unref(v);
	return kind;
}

static size_t flags(void)
{
	return mem_count(&w.mem, CA_T_FLAGGED);
}

#define COUNTS(index, who)                                                     \
	do {                                                                   \
		expect(acknowledge(index, who), CA_OK, "");                    \
		assert_int_not_equal(flag_in(&w, index), 0);                   \
	} while (0)
#define CLEARS(index, who)                                                     \
	do {                                                                   \
		expect(acknowledge(index, who), CA_OK, "");                    \
		assert_int_equal(flag_in(&w, index), 0);                       \
	} while (0)
#define CANNOT(index, who, why)                                                \
	expect(acknowledge(index, who), CA_NOT_ALLOWED, why)

static uint64_t skip_one(void)
{
	const struct span poison = span_str("poison");
	uint8_t sum[SHA256_LEN];
	FREED struct buf input = {0};

	sha256_of(sum, poison);
	assert_true(ca_skip_input(&input, span_str("td"), ++w.index, sum));
	MUST(ca_skip(w.ca, w.index, poison,
	    fake_sign(&w, "root", buf_span(&input)), &w.result, &err));
	assert_int_equal(w.result.outcome, CA_SKIPPED);
	w.leaves++;
	return w.index;
}

/* ---- What is flagged ---- */

TEST(the_root_key_alone_is_flagged)
{
	struct ca_admin auditor;

	start(8, "bob", NULL);
	by(cmd_operator(&w, "carol"), "alice", "bob");
	assert_int_equal(flags(), 0);
	assert_int_equal(flag_in(&w, appoint("dave")), CA_FLAGGED_APPOINTMENT);
	auditor = cmd_operator(&w, "erin");
	auditor.u.set_operator.roles = CA_ROLE_AUDITOR;
	assert_int_equal(
	    flag_in(&w, by(auditor, "root", NULL)), CA_FLAGGED_APPOINTMENT);
	assert_int_equal(flag_in(&w, skip_one()), CA_FLAGGED_SKIP);
}

TEST(a_refused_command_is_not_flagged)
{
	struct ca_admin c[2];
	struct ca_entry *en;

	start(8, "bob", NULL);
	c[0] = counts(1, 0, 0, 0);
	c[1] = removal("nobody");
	en = world_envelope(&w, c, 2);
	world_sign(&w, en, "alice");
	world_sign(&w, en, "bob");
	expect(world_apply(&w, en), CA_NOT_FOUND, "no such operator");
	assert_int_equal(flags(), 0);
}

TEST(with_one_signature_the_root_key_is_flagged_until_the_lowering_is_cleared)
{
	uint64_t lowered, appointed;

	start(8, "bob", "carol");
	lowered = by(counts(1, 0, 0, 0), "alice", "bob");
	appointed = appoint("dave");
	CLEARS(lowered, "carol");
	COUNTS(appointed, "alice");
	CLEARS(appointed, "bob");
	appoint("erin");
	skip_one();
	assert_int_equal(flags(), 0);
}

TEST(a_lowering_is_judged_by_the_effective_counts)
{
	static const struct {
		const char *what;
		uint32_t from[4], to[4];
		bool flagged;
	} rows[] = {
	    {"admin", {2, 1, 1, 1}, {1, 1, 1, 1}, true},
	    {"node, from 0", {2, 0, 0, 0}, {2, 1, 0, 0}, true},
	    {"cluster, from 0", {2, 0, 0, 0}, {2, 0, 1, 0}, true},
	    {"revoke, from 2", {2, 0, 0, 2}, {2, 0, 0, 1}, true},
	    {"one down, one up", {2, 1, 0, 0}, {2, 0, 1, 0}, true},
	    {"1 becomes 0, which is 2", {2, 1, 1, 1}, {2, 0, 0, 0}, false},
	    {"2 becomes 0", {2, 2, 2, 2}, {2, 0, 0, 0}, false},
	    {"only admin rises", {2, 0, 0, 0}, {3, 2, 2, 2}, false},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		const uint32_t *a = rows[i].from, *b = rows[i].to;
		uint64_t index;

		start(8, "bob", "carol");
		by(counts(a[0], a[1], a[2], a[3]), "alice", "bob");
		index = by(counts(b[0], b[1], b[2], b[3]), "alice", "bob");
		if (flag_in(&w, index) !=
		    (rows[i].flagged ? CA_FLAGGED_LOWERING : 0))
			fail_msg("%s", rows[i].what);
	}
}

TEST(a_lowering_is_flagged_among_other_commands)
{
	struct ca_admin c[3];

	start(8, "bob", NULL);
	c[0] = cmd_cluster(&w, "west");
	c[1] = counts(1, 0, 0, 0);
	c[2] = counts(1, 0, 0, 0);
	assert_int_equal(
	    flag_in(&w, all_by(c, 3, "alice", "bob")), CA_FLAGGED_LOWERING);
}

TEST(level_7_flags_nothing_and_has_no_acknowledgment)
{
	uint64_t index;

	start(7, "bob", NULL);
	index = appoint("carol");
	skip_one();
	by(counts(1, 0, 0, 0), "alice", "bob");
	assert_int_equal(flags(), 0);
	expect(acknowledge(index, "bob"), CA_BAD_FORMAT, "feature level 8");
}

TEST(a_flag_survives_a_restart_and_a_snapshot)
{
	uint64_t appointed, skipped;
	struct world copy;

	start(8, "bob", NULL);
	appointed = appoint("carol");
	skipped = skip_one();
	COUNTS(skipped, "alice");
	world_reopen(&w);
	MUST(world_restore(&copy, &w.mem, &err));
	assert_int_equal(flag_in(&copy, appointed), CA_FLAGGED_APPOINTMENT);
	assert_int_equal(flag_in(&copy, skipped), CA_FLAGGED_SKIP);
	world_close(&copy);
	CLEARS(skipped, "bob");
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

/* ---- The acknowledgment ---- */

TEST(an_acknowledgment_is_one_command_of_one_administrator)
{
	struct ca_admin c[2], revoker;
	struct ca_entry *en;
	uint64_t index;

	start(8, "bob", NULL);
	revoker = cmd_operator(&w, "rita");
	revoker.u.set_operator.roles = CA_ROLE_REVOKER;
	by(revoker, "alice", "bob");
	index = appoint("carol");
	expect(acknowledge(index, "rita"), CA_NOT_OPERATOR, "role admin");
	expect(acknowledge(index, "root"), CA_NOT_OPERATOR, "not from a");
	expect(acknowledge(index - 1, "bob"), CA_NOT_FOUND, "is not waiting");
	c[0] = c[1] = cmd_acknowledge(index);
	en = world_envelope(&w, c, 2);
	world_sign(&w, en, "bob");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "one command");
	en = world_envelope(&w, c, 1);
	world_sign(&w, en, "alice");
	world_sign(&w, en, "bob");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "one signature");
}

TEST(an_acknowledgment_voids_no_waiting_request)
{
	struct ca_admin c;
	struct ca_entry *waiting;
	uint64_t index;

	start(8, "bob", NULL);
	index = appoint("carol");
	c = cmd_cluster(&w, "west");
	waiting = world_admin(&w, &c);
	world_sign(&w, waiting, "bob");
	COUNTS(index, "alice");
	CLEARS(index, "bob");
	expect(world_apply(&w, waiting), CA_OK, "");
	expect(acknowledge(index, "bob"), CA_NOT_FOUND, "is not waiting");
}

TEST(the_holder_of_the_root_key_cannot_clear_a_flag_alone)
{
	uint64_t index;

	start(8, "bob", NULL);
	index = appoint("mallory");
	by(cmd_operator(&w, "trudy"), "alice", "mallory");
	COUNTS(index, "alice");
	CANNOT(index, "alice", "already; another administrator, such as bob");
	CANNOT(index, "mallory", NEWCOMER);
	CANNOT(index, "trudy", NEWCOMER);
	w.now_ms += 400 * DAY_MS;
	CANNOT(index, "alice", "such as bob");
	CANNOT(index, "mallory", "such as bob");
	CLEARS(index, "bob");
}

TEST(an_appointee_is_independent_only_once_their_appointment_is_cleared)
{
	uint64_t first, second;

	start(8, "bob", NULL);
	first = appoint("carol");
	second = appoint("dave");
	COUNTS(second, "alice");
	CANNOT(second, "carol", NEWCOMER);
	CANNOT(first, "dave", NEWCOMER);
	COUNTS(first, "alice");
	CLEARS(first, "bob");
	CLEARS(second, "carol");
}

TEST(a_name_a_former_key_or_a_promotion_gives_no_independence)
{
	struct ca_admin c;
	uint64_t index;

	start(8, "bob", "former");
	by(removal("former"), "alice", "bob");
	c = cmd_operator(&w, "reader");
	c.u.set_operator.roles = CA_ROLE_AUDITOR;
	by(c, "alice", "bob");
	index = appoint("former");
	c.u.set_operator.roles |= CA_ROLE_ADMIN;
	by(c, "root", NULL);
	c = cmd_operator(&w, "bob");
	c.u.set_operator.name = span_str("renamed");
	by(c, "root", NULL);
	c = cmd_operator(&w, "mallory");
	c.u.set_operator.name = span_str("bob");
	by(c, "root", NULL);
	COUNTS(index, "alice");
	CANNOT(index, "former", NEWCOMER);
	CANNOT(index, "reader", NEWCOMER);
	CANNOT(index, "mallory", NEWCOMER);
	CLEARS(index, "bob");
}

TEST(one_who_did_not_sign_a_lowering_clears_it)
{
	uint64_t index;

	start(8, "bob", "carol");
	index = by(counts(1, 0, 0, 0), "alice", "bob");
	must(cmd_operator(&w, "mallory"));
	must(counts(2, 0, 0, 0));
	CANNOT(index, "alice", "you signed it");
	CANNOT(index, "bob", "such as carol");
	CANNOT(index, "mallory", NEWCOMER);
	CLEARS(index, "carol");
}

TEST(a_lowering_that_everybody_signed_needs_two_of_them)
{
	uint64_t index;

	start(8, "bob", NULL);
	index = by(counts(1, 0, 0, 0), "alice", "bob");
	COUNTS(index, "alice");
	CANNOT(index, "alice", "already");
	CLEARS(index, "bob");
}

TEST(a_lowering_by_appointees_needs_two_others)
{
	uint64_t index;

	start(8, "bob", NULL);
	appoint("mallory");
	appoint("trudy");
	index = by(counts(1, 0, 0, 0), "mallory", "trudy");
	COUNTS(index, "alice");
	CLEARS(index, "bob");
}

/* ---- When nobody else is left ---- */

TEST(the_signers_of_a_lowering_gain_nothing_by_removing_the_third)
{
	uint64_t index;

	start(8, "bob", "carol");
	index = by(counts(1, 0, 0, 0), "alice", "bob");
	must(removal("carol"));
	CANNOT(index, "alice", "any administrator can in 168 h");
	CANNOT(index, "bob", "you signed it");
}

TEST(the_wait_runs_from_the_last_removal)
{
	struct ca_admin demotion;
	uint64_t index;

	start(8, "bob", "carol");
	index = appoint("mallory");
	COUNTS(index, "alice");
	by(removal("bob"), "alice", "mallory");
	w.now_ms += 30 * DAY_MS;
	demotion = cmd_operator(&w, "carol");
	demotion.u.set_operator.roles = CA_ROLE_AUDITOR;
	by(demotion, "alice", "mallory");
	w.now_ms = ca_time_ms(w.ca) + CA_OVERSIGHT_WAIT_MS - 60000;
	/* Neither a newcomer's removal nor another change restarts it. */
	by(cmd_operator(&w, "trudy"), "alice", "mallory");
	by(removal("trudy"), "alice", "mallory");
	CANNOT(index, "alice", "any administrator can in 1 h");
	CANNOT(index, "mallory", "any administrator can in 1 h");
	w.now_ms += 60000;
	CLEARS(index, "mallory");
}

TEST(the_last_independent_administrator_is_always_asked)
{
	uint64_t index;

	start(8, "bob", NULL);
	index = appoint("mallory");
	by(removal("alice"), "alice", "mallory");
	w.now_ms += 8 * DAY_MS;
	CANNOT(index, "mallory", "such as bob");
	CLEARS(index, "bob");
}

TEST(a_team_that_lost_every_key_clears_its_flags_after_the_wait)
{
	uint64_t first, second;

	start(8, "bob", NULL);
	first = appoint("dave");
	second = appoint("erin");
	by(removal("alice"), "dave", "erin");
	by(removal("bob"), "dave", "erin");
	CANNOT(first, "dave", "no other administrator is left");
	w.now_ms += 8 * DAY_MS;
	CLEARS(first, "erin");
	CLEARS(second, "dave");
	assert_int_equal(flags(), 0);
}
