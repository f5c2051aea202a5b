/* Certificates that an agent (ztunnel) holds for the pods on its machine, and
 * the revocation of agents and machines. */
#include "ca/internal.h"
#include "ca/model/holders.h"
#include "../one.h"

#define WEB "spiffe://td/ns/app/sa/web"
#define DB "spiffe://td/ns/app/sa/db"
#define ZTUNNEL "spiffe://td/ns/mesh/sa/ztunnel"
#define HOUR_MS 3600000ULL

static struct ca_entry *bound(struct ca_entry *en)
{
	en->format = CA_LEVEL_1_1;
	world_bind(en);
	return en;
}

static struct ca_entry *by_token(
    const char *uri, const char *pod, const char *machine)
{
	struct ca_entry *en = world_issue(&w, uri);

	en->u.issue.pod_uid = span_str(pod);
	en->u.issue.machine = span_str(machine);
	en->u.issue.not_after_s = w.now_ms / 1000 + 86400;
	return bound(en);
}

static struct ca_entry *by_agent(
    const char *uri, const char *agent, const char *machine)
{
	struct ca_entry *en = by_token(uri, "replica-1", machine);

	en->u.issue.via = CA_VIA_POD;
	en->u.issue.requester = span_str("system:serviceaccount:mesh:ztunnel");
	en->u.issue.agent_uid = span_str(agent);
	return bound(en);
}

static struct ca_entry *held(const struct ca_entry *parent, const char *agent)
{
	struct ca_entry *en = by_agent(WEB, agent, "m1");

	en->u.issue.has_parent = true;
	memcpy(en->u.issue.parent, parent->u.issue.serial, CA_SERIAL_LEN);
	return bound(en);
}

static struct ca_entry *of_west(struct ca_entry *en)
{
	en->u.issue.cluster = span_str("west");
	return bound(en);
}

static struct ca_entry *issued(struct ca_entry *en)
{
	expect(world_apply(&w, en), CA_OK, "");
	return en;
}

static bool revoked(const struct ca_entry *en)
{
	struct ca_revoked r;

	return ca_revoked_get(w.ca, en->u.issue.issuer, en->u.issue.serial, &r,
		   NULL) == E_OK;
}

static enum ca_outcome asked(const struct ca_entry *en)
{
	MUST(ca_may_issue(w.ca, 1, w.now_ms, &en->u.issue, &w.result, &err));
	return w.result.outcome;
}

TEST(a_revoked_agent_identity_gets_no_certificates_for_its_pods)
{
	start_at_level_7();
	issued(by_agent(WEB, "z1", "m1"));
	must(cmd_revoke_all(CA_REVOKE_IDENTITY, ZTUNNEL));
	expect(world_apply(&w, by_agent(WEB, "z1", "m1")), CA_BLOCKED,
	    "the requesting agent's identity");
	issued(by_token(WEB, "sidecar", "m1"));
	must(cmd_lift(CA_REVOKE_IDENTITY, ZTUNNEL));
	issued(by_agent(WEB, "z1", "m1"));
}

TEST(level_6_refuses_a_revoked_agent_before_it_signs)
{
	expect(asked(by_agent(WEB, "z1", "m1")), CA_OK, "");
	must(cmd_revoke_all(CA_REVOKE_POD, "z1"));
	expect(asked(by_agent(WEB, "z1", "m1")), CA_BLOCKED, "agent's pod");
	expect(asked(by_agent(WEB, "z2", "m2")), CA_OK, "");
	must(cmd_revoke_all(CA_REVOKE_IDENTITY, ZTUNNEL));
	expect(
	    asked(by_agent(WEB, "z2", "m2")), CA_BLOCKED, "agent's identity");
}

TEST(level_6_logs_neither_agent_nor_machine)
{
	struct ca_entry *en = by_agent(WEB, "z1", "m1");
	struct ca_issue *i = &en->u.issue;

	i->agent_name = span_str("ztunnel-1");
	holders_fit(i, CA_LEVEL_1_1);
	assert_int_equal(i->machine.len + i->agent_uid.len, 4);
	holders_fit(i, CA_LEVEL_1_0);
	assert_int_equal(
	    i->machine.len + i->agent_name.len + i->agent_uid.len, 0);
	assert_true(holders_share(i));
}

TEST(revoking_an_agent_s_pod_revokes_what_it_holds)
{
	struct ca_entry *web, *db, *renewal, *other;

	start_at_level_7();
	web = issued(by_agent(WEB, "z1", "m1"));
	db = issued(by_agent(DB, "z1", "m1"));
	renewal = issued(world_renew(&w, web));
	other = issued(by_agent(WEB, "z2", "m2"));
	must(cmd_revoke_all(CA_REVOKE_POD, "z1"));
	assert_int_equal(w.result.revoked, 3);
	assert_true(revoked(web) && revoked(db) && revoked(renewal));
	assert_false(revoked(other));
	expect(world_apply(&w, by_agent(WEB, "z1", "m1")), CA_BLOCKED,
	    "agent's pod");
}

TEST(revoking_a_machine_covers_sidecars_agents_and_renewals)
{
	struct ca_entry *ambient, *sidecar, *renewal, *other, *namesake;

	start_at_level_7();
	must(cmd_cluster(&w, "west"));
	ambient = issued(by_agent(WEB, "z1", "m1"));
	sidecar = issued(by_token(DB, "p1", "m1"));
	renewal = issued(world_renew(&w, sidecar));
	other = issued(by_token(DB, "p2", "m2"));
	namesake = issued(of_west(by_token(DB, "p3", "m1")));
	must(cmd_revoke_all(CA_REVOKE_MACHINE, "east/m1"));
	assert_int_equal(w.result.revoked, 3);
	assert_true(revoked(ambient) && revoked(sidecar) && revoked(renewal));
	assert_false(revoked(other) || revoked(namesake));

	/* New pods on it do not help. */
	expect(world_apply(&w, by_agent(WEB, "z9", "m1")), CA_BLOCKED,
	    "the machine is revoked");
	expect(world_apply(&w, by_token(DB, "p9", "m1")), CA_BLOCKED,
	    "the machine is revoked");
	issued(of_west(by_token(DB, "p3", "m1")));
	must(cmd_lift(CA_REVOKE_MACHINE, "east/m1"));
	issued(by_token(DB, "p9", "m1"));
	expect(world_do(&w, cmd_lift(CA_REVOKE_MACHINE, "east/m1")),
	    CA_NOT_FOUND, "the machine is not blocked");
}

TEST(a_machine_needs_its_cluster_and_a_kubernetes_name)
{
	static const char *const bad[] = {
	    "m1", "east/", "/m1", "east/M1", "east/a/b", "a.b/m1"};

	start_at_level_7();
	for (size_t i = 0; i < ROWS(bad); i++)
		expect(world_do(&w, cmd_revoke_all(CA_REVOKE_MACHINE, bad[i])),
		    CA_BAD_FORMAT, "kubectl get nodes");
}

TEST(revoking_a_serial_finds_renewals_of_a_pod_with_a_machine)
{
	struct ca_entry *first, *second;

	start_at_level_7();
	first = issued(by_token(WEB, "p1", "m1"));
	second = issued(world_renew(&w, first));
	must(cmd_revoke(first));
	assert_true(revoked(second));
}

TEST(the_serial_commits_to_machine_and_agent)
{
	struct ca_entry *en;

	start_at_level_7();
	en = by_agent(WEB, "z1", "m1");
	en->u.issue.machine = span_str("m2");
	expect(world_apply(&w, en), CA_BAD_SIGNATURE, "serial");
	en = by_agent(WEB, "z1", "m1");
	en->u.issue.agent_uid = span_str("z2");
	expect(world_apply(&w, en), CA_BAD_SIGNATURE, "serial");
}

TEST(another_cluster_s_node_answers_an_agent_from_level_7)
{
	struct ca_entry *kubelet;

	must(cmd_cluster(&w, "west"));
	expect(asked(of_west(by_agent(WEB, "z1", "m1"))), CA_ISSUER_NOT_ACTIVE,
	    "upgrade finalize");
	assert_int_equal(w.result.code, E_UNAVAILABLE);

	start_at_level_7();
	must(cmd_cluster(&w, "west"));
	issued(of_west(by_agent(WEB, "z1", "m1")));
	kubelet = of_west(by_agent(WEB, "", "m1"));
	expect(world_apply(&w, kubelet), CA_NOT_ALLOWED, "own cluster");
}

TEST(an_agent_renews_only_what_it_holds)
{
	struct ca_entry *web, *db, *sidecar;

	start_at_level_7();
	must(cmd_cluster(&w, "west"));
	web = issued(by_agent(WEB, "z1", "m1"));
	db = issued(by_agent(DB, "z1", "m1"));
	sidecar = issued(by_token(WEB, "z1", "m1"));
	issued(held(web, "z1"));
	expect(world_apply(&w, held(web, "z2")), CA_NOT_ALLOWED, "this agent");
	expect(
	    world_apply(&w, held(sidecar, "z1")), CA_NOT_ALLOWED, "this agent");
	expect(world_apply(&w, of_west(held(web, "z1"))), CA_NOT_ALLOWED,
	    "this agent");
	expect(world_apply(&w, held(db, "z1")), CA_NOT_ALLOWED,
	    "another identity");
	must(cmd_revoke(web));
	expect(world_apply(&w, held(web, "z1")), CA_PARENT_REVOKED, "revoked");
}

TEST(renewal_without_the_api_server_ends_at_renew_max)
{
	struct ca_entry *en;

	start_at_level_7();
	en = issued(by_agent(WEB, "z1", "m1"));
	for (int i = 0; i < 2; i++) {
		w.now_ms += 12 * HOUR_MS;
		en = issued(held(en, "z1"));
	}
	w.now_ms += 12 * HOUR_MS;
	expect(world_apply(&w, held(en, "z1")), CA_NOT_ALLOWED,
	    "without the cluster's API server");
}

TEST(the_newest_certificate_of_an_agent_is_found)
{
	struct ca_record rec;
	uint64_t newest;

	start_at_level_7();
	issued(by_agent(WEB, "z1", "m1"));
	issued(by_agent(WEB, "z1", "m1"));
	newest = w.index;
	issued(by_agent(DB, "z1", "m1"));
	issued(by_agent(WEB, "z2", "m2"));
	issued(by_token(WEB, "z1", "m1"));
	MUST(ca_record_held(w.ca, span_str("z1"), span_str(WEB), &rec, &err));
	assert_int_equal(rec.index, newest);
	assert_int_equal(
	    ca_record_held(w.ca, span_str("z2"), span_str(DB), &rec, &err),
	    E_NOTFOUND);
}

TEST(an_agent_that_is_its_own_pod_has_one_index_row)
{
	struct ca_entry *en;
	struct world copy;

	start_at_level_7();
	en = by_agent(ZTUNNEL, "replica-1", "m1");
	issued(en);
	assert_false(holders_share(&en->u.issue));
	assert_int_equal(mem_count(&w.mem, CA_T_POD), 2);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
	MUST(world_restore(&copy, &w.mem, &err));
	assert_int_equal(mem_count(&copy.mem, CA_T_POD), 2);
	world_close(&copy);
}
