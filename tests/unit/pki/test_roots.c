/* One root gives way to the next: what apply takes of it, with real keys. */
#include "help.h"

#include "pki/issuer_keys.h"

#include "ca/state/mem.h"
#include "domain.h"

#define DAY_MS (24 * 3600 * 1000ULL)

static struct domain d;
static struct mem mem;
static struct ca *ca;
static uint64_t now_ms;
static char why[200];
static uint32_t format; /* of the last entry */

/* The next root. */
static EVP_PKEY *key;
static struct buf cert, crl;

static enum ca_outcome apply(const struct buf *raw)
{
	static struct ca_entry entry;
	struct wire_memory *m = NULL;
	struct ca_result r = {0};

	MUST(wire_entry_decode(buf_span(raw), &entry, &m, &err));
	MUST(ca_apply(ca, ca_applied(ca) + 1, &entry, buf_span(raw), &r, &err));
	format = entry.format;
	wire_free(m);
	memcpy(why, r.why, sizeof(why));
	return r.outcome;
}

static struct ca_view *view(void)
{
	static struct ca_view *v;

	ca_view_unref(v);
	MUST(ca_view_load(ca, &v, &err));
	return v;
}

static enum ca_outcome order(const struct ca_admin *c)
{
	struct ca_view *v = view();
	struct domain_envelope env = {.commands = c,
	    .n = 1,
	    .time_ms = now_ms,
	    .proposer = 1,
	    .expires_ms = now_ms + 60000,
	    .chain = span_of(v->chain, SHA256_LEN),
	    .operators = 1};
	FREED struct buf raw = {0};

	put_u64be(env.nonce, v->applied);
	domain_admin(&d, &raw, &env);
	return apply(&raw);
}

static void make_crl(EVP_PKEY *by, struct span root, struct buf *out)
{
	FREED struct buf tbs = {0}, sig = {0};

	MUST(pki_crl_tbs(&tbs, root, 1, DOMAIN_T0 / 1000,
	    DOMAIN_T0 / 1000 + 10 * 86400, NULL, 0, &err));
	MUST(pki_issuer_sign(&sig, by, buf_span(&tbs), &err));
	MUST(pki_crl_der(out, buf_span(&tbs), buf_span(&sig), &err));
}

void before_each(void)
{
	FREED struct buf genesis = {0};

	domain_make(&d);
	mem_init(&mem);
	now_ms = DOMAIN_T0;
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	domain_genesis(&d, &genesis, SIGN_WELL);
	assert_int_equal(apply(&genesis), CA_OK);
	buf_init(&cert);
	buf_init(&crl);
	MUST(pki_key_new(CA_KEY_P256, &key, &err));
	MUST(pki_root_make(
	    &cert, key, span_str(DOMAIN), DOMAIN_T0 / 1000, &err));
	make_crl(key, buf_span(&cert), &crl);
}

void after_each(void)
{
	EVP_PKEY_free(key);
	buf_free(&cert);
	buf_free(&crl);
	ca_close(ca);
	mem_free(&mem);
	domain_free(&d);
}

/* ---- The steps ---- */

static enum ca_outcome set_bundle(struct ca_bundle b, EVP_PKEY *by, bool force)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_TRUST_BUNDLE, .force = force};
	const struct ca_bundle *had = ca_view_bundle(view(), span_str(DOMAIN));
	FREED struct buf input = {0}, sig = {0};

	b.trust_domain = span_str(DOMAIN);
	b.sequence = had == NULL ? 1 : had->sequence + 1;
	assert_true(ca_bundle_input(&input, &b));
	MUST(pki_issuer_sign(&sig, by, buf_span(&input), &err));
	b.root_sig = buf_span(&sig);
	c.u.set_trust_bundle = b;
	return order(&c);
}

static enum ca_outcome announce(void)
{
	FREED struct buf cross = {0};

	MUST(pki_cross_make(
	    &cross, d.key[KEY_ROOT], buf_span(&d.root), buf_span(&cert), &err));
	return set_bundle((struct ca_bundle){.certs = {buf_span(&cert)},
			      .certs_n = 1,
			      .crls = {buf_span(&crl)},
			      .crls_n = 1,
			      .cross = buf_span(&cross),
			      .of = CA_BUNDLE_NEXT},
	    d.key[KEY_ROOT], false);
}

/* by: who signs as the next one. */
static enum ca_outcome take_over(EVP_PKEY *by, bool force)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_ROOT, .force = force};
	FREED struct buf input = {0}, sig = {0};

	assert_true(ca_root_input(&input, view(), buf_span(&cert)));
	MUST(pki_issuer_sign(&sig, by, buf_span(&input), &err));
	c.u.set_root = (struct ca_next_root){buf_span(&crl), buf_span(&sig)};
	return order(&c);
}

static enum ca_outcome certify(uint64_t node)
{
	struct ca_admin c = {.kind = CA_ADMIN_ADD_ISSUER};
	FREED struct buf again = {0};

	MUST(issuer_cert_again(&again,
	    &(struct issuer_plan){
		.root_key = key, .root_cert = buf_span(&cert)},
	    buf_span(&d.issuer[0]), &err));
	c.u.add_issuer.cert = buf_span(&again);
	c.u.add_issuer.node = node;
	return order(&c);
}

static enum ca_outcome withdraw(EVP_PKEY *by, bool force)
{
	return set_bundle((struct ca_bundle){0}, by, force);
}

static bool had(struct span root)
{
	uint8_t sum[SHA256_LEN];

	sha256_of(sum, root);
	return ca_view_had_root(view(), sum);
}

TEST(the_root_gives_way_step_by_step)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_NODE};
	const struct ca_bundle *own;

	assert_int_equal(announce(), CA_OK);
	assert_false(had(buf_span(&cert)));
	now_ms += DAY_MS;
	assert_int_equal(take_over(key, false), CA_OK);
	assert_true(span_eq(view()->root_cert, buf_span(&cert)));
	assert_true(had(buf_span(&cert)) && had(buf_span(&d.root)));
	own = ca_view_bundle(view(), span_str(DOMAIN));
	assert_int_equal(own->of, CA_BUNDLE_LAST);
	assert_true(span_eq(own->certs[0], buf_span(&d.root)));
	now_ms += DAY_MS;
	assert_int_equal(withdraw(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "certified only by the previous root"));
	domain_node(&d, &c.u.set_node, 2);
	assert_int_equal(order(&c), CA_OK);
	assert_int_equal(certify(2), CA_CONFLICT); /* it is node 1's */
	assert_int_equal(certify(1), CA_OK);
	assert_int_equal(certify(1), CA_CONFLICT);
	assert_int_equal(withdraw(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "have not renewed"));
	now_ms += DAY_MS;
	assert_int_equal(withdraw(d.key[KEY_ROOT], false), CA_BAD_SIGNATURE);
	assert_int_equal(withdraw(key, false), CA_OK);
	assert_int_equal(ca_view_bundle(view(), span_str(DOMAIN))->certs_n, 0);
}

static enum ca_outcome delegate(EVP_PKEY *root_key, struct span root)
{
	struct ca_admin c = {.kind = CA_ADMIN_DELEGATE};
	EVP_PKEY *own;
	FREED struct buf spki = {0}, der = {0}, sig = {0};
	enum ca_outcome said;

	MUST(pki_key_new(CA_KEY_P256, &own, &err));
	MUST(pki_key_spki(&spki, own, &err));
	MUST(issuer_cert_make(&der,
	    &(struct issuer_plan){.root_key = root_key,
		.root_cert = root,
		.trust_domain = span_str(DOMAIN),
		.cluster = span_str("east.istiod"),
		.delegated_dns = span_str("istio-system.svc")},
	    buf_span(&spki), now_ms / 1000, 90 * 86400, &err));
	MUST(pki_crl_for_life(&sig, own, buf_span(&der), &err));
	c.u.delegate.cert = buf_span(&der);
	c.u.delegate.cluster = span_str("east");
	c.u.delegate.crl_signature = buf_span(&sig);
	said = order(&c);
	EVP_PKEY_free(own);
	return said;
}

/* Its old one is trusted until the last step, and need not be revoked. */
TEST(an_istiod_gets_a_ca_below_the_next_root)
{
	assert_int_equal(delegate(d.key[KEY_ROOT], buf_span(&d.root)), CA_OK);
	assert_int_equal(announce(), CA_OK);
	now_ms += DAY_MS;
	assert_int_equal(take_over(key, false), CA_OK);
	assert_int_equal(certify(1), CA_OK);
	now_ms += DAY_MS;
	assert_int_equal(withdraw(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "quorate issuer delegate first"));
	assert_int_equal(delegate(key, buf_span(&cert)), CA_OK);
	assert_int_equal(withdraw(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "have not renewed"));
	now_ms += DAY_MS;
	assert_int_equal(withdraw(key, false), CA_OK);
}

TEST(no_step_comes_before_workloads_have_renewed)
{
	assert_int_equal(take_over(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "no next root is registered"));
	assert_int_equal(announce(), CA_OK);
	now_ms += DAY_MS - 1;
	assert_int_equal(take_over(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "have not renewed"));
	/* Unless the old key leaked, say. */
	assert_int_equal(take_over(key, true), CA_OK);
	assert_int_equal(withdraw(key, true), CA_OK);
}

/* Whoever lowers it to be done sooner still has leaves of before. */
TEST(a_shorter_life_shortens_no_wait)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY};

	assert_int_equal(announce(), CA_OK);
	c.u.set_policy = view()->policy;
	c.u.set_policy.ttl_max_s = c.u.set_policy.ttl_default_s = 3600;
	assert_int_equal(order(&c), CA_OK);
	now_ms += DAY_MS - 1;
	assert_int_equal(take_over(key, false), CA_CONFLICT);
	now_ms += 1;
	assert_int_equal(take_over(key, false), CA_OK);
}

/* Node 1 signs its next CRL, and so states that its record is complete. */
static void state_complete(void)
{
	struct ca_freeze_crl f;
	struct ca_sign_crl s = {0};
	FREED struct buf freeze = {0}, sign = {0}, sig = {0};
	struct span tbs;

	MUST(pki_key_id(buf_span(&d.spki[KEY_ISSUER]), s.issuer, &err));
	domain_freeze(&d, &f, 0, ca_view_crl(view(), s.issuer), &now_ms);
	MUST(wire_freeze_encode(&freeze, now_ms, 1, &f, &err));
	assert_int_equal(apply(&freeze), CA_OK);
	MUST(ca_crl_tbs(ca, s.issuer, f.number, &tbs, &err));
	s.number = f.number;
	sha256_of(s.tbs_sha256, tbs);
	domain_sign(&d, &sig, KEY_ISSUER, tbs, SIGN_WELL);
	s.signature = buf_span(&sig);
	MUST(wire_sign_crl_encode(&sign, now_ms, 1, &s, &err));
	assert_int_equal(apply(&sign), CA_OK);
}

static void start_with_an_offline_window(void)
{
	struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY};
	FREED struct buf genesis = {0};

	ca_close(ca);
	mem_free(&mem);
	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	d.level = (struct ca_level){CA_LEVEL_1_1, span_str("1.1.0")};
	domain_genesis(&d, &genesis, SIGN_WELL);
	assert_int_equal(apply(&genesis), CA_OK);
	c.u.set_policy = view()->policy;
	c.u.set_policy.offline_window_s = 3 * 86400;
	assert_int_equal(order(&c), CA_OK);
	state_complete();
}

TEST(no_step_comes_while_a_node_may_give_out_the_earlier_roots_offline)
{
	static struct ca_issue i;
	FREED struct buf late = {0}, sig = {0};

	start_with_an_offline_window();
	now_ms += 5000;
	assert_int_equal(announce(), CA_OK);
	now_ms += 2 * DAY_MS;
	assert_int_equal(take_over(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "node 1 has signed no CRL since"));

	domain_issue(&d, &i, 0, now_ms, 1);
	i.offline_ms = now_ms;
	domain_leaf(&d, &i, 0, SIGN_WELL, &sig);
	MUST(wire_issue_encode(&late, now_ms, 1, &i, &err));
	assert_int_equal(apply(&late), CA_OK);
	state_complete();
	assert_int_equal(take_over(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "have not renewed"));
	now_ms += DAY_MS + 60000;
	assert_int_equal(take_over(key, false), CA_OK);
}

/* The root has named it already: its key may be lost by now. */
TEST(the_next_root_itself_takes_over)
{
	assert_int_equal(announce(), CA_OK);
	assert_int_equal(ca_view_cross(view()).len, 0); /* not yet */
	now_ms += DAY_MS;
	assert_int_equal(take_over(d.key[KEY_ROOT], false), CA_BAD_SIGNATURE);
	assert_int_equal(
	    take_over(d.key[KEY_OPERATOR], false), CA_BAD_SIGNATURE);
	assert_true(span_eq(view()->root_cert, buf_span(&d.root)));
	assert_int_equal(take_over(key, false), CA_OK);
	assert_true(ca_view_cross(view()).len > 0);
}

TEST(only_the_root_names_the_next_one)
{
	struct ca_bundle b = {.certs = {buf_span(&cert)},
	    .certs_n = 1,
	    .crls = {buf_span(&crl)},
	    .crls_n = 1,
	    .cross = buf_span(&cert),
	    .of = CA_BUNDLE_NEXT};

	assert_int_equal(set_bundle(b, key, false), CA_BAD_SIGNATURE);
	b.of = CA_BUNDLE_LAST;
	assert_int_equal(set_bundle(b, d.key[KEY_ROOT], false), CA_CONFLICT);
}

TEST(an_announcement_can_be_taken_back)
{
	const struct ca_bundle other = {
	    .certs = {buf_span(&cert)}, .certs_n = 1};

	assert_int_equal(announce(), CA_OK);
	/* It may lie there for years, and a mesh wants to move here. */
	assert_int_equal(
	    set_bundle(other, d.key[KEY_ROOT], false), CA_CONFLICT);
	assert_non_null(strstr(why, "quorate root withdraw first"));
	assert_int_equal(withdraw(d.key[KEY_ROOT], false), CA_OK);
	now_ms += DAY_MS;
	assert_int_equal(take_over(key, false), CA_CONFLICT);
}

/* A revoked issuer's certificate holds by itself below any root that is
 * trusted: the next one lists it as well. */
TEST(who_was_revoked_stays_so)
{
	struct ca_admin c = {.kind = CA_ADMIN_REVOKE_ISSUER, .force = true};
	FREED struct buf listed = {0};

	domain_root_crl(&d, &listed, 2, 1);
	MUST(pki_key_id(
	    buf_span(&d.spki[KEY_ISSUER]), c.u.revoke_issuer.issuer, &err));
	c.u.revoke_issuer.root_crl = buf_span(&listed);
	assert_int_equal(order(&c), CA_OK);
	assert_int_equal(announce(), CA_OK);
	now_ms += DAY_MS;
	assert_int_equal(take_over(key, false), CA_CONFLICT);
	assert_non_null(strstr(why, "must still list"));
	assert_int_equal(certify(1), CA_BAD_SIGNATURE);
}

/* ---- Other key types ---- */

static const uint32_t other_kinds[] = {CA_KEY_P384, CA_KEY_RSA2048};

static void root_of_kind(
    uint32_t kind, EVP_PKEY **to, struct buf *der, struct buf *its_crl)
{
	EVP_PKEY_free(*to);
	buf_clear(der);
	buf_clear(its_crl);
	MUST(pki_key_new(kind, to, &err));
	MUST(pki_root_make(der, *to, span_str(DOMAIN), DOMAIN_T0 / 1000, &err));
	make_crl(*to, buf_span(der), its_crl);
}

/* A new state, whose Genesis has a root of that kind. */
static enum ca_outcome begin_with(
    uint32_t kind, uint32_t level, enum domain_sign way)
{
	FREED struct buf genesis = {0};

	ca_close(ca);
	mem_free(&mem);
	mem_init(&mem);
	MUST(ca_open(&ca, mem_db(&mem), pki_ca_crypto(), &err));
	root_of_kind(kind, &d.key[KEY_ROOT], &d.root, &d.root_crl);
	buf_clear(&d.issuer[0]);
	MUST(pki_issuer_make(&d.issuer[0], d.key[KEY_ROOT], buf_span(&d.root),
	    buf_span(&d.spki[KEY_ISSUER]), span_str(DOMAIN), span_str("c"),
	    DOMAIN_T0 / 1000, 365 * 86400, 0, &err));
	d.level = level == CA_LEVEL_1_0
		      ? (struct ca_level){0}
		      : (struct ca_level){level, span_str("1.1.0")};
	domain_genesis(&d, &genesis, way);
	return apply(&genesis);
}

/* 1.0 cannot decode a long signature, and takes a P-384 root for a bad one. */
TEST(at_level_6_a_root_of_another_type_has_the_outcome_of_1_0)
{
	root_of_kind(CA_KEY_P384, &key, &cert, &crl);
	assert_int_equal(announce(), CA_BAD_FORMAT);
	assert_non_null(strstr(why, "needs feature level 7"));
	assert_int_equal(
	    begin_with(CA_KEY_P384, CA_LEVEL_1_0, SIGN_WELL), CA_BAD_SIGNATURE);
	assert_non_null(strstr(why, "needs feature level 7"));
	assert_int_equal(
	    begin_with(CA_KEY_RSA2048, CA_LEVEL_1_0, SIGN_WELL), CA_BAD_FORMAT);
	assert_int_equal(format, CA_LEVEL_1_1);
}

TEST(a_genesis_of_another_type_needs_that_keys_signature)
{
	for (size_t i = 0; i < ROWS(other_kinds); i++) {
		assert_int_equal(
		    begin_with(other_kinds[i], CA_LEVEL_1_1, SIGN_FLIPPED),
		    CA_BAD_FORMAT); /* as any refused Genesis of level 7 */
		assert_non_null(strstr(why, "not signed with the root key"));
	}
}

TEST(at_level_7_a_root_of_one_type_gives_way_to_one_of_another)
{
	for (size_t i = 0; i < ROWS(other_kinds); i++) {
		assert_int_equal(
		    begin_with(other_kinds[i], CA_LEVEL_1_1, SIGN_WELL), CA_OK);
		root_of_kind(other_kinds[1 - i], &key, &cert, &crl);
		assert_int_equal(announce(), CA_OK);
		assert_int_equal(
		    take_over(d.key[KEY_ROOT], true), CA_BAD_SIGNATURE);
		assert_int_equal(take_over(key, true), CA_OK);
		assert_int_equal(certify(1), CA_OK);
		assert_int_equal(
		    withdraw(d.key[KEY_ROOT], true), CA_BAD_SIGNATURE);
		assert_int_equal(withdraw(key, true), CA_OK);
	}
}

/* ---- What issuers carry ---- */

TEST(the_policy_keeps_what_issuers_carry_from_level_7_on)
{
	struct ca_admin c = {
	    .kind = CA_ADMIN_SET_POLICY, .u.set_policy = domain_policy()};
	struct ca_issuer_exts *x = &c.u.set_policy.issuer_exts;
	struct issuer_plan plan;

	*x = (struct ca_issuer_exts){.aia_url = span_str("http://ca"),
	    .policies = {span_str("2.999.1")},
	    .policies_n = 1};
	assert_int_equal(order(&c), CA_BAD_FORMAT);
	assert_int_equal(format, CA_LEVEL_1_1);
	assert_int_equal(
	    begin_with(CA_KEY_P256, CA_LEVEL_1_1, SIGN_WELL), CA_OK);
	assert_int_equal(order(&c), CA_OK);
	plan = issuer_plan_of(view(), span_str("east"), now_ms / 1000);
	assert_true(span_eq_str(plan.exts.aia_url, "http://ca"));
	assert_int_equal(plan.exts.crl_url.len, 0);
	assert_int_equal(plan.exts.policies_n, 1);
	assert_true(span_eq_str(plan.exts.policies[0], "2.999.1"));
	x->policies[0] = span_str("any");
	assert_int_equal(order(&c), CA_BAD_FORMAT);
	assert_non_null(strstr(why, "\"any\" is not an OID"));
	*x = (struct ca_issuer_exts){0};
	assert_int_equal(order(&c), CA_OK);
	assert_false(ca_issuer_exts_any(&view()->policy.issuer_exts));
}
