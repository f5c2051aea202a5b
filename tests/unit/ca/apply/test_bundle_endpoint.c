/* The bundle endpoint's certificate, and the bundle's sequence. */
#include "../scene.h"

#define PATH "/quorate/bundle-endpoint"

void before_each(void)
{
	world_started(&w);
}

static struct ca_entry *svid(void)
{
	struct ca_entry *made = world_issue(&w, "spiffe://td" PATH);

	made->u.issue.profile = CA_PROFILE_NODE;
	made->u.issue.via = CA_VIA_NODE;
	made->u.issue.spki = fake_key(&w, "api1");
	return made;
}

TEST(only_a_nodes_key_gets_the_endpoints_id_and_no_other_name_with_it)
{
	scene_start_offline(2, CA_LEVEL_1_2);
	ENTRY(svid(), (void)i, CA_OK, "");
	ENTRY(svid(), i->spki = fake_key(&w, "x"), CA_NOT_ALLOWED, "no node");
	ENTRY(svid(), i->via = CA_VIA_TOKEN, CA_NOT_ALLOWED, "no node");
	ENTRY(svid(), i->common_name = S("east"), CA_NOT_ALLOWED, "no node");
	ENTRY(svid(), i->uri = S(WEB), CA_NOT_ALLOWED, "no node");
	ENTRY(svid(), i->uri = S("spiffe://x" PATH), CA_NOT_ALLOWED, "no node");
	ENTRY(svid(), i->profile = CA_PROFILE_WORKLOAD, CA_NOT_ALLOWED,
	    "not a workload");
}

TEST(a_removal_raises_the_sequence_to_the_logs_time)
{
	scene_start_offline(2, CA_LEVEL_1_2);
	COMMAND(cmd_node(&w, 2), c.u.set_node.removed = true, CA_OK, "");
	assert_int_equal(view()->upstream.sequence, ca_time_ms(w.ca));
}

TEST(level_7_has_neither)
{
	scene_start_offline(2, CA_LEVEL_1_1);
	ENTRY(svid(), (void)i, CA_NOT_ALLOWED, "no node");
	COMMAND(cmd_node(&w, 2), c.u.set_node.removed = true, CA_OK, "");
	assert_int_equal(view()->upstream.sequence, 0);
}

TEST(the_endpoints_id_needs_its_scheme)
{
	scene_start_offline(2, CA_LEVEL_1_2);
	ENTRY(svid(), i->uri = S("td" PATH), CA_NOT_ALLOWED, "no node");
}

TEST(a_removal_does_not_lower_a_sequence_that_is_ahead_of_the_logs_time)
{
	scene_start_offline(3, CA_LEVEL_1_2);
	ORDER(cmd_remove_node(2));
	ORDER(cmd_upstream(corporate_chain("top", CA_ANCHOR_OWN), "root"));
	ORDER(cmd_remove_node(3));
	assert_int_equal(view()->upstream.sequence, ca_time_ms(w.ca) + 1);
}
