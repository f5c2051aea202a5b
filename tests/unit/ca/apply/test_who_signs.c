/* Whose signatures a command needs: operators', a node's or the root key's. */
#include "../scene.h"
#include "ca/apply/upgrade.h"

#define CLUSTER (&c.u.set_cluster)
#define OPERATOR (&c.u.set_operator)
#define SIGNED(command, change, signer, want, why)                             \
	(c = (command), (void)(change),                                        \
	    EXPECT(scene_apply(signed_by(signer)), want, why))
#define NOT_THE_NODES(change)                                                  \
	SIGNED(cmd_keys("east", 1), change, "api1", CA_NOT_ALLOWED,            \
	    "not authorized to make this change")

void before_each(void)
{
	world_started(&w);
	scene_start();
}

static struct ca_entry *signed_by(const char *key)
{
	struct ca_entry *entry = world_envelope(&w, &c, 1);

	world_sign(&w, entry, key);
	return entry;
}

static struct ca_admin cmd_keys(const char *cluster, uint64_t node)
{
	struct ca_admin set = cmd_cluster(&w, cluster);

	set.u.set_cluster.keys_by_node = true;
	set.u.set_cluster.keys_node = node;
	return set;
}

static void add(struct span *list, size_t *n)
{
	list[(*n)++] = S("more");
}

TEST(a_node_changes_nothing_of_its_cluster_but_the_signing_keys)
{
	ORDER(cmd_keys("east", 0));
	NOT_THE_NODES(CLUSTER->removed = true);
	NOT_THE_NODES(CLUSTER->keys_by_node = false);
	NOT_THE_NODES(CLUSTER->token_review = true);
	NOT_THE_NODES(CLUSTER->issuer = S("https://other.example"));
	NOT_THE_NODES(CLUSTER->api_address = S("192.0.2.9:443"));
	NOT_THE_NODES(add(CLUSTER->audiences, &CLUSTER->audiences_n));
	NOT_THE_NODES(add(CLUSTER->aliases, &CLUSTER->aliases_n));
	NOT_THE_NODES(add(CLUSTER->vm_namespaces, &CLUSTER->vm_namespaces_n));
	NOT_THE_NODES(CLUSTER->audiences_n = 0);
	SIGNED(cmd_keys("east", 1), CLUSTER->keys[0].kid = S("k2"), "api1",
	    CA_OK, "");
}

TEST(a_member_signs_alone_for_a_cluster_that_is_registered)
{
	ORDER(cmd_keys("east", 0));
	SIGNED(
	    cmd_keys("east", 9), 0, "api1", CA_NOT_OPERATOR, "a node may only");
	c = cmd_keys("east", 1);
	ENTRY(signed_by("api1"), world_sign(&w, en, "alice"), CA_NOT_OPERATOR,
	    "a node may only");
	add_node(2);
	SIGNED(cmd_keys("cluster2", 2), 0, "api2", CA_NOT_ALLOWED,
	    "not authorized");
	ORDER(cmd_keys("cluster2", 0));
	COMMAND(cmd_keys("cluster2", 0), CLUSTER->removed = true, CA_OK, "");
	SIGNED(cmd_keys("cluster2", 2), CLUSTER->removed = true, "api2",
	    CA_NOT_ALLOWED, "not authorized");
}

TEST(the_root_key_gives_roles_and_takes_none_away)
{
	SIGNED(cmd_operator(&w, "bob"), OPERATOR->roles = CA_ROLE_REVOKER,
	    "root", CA_OK, "");
	SIGNED(cmd_operator(&w, "bob"), OPERATOR->roles |= CA_ROLE_REVOKER,
	    "root", CA_OK, "");
	SIGNED(cmd_operator(&w, "bob"), 0, "root", CA_NOT_OPERATOR,
	    "not from a registered operator");
	COMMAND(cmd_operator(&w, "bob"), OPERATOR->removed = true, CA_OK, "");
	SIGNED(cmd_operator(&w, "bob"), OPERATOR->roles = CA_ROLE_AUDITOR,
	    "root", CA_OK, "");
}

TEST(the_root_key_signs_alone_and_for_appointments_only)
{
	const struct ca_admin two[] = {cmd_policy(), cmd_operator(&w, "bob")};

	c = two[1];
	ENTRY(signed_by("root"), world_sign(&w, en, "nobody"), CA_NOT_OPERATOR,
	    "not from a registered operator");
	ENTRY(world_envelope(&w, two, 2), world_sign(&w, en, "root"),
	    CA_NOT_OPERATOR, "not from a registered operator");
}

TEST(a_removed_operator_is_not_told_which_role_it_lacks)
{
	COMMAND(cmd_operator(&w, "bob"), OPERATOR->roles = CA_ROLE_AUDITOR,
	    CA_OK, "");
	COMMAND(cmd_operator(&w, "bob"),
	    (OPERATOR->roles = CA_ROLE_AUDITOR, OPERATOR->removed = true),
	    CA_OK, "");
	SIGNED(cmd_policy(), 0, "bob", CA_NOT_OPERATOR,
	    "not from a registered operator");
}

TEST(several_commands_need_as_many_signatures_as_the_strictest)
{
	const struct ca_policy p = {.admin_signatures = 3,
	    .node_signatures = 2,
	    .cluster_signatures = 1};
	const struct ca_admin all[] = {
	    cmd_node(&w, 2), cmd_cluster(&w, "west"), cmd_policy()};

	assert_int_equal(ca_signatures_for(&p, all, 2), 2);
	assert_int_equal(ca_signatures_for(&p, all, 3), 3);
}

TEST(the_root_key_signs_all_of_a_bundle)
{
	struct ca_bundle *b = &c.u.set_trust_bundle;

	COMMAND(cmd_bundle(&w, "td", "old"),
	    b->certs[0] = fake_root(&w, "evil"), CA_BAD_SIGNATURE,
	    "did not sign these roots");
	COMMAND(cmd_announce(),
	    b->upstream = corporate_chain("top", CA_ANCHOR_OWN),
	    CA_BAD_SIGNATURE, "did not sign these roots");
}

TEST(an_entry_below_the_first_format_is_refused)
{
	en = world_issue(&w, WEB);
	en->format = CA_LEVEL_1_0 - 1;
	EXPECT(world_apply(&w, en), CA_BAD_FORMAT, "unknown to this build");
}

TEST(only_the_first_genesis_can_bring_its_own_level)
{
	en = world_genesis(&w);
	en->format = en->u.genesis.level.level = CA_LEVEL_LIMIT;
	EXPECT(world_apply(&w, en), CA_BAD_FORMAT, "needs feature level");
	world_close(&w);
	world_open(&w);
	en = world_genesis(&w);
	en->format = en->u.genesis.level.level = CA_LEVEL_1_1;
	en->kind = CA_MARK;
	EXPECT(world_apply(&w, en), CA_BAD_FORMAT, "needs feature level");
}

TEST(a_command_without_a_count_of_its_own_needs_the_administrators_count)
{
	const struct ca_policy p = {
	    .admin_signatures = 3, .revoke_signatures = 1};
	struct ca_admin list[] = {
	    {.kind = CA_ADMIN_REVOKE}, {.kind = CA_ADMIN_SET_POLICY}};
	struct ca_envelope env = {.commands = list, .commands_n = 1};

	assert_int_equal(ca_signatures_for(&p, list, 1), 1);
	assert_int_equal(ca_roles_for(&env), CA_ROLE_ADMIN | CA_ROLE_REVOKER);
	env.commands_n = 2;
	assert_int_equal(ca_signatures_for(&p, list, 2), 3);
	assert_int_equal(ca_roles_for(&env), CA_ROLE_ADMIN);
}

TEST(the_kind_alone_says_which_member_of_a_union_counts)
{
	struct ca_admin level = {.kind = CA_ADMIN_SET_LEVEL};

	en = world_admin(&w, &level);
	assert_true(upgrade_is_finalize(en));
	en->kind = CA_MARK;
	assert_false(upgrade_is_finalize(en));
	COMMAND(cmd_token(&w, "s"), c.u.set_cluster.keys_node = 1, CA_OK, "");
}
