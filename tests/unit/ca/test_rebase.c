/* test_rebase.c -- Signed commands that are submitted after other changes. */
#include "one.h"

#include "ca/apply/rebase.h"
#include "ca/apply/related.h"

void before_each(void)
{
	struct ca_entry *en;

	world_open(&w);
	en = world_genesis(&w);
	en->format = CA_LEVEL_1_2;
	en->u.genesis.level =
	    (struct ca_level){CA_LEVEL_1_2, span_str("1.2.0")};
	expect(world_apply(&w, en), CA_OK, "");
}

static void rebase(struct ca_entry *en, const char *who)
{
	struct ca_envelope *env = &en->u.admin;
	struct ca_view *v = world_view(&w);
	uint8_t *chain = world_get(&w, SHA256_LEN);
	FREED struct buf input = {0};

	memcpy(chain, ca_position_for(v, env).p, SHA256_LEN);
	ca_view_unref(v);
	env->rebase.chain = span_of(chain, SHA256_LEN);
	assert_true(ca_rebase_input(&input, env, env->rebase.chain));
	env->rebase.by = (struct ca_signature){
	    fake_key(&w, who), fake_sign(&w, who, buf_span(&input))};
	en->format = CA_LEVEL_1_2;
}

/* Signed by alice, and then a cluster is added. */
static struct ca_entry *overtaken(void)
{
	struct ca_admin c = cmd_profile("web", "shop/web", "web.example");
	struct ca_entry *en = world_admin(&w, &c);

	must(cmd_cluster(&w, "west"));
	return en;
}

static void add_operator(const char *name, uint32_t roles)
{
	struct ca_admin c = cmd_operator(&w, name);

	c.u.set_operator.roles = roles;
	must(c);
}

/* ---- Apply ---- */

TEST(an_overtaken_command_applies_only_when_it_is_rebased_and_only_once)
{
	struct ca_entry *en = overtaken();

	expect(world_apply(&w, en), CA_STALE, "trust configuration changed");
	rebase(en, "alice");
	expect(world_apply(&w, en), CA_OK, "");
	rebase(en, "alice");
	expect(world_apply(&w, en), CA_REPLAYED, "already applied");
}

TEST(a_node_cannot_keep_a_rebased_command_for_later)
{
	struct ca_entry *en = overtaken();

	rebase(en, "alice");
	must(cmd_cluster(&w, "north"));
	expect(world_apply(&w, en), CA_STALE, "trust configuration changed");
}

TEST(a_node_cannot_move_the_rebase_to_another_place_or_command)
{
	struct ca_admin c = cmd_profile("mail", "shop/mail", "mail.example");
	struct ca_entry *other = world_admin(&w, &c), *en = overtaken();
	struct ca_signature old;

	rebase(en, "alice");
	other->u.admin.rebase = en->u.admin.rebase;
	expect(world_apply(&w, other), CA_BAD_SIGNATURE, "submitter's");
	old = en->u.admin.rebase.by;
	must(cmd_cluster(&w, "north"));
	rebase(en, "alice");
	en->u.admin.rebase.by = old;
	expect(world_apply(&w, en), CA_BAD_SIGNATURE, "submitter's");
}

TEST(only_a_current_administrator_or_revoker_may_rebase)
{
	static const char *const refused[] = {"nobody", "ida", "gone"};
	struct ca_admin leaves = cmd_operator(&w, "gone");
	struct ca_entry *en;

	add_operator("ida", CA_ROLE_AUDITOR);
	add_operator("rex", CA_ROLE_REVOKER);
	add_operator("gone", CA_ROLE_ADMIN);
	leaves.u.set_operator.removed = true;
	must(leaves);
	en = overtaken();
	for (size_t i = 0; i < sizeof(refused) / sizeof(*refused); i++) {
		rebase(en, refused[i]);
		expect(world_apply(&w, en), CA_NOT_OPERATOR, "may submit");
	}
	rebase(en, "rex");
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(the_submitter_does_not_count_as_a_signer)
{
	struct ca_admin two = cmd_policy();
	struct ca_entry *en;

	add_operator("bob", CA_ROLE_ADMIN);
	en = overtaken();
	two.u.set_policy.admin_signatures = 2;
	must(two);
	rebase(en, "bob");
	expect(world_apply(&w, en), CA_NOT_OPERATOR, "1 of the 2 signatures");
	world_sign(&w, en, "bob");
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(a_related_change_among_unrelated_ones_voids_it)
{
	struct ca_entry *en = overtaken();
	struct ca_view *v;

	must(cmd_profile("web", "shop/web", "www.example"));
	must(cmd_cluster(&w, "north"));
	rebase(en, "alice");
	expect(world_apply(&w, en), CA_STALE, "changed a profile");
	v = world_view(&w);
	REFUSED(ca_rebase_check(w.ca, v, &en->u.admin, &err), E_CONFLICT,
	    "changed a profile");
	ca_view_unref(v);
}

TEST(a_change_that_the_signers_saw_does_not_void_it)
{
	struct ca_entry *en;

	must(cmd_profile("web", "shop/web", "www.example"));
	en = overtaken();
	rebase(en, "alice");
	expect(world_apply(&w, en), CA_OK, "");
}

TEST(a_command_from_another_history_cannot_be_rebased)
{
	static const uint8_t elsewhere[SHA256_LEN] = {1};
	struct ca_entry *en = overtaken();

	en->u.admin.chain = span_of(elsewhere, sizeof(elsewhere));
	rebase(en, "alice");
	expect(world_apply(&w, en), CA_STALE, "not in this log");
	en->u.admin.chain = SPAN_EMPTY;
	expect(world_apply(&w, en), CA_STALE, "not in this log");
}

TEST(a_command_that_changes_no_trust_has_no_rebase)
{
	struct ca_admin c = cmd_token(&w, "secret");
	struct ca_entry *en = world_admin(&w, &c);

	rebase(en, "alice");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "must not carry");
}

TEST(level_7_has_no_rebase)
{
	struct ca_entry *en;
	struct ca_view *v;

	start_at_level_7();
	en = overtaken();
	v = world_view(&w);
	REFUSED(ca_rebase_check(w.ca, v, &en->u.admin, &err), E_CONFLICT,
	    "below feature level 8");
	ca_view_unref(v);
	rebase(en, "alice");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "level");
}

static struct ca_entry *move(uint64_t revision)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_ADDRESS,
	    .u.set_address = {.node = 1,
		.revision = revision,
		.mesh_address = span_str("east.example:7700"),
		.api_addresses = {span_str("east.example")},
		.api_addresses_n = 1,
		.api_port = 8444}};
	struct ca_entry *en = world_admin(&w, &c);

	rebase(en, "alice");
	en->u.admin.chain = en->u.admin.rebase.chain;
	return en;
}

TEST(changes_of_address_on_one_chain_value_are_ordered_by_their_revisions)
{
	struct ca_admin node = cmd_node(&w, 1);
	struct ca_entry *whole = world_admin(&w, &node);
	struct ca_entry *older = move(1), *newer, *newest;

	expect(world_apply(&w, move(2)), CA_OK, "");
	newer = move(3);
	newest = move(4);
	must(cmd_cluster(&w, "west"));
	rebase(whole, "alice");
	expect(world_apply(&w, whole), CA_STALE, "a node's address");
	rebase(older, "alice");
	expect(world_apply(&w, older), CA_CONFLICT, "a later change");
	rebase(newer, "alice");
	expect(world_apply(&w, newer), CA_OK, "");
	rebase(newest, "alice");
	expect(world_apply(&w, newest), CA_STALE, "a node's address");
}

/* ---- Which changes are related ---- */

enum sample {
	WEB,         /* a profile */
	MAIL,        /* another, for the cluster west */
	WEST,        /* a cluster */
	NORTH,       /* another */
	WEST_KEYS,   /* west's node registers its keys */
	LIFETIMES,   /* the policy */
	ADMIN_COUNT, /* each of its signature counts */
	NODE_COUNT,
	CLUSTER_COUNT,
	REVOKE_COUNT,
	BOB,
	BOB_RENAMED, /* his key under another name */
	BOB_REKEYED,
	CAROL,
	JOIN_2, /* of west */
	JOIN_3,
	LEAVE_2,
	LEAVE_3,
	MOVE_2,
	MOVE_3,
	ISSUER_2,
	ISSUER_3,
	SHARED,
	RETIRE_2,
	REVOKE_2,
	RETIRE, /* of no node */
	REVOKE,
	DELEGATE, /* in west */
	ROOT_CRL,
	OWN_ROOTS,
	NEXT_ROOT,
	UPSTREAM,
	FOREIGN,
	OTHER_FOREIGN,
	LEVEL,
	FORCED,
	PROMOTION, /* no command: a node becomes a voter */
	SAMPLES
};

static struct ca_admin of_kind(enum ca_admin_kind kind)
{
	return (struct ca_admin){.kind = kind};
}

static void make_settings(struct ca_admin *c, const struct ca_view *v)
{
	c[WEB] = cmd_profile("web", "shop/web", "web.example");
	c[MAIL] = cmd_profile("mail", "shop/mail", "mail.example");
	c[MAIL].u.set_profile.clusters[0] = span_str("west");
	c[MAIL].u.set_profile.clusters_n = 1;
	c[WEST] = c[WEST_KEYS] = cmd_cluster(&w, "west");
	c[WEST_KEYS].u.set_cluster.keys_node = 2;
	c[NORTH] = cmd_cluster(&w, "north");
	for (int i = LIFETIMES; i <= REVOKE_COUNT; i++)
		c[i] = (struct ca_admin){
		    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = v->policy};
	c[ADMIN_COUNT].u.set_policy.admin_signatures++;
	c[NODE_COUNT].u.set_policy.node_signatures++;
	c[CLUSTER_COUNT].u.set_policy.cluster_signatures++;
	c[REVOKE_COUNT].u.set_policy.revoke_signatures++;
	c[BOB] = c[BOB_RENAMED] = c[BOB_REKEYED] = cmd_operator(&w, "bob");
	c[BOB_RENAMED].u.set_operator.name = span_str("robert");
	c[BOB_REKEYED].u.set_operator.spki = fake_key(&w, "new");
	c[CAROL] = cmd_operator(&w, "carol");
	c[FORCED] = cmd_profile("forced", "shop/x", "x.example");
	c[FORCED].force = true;
}

static void make_samples(struct ca_admin *c, const struct ca_view *v)
{
	make_settings(c, v);
	for (uint64_t i = 0; i < 2; i++) {
		c[JOIN_2 + i] = c[LEAVE_2 + i] = cmd_node(&w, 2 + i);
		c[LEAVE_2 + i].u.set_node.removed = true;
		c[MOVE_2 + i] = of_kind(CA_ADMIN_SET_ADDRESS);
		c[MOVE_2 + i].u.set_address.node = 2 + i;
		c[ISSUER_2 + i] = cmd_issuer(&w, 2 + i);
	}
	c[JOIN_2].u.set_node.cluster = span_str("west");
	c[JOIN_3].u.set_node.cluster = span_str("south");
	c[SHARED] = of_kind(CA_ADMIN_ADD_ISSUER);
	c[SHARED].u.add_issuer.node = CA_NODE_SHARED;
	c[RETIRE_2] = cmd_retire(&w, 2);
	c[REVOKE_2] = cmd_revoke_issuer(&w, 2, SPAN_EMPTY);
	c[RETIRE] = of_kind(CA_ADMIN_RETIRE_ISSUER);
	c[REVOKE] = of_kind(CA_ADMIN_REVOKE_ISSUER);
	c[DELEGATE] = cmd_delegate(&w, "west", "istiod");
	c[ROOT_CRL] = of_kind(CA_ADMIN_SET_ROOT_CRL);
	c[OWN_ROOTS] = cmd_bundle(&w, "td", "old");
	c[NEXT_ROOT] = of_kind(CA_ADMIN_SET_ROOT);
	c[UPSTREAM] = of_kind(CA_ADMIN_SET_UPSTREAM);
	c[FOREIGN] = cmd_bundle(&w, "one.example", "one");
	c[OTHER_FOREIGN] = cmd_bundle(&w, "two.example", "two");
	c[LEVEL] = of_kind(CA_ADMIN_SET_LEVEL);
}

#define B(sample) (1ULL << (sample))
#define FROM(first, last) (B((last) + 1) - B(first))
#define POLICY FROM(LIFETIMES, REVOKE_COUNT)
#define OPERATORS FROM(BOB, CAROL)
#define NODES FROM(JOIN_2, LEAVE_3)
#define ENDED (B(RETIRE) | B(REVOKE))
#define ENDED_2 (B(RETIRE_2) | B(REVOKE_2))
#define ISSUERS (FROM(ISSUER_2, DELEGATE) | B(LEAVE_2) | B(LEAVE_3))
#define ROOTS FROM(OWN_ROOTS, UPSTREAM)
#define CEREMONY                                                               \
	(ROOTS | B(ROOT_CRL) | ISSUERS | FROM(JOIN_2, MOVE_3) | POLICY |       \
	    B(WEB) | B(MAIL) | B(FORCED))

/* The changes that void each request, besides LEVEL. */
static const uint64_t voided_by[PROMOTION] = {
    [WEB] = B(WEB) | ROOTS,
    [MAIL] = B(MAIL) | B(WEST) | ROOTS,
    [WEST] = B(LEAVE_2) | B(WEST) | B(WEST_KEYS),
    [NORTH] = B(NORTH),
    [WEST_KEYS] = B(LEAVE_2) | B(WEST) | B(WEST_KEYS),
    [LIFETIMES] = POLICY,
    [ADMIN_COUNT] = POLICY | OPERATORS,
    [NODE_COUNT] = POLICY | OPERATORS,
    [CLUSTER_COUNT] = POLICY | OPERATORS,
    [REVOKE_COUNT] = POLICY | OPERATORS,
    [BOB] = FROM(BOB, BOB_REKEYED),
    [BOB_RENAMED] = B(BOB) | B(BOB_RENAMED),
    [BOB_REKEYED] = B(BOB) | B(BOB_REKEYED),
    [CAROL] = B(CAROL),
    [JOIN_2] = B(JOIN_2) | B(LEAVE_2) | B(MOVE_2) | B(WEST) | ROOTS,
    [JOIN_3] = B(JOIN_3) | B(LEAVE_3) | B(MOVE_3) | ROOTS,
    [LEAVE_2] = NODES | ENDED | B(PROMOTION),
    [LEAVE_3] = NODES | ENDED | ENDED_2 | B(PROMOTION),
    [MOVE_2] = B(MOVE_2) | B(JOIN_2) | B(LEAVE_2) | ROOTS,
    [MOVE_3] = B(MOVE_3) | B(JOIN_3) | B(LEAVE_3) | ROOTS,
    [ISSUER_2] =
	B(ISSUER_2) | B(JOIN_2) | B(LEAVE_2) | ENDED | ENDED_2 | ROOTS | POLICY,
    [ISSUER_3] = B(ISSUER_3) | B(JOIN_3) | B(LEAVE_3) | ENDED | ROOTS | POLICY,
    [SHARED] = B(SHARED) | NODES | ENDED | ENDED_2 | ROOTS | POLICY,
    [RETIRE_2] = B(ISSUER_2) | ENDED | ENDED_2 | B(LEAVE_3) | ROOTS,
    [REVOKE_2] =
	B(ISSUER_2) | ENDED | ENDED_2 | B(LEAVE_3) | ROOTS | B(ROOT_CRL),
    [RETIRE] = ISSUERS | ROOTS,
    [REVOKE] = ISSUERS | ROOTS | B(ROOT_CRL),
    [DELEGATE] = B(DELEGATE) | B(WEST) | ENDED | ROOTS | POLICY,
    [ROOT_CRL] = B(ROOT_CRL) | B(REVOKE) | B(REVOKE_2) | ROOTS,
    [OWN_ROOTS] = CEREMONY,
    [NEXT_ROOT] = CEREMONY,
    [UPSTREAM] = CEREMONY,
    [FOREIGN] = B(FOREIGN),
    [OTHER_FOREIGN] = B(OTHER_FOREIGN),
    [LEVEL] = UINT64_MAX,
    [FORCED] = UINT64_MAX,
};

/* At level 9, only a write of the same object does. */
static const uint64_t voided_at_9_by[PROMOTION] = {
    [WEB] = B(WEB),
    [MAIL] = B(MAIL),
    [WEST] = B(LEAVE_2) | B(WEST) | B(WEST_KEYS),
    [NORTH] = B(NORTH),
    [WEST_KEYS] = B(LEAVE_2) | B(WEST) | B(WEST_KEYS),
    [LIFETIMES] = POLICY,
    [ADMIN_COUNT] = POLICY,
    [NODE_COUNT] = POLICY,
    [CLUSTER_COUNT] = POLICY,
    [REVOKE_COUNT] = POLICY,
    [BOB] = FROM(BOB, BOB_REKEYED),
    [BOB_RENAMED] = B(BOB) | B(BOB_RENAMED),
    [BOB_REKEYED] = B(BOB) | B(BOB_REKEYED),
    [CAROL] = B(CAROL),
    [JOIN_2] = B(JOIN_2) | B(LEAVE_2) | B(MOVE_2),
    [JOIN_3] = B(JOIN_3) | B(LEAVE_3) | B(MOVE_3),
    [LEAVE_2] = B(JOIN_2) | B(LEAVE_2),
    [LEAVE_3] = B(JOIN_3) | B(LEAVE_3),
    [MOVE_2] = B(MOVE_2) | B(JOIN_2) | B(LEAVE_2),
    [MOVE_3] = B(MOVE_3) | B(JOIN_3) | B(LEAVE_3),
    [ISSUER_2] = B(ISSUER_2) | ENDED | ENDED_2,
    [ISSUER_3] = B(ISSUER_3) | ENDED,
    [SHARED] = B(SHARED) | B(LEAVE_2) | B(LEAVE_3) | ENDED | ENDED_2,
    [RETIRE_2] = B(ISSUER_2) | ENDED | ENDED_2,
    [REVOKE_2] = B(ISSUER_2) | ENDED | ENDED_2 | B(ROOT_CRL) | B(NEXT_ROOT),
    [RETIRE] = ISSUERS,
    [REVOKE] = ISSUERS | B(ROOT_CRL) | B(NEXT_ROOT),
    [DELEGATE] = B(DELEGATE) | ENDED,
    [ROOT_CRL] = B(ROOT_CRL) | B(REVOKE) | B(REVOKE_2) | B(NEXT_ROOT),
    [OWN_ROOTS] = ROOTS,
    [NEXT_ROOT] = ROOTS | B(ROOT_CRL) | B(REVOKE) | B(REVOKE_2),
    [UPSTREAM] = ROOTS,
    [FOREIGN] = B(FOREIGN),
    [OTHER_FOREIGN] = B(OTHER_FOREIGN),
    [LEVEL] = UINT64_MAX,
    [FORCED] = UINT64_MAX,
};

static void expect_voided(uint32_t level, const uint64_t table[PROMOTION])
{
	struct ca_admin *c = world_get(&w, SAMPLES * sizeof(*c));
	struct ca_entry *since = world_entry(&w, CA_ADMIN);
	struct ca_admin joins = cmd_node(&w, 2);
	struct ca_view *v;

	joins.u.set_node.cluster = span_str("west");
	must(joins);
	must(cmd_issuer(&w, 2));
	v = world_view(&w);
	v->level = level;
	make_samples(c, v);
	for (int r = 0; r < PROMOTION; r++)
		for (int s = 0; s < SAMPLES; s++) {
			struct ca_envelope request = {
			    .commands = &c[r], .commands_n = 1};
			bool voids = ((table[r] | B(LEVEL)) & B(s)) != 0;

			since->kind = s == PROMOTION ? CA_SET_MEMBER : CA_ADMIN;
			since->u.admin.commands = &c[s];
			since->u.admin.commands_n = 1;
			if ((related_change(v, &request, since) != NULL) !=
			    voids)
				fail_msg("request %d after change %d", r, s);
		}
	ca_view_unref(v);
}

TEST(each_request_is_voided_by_exactly_the_changes_that_concern_it)
{
	expect_voided(CA_LEVEL_1_2, voided_by);
}

TEST(at_level_9_only_a_conflicting_write_voids_a_request)
{
	expect_voided(CA_LEVEL_1_3, voided_at_9_by);
}

TEST(every_command_of_both_entries_counts)
{
	struct ca_admin mine[] = {cmd_cluster(&w, "a"), cmd_cluster(&w, "b")};
	struct ca_admin theirs[] = {
	    cmd_cluster(&w, "c"), cmd_cluster(&w, "b"), cmd_cluster(&w, "d")};
	struct ca_envelope request = {.commands = mine, .commands_n = 2};
	struct ca_view *v = world_view(&w);

	assert_non_null(
	    related_change(v, &request, world_envelope(&w, theirs, 3)));
	assert_null(related_change(v, &request, world_envelope(&w, theirs, 1)));
	ca_view_unref(v);
}

TEST(at_level_9_the_reason_tells_a_clusters_registration_from_its_keys)
{
	struct ca_admin mine = cmd_cluster(&w, "west"), theirs = mine;
	struct ca_envelope request = {.commands = &mine, .commands_n = 1};
	struct ca_view *v = world_view(&w);

	v->level = CA_LEVEL_1_3;
	assert_string_equal(
	    related_change(v, &request, world_admin(&w, &theirs)),
	    "the registration of a cluster on which it depends");
	theirs.u.set_cluster.keys_node = 2;
	assert_string_equal(
	    related_change(v, &request, world_admin(&w, &theirs)),
	    "the cluster's service-account signing keys");
	ca_view_unref(v);
}
