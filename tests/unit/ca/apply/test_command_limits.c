/* The limits of operators' commands on clusters, nodes, issuers, operators and
 * the policy. */
#include "../scene.h"
#include "ca/apply/address.h"
#include "ca/apply/upgrade.h"
#include "ca/model/note_key.h"

#define CLUSTER (&c.u.set_cluster)
#define NODE (&c.u.set_node)
#define POLICY (&c.u.set_policy)
#define ADDRESS (&c.u.set_address)

void before_each(void)
{
	world_started(&w);
	scene_start();
}

static struct span oversized_key(void)
{
	return span_of(world_get(&w, CA_SPKI_MAX + 1), CA_SPKI_MAX + 1);
}

TEST(a_cluster_has_usable_keys_and_namespaces)
{
	COMMAND(cmd_cluster(&w, "west"),
	    CLUSTER->keys[0].spki = oversized_key(), CA_BAD_FORMAT,
	    "no public key");
	COMMAND(cmd_cluster(&w, "west"),
	    CLUSTER->keys[0].alg = world_text(&w, "%0300d", 0), CA_BAD_FORMAT,
	    "is not supported");
	COMMAND(cmd_cluster(&w, "west"),
	    CLUSTER->keys[0].alg = span_of("HS256 and more", 5), CA_BAD_FORMAT,
	    "\"HS256\" is not supported");
	COMMAND(cmd_cluster(&w, "west"),
	    CLUSTER->vm_namespaces[CLUSTER->vm_namespaces_n++] = S("*"),
	    CA_BAD_FORMAT, "VM namespace 1");
}

TEST(a_cluster_can_be_removed_whatever_the_command_says_of_its_keys)
{
	ORDER(cmd_cluster(&w, "west"));
	COMMAND(cmd_cluster(&w, "east"),
	    (CLUSTER->name = S("west"), CLUSTER->removed = true), CA_OK, "");
}

TEST(a_node_has_an_id_addresses_a_port_and_a_key)
{
	COMMAND(cmd_node(&w, 2), NODE->id = 0, CA_BAD_FORMAT, "nonzero");
	COMMAND(cmd_node(&w, 2), NODE->api_addresses[1] = SPAN_EMPTY,
	    CA_BAD_FORMAT, "API address");
	COMMAND(cmd_node(&w, 2), NODE->api_port = 0, CA_BAD_FORMAT, "API port");
	COMMAND(
	    cmd_node(&w, 2), NODE->api_port = 65536, CA_BAD_FORMAT, "API port");
	COMMAND(cmd_node(&w, 2), NODE->api_spki = oversized_key(),
	    CA_BAD_FORMAT, "API key");
}

static struct ca_admin cmd_address(void)
{
	return (struct ca_admin){.kind = CA_ADMIN_SET_ADDRESS,
	    .u.set_address = {.node = 2,
		.revision = ++w.now_ms,
		.mesh_address = S("192.0.2.2:7700"),
		.api_addresses = {S("192.0.2.2")},
		.api_addresses_n = 1,
		.api_port = 8444}};
}

TEST(a_change_of_address_is_well_formed_or_keeps_what_the_node_had)
{
	COMMAND(cmd_node(&w, 2),
	    (NODE->mesh_address = S("Old_Name:7700"),
		NODE->api_addresses[0] = S("Old_Name")),
	    CA_OK, "");
	COMMAND(cmd_address(), ADDRESS->api_addresses_n = 0, CA_BAD_FORMAT,
	    "at least one API address");
	COMMAND(
	    cmd_address(), ADDRESS->api_port = 0, CA_BAD_FORMAT, "API port");
	COMMAND(cmd_address(), ADDRESS->api_port = 65536, CA_BAD_FORMAT,
	    "API port");
	REFUSED(ca_address_check(view(), ADDRESS, w.now_ms, &err), E_INVAL,
	    "API port");
	ADDRESS->api_port = 8444;
	MUST(ca_address_check(view(), ADDRESS, w.now_ms, &err));
	COMMAND(cmd_address(),
	    (ADDRESS->mesh_address = S("Old_Name:7700"),
		ADDRESS->api_addresses[0] = S("Old_Name")),
	    CA_OK, "");
}

TEST(an_operators_name_is_a_label_that_no_other_current_one_has)
{
	COMMAND(cmd_operator(&w, "Bob"), 0, CA_BAD_FORMAT, "operator name");
	ORDER(cmd_operator(&w, "bob"));
	COMMAND(cmd_operator(&w, "bob"),
	    (c.u.set_operator.removed = true,
		c.u.set_operator.name = S("alice")),
	    CA_OK, "");
	COMMAND(cmd_operator(&w, "bob"), c.u.set_operator.removed = true,
	    CA_NOT_FOUND, "no such operator");
	COMMAND(cmd_operator(&w, "alice"),
	    c.u.set_operator.roles |= CA_ROLE_AUDITOR, CA_OK, "");
}

static void add_log_witness(uint8_t key)
{
	struct note_key k = {
	    .name = "witness.example", .kind = NOTE_COSIGNER, .key = {key}};
	FREED struct buf text = {0};

	assert_true(note_key_write(&text, &k));
	POLICY->witnesses[POLICY->witnesses_n++] = world_text(
	    &w, "%.*s@https://witness.example", (int)text.len, text.p);
}

TEST(a_policy_has_up_to_eight_different_log_witnesses)
{
	COMMAND(cmd_policy(), POLICY->witnesses[POLICY->witnesses_n++] = S("x"),
	    CA_BAD_FORMAT, "log witness 1:");
	COMMAND(cmd_policy(), (add_log_witness(1), add_log_witness(1)),
	    CA_BAD_FORMAT, "have the same key");
	c = cmd_policy();
	for (uint8_t k = 0; k < CA_WITNESSES_MAX; k++)
		add_log_witness(k);
	EXPECT(world_do(&w, c), CA_OK, "");
	add_log_witness(CA_WITNESSES_MAX);
	EXPECT(world_do(&w, c), CA_BAD_FORMAT, "at most 8");
}

TEST(a_policy_stays_within_its_bounds)
{
	COMMAND(cmd_policy(), POLICY->ttl_max_s = 59, CA_BAD_FORMAT,
	    "ttl_max must be from 60 s");
	COMMAND(cmd_policy(), POLICY->node_signatures = 2, CA_BAD_FORMAT,
	    "must not exceed admin_signatures");
	COMMAND(cmd_policy(), POLICY->revoke_signatures = 2, CA_BAD_FORMAT,
	    "must not exceed admin_signatures");
}

TEST(lowering_the_lifetime_twice_remembers_the_longest_certificates)
{
	COMMAND(cmd_policy(), POLICY->ttl_max_s = 2 * HOUR_S, CA_OK, "");
	COMMAND(cmd_policy(), POLICY->ttl_max_s = HOUR_S, CA_OK, "");
	assert_int_equal(view()->policy.longer_until_ms, T0 + DAY_S * 1000);
}

TEST(an_unknown_command_is_refused)
{
	COMMAND(cmd_policy(), c.kind = (enum ca_admin_kind)200, CA_BAD_FORMAT,
	    "unknown kind");
}

TEST(genesis_cannot_begin_above_the_highest_level)
{
	world_close(&w);
	world_open(&w);
	ENTRY(world_genesis(&w), en->u.genesis.level.level = 256, CA_BAD_FORMAT,
	    "at most 255");
}

/* ---- Issuers ---- */

static void revoke_issuer(uint64_t n)
{
	must_by_force(
	    cmd_revoke_issuer(&w, n, fake_root_crl(&w, n, (unsigned)n)));
}

TEST(a_removed_node_gets_no_issuer_and_no_vote)
{
	add_node(2);
	APPLY(world_member(&w, 2, CA_MEMBER_LEARNER));
	revoke_issuer(2);
	ORDER(cmd_remove_node(2));
	assert_int_equal(issuer(2)->state, CA_ISSUER_REVOKED);
	COMMAND(cmd_issuer_of(3, 2), 0, CA_NOT_FOUND, "no node 2");
	ENTRY(world_member(&w, 2, CA_MEMBER_VOTER), 0, CA_NOT_ALLOWED,
	    "no operator has authorized");
	ENTRY(world_member(&w, 1, CA_MEMBER_VOTER), 0, CA_REPEATED, "");
}

TEST(another_key_type_retires_only_the_nodes_future_issuers_of_other_types)
{
	const struct {
		uint64_t n, node;
		uint32_t kind;
		enum ca_issuer_state then;
	} future[] = {
	    {3, 1, CA_KEY_RSA2048, CA_ISSUER_REVOKED},
	    {4, 1, CA_KEY_RSA2048, CA_ISSUER_RETIRED},
	    {5, 2, CA_KEY_RSA2048, CA_ISSUER_ACTIVE},
	    {6, 1, CA_KEY_P256, CA_ISSUER_ACTIVE},
	    {7, 1, CA_KEY_P256, CA_ISSUER_ACTIVE},
	};

	add_node(2);
	for (size_t k = 0; k < ROWS(future); k++) {
		issuer_says(future[k].n, future[k].kind, now_s() + DAY_S, 0);
		ORDER(cmd_issuer_of(future[k].n, future[k].node));
		if (future[k].then == CA_ISSUER_REVOKED)
			revoke_issuer(future[k].n);
	}
	for (size_t k = 0; k < ROWS(future); k++)
		assert_int_equal(issuer(future[k].n)->state, future[k].then);
	assert_int_equal(issuer(1)->state, CA_ISSUER_ACTIVE);
}

TEST(the_last_issuer_that_works_with_istio_stays)
{
	issuer_says(2, CA_KEY_ED25519, 0, 0);
	add_node(2);
	COMMAND(cmd_retire(&w, 1), 0, CA_CONFLICT, "works with Istio");
	ENTRY(world_issue(&w, WEB),
	    (issuer_id(&w, 2, i->issuer), en->proposer = 2),
	    CA_ISSUER_NOT_ACTIVE, "does not work with Istio");
}

static void without_keys(bool by_node)
{
	CLUSTER->keys_n = 0;
	CLUSTER->keys_by_node = by_node;
}

TEST(the_last_signing_keys_stay_unless_their_node_brings_them_back)
{
	COMMAND(cmd_cluster(&w, "east"), without_keys(false), CA_CONFLICT,
	    "no service-account signing keys");
	COMMAND(cmd_cluster(&w, "west"), without_keys(true), CA_OK, "");
	COMMAND(cmd_cluster(&w, "east"), CLUSTER->removed = true, CA_CONFLICT,
	    "no service-account signing keys");
	COMMAND(cmd_cluster(&w, "a"), without_keys(true), CA_OK, "");
	COMMAND(cmd_cluster(&w, "east"), without_keys(true), CA_OK, "");
}

static struct ca_admin cmd_former(uint64_t n)
{
	return (struct ca_admin){.kind = CA_ADMIN_FORMER_ISSUER,
	    .u.former_issuer = {.cert = cmd_issuer(&w, n).u.add_issuer.cert,
		.cluster = S("east")}};
}

TEST(a_former_issuer_is_new_has_a_p256_key_and_needs_no_crl)
{
	issuer_says(2, CA_KEY_P256, 0, 0);
	issuer_says(3, CA_KEY_RSA2048, 0, 0);
	COMMAND(cmd_former(2), c.u.former_issuer.cluster = S("a.b"),
	    CA_BAD_FORMAT, "cluster name");
	COMMAND(cmd_former(3), 0, CA_BAD_FORMAT, "P-256");
	ORDER(cmd_former(2));
	COMMAND(cmd_former(2), 0, CA_CONFLICT, "already registered");
	assert_true(ca_is_former(issuer(2)));
	add_node(4);
	assert_false(ca_is_former(issuer(4)));
}

TEST(a_policys_recovery_cluster_is_a_clusters_name)
{
	struct ca_policy p;

	fill_policy(&p);
	p.recovery_cluster = S("east");
	MUST(ca_policy_check(&p, 1, &err));
	p.recovery_cluster = S("east/1");
	REFUSED(
	    ca_policy_check(&p, 1, &err), E_INVAL, "recovery_cluster must be");
}
