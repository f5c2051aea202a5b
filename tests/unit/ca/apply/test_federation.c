/* Which sightings bring a polled bundle's roots into force. */
#include "../world.h"

#include "ca/apply/federation.h"

#define FAR "far.test"
#define GIVES(entry, outcome) assert_int_equal(world_apply(&w, entry), outcome)
#define DO(command) assert_int_equal(world_do(&w, command), CA_OK)

static struct world w;
static struct ca_view *view;

static const struct ca_bundle *bundle(struct world *of)
{
	ca_view_unref(view);
	view = world_view(of);
	return ca_view_bundle(view, span_str(FAR));
}

static bool trusts(const char *root)
{
	const struct ca_bundle *b = bundle(&w);

	return b->certs_n == 1 && span_eq(b->certs[0], fake_root(&w, root));
}

static struct ca_admin cmd_poll(const char *root, uint64_t node)
{
	struct ca_admin c = cmd_bundle(&w, FAR, root);

	c.u.set_trust_bundle.endpoint = (struct ca_endpoint){
	    .url = span_str("https://far.test/"), .node = node};
	return c;
}

static struct ca_entry *signed_by(struct ca_entry *en, uint64_t node)
{
	FREED struct buf input = {0};

	assert_true(ca_sighting_input(&input, bundle(&w), &en->u.sighting));
	en->u.sighting.sig =
	    fake_sign(&w, (const char *)world_text(&w, "api%d", (int)node).p,
		buf_span(&input));
	return en;
}

static struct ca_entry *sees(uint64_t node, const char *root, uint64_t sequence)
{
	struct ca_entry *en;

	w.now_ms++;
	en = world_entry(&w, CA_SIGHTING);
	en->format = CA_LEVEL_1_2;
	en->u.sighting = (struct ca_sighting){.trust_domain = span_str(FAR),
	    .node = node,
	    .time_ms = w.now_ms,
	    .base = bundle(&w)->sequence,
	    .served = {{fake_root(&w, root)}, 1, sequence}};
	return signed_by(en, node);
}

static void agree(const char *root, uint64_t sequence)
{
	GIVES(sees(1, root, sequence), CA_OK);
	GIVES(sees(2, root, sequence), CA_OK);
	assert_true(trusts(root));
}

static void remove_node(uint64_t id)
{
	struct ca_admin c = cmd_node(&w, id);

	c.force = c.u.set_node.removed = true;
	DO(c);
}

/* Nodes 1 to 3 vote, and 4 is a learner. */
void before_each(void)
{
	struct ca_entry *genesis;

	world_open(&w);
	genesis = world_genesis(&w);
	genesis->format = CA_LEVEL_1_2;
	genesis->u.genesis.level =
	    (struct ca_level){CA_LEVEL_1_2, span_str("1.2.0")};
	GIVES(genesis, CA_OK);
	for (uint64_t id = 2; id <= 4; id++) {
		DO(cmd_node(&w, id));
		GIVES(world_member(&w, id, CA_MEMBER_LEARNER), CA_OK);
		if (id < 4)
			GIVES(world_member(&w, id, CA_MEMBER_VOTER), CA_OK);
	}
	DO(cmd_poll("first", 0));
}

void after_each(void)
{
	ca_view_unref(view);
	view = NULL;
	world_close(&w);
}

TEST(a_majority_of_the_voters_must_see_the_same_roots)
{
	uint64_t trust_index = w.index;
	struct ca_entry *slow;

	GIVES(sees(1, "a", 1), CA_OK);
	GIVES(sees(1, "a", 2), CA_REPEATED);
	GIVES(sees(2, "b", 1), CA_OK);
	GIVES(sees(4, "a", 1), CA_NOT_ALLOWED);
	GIVES(sees(9, "a", 1), CA_NOT_ALLOWED);
	assert_true(trusts("first"));
	slow = sees(2, "a", 1);
	GIVES(sees(3, "a", 1), CA_OK);
	assert_true(trusts("a"));
	GIVES(slow, CA_REPEATED);
	GIVES(sees(1, "a", 3), CA_REPEATED);
	assert_int_equal(view->trust_index, trust_index);
}

TEST(a_leader_can_neither_forge_nor_alter_a_sighting)
{
	struct ca_entry *en;

	GIVES(signed_by(sees(2, "a", 1), 1), CA_BAD_SIGNATURE);
	(en = sees(2, "a", 1))->u.sighting.served.certs_n = 0;
	GIVES(en, CA_BAD_SIGNATURE);
	(en = sees(2, "a", 1))->u.sighting.served.sequence++;
	GIVES(en, CA_BAD_SIGNATURE);
	(en = sees(2, "a", 1))->u.sighting.time_ms--;
	GIVES(en, CA_BAD_SIGNATURE);
	(en = sees(2, "a", 1))->u.sighting.served.certs[0] = span_str("no CA");
	GIVES(signed_by(en, 2), CA_BAD_FORMAT);
}

TEST(a_sighting_does_not_outlive_its_bundle_or_its_federation)
{
	struct ca_entry *old = sees(3, "a", 0);

	GIVES(old, CA_OK);
	agree("b", 0);
	GIVES(old, CA_STALE);
	GIVES(sees(1, "a", 0), CA_OK);
	assert_true(trusts("b"));
	old = sees(3, "a", 0);
	DO(cmd_bundle(&w, FAR, NULL));
	assert_int_equal(bundle(&w)->certs_n, 0);
	GIVES(old, CA_NOT_FOUND);
	DO(cmd_poll("first", 0));
	GIVES(old, CA_STALE);
	old->u.sighting.base = bundle(&w)->sequence;
	GIVES(old, CA_BAD_SIGNATURE);
	GIVES(sees(2, "a", 0), CA_OK);
	assert_true(trusts("first"));
	assert_int_equal(bundle(&w)->sequence, 4);
}

TEST(a_retracted_or_expired_sighting_does_not_count)
{
	struct ca_entry *old;

	agree("a", 0);
	GIVES(old = sees(1, "b", 0), CA_OK);
	GIVES(sees(1, "a", 0), CA_OK);
	GIVES(old, CA_REPEATED);
	GIVES(sees(2, "b", 0), CA_OK);
	old = sees(3, "b", 0);
	w.now_ms += CA_SIGHTING_LIFE_MS;
	GIVES(sees(1, "b", 0), CA_OK);
	GIVES(old, CA_STALE);
	assert_true(trusts("a"));
}

TEST(the_sequence_number_neither_goes_back_nor_is_raised_by_one_node)
{
	GIVES(sees(1, "a", 5), CA_OK);
	GIVES(sees(2, "a", UINT64_MAX), CA_OK);
	agree("b", 6);
	agree("c", 0);
	GIVES(sees(1, "a", 5), CA_CONFLICT);
	DO(cmd_poll(NULL, 0));
	assert_true(trusts("c"));
	agree("a", 1);
}

/* Nodes keep the roots that they have followed while that time stays. */
TEST(only_a_command_with_roots_changes_the_time_of_the_roots)
{
	uint64_t replaced_ms = ++w.now_ms;

	DO(cmd_poll("first", 0));
	w.now_ms++;
	DO(cmd_poll(NULL, 1));
	assert_int_equal(bundle(&w)->changed_ms, w.now_ms);
	assert_int_equal(
	    ca_view_polled(view, span_str(FAR))->changed_ms, replaced_ms);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

TEST(only_the_present_voters_count)
{
	GIVES(sees(3, "a", 1), CA_OK);
	remove_node(3);
	GIVES(sees(1, "a", 1), CA_OK);
	assert_true(trusts("first"));
	remove_node(2);
	GIVES(sees(1, "a", 1), CA_OK);
	assert_true(trusts("a"));
}

TEST(a_named_node_decides_alone_until_it_is_removed)
{
	DO(cmd_poll(NULL, 4));
	assert_true(trusts("first"));
	GIVES(sees(1, "a", 1), CA_NOT_ALLOWED);
	GIVES(sees(4, "a", 1), CA_OK);
	assert_true(trusts("a"));
	remove_node(4);
	GIVES(sees(4, "b", 2), CA_NOT_ALLOWED);
}

TEST(a_node_uses_up_only_its_own_quota)
{
	for (int i = 0; i < CA_SIGHTINGS_PER_H; i++)
		GIVES(sees(3, i % 2 ? "x" : "y", 0), CA_OK);
	agree("a", 1);
	GIVES(sees(3, "z", 0), CA_QUOTA);
	w.now_ms += 3600000;
	GIVES(sees(3, "z", 0), CA_OK);
}

TEST(a_restored_state_has_the_fetched_roots_and_passes_the_replay)
{
	struct world copy;

	agree("a", 1);
	DO(cmd_poll(NULL, 0));
	agree("b", 1);
	MUST(world_restore(&copy, &w.mem, &err));
	assert_true(span_eq(bundle(&copy)->certs[0], fake_root(&w, "b")));
	world_close(&copy);
	DO(cmd_bundle(&w, FAR, "by hand"));
	assert_true(trusts("by hand"));
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
}

TEST(an_endpoint_that_cannot_work_is_refused)
{
	static const struct {
		const char *domain, *url, *id, *why;
	} rows[] = {
	    {"td", "https://a", "", "own roots"},
	    {FAR, "http://a.test", "", "https URL"},
	    {FAR, "https://a b", "", "https URL"},
	    {FAR, "https://a", "spiffe://" FAR, "with a path"},
	    {FAR, "https://a", "spiffe://" FAR "/a/../b", "with a path"},
	    {FAR, "https://a", "spiffe://third/a", "that one first"},
	    {"third", "https://a", "spiffe://third/a", "--bundle"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		struct ca_admin c = cmd_bundle(&w, rows[i].domain, NULL);

		c.u.set_trust_bundle.endpoint = (struct ca_endpoint){
		    .url = span_str(rows[i].url), .id = span_str(rows[i].id)};
		assert_int_equal(world_do(&w, c), CA_BAD_FORMAT);
		assert_non_null(strstr(w.result.why, rows[i].why));
	}
	assert_int_equal(world_do(&w, cmd_poll("a", 9)), CA_BAD_FORMAT);
	for (int i = 1; i <= CA_ENDPOINTS_MAX; i++) {
		struct ca_admin c = cmd_poll(NULL, 0);

		c.u.set_trust_bundle.trust_domain = world_text(&w, "d%d", i);
		assert_int_equal(world_do(&w, c),
		    i < CA_ENDPOINTS_MAX ? CA_OK : CA_BAD_FORMAT);
	}
}

/* ---- Endpoints ---- */

static struct span domain_of(struct span id)
{
	return ca_endpoint_domain(&(struct ca_endpoint){.id = id});
}

TEST(an_endpoint_id_has_a_trust_domain_only_if_it_is_well_formed)
{
	static const char *const bad[] = {"spiffe://", "SPIFFE://a.test/b",
	    "spiffe://a/b/", "spiffe://a//b", "spiffe://a/./b", "spiffe://A/b"};

	assert_int_equal(domain_of(SPAN_EMPTY).len, 0);
	for (size_t i = 0; i < ROWS(bad); i++)
		assert_int_equal(domain_of(span_str(bad[i])).len, 0);
	for (int over = 0; over < 2; over++) {
		struct span id = world_text(
		    &w, "spiffe://a/%0*d", CA_URI_MAX - 11 + over, 0);

		assert_true(span_eq_str(domain_of(id), over ? "" : "a"));
	}
}

TEST(an_endpoint_ids_path_has_letters_digits_dots_dashes_and_underscores)
{
	static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789"
				      "ABCDEFGHIJKLMNOPQRSTUVWXYZ.-_/";

	for (int c = 1; c <= UINT8_MAX; c++)
		assert_true(
		    span_eq_str(domain_of(world_text(&w, "spiffe://a/x%cy", c)),
			strchr(allowed, c) != NULL ? "a" : ""));
}

static void is_refused(struct ca_admin c, const char *why)
{
	assert_int_equal(world_do(&w, c), CA_BAD_FORMAT);
	assert_non_null(strstr(w.result.why, why));
}

TEST(an_endpoints_url_is_printable_ascii_after_the_scheme)
{
	static const char *const bad[] = {
	    "https://", "https://a\x7f", "https://\xc3\xa4"};

	for (size_t i = 0; i < ROWS(bad); i++) {
		struct ca_admin c = cmd_poll(NULL, 0);

		c.u.set_trust_bundle.endpoint.url = span_str(bad[i]);
		is_refused(c, "https URL");
	}
}

static struct ca_admin cmd_poll_as(
    const char *domain, const char *root, const char *id)
{
	struct ca_admin c = cmd_bundle(&w, domain, root);

	c.u.set_trust_bundle.endpoint = (struct ca_endpoint){
	    .url = span_str("https://a.test/"), .id = span_str(id)};
	return c;
}

TEST(a_spiffe_endpoint_is_verified_by_our_roots_federated_ones_or_given_ones)
{
	struct ca_admin c = cmd_poll_as("web", NULL, "spiffe://td/server");
	struct ca_endpoint *p = &c.u.set_trust_bundle.endpoint;

	p->cas[p->cas_n++] = fake_root(&w, "web");
	is_refused(c, "only for the profile https_web");
	DO(cmd_poll_as("a", NULL, "spiffe://td/server"));
	DO(cmd_poll_as("b", NULL, "spiffe://" FAR "/server"));
	DO(cmd_poll_as("c", "given", "spiffe://c/server"));
}

TEST(the_limit_on_endpoints_counts_only_other_polled_trust_domains)
{
	DO(cmd_bundle(&w, "by-hand", "root"));
	for (int i = 1; i < CA_ENDPOINTS_MAX; i++)
		DO(cmd_poll_as(
		    (const char *)world_text(&w, "d%d", i).p, NULL, ""));
	is_refused(cmd_poll_as("by-hand", NULL, ""), "at most 32");
	DO(cmd_poll(NULL, 4));
	assert_int_equal(bundle(&w)->endpoint.node, 4);
}

/* ---- What is kept of the sightings ---- */

static const struct ca_polled *polled(void)
{
	bundle(&w);
	return ca_view_polled(view, span_str(FAR));
}

TEST(a_bundle_that_was_never_polled_has_no_row_of_sightings)
{
	DO(cmd_bundle(&w, "by-hand", "a"));
	DO(cmd_bundle(&w, "by-hand", "b"));
	assert_int_equal(mem_count(&w.mem, CA_T_POLLED), 0);
}

TEST(given_roots_replace_the_fetched_ones_also_when_polling_resumes)
{
	agree("a", 1);
	DO(cmd_bundle(&w, FAR, "by hand"));
	assert_int_equal(polled()->served.certs_n, 0);
	w.now_ms++;
	DO(cmd_poll("again", 0));
	assert_true(trusts("again"));
	assert_int_equal(polled()->changed_ms, w.now_ms);
}

TEST(only_the_last_vote_of_each_present_voter_is_kept)
{
	GIVES(sees(3, "a", 0), CA_OK);
	GIVES(sees(3, "b", 0), CA_OK);
	assert_int_equal(polled()->votes_n, 1);
	remove_node(3);
	GIVES(sees(1, "a", 0), CA_OK);
	assert_int_equal(polled()->votes_n, 1);
	assert_int_equal(polled()->votes[0].node, 1);
}

TEST(the_oldest_vote_makes_room_when_the_row_is_full)
{
	const uint64_t last = CA_LIST_MAX + 1;

	w.quick = true;
	for (uint64_t id = 5; id <= last; id++) {
		DO(cmd_node(&w, id));
		GIVES(world_member(&w, id, CA_MEMBER_LEARNER), CA_OK);
	}
	for (uint64_t id = 4; id <= last; id++)
		GIVES(world_member(&w, id, CA_MEMBER_VOTER), CA_OK);
	for (uint64_t id = 1; id <= last; id++)
		GIVES(sees(id, issuer_name(&w, id), 0), CA_OK);
	assert_int_equal(polled()->votes_n, CA_LIST_MAX);
	assert_int_equal(polled()->votes[0].node, last);
	assert_int_equal(polled()->votes[CA_LIST_MAX - 1].node, 2);
}

/* ---- Which sightings are news ---- */

static struct ca_entry *sees_two(uint64_t node, const char *a, const char *b)
{
	struct ca_entry *en = sees(node, a, 0);
	struct ca_served *s = &en->u.sighting.served;

	s->certs[s->certs_n++] = fake_root(&w, b);
	return signed_by(en, node);
}

TEST(dropping_or_replacing_one_of_two_roots_is_a_change)
{
	GIVES(sees_two(1, "a", "b"), CA_OK);
	GIVES(sees_two(2, "a", "b"), CA_OK);
	GIVES(sees_two(3, "a", "b"), CA_REPEATED);
	GIVES(sees_two(3, "x", "b"), CA_OK);
	agree("a", 0);
}

TEST(a_node_may_cast_an_expired_vote_again)
{
	GIVES(sees(1, "a", 0), CA_OK);
	w.now_ms += CA_SIGHTING_LIFE_MS;
	GIVES(sees(1, "a", 0), CA_OK);
	GIVES(sees(2, "a", 0), CA_OK);
	assert_true(trusts("a"));
}

TEST(a_majority_that_returns_to_the_roots_in_force_changes_nothing)
{
	uint64_t sequence;

	agree("a", 0);
	sequence = bundle(&w)->sequence;
	for (uint64_t node = 1; node <= 2; node++) {
		GIVES(sees(node, "b", 0), CA_OK);
		GIVES(sees(node, "a", 0), CA_OK);
	}
	assert_int_equal(bundle(&w)->sequence, sequence);
	GIVES(sees(1, "a", 0), CA_REPEATED);
}

TEST(a_sighting_from_the_future_is_stale)
{
	struct ca_entry *en = sees(1, "a", 0);

	en->u.sighting.time_ms++;
	GIVES(signed_by(en, 1), CA_STALE);
}

TEST(the_roots_of_a_sighting_are_limited_in_their_total_size)
{
	static const uint8_t half[CA_POLLED_ROOTS_MAX / 2 + 1] = {'R'};
	struct ca_entry *en = sees_two(1, "a", "b");
	struct span *certs = en->u.sighting.served.certs;

	certs[0] = certs[1] = span_of(half, sizeof(half));
	GIVES(signed_by(en, 1), CA_BAD_FORMAT);
	assert_non_null(strstr(w.result.why, "more than 131072 bytes"));
	certs[0] = certs[1] = span_of(half, sizeof(half) - 1);
	GIVES(signed_by(en, 1), CA_OK);
}
