/* The steps of a root rotation, and trust bundles, in apply. */
#include "../scene.h"

#define BUNDLE (&c.u.set_trust_bundle)
#define ANNOUNCE(change, want, why)                                            \
	COMMAND(cmd_announce(), (change, sign_bundle(&c, "root")), want, why)
#define DROP(want, why)                                                        \
	COMMAND(cmd_bundle(&w, "td", NULL), sign_bundle(&c, "next"), want, why)

void before_each(void)
{
	world_started(&w);
	scene_start();
}

static void take_over(void)
{
	ORDER(cmd_announce());
	pass_s(DAY_S);
	ORDER(cmd_take_over());
}

static struct span spoiled(struct span signed_bytes)
{
	uint8_t *p = world_get(&w, signed_bytes.len);

	memcpy(p, signed_bytes.p, signed_bytes.len);
	p[signed_bytes.len - 1] ^= 1;
	return span_of(p, signed_bytes.len);
}

TEST(the_next_root_is_one_new_root_with_its_crl_and_a_cross_certificate)
{
	ANNOUNCE(BUNDLE->certs[BUNDLE->certs_n++] = fake_root(&w, "more"),
	    CA_BAD_FORMAT, "must be one certificate");
	ANNOUNCE(BUNDLE->crls_n = 0, CA_BAD_FORMAT, "must be one certificate");
	ANNOUNCE(BUNDLE->cross = SPAN_EMPTY, CA_BAD_FORMAT,
	    "must be one certificate");
	ANNOUNCE(BUNDLE->cross = S("junk"), CA_BAD_FORMAT,
	    "the cross-certificate: not a CA");
	ANNOUNCE(BUNDLE->certs[0] = spoiled(BUNDLE->certs[0]), CA_BAD_FORMAT,
	    "not signed");
	ANNOUNCE(BUNDLE->crls[0] = root_crl_of("root"), CA_BAD_FORMAT,
	    "bad signature");
	ANNOUNCE((BUNDLE->certs[0] = fake_root(&w, "root"),
		     BUNDLE->crls[0] = root_crl_of("root")),
	    CA_CONFLICT, "used before");
}

TEST(only_an_announced_root_takes_over_and_with_its_own_crl)
{
	ORDER(cmd_bundle(&w, "td", "next"));
	COMMAND(cmd_take_over(), 0, CA_CONFLICT, "no next root");
	COMMAND(cmd_announce(), 0, CA_CONFLICT, "a migration from another CA");
	ORDER(cmd_bundle(&w, "td", NULL));
	ORDER(cmd_announce());
	COMMAND(cmd_bundle(&w, "td", "old"), 0, CA_CONFLICT,
	    "a next root is already registered");
	ANNOUNCE(BUNDLE->certs_n = 0, CA_OK, "");
	COMMAND(cmd_take_over(), 0, CA_CONFLICT, "no next root");
	ORDER(cmd_announce());
	pass_s(DAY_S);
	COMMAND(cmd_take_over(), c.u.set_root.crl = root_crl_of("root"),
	    CA_BAD_FORMAT, "bad signature");
}

TEST(a_rotation_without_a_corporate_chain_writes_no_row_for_one)
{
	struct span row;

	take_over();
	assert_int_equal(
	    state_get(w.ca, CA_T_META, S(META_UPSTREAM), &row, &err),
	    E_NOTFOUND);
}

static struct ca_admin cmd_previous(void)
{
	struct ca_admin set = cmd_bundle(&w, "td", "root");

	set.u.set_trust_bundle.of = CA_BUNDLE_LAST;
	set.u.set_trust_bundle.cross = fake_root(&w, "cross");
	return set;
}

#define PREVIOUS(change, want, why)                                            \
	COMMAND(cmd_previous(), (change, sign_bundle(&c, "next")), want, why)

TEST(only_the_crl_of_the_previous_root_may_change_and_that_is_no_step)
{
	uint64_t step_ms;

	COMMAND(cmd_previous(), sign_bundle(&c, "root"), CA_CONFLICT,
	    "a root rotation is in progress");
	take_over();
	step_ms = w.now_ms;
	pass_s(10);
	PREVIOUS(BUNDLE->certs[BUNDLE->certs_n++] = fake_root(&w, "more"),
	    CA_CONFLICT, "only the CRL");
	PREVIOUS(BUNDLE->certs[0] = fake_root(&w, "other"), CA_CONFLICT,
	    "only the CRL");
	PREVIOUS(BUNDLE->cross = SPAN_EMPTY, CA_CONFLICT, "only the CRL");
	PREVIOUS(BUNDLE->crls[BUNDLE->crls_n++] = S("newer"), CA_OK, "");
	assert_int_equal(view()->bundles[0].changed_ms, step_ms);
}

TEST(an_issuer_is_certified_again_only_as_it_is)
{
	add_node(2);
	ORDER(cmd_retire(&w, 2));
	add_shared_issuer(SHARED);
	take_over();
	COMMAND(
	    cmd_certify_again(2, 2), 0, CA_CONFLICT, "only an active issuer");
	issuer_says(1, 0, now_s(), 0);
	COMMAND(cmd_certify_again(1, 1), 0, CA_CONFLICT, "validity period");
	issuer_says(1, 0, 0, now_s() + DAY_S);
	COMMAND(cmd_certify_again(1, 1), 0, CA_CONFLICT, "validity period");
	ORDER(cmd_certify_again(SHARED, CA_NODE_SHARED));
	assert_int_equal(issuer(SHARED)->added_ms, T0 + 200000);
}

TEST(an_issuer_is_certified_again_only_while_the_previous_root_is_trusted)
{
	take_over();
	COMMAND(cmd_bundle(&w, "td", NULL),
	    (c.force = true, sign_bundle(&c, "next")), CA_OK, "");
	COMMAND(cmd_certify_again(1, 1), 0, CA_CONFLICT, "already registered");
}

TEST(the_previous_root_stays_while_a_valid_active_issuer_depends_on_it)
{
	issuer_says(3, 0, 0, now_s() + DAY_S);
	add_node(2);
	add_node(3);
	ORDER(cmd_retire(&w, 2));
	take_over();
	ORDER(cmd_certify_again(4, 1));
	pass_s(DAY_S);
	DROP(CA_CONFLICT, "certified only by the previous root");
	ORDER(cmd_certify_again(1, 1));
	pass_s(DAY_S);
	DROP(CA_OK, "");
}

static struct ca_admin cmd_istiod(const char *root, const char *key)
{
	struct ca_admin set = cmd_delegate(&w, "east", key);
	FREED struct buf tbs = {0};

	set.u.delegate.cert = fake_issuer(&w, root, key);
	assert_true(fake_crypto().crl_tbs(NULL, &tbs, set.u.delegate.cert, 1,
	    T0 / 1000 - DAY_S, T0 / 1000 + 365 * DAY_S, NULL, 0, &err));
	set.u.delegate.crl_signature = fake_sign(&w, key, buf_span(&tbs));
	return set;
}

static void allow_delegation(void)
{
	COMMAND(cmd_policy(), c.u.set_policy.delegated_ttl_s = 365 * DAY_S,
	    CA_OK, "");
}

TEST(a_revoked_delegation_does_not_succeed_one_of_the_previous_root)
{
	uint8_t *crl;
	struct span cert = fake_issuer(&w, "next", "issuer8");

	allow_delegation();
	ORDER(cmd_istiod("root", "issuer7"));
	take_over();
	ORDER(cmd_certify_again(1, 1));
	ORDER(cmd_istiod("next", "issuer8"));
	crl = world_get(&w, 9 + cert.len + SHA256_LEN);
	crl[0] = 'C';
	put_u64be(crl + 1, 2);
	memcpy(crl + 9, cert.p, cert.len);
	memcpy(crl + 9 + cert.len,
	    fake_sign(&w, "next", span_of(crl, 9 + cert.len)).p, SHA256_LEN);
	ORDER(
	    cmd_revoke_issuer(&w, 8, span_of(crl, 9 + cert.len + SHA256_LEN)));
	pass_s(DAY_S);
	DROP(CA_CONFLICT, "quorate issuer delegate");
}

TEST(a_delegation_restarts_only_the_wait_for_the_previous_root)
{
	allow_delegation();
	ORDER(cmd_announce());
	pass_s(DAY_S);
	ORDER(cmd_istiod("root", "issuer7"));
	ORDER(cmd_take_over());
	PREVIOUS((BUNDLE->certs_n = 0, c.force = true), CA_OK, "");
	pass_s(10);
	ORDER(cmd_istiod("next", "issuer8"));
	assert_true(view()->bundles[0].changed_ms < w.now_ms);
}

TEST(the_previous_root_stays_for_long_lived_certificates_under_it)
{
	add_shared_issuer(SHARED);
	take_over();
	ORDER(cmd_certify_again(1, 1));
	ORDER(cmd_certify_again(SHARED, CA_NODE_SHARED));
	pass_s(DAY_S);
	DROP(CA_CONFLICT, "long-lived certificates");
	pass_s(365 * DAY_S);
	DROP(CA_OK, "");
}

TEST(a_shared_issuer_of_the_new_root_does_not_hold_the_previous_one)
{
	take_over();
	ORDER(cmd_certify_again(1, 1));
	pass_s(10);
	ORDER(cmd_certify_again(SHARED, CA_NODE_SHARED));
	pass_s(DAY_S);
	DROP(CA_OK, "");
}

TEST(a_bundles_trust_domain_is_a_spiffe_trust_domain_name)
{
	static const char *const bad[] = {"..", "a/b", "a:b", "a{b", "a`b"};

	for (size_t k = 0; k < ROWS(bad); k++)
		COMMAND(cmd_bundle(&w, bad[k], "other"), 0, CA_BAD_FORMAT,
		    "a bundle's trust domain");
	COMMAND(cmd_bundle(&w, "x", "other"),
	    BUNDLE->trust_domain = world_text(&w, "%0256d", 0), CA_BAD_FORMAT,
	    "a bundle's trust domain");
	ORDER(cmd_bundle(&w, "a-b_c.9", "other"));
}

TEST(another_trust_domains_bundle_has_only_roots)
{
	COMMAND(cmd_bundle(&w, "far", "other"), BUNDLE->crls_n = 1,
	    CA_BAD_FORMAT, "only the bundle of this trust domain");
	COMMAND(cmd_bundle(&w, "far", "other"),
	    BUNDLE->cross = BUNDLE->certs[0], CA_BAD_FORMAT,
	    "only the bundle of this trust domain");
	COMMAND(cmd_bundle(&w, "far", "other"), BUNDLE->of = CA_BUNDLE_NEXT,
	    CA_BAD_FORMAT, "only the bundle of this trust domain");
}

TEST(the_roots_crl_lists_a_revoked_issuer_until_that_expires)
{
	add_node(2);
	must_by_force(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 2)));
	must_by_force(cmd_revoke_issuer(&w, 2, fake_root_crl(&w, 2, 2)));
	COMMAND(cmd_root_crl(fake_root_crl(&w, 2, 2)), 0, CA_CONFLICT,
	    "higher number");
	COMMAND(cmd_root_crl(fake_root_crl(&w, 3, 1)), 0, CA_CONFLICT,
	    "must still list");
	pass_s(366 * DAY_S);
	ORDER(cmd_root_crl(fake_root_crl(&w, 3, 0)));
}

TEST(each_change_of_a_foreign_bundle_has_its_own_time)
{
	ORDER(cmd_bundle(&w, "other", "first"));
	pass_s(60);
	ORDER(cmd_bundle(&w, "other", "second"));
	assert_int_equal(
	    ca_view_bundle(view(), S("other"))->changed_ms, w.now_ms);
}

/* Signatures of earlier releases are over these bytes. */
TEST(the_root_key_signs_no_corporate_chain_in_a_bundle_that_has_none)
{
	static const char want[] = "quorate trust bundle v2\0"
				   "\0\2td"
				   "\0\0\0\0\0\0\0\1"
				   "\0\0\0\0\0\0";
	FREED struct buf input = {0};

	assert_true(ca_bundle_input(&input,
	    &(struct ca_bundle){.trust_domain = S("td"), .sequence = 1}));
	assert_true(span_eq(buf_span(&input), span_of(want, sizeof(want))));
}

static bool refuse_root(
    void *ctx, struct span cert, struct ca_cert_facts *out, struct err *why)
{
	return fake_crypto().root(ctx, cert, out, why) &&
	       (!span_eq(cert, fake_root(&w, "next")) ||
		   err_set(why, E_INVAL, "it is no root") == E_OK);
}

TEST(the_next_root_is_checked_again_when_it_takes_over)
{
	ORDER(cmd_announce());
	pass_s(DAY_S);
	w.ca->crypto.root = refuse_root;
	COMMAND(cmd_take_over(), 0, CA_BAD_FORMAT, "it is no root");
}
