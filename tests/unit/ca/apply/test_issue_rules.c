/* What a request may carry, and what a trial of another policy says of it. */
#include "../scene.h"
#include "ca/tlog/tlog.h"

void before_each(void)
{
	world_started(&w);
	scene_start();
}

TEST(a_workloads_request_names_no_protocol_and_only_a_pods_names_an_agent)
{
	ENTRY(world_issue(&w, WEB), i->usages = CA_USAGE_SERVER, CA_BAD_FORMAT,
	    "only a request through an enrollment protocol");
	ENTRY(world_issue(&w, WEB), i->agent_uid = S("agent"), CA_BAD_FORMAT,
	    "only a request for a pod");
}

TEST(only_a_node_of_its_cluster_speaks_for_a_pod)
{
	i = &world_issue(&w, WEB)->u.issue;
	i->via = CA_VIA_POD;
	i->issuer[0] ^= 1;
	w.result = (struct ca_result){0};
	ca_names_check(view(), 1, i, &w.result);
	EXPECT(w.result.outcome, CA_OK, "");
	ca_names_check(view(), 9, i, &w.result);
	EXPECT(w.result.outcome, CA_NOT_ALLOWED, "pod's own cluster");
}

TEST(a_nodes_certificate_is_listed_by_its_common_name)
{
	struct ca_record record;

	ENTRY(world_issue(&w, ""),
	    (i->profile = CA_PROFILE_NODE, i->via = CA_VIA_NODE,
		i->spki = fake_key(&w, "api1"), i->common_name = S("east"),
		i->dns[i->dns_n++] = S("node1.example")),
	    CA_OK, "");
	MUST(ca_record_next(w.ca, S("east"), 0, &record, &err));
	assert_int_equal(record.index, w.index);
}

TEST(a_block_on_an_identity_stops_it_only_as_a_protocols_client)
{
	ORDER(cmd_revoke_all(CA_REVOKE_IDENTITY, DB));
	ENTRY(world_issue(&w, WEB), i->requester = S(DB), CA_OK, "");
}

static struct ca_verdict tried(const struct ca_entry *leaf)
{
	struct ca_verdict verdict = {0};
	struct record_row row;

	MUST(record_row_by_serial(
	    w.ca, span_of(leaf->u.issue.serial, CA_SERIAL_LEN), &row, &err));
	MUST(issue_again(w.ca, leaf, &row, &verdict, &err));
	w.result = verdict.result;
	return verdict;
}

TEST(a_trial_judges_a_logged_certificate_by_the_rules_of_now)
{
	struct ca_entry *first = APPLIED(world_issue(&w, WEB)), *renewal, *door;

	pass_s(600);
	renewal = APPLIED(world_renew(&w, first));
	ORDER(cmd_door());
	door = APPLIED(door_leaf());
	COMMAND(cmd_policy(),
	    (c.u.set_policy.renew_max_s = 60, c.u.set_policy.ttl_max_s = 900,
		c.u.set_policy.ttl_default_s = 900),
	    CA_OK, "");
	assert_int_equal(tried(first).life_s, 900);
	EXPECT(tried(renewal).result.outcome, CA_NOT_ALLOWED, "renewal");
	COMMAND(cmd_door(), c.u.set_profile.status.crl = S("http://ca.example"),
	    CA_OK, "");
	EXPECT(tried(door).result.outcome, CA_OK, "");
	COMMAND(cmd_door(), c.u.set_profile.removed = true, CA_OK, "");
	EXPECT(tried(door).result.outcome, CA_NOT_ALLOWED, "no such profile");
}

/* ---- Retention ---- */

static void issue_many(int n)
{
	for (int k = 0; k < n; k++)
		APPLY(world_issue(&w, WEB));
}

static size_t records(void)
{
	return mem_count(&w.mem, CA_T_RECORD);
}

TEST(clearing_away_goes_on_after_a_restart_and_ends_with_the_pruned_records)
{
	size_t before;
	uint64_t pruned;

	w.quick = true;
	COMMAND(
	    cmd_policy(), c.u.set_policy.retention_s = 30 * DAY_S, CA_OK, "");
	issue_many(200);
	pass_s(31 * DAY_S);
	pruned = ca_pruned(w.ca);
	for (int round = 0; round < 4; round++) {
		before = records();
		issue_many(48);
		world_reopen(&w);
	}
	assert_int_equal(records(), before + 48);
	assert_true(records() < 100 + 4 * 48);
	COMMAND(
	    cmd_policy(), c.u.set_policy.retention_s = 90 * DAY_S, CA_OK, "");
	pass_s(1);
	assert_int_equal(ca_pruned(w.ca), pruned);
}

/* So many certificates, and an operator's command after them, are pruned. */
static void prune(int n)
{
	struct span row;

	w.quick = true;
	COMMAND(
	    cmd_policy(), c.u.set_policy.retention_s = 30 * DAY_S, CA_OK, "");
	pass_s(1);
	assert_int_equal(
	    state_get(w.ca, CA_T_META, S(META_PRUNED), &row, &err), E_NOTFOUND);
	issue_many(n);
	ORDER(cmd_token(&w, "s"));
	pass_s(31 * DAY_S);
}

TEST(fewer_pruned_records_than_fill_a_row_are_not_cleared_away)
{
	size_t before;

	prune(5);
	before = records();
	issue_many(100);
	assert_int_equal(records(), before + 100);
}

TEST(every_sixteenth_entry_clears_records_away_and_passes_a_read_error_on)
{
	size_t cleared = 0;

	prune(60);
	for (int k = 0; k < 64; k++) {
		const size_t before = records();
		struct ca_entry *entry = world_issue(&w, WEB);

		if (w.ca->meta.tree_size % 16 == 15)
			apply_with_read_errors(entry);
		else
			APPLY(entry);
		assert_true(
		    records() > before || w.ca->meta.tree_size % 16 == 0);
		cleared += before + 1 - records();
	}
	assert_true(cleared >= 50);
}

static void until_a_run_is_cleared(void)
{
	size_t before;

	do {
		before = records();
		issue_many(1);
	} while (records() > before);
}

TEST(clearing_away_passes_over_what_is_cleared_and_stops_at_damage)
{
	struct ca_record next;
	uint8_t key[8];
	uint64_t run;

	prune(120);
	until_a_run_is_cleared();
	run = w.ca->cleared;
	w.ca->cleared = run - 1;
	MUST(prune_some(w.ca, &err));
	assert_int_equal(w.ca->cleared, run);
	MUST(ca_row_next(w.ca, run, &next.index, &next.raw, &err));
	put_raw(CA_T_RECORD, number_key(key, next.index), S("\1"));
	assert_int_equal(prune_some(w.ca, &err), E_CORRUPT);
}
