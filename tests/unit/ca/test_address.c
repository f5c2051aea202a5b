/* test_address.c -- SetAddress in the log, and as a hint outside it. */
#include "one.h"

#include "ca/apply/address.h"

void before_each(void)
{
	world_started(&w);
	start_at_level_7();
	must(cmd_node(&w, 2));
	must(cmd_node(&w, 3));
}

static struct ca_admin cmd_address(
    uint64_t node, const char *host, uint64_t revision)
{
	return (struct ca_admin){.kind = CA_ADMIN_SET_ADDRESS,
	    .u.set_address = {.node = node,
		.revision = revision,
		.mesh_address = world_text(&w, "%s:7700", host),
		.api_addresses = {span_str(host)},
		.api_addresses_n = 1,
		.api_port = 9444}};
}

/* As the command line signs it now.  who may be NULL. */
static struct ca_entry *signed_by(struct ca_admin c, const char *who)
{
	struct ca_entry *en = world_envelope(&w, &c, 1);
	struct ca_view *v = world_view(&w);
	uint8_t *base = world_get(&w, SHA256_LEN);

	memcpy(base, ca_address_base(v).p, SHA256_LEN);
	ca_view_unref(v);
	en->format = CA_LEVEL_1_1;
	en->u.admin.chain = span_of(base, SHA256_LEN);
	if (who != NULL)
		world_sign(&w, en, who);
	return en;
}

static enum ca_outcome apply(struct ca_admin c)
{
	return world_apply(&w, signed_by(c, "alice"));
}

static void is_at(uint64_t node, const char *peer)
{
	struct ca_view *v = world_view(&w);

	assert_true(span_eq_str(ca_view_node(v, node)->mesh_address, peer));
	ca_view_unref(v);
}

/* why NULL: a node may dial it. */
static void as_hint(const struct ca_entry *en, const char *why)
{
	struct ca_view *v = world_view(&w);
	struct err e = {0};
	enum code rc =
	    ca_address_hint_check(w.ca, v, &en->u.admin, w.now_ms, &e);

	ca_view_unref(v);
	if ((rc == E_OK) != (why == NULL) ||
	    (why != NULL && strstr(e.text, why) == NULL))
		fail_msg("%d \"%s\", expected \"%s\"", rc, e.text,
		    why == NULL ? "" : why);
}

TEST(it_replaces_the_addresses_and_nothing_else)
{
	struct ca_view *before = world_view(&w), *after;
	const struct ca_node *was = ca_view_node(before, 1), *is;

	expect(apply(cmd_address(1, "new.example", 5)), CA_OK, "");
	after = world_view(&w);
	is = ca_view_node(after, 1);
	assert_true(span_eq_str(is->mesh_address, "new.example:7700"));
	assert_int_equal(is->api_addresses_n, 1);
	assert_true(span_eq_str(is->api_addresses[0], "new.example"));
	assert_int_equal(is->api_port, 9444);
	assert_int_equal(is->moved.index, w.index);
	assert_int_equal(after->trust_index, w.index);
	assert_true(span_eq(is->api_spki, was->api_spki));
	assert_memory_equal(is->mesh_key, was->mesh_key, CA_MESH_KEY_LEN);
	assert_int_equal(is->member, CA_MEMBER_VOTER);
	ca_view_unref(before);
	ca_view_unref(after);
}

TEST(level_6_refuses_it)
{
	struct ca_entry *en;

	world_close(&w);
	world_started(&w);
	en = signed_by(cmd_address(1, "new.example", 5), "alice");
	as_hint(en, "feature level 7");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "level");
}

TEST(an_older_command_cannot_undo_a_newer_one)
{
	struct ca_entry *old = signed_by(cmd_address(2, "a.test", 5), "alice");
	struct ca_admin again = cmd_node(&w, 2);

	as_hint(old, NULL);
	expect(apply(cmd_address(2, "b.test", 6)), CA_OK, "");
	as_hint(old, "this or a later change");
	expect(world_apply(&w, old), CA_CONFLICT, "this or a later change");
	is_at(2, "b.test:7700");
	must(again); /* SetNode keeps the revision */
	expect(apply(cmd_address(2, "c.test", 6)), CA_CONFLICT, "later change");
}

TEST(commands_for_several_nodes_commit_in_any_order)
{
	struct ca_entry *one = signed_by(cmd_address(1, "a.test", 5), "alice");
	struct ca_entry *two = signed_by(cmd_address(2, "b.test", 6), "alice");
	struct ca_entry *three;

	expect(world_apply(&w, two), CA_OK, "");
	three = signed_by(cmd_address(3, "c.test", 7), "alice");
	world_reopen(&w);
	expect(world_apply(&w, one), CA_OK, "");
	expect(world_apply(&w, three), CA_OK, "");
	is_at(1, "a.test:7700");
	is_at(2, "b.test:7700");
	is_at(3, "c.test:7700");
}

TEST(any_other_change_of_trust_makes_it_stale_and_the_reverse)
{
	struct ca_admin bob = cmd_operator(&w, "bob");
	struct ca_entry *early = world_admin(&w, &bob);
	struct ca_entry *late = signed_by(cmd_address(1, "a.test", 5), "alice");

	expect(apply(cmd_address(2, "b.test", 6)), CA_OK, "");
	expect(world_apply(&w, early), CA_STALE, "trust configuration changed");
	must(bob);
	expect(world_apply(&w, late), CA_STALE, "trust configuration changed");
	expect(apply(cmd_address(1, "a.test", 5)), CA_OK, "");
}

TEST(it_is_alone_in_its_envelope)
{
	const struct ca_admin both[] = {
	    cmd_address(1, "a.test", 5), cmd_operator(&w, "bob")};
	struct ca_entry *en = world_envelope(&w, both, 2);

	en->format = CA_LEVEL_1_1;
	world_sign(&w, en, "alice");
	as_hint(en, "not a change of address");
	expect(world_apply(&w, en), CA_BAD_FORMAT, "together with other");
}

TEST(a_hint_needs_the_signatures_that_the_log_needs)
{
	struct ca_admin c = cmd_address(2, "a.test", 5), policy = cmd_policy();
	struct ca_admin carol = cmd_operator(&w, "carol");
	struct ca_entry *en;

	carol.u.set_operator.roles = CA_ROLE_REVOKER;
	must(carol);
	must(cmd_operator(&w, "bob"));
	policy.u.set_policy.admin_signatures = 2;
	must(policy);
	as_hint(signed_by(c, "mallory"), "not from a registered operator");
	as_hint(signed_by(c, "carol"), "carol may not run this command");
	en = signed_by(c, "alice");
	as_hint(en, "1 of the 2 signatures");
	world_sign(&w, en, "bob");
	as_hint(en, NULL);
	en->u.admin.trust_domain = span_str("other");
	as_hint(en, "another trust domain");
}

TEST(a_hint_outlives_its_envelope_and_the_log_refuses_it_then)
{
	struct ca_entry *en = signed_by(cmd_address(2, "a.test", 5), "alice");

	w.now_ms += 30 * CA_ENVELOPE_LIFE_MAX_MS;
	en->time_ms = w.now_ms;
	as_hint(en, NULL);
	expect(world_apply(&w, en), CA_EXPIRED, "has expired");
}

TEST(a_revision_far_in_the_future_cannot_block_later_commands)
{
	uint64_t last = w.now_ms + CA_ENVELOPE_LIFE_MAX_MS;

	expect(apply(cmd_address(2, "a.test", last + 1)), CA_BAD_FORMAT,
	    "in the future");
	expect(apply(cmd_address(2, "a.test", last)), CA_OK, "");
}

TEST(the_node_must_be_a_member)
{
	struct ca_admin gone = cmd_node(&w, 3);

	gone.u.set_node.removed = true;
	must_by_force(gone);
	expect(apply(cmd_address(3, "a.test", 5)), CA_NOT_FOUND, "no node 3");
	expect(apply(cmd_address(9, "a.test", 5)), CA_NOT_FOUND, "no node 9");
}

TEST(addresses_that_nobody_could_dial_are_refused)
{
	static const char *const peers[] = {"", "a.test", "a.test:0",
	    "a.test:65535", ":7700", "::1:7700", "[a.test]:7700", "[::]:7700",
	    "0.0.0.0:7700", "a b:7700", "a.test:+1", "10.0.0.256:7700"};
	static const char *const hosts[] = {
	    "", "a.test:8444", "[::1]", "*.a.test", "A.test", "0.0.0.0", "::"};
	struct ca_admin c;

	for (size_t i = 0; i < sizeof(peers) / sizeof(peers[0]); i++) {
		c = cmd_address(2, "a.test", 5);
		c.u.set_address.mesh_address = span_str(peers[i]);
		expect(apply(c), CA_BAD_FORMAT, "is not HOST:PORT");
	}
	for (size_t i = 0; i < sizeof(hosts) / sizeof(hosts[0]); i++) {
		c = cmd_address(2, "a.test", 5);
		c.u.set_address.api_addresses[0] = span_str(hosts[i]);
		expect(apply(c), CA_BAD_FORMAT, "is not a lower-case DNS name");
	}
	c = cmd_address(2, "::1", 5);
	c.u.set_address.mesh_address = span_str("[::1]:65534");
	expect(apply(c), CA_OK, "");
}

TEST(a_snapshot_carries_the_revision)
{
	struct world restored;
	struct ca_view *v;
	struct err e = {0};

	expect(apply(cmd_address(2, "a.test", 5)), CA_OK, "");
	assert_int_equal(world_restore(&restored, &w.mem, &e), E_OK);
	v = world_view(&restored);
	assert_int_equal(ca_view_node(v, 2)->moved.revision, 5);
	ca_view_unref(v);
	world_close(&restored);
}

TEST(a_move_replaces_one_host_and_keeps_the_other_names)
{
	struct ca_address a = {.mesh_address = span_str("10.0.0.1:7800"),
	    .api_addresses = {span_str("10.0.0.1"), span_str("ca.test"),
		span_str("fd00::0:2")},
	    .api_addresses_n = 3};
	struct ca_address want = {.mesh_address = span_str("[fd00:0::2]:7800"),
	    .api_addresses = {span_str("FD00::2"), span_str("CA.test")},
	    .api_addresses_n = 2};
	FREED struct buf peer = {0};

	assert_false(ca_address_same(&a, &want));
	ca_address_move(&a, a.api_addresses[0], span_str("fd00::2"), &peer);
	assert_true(span_eq_str(a.mesh_address, "[fd00::2]:7800"));
	assert_int_equal(a.api_addresses_n, 2);
	assert_true(ca_address_same(&a, &want));
	want.api_addresses[0] = span_str("ca.test"); /* the first is dialed */
	want.api_addresses[1] = span_str("fd00::2");
	assert_false(ca_address_same(&a, &want));
}
