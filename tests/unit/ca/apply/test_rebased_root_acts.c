/* Which place in the log a rebased command is bound to. */
#include "../scene.h"
#include "ca/apply/rebase.h"

void before_each(void)
{
	world_open(&w);
	en = world_genesis(&w);
	en->format = CA_LEVEL_1_2;
	en->u.genesis.level = (struct ca_level){CA_LEVEL_1_2, S("1.2.0")};
	EXPECT(world_apply(&w, en), CA_OK, "");
	scene_crypto();
}

static struct span position(const struct ca_entry *of)
{
	uint8_t *chain = world_get(&w, SHA256_LEN);

	memcpy(chain, ca_position_for(view(), &of->u.admin).p, SHA256_LEN);
	return span_of(chain, SHA256_LEN);
}

TEST(the_root_keys_signature_holds_for_the_log_that_the_signers_saw)
{
	struct ca_admin chain =
	    cmd_upstream(corporate_chain("top", CA_ANCHOR_OWN), "root");
	struct ca_entry *request = world_admin(&w, &chain);
	struct ca_envelope *env = &request->u.admin;
	FREED struct buf input = {0};

	ORDER(cmd_cluster(&w, "west"));
	env->rebase.chain = position(request);
	assert_true(ca_rebase_input(&input, env, env->rebase.chain));
	env->rebase.by = (struct ca_signature){
	    fake_key(&w, "alice"), fake_sign(&w, "alice", buf_span(&input))};
	apply_with_read_errors(request);
}

TEST(only_a_change_of_address_is_placed_before_the_last_such_changes)
{
	struct ca_node node = {.moved = {.revision = 1, .base = {1}}};
	const struct ca_view v = {.nodes = &node, .nodes_n = 1, .chain = {2}};
	struct ca_admin command = {.kind = CA_ADMIN_SET_ADDRESS};
	const struct ca_envelope env = {.commands = &command, .commands_n = 1};

	assert_int_equal(ca_position_for(&v, &env).p[0], 1);
	command.kind = CA_ADMIN_SET_POLICY;
	assert_int_equal(ca_position_for(&v, &env).p[0], 2);
	command.kind = CA_ADMIN_SET_ADDRESS;
	node.moved.revision = 0; /* it has never moved */
	assert_int_equal(ca_position_for(&v, &env).p[0], 2);
}
