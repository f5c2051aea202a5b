/* Issuers whose key an istiod has. */
#include "one.h"

#define KEY "issuer2" /* which no node has */

static uint8_t key_id[CA_KEY_ID_LEN];

static void allow(uint64_t ttl_s)
{
	struct ca_admin c = cmd_policy();

	c.u.set_policy.delegated_ttl_s = ttl_s;
	must(c);
}

static void delegate(void)
{
	allow(CA_ISSUER_LIFE_S);
	must(cmd_delegate(&w, "east", KEY));
	fake_key_id(key_id, fake_key(&w, KEY));
}

TEST(policy_has_to_allow_it)
{
	struct ca_admin c = cmd_delegate(&w, "east", KEY);

	expect(world_do(&w, c), CA_NOT_ALLOWED, "--delegated-ttl");
	allow(CA_ISSUER_LIFE_S - 86400);
	expect(world_do(&w, c), CA_NOT_ALLOWED, "delegated CA to 31449600 s");
	allow(CA_ISSUER_LIFE_S);
	must(c);
	expect(world_do(&w, c), CA_CONFLICT, "already registered");
}

TEST(for_a_day_or_a_year)
{
	static const uint64_t never[] = {1, 86399, CA_ISSUER_LIFE_S + 1};
	struct ca_admin c = cmd_policy();

	for (size_t i = 0; i < ROWS(never); i++) {
		c.u.set_policy.delegated_ttl_s = never[i];
		expect(world_do(&w, c), CA_BAD_FORMAT, "one day to one year");
	}
	allow(86400);
	allow(0);
}

TEST(it_is_of_a_cluster_and_signed_by_the_root)
{
	struct ca_admin c = cmd_delegate(&w, "west", KEY);

	allow(CA_ISSUER_LIFE_S);
	expect(world_do(&w, c), CA_NOT_FOUND, "no such cluster");
	c = cmd_delegate(&w, "east", KEY);
	c.u.delegate.cert = fake_issuer(&w, "mallory", KEY);
	expect(world_do(&w, c), CA_BAD_SIGNATURE, "not signed by the root");
	expect(world_do(&w, cmd_delegate(&w, "east", "issuer1")), CA_CONFLICT,
	    "already registered");
}

/* Envoy refuses every chain with a CA whose CRL it lacks, and nobody here can
 * sign one later. */
TEST(it_has_a_crl_from_the_first_moment_to_its_last)
{
	struct ca_admin c = cmd_delegate(&w, "east", KEY);
	const struct ca_crl *crl;
	struct ca_view *v;
	struct span tbs;

	allow(CA_ISSUER_LIFE_S);
	c.u.delegate.crl_signature = fake_sign(&w, KEY, span_str("more"));
	expect(
	    world_do(&w, c), CA_BAD_SIGNATURE, "CRL signature does not verify");
	assert_int_equal(mem_count(&w.mem, CA_T_ISSUER), 1);
	assert_int_equal(mem_count(&w.mem, CA_T_CRL_BYTES), 0);
	delegate();
	v = world_view(&w);
	crl = ca_view_crl(v, key_id);
	assert_non_null(crl);
	assert_int_equal(crl->number, 1);
	assert_int_equal(crl->this_s, ca_view_issuer(v, key_id)->not_before_s);
	assert_int_equal(crl->next_s, ca_view_issuer(v, key_id)->not_after_s);
	assert_int_equal(crl->entries, 0);
	assert_int_equal(crl->signed_index, w.index);
	MUST(ca_crl_tbs(w.ca, key_id, 1, &tbs, &err));
	ca_view_unref(v);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

TEST(nobody_makes_another_crl_of_it)
{
	struct ca_entry *en;
	struct ca_view *v;

	delegate();
	en = world_freeze(&w, 1);
	memcpy(en->u.freeze_crl.issuer, key_id, sizeof(key_id));
	en->u.freeze_crl.number = 2;
	w.now_ms += CA_CRL_EVERY_MS;
	expect(world_apply(&w, en), CA_NOT_ALLOWED, "CRL is not renewed");
	/* Nor is one due while a revocation goes on. */
	v = world_view(&w);
	assert_false(
	    ca_crl_goes_on(ca_view_issuer(v, key_id), w.now_ms / 1000));
	ca_view_unref(v);
}

/* Whoever has the key is no node: what it signed gets into no log. */
TEST(it_has_no_right_of_a_node)
{
	struct ca_entry *en;

	delegate();
	for (uint64_t proposer = 0; proposer < 2; proposer++) {
		en = world_issue(&w, "spiffe://td/ns/app/sa/web");
		memcpy(en->u.issue.issuer, key_id, sizeof(key_id));
		en->proposer = proposer;
		expect(world_apply(&w, en), CA_NOT_ALLOWED,
		    "may not use this issuer");
	}
}

TEST(it_is_revoked_and_not_retired)
{
	struct ca_admin c = {.kind = CA_ADMIN_RETIRE_ISSUER};
	struct ca_view *v;

	delegate();
	memcpy(c.u.retire_issuer, key_id, sizeof(key_id));
	expect(world_do(&w, c), CA_NOT_ALLOWED, "revoke it");
	must(cmd_revoke_issuer(&w, 2, fake_root_crl(&w, 2, 2)));
	v = world_view(&w);
	assert_int_equal(ca_view_issuer(v, key_id)->state, CA_ISSUER_REVOKED);
	ca_view_unref(v);
}

TEST(a_replay_knows_it_by_the_name_of_its_cluster)
{
	struct ca_trust_entry t = {0};
	const struct ca_view *seen;
	const struct ca_issuer *is;
	struct ca_replay *r;

	delegate();
	MUST(ca_replay_open(&r, fake_crypto(), &err));
	while (ca_trust_next(w.ca, t.index, &t, &err) == E_OK)
		MUST(ca_replay_take(r, &t, &err));
	MUST(ca_replay_view(r, &seen, &err));
	is = ca_view_issuer(seen, key_id);
	assert_non_null(is);
	assert_true(ca_is_delegated(is));
	assert_true(span_eq_str(is->name, "east.istiod"));
	ca_replay_close(r);
}

static bool followed(void)
{
	struct ca_view *v = world_view(&w);
	bool is = ca_issuer_followed(v, ca_view_issuer(v, key_id), 0);

	ca_view_unref(v);
	return is;
}

TEST(the_next_one_takes_its_place)
{
	delegate();
	assert_false(followed());
	w.now_ms++;
	must(cmd_delegate(&w, "east", "issuer3"));
	assert_true(followed());
}
