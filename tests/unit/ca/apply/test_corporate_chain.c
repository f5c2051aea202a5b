/* A corporate chain in apply: who may install it, which CRLs it needs, and when
 * the anchor may change. */
#include "../scene.h"
#include "ca/apply/upgrade.h"

#define TO (&c.u.set_upstream.to)
#define BUNDLE (&c.u.set_trust_bundle)

static struct ca_admin under(const char *top, enum ca_anchor anchor)
{
	return cmd_upstream(corporate_chain(top, anchor), "root");
}

static struct ca_admin own(void)
{
	return under("top", CA_ANCHOR_OWN);
}

static struct ca_admin anchored(void)
{
	return under("top", CA_ANCHOR_CORPORATE);
}

static struct ca_entry *fetched(const char *ca, uint64_t this_s, bool revokes)
{
	struct ca_entry *entry = world_entry(&w, CA_UPSTREAM_CRL);

	entry->u.upstream_crl = corporate_crl(ca, this_s, revokes);
	return entry;
}

void before_each(void)
{
	world_started(&w);
	scene_start();
}

TEST(a_chain_has_two_to_five_certificates_that_link_up_and_are_valid)
{
	COMMAND(own(), TO->certs_n = 1, CA_BAD_FORMAT, "from 1 to 4 CAs");
	COMMAND(own(), TO->certs_n = CA_UPSTREAM_MAX + 1, CA_BAD_FORMAT,
	    "from 1 to 4 CAs");
	COMMAND(under("broken", CA_ANCHOR_OWN), 0, CA_BAD_FORMAT,
	    "does not link up");
	corporate_end_s = now_s() - 1;
	COMMAND(own(), 0, CA_EXPIRED, "has expired");
}

TEST(the_root_key_signs_the_chain_its_urls_and_its_anchor)
{
	COMMAND(cmd_upstream(corporate_chain("top", CA_ANCHOR_OWN), "alice"), 0,
	    CA_BAD_SIGNATURE, "root key did not sign");
	COMMAND(own(), TO->urls[1] = S("http://crl.example"), CA_BAD_SIGNATURE,
	    "root key did not sign");
	COMMAND(own(), (TO->anchor = CA_ANCHOR_CORPORATE, c.force = true),
	    CA_BAD_SIGNATURE, "root key did not sign");
}

TEST(each_new_ca_brings_a_crl_that_does_not_revoke_the_chain)
{
	COMMAND(own(), TO->crls[1] = SPAN_EMPTY, CA_BAD_FORMAT,
	    "certificate 2 of the chain is missing");
	COMMAND(own(), TO->crls[0] = TO->crls[1], CA_BAD_FORMAT,
	    "CRL for certificate 1");
	COMMAND(own(), TO->crls[1] = corporate_crl("top", now_s(), true),
	    CA_NOT_ALLOWED, "certificate 2 of the chain is revoked");
	ORDER(own());
	COMMAND(own(), TO->crls[0] = TO->crls[1] = SPAN_EMPTY, CA_OK, "");
	assert_int_equal(view()->links[1].facts.this_s, now_s());
	COMMAND(under("other", CA_ANCHOR_OWN), TO->crls[1] = SPAN_EMPTY,
	    CA_BAD_FORMAT, "is missing");
}

TEST(the_newest_crl_of_each_ca_in_use_is_kept)
{
	const uint64_t first_s = now_s();

	ORDER(own());
	pass_s(10);
	COMMAND(own(), TO->crls[0] = corporate_crl("mid", first_s - 1, false),
	    CA_OK, "");
	assert_int_equal(view()->links[0].facts.this_s, first_s);
	assert_int_equal(view()->links[1].facts.this_s, now_s());
	COMMAND(under("other", CA_ANCHOR_OWN), c.force = true, CA_OK, "");
	assert_int_equal(view()->upstream_crls_n, 2);
	apply_with_read_errors(
	    world_admin(&w, (c = under("other", CA_ANCHOR_OWN), &c)));
}

TEST(a_node_replaces_a_crl_only_with_a_newer_one_that_is_in_force)
{
	ORDER(own());
	pass_s(10);
	ENTRY(fetched("mid", now_s() - 20, false), 0, CA_CONFLICT, "not newer");
	ENTRY(fetched("other", now_s(), false), 0, CA_NOT_FOUND, "not issued");
	APPLY(fetched("mid", now_s(), false));
	pass_s(40 * DAY_S);
	ENTRY(fetched("mid", now_s() - 31 * DAY_S, false), 0, CA_EXPIRED,
	    "expired");
}

TEST(the_corporate_root_becomes_the_anchor_once_workloads_have_its_chain)
{
	COMMAND(anchored(), 0, CA_CONFLICT, "do not trust this chain's");
	ORDER(own());
	pass_s(DAY_S - 10);
	ORDER(own());
	COMMAND(anchored(), 0, CA_CONFLICT, "try again in 10 s");
	pass_s(10);
	ORDER(anchored());
	assert_int_equal(view()->upstream.changed_ms, w.now_ms);
	ORDER(anchored());
	ORDER(own());
}

TEST(another_corporate_root_needs_the_own_anchor_before_and_after)
{
	COMMAND(anchored(), c.force = true, CA_OK, "");
	pass_s(DAY_S);
	COMMAND(under("other", CA_ANCHOR_OWN), 0, CA_CONFLICT, "do not trust");
	ORDER(own());
	COMMAND(under("other", CA_ANCHOR_OWN), 0, CA_CONFLICT, "not renewed");
	pass_s(DAY_S);
	COMMAND(under("other", CA_ANCHOR_CORPORATE), 0, CA_CONFLICT,
	    "do not trust");
	ORDER(under("other", CA_ANCHOR_OWN));
	assert_int_equal(view()->upstream.changed_ms, w.now_ms);
}

static void with_cross_certificate(void)
{
	BUNDLE->cross = fake_root(&w, "cross");
	sign_bundle(&c, "root");
}

TEST(no_first_chain_is_installed_during_a_migration_or_a_rotation)
{
	COMMAND(
	    cmd_bundle(&w, "td", "old"), with_cross_certificate(), CA_OK, "");
	COMMAND(own(), 0, CA_CONFLICT, "a migration from another CA");
	ORDER(cmd_bundle(&w, "td", NULL));
	ORDER(cmd_announce());
	COMMAND(own(), 0, CA_CONFLICT, "a root rotation");
	COMMAND(
	    cmd_bundle(&w, "td", NULL), with_cross_certificate(), CA_OK, "");
	ORDER(own());
}

TEST(the_anchor_also_waits_for_a_later_change_of_the_bundle)
{
	ORDER(own());
	pass_s(DAY_S);
	ORDER(cmd_bundle(&w, "td", "old"));
	COMMAND(anchored(), 0, CA_CONFLICT, "not renewed");
	pass_s(DAY_S);
	ORDER(anchored());
}

TEST(a_chain_from_genesis_has_nobody_to_wait_for)
{
	world_close(&w);
	world_open(&w);
	scene_crypto();
	en = world_genesis(&w);
	en->u.genesis.level = (struct ca_level){CA_LEVEL_1_1, S("1.1.0")};
	en->u.genesis.upstream = corporate_chain("broken", CA_ANCHOR_OWN);
	EXPECT(scene_apply(en), CA_BAD_FORMAT, "does not link up");
	en->u.genesis.upstream = corporate_chain("top", CA_ANCHOR_OWN);
	EXPECT(scene_apply(en), CA_OK, "");
	COMMAND(cmd_policy(), c.u.set_policy.ttl_max_s = HOUR_S, CA_OK, "");
	ORDER(anchored());
}

static struct ca_entry *node_certificate(void)
{
	struct ca_entry *entry = world_issue(&w, "");
	struct ca_issue *leaf = &entry->u.issue;

	leaf->profile = CA_PROFILE_NODE;
	leaf->via = CA_VIA_NODE;
	leaf->spki = fake_key(&w, "api1");
	leaf->dns[leaf->dns_n++] = S("node1.example");
	return entry;
}

TEST(under_a_revoked_chain_only_nodes_get_certificates)
{
	COMMAND(anchored(), c.force = true, CA_OK, "");
	pass_s(10);
	APPLY(fetched("mid", now_s(), true));
	ENTRY(world_issue(&w, WEB), 0, CA_ISSUER_NOT_ACTIVE,
	    "the corporate CA has revoked");
	APPLY(node_certificate());
}

static void bring(const char *top)
{
	BUNDLE->upstream = corporate_chain(top, CA_ANCHOR_OWN);
	sign_bundle(&c, "root");
}

TEST(only_the_next_root_brings_a_chain_and_the_previous_one_keeps_its_own)
{
	COMMAND(cmd_bundle(&w, "td", "old"), bring("top"), CA_BAD_FORMAT,
	    "only the next root");
	COMMAND(cmd_announce(), bring("broken"), CA_BAD_FORMAT, "not link up");
	ORDER(own());
	COMMAND(cmd_announce(), bring("other"), CA_OK, "");
	COMMAND(cmd_announce(), (BUNDLE->certs_n = 0, bring("other")),
	    CA_BAD_FORMAT, "only the next root");
	COMMAND(cmd_take_over(), c.force = true, CA_OK, "");
	assert_true(span_eq_str(view()->upstream.certs[2], "other"));
	COMMAND(cmd_bundle(&w, "td", "root"),
	    (BUNDLE->of = CA_BUNDLE_LAST,
		BUNDLE->cross = fake_root(&w, "cross"),
		sign_bundle(&c, "next")),
	    CA_OK, "");
	assert_true(span_eq_str(view()->bundles[0].upstream.certs[2], "top"));
	COMMAND(cmd_bundle(&w, "td", NULL),
	    (BUNDLE->of = CA_BUNDLE_LAST, c.force = true,
		sign_bundle(&c, "next")),
	    CA_OK, "");
	assert_int_equal(view()->upstream_crls_n, 2);
}

TEST(a_chain_can_be_tried_outside_of_an_envelope)
{
	c = own();
	w.quick = true;
	w.result = (struct ca_result){0};
	MUST(admin_run(w.ca, &c, &w.result, &err));
	EXPECT(w.result.outcome, CA_OK, "");
}

/* ---- Partitions ---- */

/* The CRL of "mid" that covers only the certificate `of`, and may list it. */
static struct span partition(const char *of, uint64_t this_s, bool revokes)
{
	return corporate_crl(
	    (const char *)world_text(&w, "mid/%s", of).p, this_s, revokes);
}

static bool (*read_whole)(
    struct span, struct span, struct span, struct ca_crl_facts *, struct err *);

static bool read_part(struct span crl, struct span ca_cert, struct span below,
    struct ca_crl_facts *out, struct err *why)
{
	size_t len = partition("", 0, false).len;
	struct span of;

	if (crl.len <= len || crl.p[len - 1] != '/')
		return read_whole(crl, ca_cert, below, out, why);
	of = span_of(crl.p + len, crl.len - len);
	if (!read_whole(span_of(crl.p, len - 1), ca_cert, below, out, why))
		return false;
	out->partition = of;
	return span_eq(of, below) ||
	       err_set(why, E_UNSUPPORTED, "another partition") == E_OK;
}

static bool read_stored_part(struct span crl, struct span ca_cert,
    struct span below, struct ca_crl_facts *out)
{
	return read_part(crl, ca_cert, below, out, NULL);
}

static bool (*read_chain)(struct span, struct ca_upstream *, struct err *);

/* Each first certificate is for the same key, whatever its name. */
static bool read_renewal(
    struct span root, struct ca_upstream *u, struct err *why)
{
	bool ok = read_chain(root, u, why);

	sha256_of(u->ids[0], root);
	return ok;
}

static void read_partitions(void)
{
	w.quick = true;
	read_chain = w.ca->crypto.upstream;
	w.ca->crypto.upstream = read_renewal;
	read_whole = w.ca->crypto.upstream_crl;
	w.ca->crypto.upstream_crl = read_part;
	w.ca->crypto.upstream_crl_facts = read_stored_part;
}

/* Returns a time before the revocation of "ours", whose link is the first. */
static uint64_t revoked_in_a_partition_at_level_7(void)
{
	const struct ca_level next = {CA_LEVEL_1_2, S("1.2.0")};

	read_partitions();
	ORDER(own());
	pass_s(100);
	ENTRY(world_entry(&w, CA_UPSTREAM_CRL),
	    en->u.upstream_crl = partition("ours", now_s(), true), CA_OK, "");
	assert_memory_equal(
	    view()->links[0].row->id, view()->links[0].id, SHA256_LEN);
	MUST(upgrade_enter(w.ca, &next, &w.result, &err));
	return now_s() - 50;
}

static void renew_with(struct span crl)
{
	struct ca_upstream u = corporate_chain("top", CA_ANCHOR_OWN);

	u.certs[0] = S("renewed");
	u.crls[0] = crl;
	ORDER(cmd_upstream(u, "root"));
}

TEST(an_older_complete_crl_that_comes_with_a_chain_lifts_no_revocation)
{
	uint64_t before_s = revoked_in_a_partition_at_level_7();

	renew_with(corporate_crl("mid", before_s, false));
	assert_int_equal(view()->links[0].facts.this_s, before_s);
	assert_true(span_eq_str(view()->links[2].cert, "ours"));
	assert_true(view()->links[2].facts.revoked);
}

TEST(an_older_complete_crl_that_a_node_fetches_lifts_no_revocation)
{
	uint64_t before_s = revoked_in_a_partition_at_level_7();

	renew_with(partition("renewed", before_s - 1, false));
	APPLY(fetched("mid", before_s, false));
	assert_int_equal(view()->links[0].facts.this_s, before_s);
	assert_true(view()->links[2].facts.revoked);
	pass_s(1);
	APPLY(fetched("mid", now_s(), false));
	assert_false(view()->links[2].facts.revoked);
	assert_int_equal(view()->upstream_crls_n, 2);
}

TEST(
    at_level_7_a_renewals_partition_replaces_a_newer_one_of_another_certificate)
{
	read_partitions();
	COMMAND(
	    own(), TO->crls[0] = partition("ours", now_s(), false), CA_OK, "");
	renew_with(partition("renewed", now_s() - 50, false));
	assert_int_equal(view()->links[0].facts.this_s, now_s() - 50);
}

/* ---- Level 8 ---- */

TEST(from_level_8_only_a_corporate_anchor_needs_crls)
{
	scene_start_offline(1, CA_LEVEL_1_2);
	COMMAND(own(), TO->crls[1] = SPAN_EMPTY, CA_OK, "");
	pass_s(DAY_S);
	COMMAND(anchored(), TO->crls[1] = SPAN_EMPTY, CA_BAD_FORMAT,
	    "certificate 2 of the chain is missing");
	ORDER(anchored());
	COMMAND(anchored(), TO->crls[1] = SPAN_EMPTY, CA_OK, "");
	COMMAND(under("other", CA_ANCHOR_OWN),
	    (TO->crls[1] = SPAN_EMPTY, c.force = true), CA_OK, "");
}

/* A CRL never expires, can list only "ours", and then has the higher number. */
static bool read_numbered(struct span crl, struct span ca_cert,
    struct span below, struct ca_crl_facts *out, struct err *why)
{
	bool ok = read_whole(crl, ca_cert, below, out, why);

	out->next_s = UINT64_MAX;
	out->number = S(out->revoked ? "2" : "1");
	out->revoked = out->revoked && span_eq_str(below, "ours");
	return ok;
}

static bool read_stored_numbered(struct span crl, struct span ca_cert,
    struct span below, struct ca_crl_facts *out)
{
	return read_numbered(crl, ca_cert, below, out, NULL);
}

static void start_with_numbered_crls(void)
{
	scene_start_offline(1, CA_LEVEL_1_2);
	read_partitions();
	w.ca->crypto.upstream_crl = read_numbered;
	w.ca->crypto.upstream_crl_facts = read_stored_numbered;
	ORDER(own());
	pass_s(10);
}

TEST(a_crl_with_a_lower_number_that_comes_with_a_chain_lifts_no_revocation)
{
	start_with_numbered_crls();
	APPLY(fetched("mid", now_s(), true));
	pass_s(10);
	renew_with(corporate_crl("mid", now_s(), false));
	assert_true(span_eq_str(view()->links[2].cert, "ours"));
	assert_true(view()->links[2].facts.revoked);
}

TEST(a_replaced_crls_age_is_noted_unless_it_is_zero_or_too_large_for_its_field)
{
	start_with_numbered_crls();
	APPLY(fetched("mid", now_s(), false));
	assert_int_equal(view()->links[0].row->ages_s[0], 10);
	APPLY(fetched("mid", now_s(), true));
	assert_int_equal(view()->links[0].row->ages_s[0], 10);
	pass_s(UINT32_MAX + 2ULL);
	APPLY(fetched("mid", now_s(), true));
	assert_int_equal(view()->links[0].row->ages_s[0], 10);
}
