/* How many superseded corporate chains apply keeps, and which one makes room
 * for the next (ADR 90). */
#include "../scene.h"
#include "base/text.h"
#include "ca/apply/superseded.h"
#include "ca/apply/upgrade.h"
#include "ca/query/chains.h"

#define KEPT_AT_8 8
#define KEPT 32
#define FULL "limit of 32 earlier corporate chains is reached"

static bool (*read_chain)(struct span, struct ca_upstream *, struct err *);
static unsigned installed; /* chains so far; the first has the number 0 */

/* Each first certificate is for the same key, whatever its name. */
static bool read_renewal(
    struct span root, struct ca_upstream *u, struct err *why)
{
	bool ok = read_chain(root, u, why);

	sha256_of(u->ids[0], root);
	return ok;
}

static const char *ca_of(unsigned chain)
{
	return (const char *)world_text(&w, "mid%u", chain).p;
}

/* The next chain.  It has the greatest length, and CAs of its own. */
static struct ca_admin renewal(void)
{
	struct ca_upstream u = {
	    .certs = {world_text(&w, "ours%u", installed), S(ca_of(installed)),
		world_text(&w, "upper%u", installed),
		world_text(&w, "policy%u", installed), S("top")},
	    .certs_n = CA_UPSTREAM_MAX,
	    .anchor = CA_ANCHOR_OWN};

	for (size_t k = 0; k + 1 < u.certs_n; k++)
		u.crls[k] = corporate_crl(
		    (const char *)u.certs[k + 1].p, now_s(), false);
	return cmd_upstream(u, "root");
}

static void renew(unsigned times)
{
	for (; times > 0; times--, installed++) {
		pass_s(1);
		ORDER(renewal());
	}
}

static void start(uint32_t level, uint64_t offline_window_s)
{
	world_close(&w);
	world_open(&w);
	en = world_genesis(&w);
	en->format = level;
	en->u.genesis.level =
	    (struct ca_level){level, S(ca_level_release(level))};
	en->u.genesis.policy.offline_window_s = offline_window_s;
	EXPECT(world_apply(&w, en), CA_OK, "");
	w.quick = true;
	scene_crypto();
	corporate_end_s = now_s() + 1000 * DAY_S;
	read_chain = w.ca->crypto.upstream;
	w.ca->crypto.upstream = read_renewal;
	installed = 0;
	renew(1);
}

static void start_with_shared_issuer(uint32_t level)
{
	start(level, 0);
	issuer_says(SHARED, 0, now_s() - 60, now_s() + 900 * DAY_S);
	ORDER(cmd_issuer_of(SHARED, CA_NODE_SHARED));
}

static const struct ca_superseded *kept(unsigned chain)
{
	const struct ca_view *v = view();

	for (size_t k = 0; k < v->superseded_n; k++)
		if (span_eq_str(v->superseded[k].chain.certs[1], ca_of(chain)))
			return &v->superseded[k];
	return NULL;
}

static bool is_published(unsigned chain)
{
	struct span crls[CA_CRL_LINKS_MAX];
	size_t n = ca_corporate_crls(view(), now_s(), CA_FOR_ANYONE, crls);

	for (size_t k = 0; k < n; k++)
		if (span_eq_str(
			span_of(crls[k].p + 9, crls[k].len - 9), ca_of(chain)))
			return true;
	return false;
}

static struct ca_entry *revocation_of(unsigned chain)
{
	struct ca_entry *entry = world_entry(&w, CA_UPSTREAM_CRL);

	entry->u.upstream_crl = corporate_crl(ca_of(chain), now_s(), true);
	return entry;
}

static const struct ca_superseded *oldest(void)
{
	assert_non_null(kept(0));
	return kept(0);
}

/* The refusal names that time, and at that time the chain makes room. */
static void expect_room_from(uint64_t from_s, unsigned chain)
{
	char when[32];

	time_text_s(when, from_s);
	pass_s(from_s - 1 - now_s());
	COMMAND(renewal(), 0, CA_CONFLICT, when);
	assert_non_null(kept(chain));
	renew(1);
	assert_null(kept(chain));
	assert_int_equal(view()->superseded_n, KEPT);
}

void before_each(void)
{
	world_started(&w);
}

TEST(a_ninth_renewal_keeps_the_chain_of_long_lived_certificates)
{
	start_with_shared_issuer(CA_LEVEL_1_3);
	pass_s(DAY_S);
	renew(1);
	pass_s(30 * DAY_S);
	renew(KEPT_AT_8);
	assert_true(is_published(0));
	APPLY(revocation_of(0));
	assert_true(view()->links[view()->links_n - 4].facts.revoked);
}

TEST(level_8_drops_the_oldest_of_eight_whoever_uses_it)
{
	start_with_shared_issuer(CA_LEVEL_1_2);
	renew(KEPT_AT_8);
	assert_true(is_published(0));
	renew(1);
	assert_int_equal(view()->superseded_n, KEPT_AT_8);
	assert_null(kept(0));
	assert_non_null(kept(1));
	ENTRY(revocation_of(0), 0, CA_NOT_FOUND, "not issued");
}

TEST(the_chains_of_level_8_stay_after_an_upgrade)
{
	const struct ca_level next = {CA_LEVEL_1_3, S("1.3.0")};

	start_with_shared_issuer(CA_LEVEL_1_2);
	renew(KEPT_AT_8);
	MUST(upgrade_enter(w.ca, &next, &w.result, &err));
	renew(1);
	assert_true(is_published(0));
}

TEST(a_renewal_is_refused_while_long_lived_certificates_may_use_every_chain)
{
	start_with_shared_issuer(CA_LEVEL_1_3);
	renew(KEPT);
	COMMAND(renewal(), 0, CA_CONFLICT, FULL);
	COMMAND(renewal(), 0, CA_CONFLICT,
	    "--force drops the oldest, and nodes no longer see its "
	    "revocation)");
	for (unsigned chain = 0; chain <= KEPT; chain++)
		assert_true(is_published(chain));
	expect_room_from(oldest()->settled_ms / 1000 + CA_LONG_LIFE_MAX_S, 0);
}

TEST(force_drops_the_oldest_chain_if_all_may_be_in_use)
{
	start_with_shared_issuer(CA_LEVEL_1_3);
	renew(KEPT);
	COMMAND(renewal(), c.force = true, CA_OK, "");
	assert_int_equal(view()->superseded_n, KEPT);
	assert_null(kept(0));
	assert_true(is_published(1));
}

TEST(workloads_hold_a_chain_until_they_have_renewed)
{
	start(CA_LEVEL_1_3, 0);
	renew(KEPT);
	expect_room_from(oldest()->renewed_ms / 1000 + 1, 0);
}

TEST(a_chain_is_held_for_as_long_as_a_node_may_have_issued_offline)
{
	start(CA_LEVEL_1_3, 3 * DAY_S);
	renew(KEPT);
	expect_room_from(oldest()->changed_ms / 1000 + 3 * DAY_S +
			     view()->policy.ttl_max_s + 1,
	    0);
}

TEST(a_delegated_issuer_holds_the_chains_from_its_time)
{
	uint64_t end_s = 0;

	start(CA_LEVEL_1_3, 0);
	COMMAND(cmd_policy(), c.u.set_policy.delegated_ttl_s = 365 * DAY_S,
	    CA_OK, "");
	ORDER(cmd_delegate(&w, "east", "istiod"));
	for (size_t k = 0; k < view()->issuers_n; k++)
		if (ca_is_delegated(&view()->issuers[k]))
			end_s = view()->issuers[k].not_after_s;
	renew(KEPT);
	assert_true(end_s > kept(KEPT - 1)->renewed_ms / 1000 + 1);
	expect_room_from(end_s, 0);
}

TEST(an_imported_ca_holds_a_chain_until_that_expires)
{
	start(CA_LEVEL_1_3, 0);
	ORDER(cmd_bundle(&w, "td", "old"));
	renew(KEPT);
	pass_s(500 * DAY_S);
	COMMAND(renewal(), 0, CA_CONFLICT, FULL);
}

/* Chain 5 expires first, and no trust entry has pruned it since. */
static uint64_t fill_with_a_short_chain(void)
{
	uint64_t long_s, short_s;

	start_with_shared_issuer(CA_LEVEL_1_3);
	renew(4);
	long_s = corporate_end_s;
	short_s = corporate_end_s = now_s() + 10 * DAY_S;
	renew(1);
	corporate_end_s = long_s;
	renew(KEPT - 5);
	return short_s;
}

TEST(a_newer_chain_that_is_not_in_use_goes_before_an_older_one_that_is)
{
	expect_room_from(fill_with_a_short_chain(), 5);
	assert_true(is_published(0));
}

TEST(force_also_prefers_a_chain_that_is_not_in_use)
{
	pass_s(fill_with_a_short_chain() - now_s() + DAY_S);
	COMMAND(renewal(), c.force = true, CA_OK, "");
	assert_null(kept(5));
	assert_true(is_published(0));
}

TEST(replacing_an_expired_chain_or_only_a_url_needs_no_room)
{
	struct ca_upstream u;

	start_with_shared_issuer(CA_LEVEL_1_3);
	renew(KEPT - 1);
	corporate_end_s = now_s() + DAY_S;
	u = renewal().u.set_upstream.to;
	renew(1);
	u.urls[0] = S("http://crl.example");
	ORDER(cmd_upstream(u, "root"));
	pass_s(2 * DAY_S);
	corporate_end_s = now_s() + 1000 * DAY_S;
	renew(1);
	assert_int_equal(view()->superseded_n, KEPT);
	assert_true(is_published(0));
}

/* A replay has neither the merge nor the CRL that says a node is up to date. */
TEST(a_replay_of_trust_entries_keeps_the_same_chains)
{
	start(CA_LEVEL_1_3, 3 * DAY_S);
	renew(KEPT);
	sign_crl(1);
	pass_s(2 * DAY_S);
	assert_false(is_published(0));
	COMMAND(renewal(), 0, CA_CONFLICT, FULL);
	pass_s(3 * DAY_S);
	renew(2);
	MUST(trust_check(w.ca, &err));
}

/* Stores a copy of the oldest chain as one more. */
static void expect_corrupt_with_one_more(void)
{
	FREED struct buf row = {0};
	struct ca_view *v = NULL;
	struct span had;
	uint8_t key[8];

	MUST(state_get(w.ca, CA_T_SUPERSEDED,
	    number_key(key, oldest()->chain.sequence), &had, &err));
	assert_true(buf_add_span(&row, had));
	put_raw(CA_T_SUPERSEDED, number_key(key, 1000), buf_span(&row));
	assert_int_equal(ca_view_load(w.ca, &v, &err), E_CORRUPT);
	assert_string_equal(err.text, "too many superseded chains");
}

TEST(a_state_with_more_chains_than_its_level_keeps_is_corrupt)
{
	start(CA_LEVEL_1_2, 0);
	renew(KEPT_AT_8);
	expect_corrupt_with_one_more();
	start(CA_LEVEL_1_3, 0);
	renew(KEPT);
	expect_corrupt_with_one_more();
}

TEST(a_chain_is_superseded_by_another_anchor_or_by_its_own_beginning)
{
	struct ca_upstream u;

	start(CA_LEVEL_1_3, 0);
	u = renewal().u.set_upstream.to;
	renew(1);
	u.anchor = CA_ANCHOR_CORPORATE;
	COMMAND(cmd_upstream(u, "root"), c.force = true, CA_OK, "");
	assert_int_equal(view()->superseded_n, 2);
	u.certs_n--;
	COMMAND(cmd_upstream(u, "root"), c.force = true, CA_OK, "");
	assert_int_equal(view()->superseded_n, 3);
}

TEST(certificates_from_before_a_lower_ttl_max_hold_a_chain)
{
	const uint64_t until_ms = w.now_ms + DAY_S * 1000;

	start(CA_LEVEL_1_3, 0);
	COMMAND(cmd_policy(), c.u.set_policy.ttl_max_s = HOUR_S, CA_OK, "");
	renew(1);
	assert_true(oldest()->renewed_ms >= until_ms);
}

TEST(level_8_drops_the_oldest_chain_even_for_one_that_has_expired)
{
	start(CA_LEVEL_1_2, 0);
	renew(KEPT_AT_8 - 1);
	corporate_end_s = now_s() + DAY_S;
	renew(1);
	pass_s(2 * DAY_S);
	corporate_end_s = now_s() + 1000 * DAY_S;
	renew(1);
	assert_null(kept(0));
	assert_null(kept(KEPT_AT_8));
	assert_int_equal(view()->superseded_n, KEPT_AT_8 - 1);
}

TEST(the_previous_roots_chains_stay_until_it_is_withdrawn)
{
	start(CA_LEVEL_1_2, 0);
	renew(KEPT_AT_8);
	ORDER(cmd_announce());
	COMMAND(cmd_take_over(), c.force = true, CA_OK, "");
	COMMAND(cmd_upstream(corporate_chain("top", CA_ANCHOR_OWN), "next"),
	    c.force = true, CA_OK, "");
	assert_int_equal(view()->superseded_n, KEPT_AT_8);
	COMMAND(cmd_bundle(&w, "td", NULL),
	    (c.u.set_trust_bundle.of = CA_BUNDLE_LAST, c.force = true,
		sign_bundle(&c, "next")),
	    CA_OK, "");
	assert_int_equal(view()->superseded_n, 0);
}

/* ---- Other CAs under a chain ---- */

static const struct ca_superseded replaced = {
    .chain.not_after_s = 900, .changed_ms = 100};

TEST(only_an_unrevoked_istiod_from_before_the_change_holds_a_chain)
{
	static const struct {
		const char *name;
		enum ca_issuer_state state;
		uint64_t added_ms, end_s;
	} rows[] = {
	    {"east.istiod", CA_ISSUER_ACTIVE, 100, 500},
	    {"east.istiod", CA_ISSUER_ACTIVE, 101, 0},
	    {"east.istiod", CA_ISSUER_REVOKED, 100, 0},
	    {"east" CA_FORMER_SUFFIX, CA_ISSUER_ACTIVE, 100, 0},
	};

	for (size_t r = 0; r < ROWS(rows); r++) {
		struct ca_issuer is = {.name = S(rows[r].name),
		    .state = rows[r].state,
		    .added_ms = rows[r].added_ms,
		    .not_after_s = 500};
		const struct ca_view v = {.issuers = &is, .issuers_n = 1};

		assert_int_equal(
		    superseded_other_cas_end_s(&v, &replaced), rows[r].end_s);
	}
}

TEST(only_an_import_from_before_the_change_holds_a_chain)
{
	static const struct {
		enum ca_bundle_of of;
		size_t certs_n;
		uint64_t changed_ms, end_s;
	} rows[] = {
	    {CA_BUNDLE_OTHERS, 1, 100, 900},
	    {CA_BUNDLE_OTHERS, 1, 101, 0},
	    {CA_BUNDLE_OTHERS, 0, 100, 0},
	    {CA_BUNDLE_NEXT, 1, 100, 0},
	};

	for (size_t r = 0; r < ROWS(rows); r++) {
		struct ca_bundle b = {.trust_domain = S("td"),
		    .of = rows[r].of,
		    .certs_n = rows[r].certs_n,
		    .changed_ms = rows[r].changed_ms};
		const struct ca_view v = {
		    .trust_domain = S("td"), .bundles = &b, .bundles_n = 1};

		assert_int_equal(
		    superseded_other_cas_end_s(&v, &replaced), rows[r].end_s);
	}
}
