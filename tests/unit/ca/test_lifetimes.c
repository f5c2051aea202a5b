/* The policy's exceptions: VMs renew by certificate for longer than pods, and
 * istiod's serving certificate outlives other certificates. */
#include "ca/internal.h"
#include "one.h"

#define VM "spiffe://td/ns/vms/sa/billing"
#define ISTIOD "spiffe://td/ns/istio-system/sa/istiod"
#define NAME "istiod.istio-system.svc"
#define DAY_S 86400ULL

static struct ca_entry *for_s(struct ca_entry *en, uint64_t life_s)
{
	en->u.issue.not_after_s = w.now_ms / 1000 + life_s;
	world_bind(en);
	return en;
}

static struct ca_entry *issued(struct ca_entry *en)
{
	expect(world_apply(&w, en), CA_OK, "");
	return en;
}

static struct ca_admin policy(uint64_t vm_renew_max_s, uint64_t istiod_ttl_s)
{
	struct ca_admin c = cmd_policy();

	c.u.set_policy.vm_renew_max_s = vm_renew_max_s;
	c.u.set_policy.istiod_ttl_s = istiod_ttl_s;
	return c;
}

static void allow_vms(const char *ns)
{
	struct ca_admin c = cmd_cluster(&w, "east");
	struct ca_cluster *east = &c.u.set_cluster;

	east->vm_namespaces[east->vm_namespaces_n++] = span_str(ns);
	must(c);
}

/* Every 12 hours; returns how often that worked, up to max. */
static int renewals(struct ca_entry **en, int max)
{
	for (int n = 0; n < max; n++) {
		struct ca_entry *next;

		w.now_ms += DAY_S * 500;
		next = for_s(world_renew(&w, *en), DAY_S);
		if (world_apply(&w, next) != CA_OK)
			return n;
		*en = next;
	}
	return max;
}

TEST(a_vm_renews_by_certificate_for_as_long_as_operators_allow)
{
	struct ca_entry *en;

	start_at_level_7();
	allow_vms("vms");
	en = issued(for_s(world_issue(&w, VM), DAY_S));
	assert_int_equal(renewals(&en, 100), 2);
	assert_non_null(strstr(w.result.why, "--vm-renew-max"));

	must(policy(10 * DAY_S, 0));
	en = issued(for_s(world_issue(&w, VM), DAY_S));
	assert_int_equal(renewals(&en, 100), 20);
}

TEST(pods_and_other_namespaces_keep_the_limit_of_a_day)
{
	struct ca_entry *en;

	start_at_level_7();
	allow_vms("vms");
	must(policy(10 * DAY_S, 0));
	en = world_issue(&w, VM);
	en->u.issue.pod_uid = span_str("a-pod");
	issued(for_s(en, DAY_S));
	assert_int_equal(renewals(&en, 100), 2);
	assert_null(strstr(w.result.why, "--vm-renew-max"));

	en = issued(for_s(world_issue(&w, VM), DAY_S));
	assert_int_equal(renewals(&en, 4), 4);
	allow_vms("others");
	assert_int_equal(renewals(&en, 1), 0);
	assert_non_null(strstr(w.result.why, "limited to 86400 s"));
}

TEST(revoking_a_vm_s_first_certificate_ends_its_renewals)
{
	struct ca_entry *first, *en;

	start_at_level_7();
	allow_vms("vms");
	must(policy(365 * DAY_S, 0));
	en = first = issued(for_s(world_issue(&w, VM), DAY_S));
	assert_int_equal(renewals(&en, 20), 20);
	must(cmd_revoke(first));
	assert_int_equal(renewals(&en, 1), 0);
	assert_int_equal(w.result.outcome, CA_PARENT_REVOKED);
}

TEST(both_settings_have_limits)
{
	start_at_level_7();
	must(policy(3650 * DAY_S, 6 * DAY_S));
	expect(world_do(&w, policy(3650 * DAY_S + 1, 0)), CA_BAD_FORMAT,
	    "vm_renew_max");
	expect(world_do(&w, policy(0, 6 * DAY_S + 1)), CA_BAD_FORMAT,
	    "istiod_ttl");
	expect(world_do(&w, policy(0, 59)), CA_BAD_FORMAT, "istiod_ttl");
}

TEST(a_policy_without_them_has_the_row_of_1_0)
{
	struct ca_policy p = policy(0, 0).u.set_policy, back;
	FREED struct buf plain = {0}, more = {0};

	row_write(&plain, row_policy, &p);
	assert_int_equal(plain.len, 98);
	p.istiod_ttl_s = 60;
	row_write(&more, row_policy, &p);
	MUST(row_read(buf_span(&more), row_policy, &back, &err));
	assert_int_equal(back.istiod_ttl_s, 60);
	MUST(row_read(buf_span(&plain), row_policy, &back, &err));
	assert_int_equal(back.istiod_ttl_s, 0);
	assert_int_equal(
	    row_read(span_of(more.p, more.len - 1), row_policy, &back, &err),
	    E_CORRUPT);
}

TEST(the_recovery_cluster_ends_the_row_only_if_it_is_set)
{
	struct ca_policy p = policy(0, 0).u.set_policy, back;
	FREED struct buf plain = {0}, named = {0};

	row_write(&plain, row_policy, &p);
	p.recovery_cluster = span_str("east");
	row_write(&named, row_policy, &p);
	MUST(row_read(buf_span(&named), row_policy, &back, &err));
	assert_true(span_eq_str(back.recovery_cluster, "east"));
	MUST(row_read(buf_span(&plain), row_policy, &back, &err));
	assert_int_equal(back.recovery_cluster.len, 0);
}

static struct ca_entry *serving(const char *uri, uint64_t life_s)
{
	struct ca_entry *en = world_issue(&w, uri);

	en->u.issue.via = CA_VIA_POD;
	MUST(ca_ask_names(&en->u.issue, span_str(NAME), &err));
	return for_s(en, life_s);
}

static void start_with_istiod(void)
{
	struct ca_admin east;

	start_at_level_7();
	east = cmd_cluster(&w, "east");
	east.u.set_cluster.namespaces[0] = span_str("*");
	east.u.set_cluster.namespaces[1] = span_str("istio-system");
	east.u.set_cluster.namespaces_n = 2;
	must(east);
	must(cmd_profile("istiod", "istio-system/istiod", NAME));
	must(cmd_profile("other", "app/web", NAME));
	must(policy(0, 6 * DAY_S));
}

TEST(only_istiod_s_serving_certificate_gets_the_longer_lifetime)
{
	struct ca_entry *en;

	start_with_istiod();
	issued(serving(ISTIOD, 6 * DAY_S));
	expect(world_apply(&w, serving(ISTIOD, 6 * DAY_S + 2)), CA_NOT_ALLOWED,
	    "exceed 518400 s");
	expect(world_apply(&w, serving("spiffe://td/ns/app/sa/web", 2 * DAY_S)),
	    CA_NOT_ALLOWED, "exceed 86400 s");
	en = serving(ISTIOD, 0);
	en->u.issue.pod_uid = span_str("a-pod");
	expect(world_apply(&w, for_s(en, 2 * DAY_S)), CA_NOT_ALLOWED,
	    "exceed 86400 s");
	must(policy(0, 0));
	expect(world_apply(&w, serving(ISTIOD, 2 * DAY_S)), CA_NOT_ALLOWED,
	    "exceed 86400 s");
}

static void five_days_after_istiod_s_certificate(void)
{
	start_with_istiod();
	issued(serving(ISTIOD, 6 * DAY_S));
	must(policy(0, 0));
	w.now_ms += 5 * DAY_S * 1000;
	issued(world_issue(&w, VM));
}

TEST(revocations_find_an_old_serving_certificate)
{
	struct ca_admin many = {.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many.since_ms = 1}};

	five_days_after_istiod_s_certificate();
	must(cmd_revoke_all(CA_REVOKE_IDENTITY, ISTIOD));
	assert_int_equal(w.result.revoked, 1);

	five_days_after_istiod_s_certificate();
	must(many);
	assert_int_equal(w.result.revoked, 2);
}

TEST(a_short_certificate_is_not_due_for_renewal_when_it_is_issued)
{
	for (uint64_t life_s = 60; life_s < 400; life_s++) {
		uint64_t back_s = ca_backdate_s(life_s);

		/* Halfway from notBefore is a quarter of its lifetime away. */
		assert_true((life_s - back_s) * 2 >= life_s);
		assert_true(back_s >= 30);
	}
	assert_int_equal(ca_backdate_s(240), CA_BACKDATE_S);
}
