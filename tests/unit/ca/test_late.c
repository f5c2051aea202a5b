/* Certificates and revocations that a node journaled without a quorum: what the
 * log accepts, and what it revokes.  Node 2 is the one that is offline. */
#include "ca/apply/offline.h"
#include "ca/internal.h"
#include "one.h"

#define WEB "spiffe://td/ns/app/sa/web"
#define DB "spiffe://td/ns/app/sa/db"
#define FAR "spiffe://td/ns/far/sa/web"
#define HOUR_MS 3600000ULL
#define HOUR_S 3600ULL

static void pass_ms(uint64_t ms)
{
	w.now_ms += ms;
}

static void state_complete(uint64_t node)
{
	pass_ms(2000);
	expect(world_apply(&w, world_freeze(&w, node)), CA_OK, "");
	expect(world_apply(&w, world_sign_crl(&w, node)), CA_OK, "");
	pass_ms(1000);
}

static struct ca_admin window(uint64_t hours)
{
	struct ca_admin c = cmd_policy();

	c.u.set_policy.offline_window_s = hours * HOUR_S;
	return c;
}

static void start(uint64_t window_hours)
{
	start_at_level_7();
	must(cmd_node(&w, 2));
	must(cmd_issuer(&w, 2));
	must(window(window_hours));
	pass_ms(HOUR_MS);
	state_complete(1);
	state_complete(2);
}

static struct ca_entry *online(const char *uri)
{
	struct ca_entry *en = world_issue(&w, uri);

	en->format = CA_LEVEL_1_1;
	en->u.issue.not_after_s = w.now_ms / 1000 + 24 * HOUR_S;
	expect(world_apply(&w, en), CA_OK, "");
	return en;
}

/* Issued now; parent may be NULL. */
static struct ca_entry *journal(const char *uri, const struct ca_entry *parent)
{
	struct ca_entry *en =
	    parent == NULL ? world_issue(&w, uri) : world_renew(&w, parent);

	en->format = CA_LEVEL_1_1;
	en->proposer = 2;
	issuer_id(&w, 2, en->u.issue.issuer);
	en->u.issue.offline_ms = w.now_ms;
	en->u.issue.not_after_s = w.now_ms / 1000 + 24 * HOUR_S;
	world_bind(en);
	pass_ms(1000);
	return en;
}

/* Received by node 2 now. */
static struct ca_entry *journal_command(const struct ca_entry *envelope)
{
	struct ca_entry *en = world_entry(&w, CA_ADMIN);

	*en = *envelope;
	en->format = CA_LEVEL_1_1;
	en->proposer = 2;
	en->offline_ms = w.now_ms;
	pass_ms(1000);
	return en;
}

static enum ca_outcome try_merge(struct ca_entry *en)
{
	en->time_ms = w.now_ms;
	return world_apply(&w, en);
}

static bool revoked(const struct ca_entry *en)
{
	struct ca_revoked r;

	return ca_revoked_get(w.ca, en->u.issue.issuer, en->u.issue.serial, &r,
		   NULL) == E_OK;
}

static bool merge_revokes(struct ca_entry *en)
{
	expect(try_merge(en), CA_OK, "");
	return revoked(en);
}

static bool is_blocked(const char *uri)
{
	struct ca_block b;

	return ca_block_get(
		   w.ca, CA_REVOKE_IDENTITY, span_str(uri), &b, NULL) == E_OK;
}

static void order(struct ca_admin c)
{
	must(c);
	pass_ms(1000);
}

static struct ca_admin cmd_namespace(const char *ns)
{
	return (struct ca_admin){.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many.ns = span_str(ns)}};
}

static uint64_t until_ms(uint64_t node)
{
	struct ca_view *v = world_view(&w);
	uint64_t ms = ca_offline_until_ms(v, node);

	ca_view_unref(v);
	return ms;
}

/* ---- What is accepted ---- */

TEST(without_a_window_nothing_is_accepted_late)
{
	struct ca_admin c = cmd_revoke_all(CA_REVOKE_IDENTITY, WEB);

	start(0);
	expect(
	    try_merge(journal(WEB, NULL)), CA_NOT_ALLOWED, "no offline window");
	expect(try_merge(journal_command(world_admin(&w, &c))), CA_NOT_ALLOWED,
	    "no offline window");
	order(c);
	order(cmd_lift(CA_REVOKE_IDENTITY, WEB));
	assert_int_equal(mem_count(&w.mem, CA_T_LATE), 0);
	assert_int_equal(until_ms(2), 0);
}

TEST(the_window_and_the_longest_lifetime_fit_into_six_days)
{
	struct ca_admin c = window(0);

	start(120);
	expect(world_do(&w, window(121)), CA_BAD_FORMAT, "can be 432000 s");
	c.u.set_policy.offline_window_s = 59;
	expect(world_do(&w, c), CA_BAD_FORMAT, "at least one minute");
}

TEST(a_late_certificate_takes_effect_once_whatever_has_changed)
{
	struct ca_admin strict = window(72);
	struct ca_entry *en;

	start(72);
	en = journal(WEB, NULL);
	strict.u.set_policy.ttl_default_s = strict.u.set_policy.ttl_max_s = 60;
	order(strict);
	must_by_force(cmd_retire(&w, 2));
	assert_false(merge_revokes(en));
	pass_ms(1000);
	expect(try_merge(en), CA_REPEATED, "");
	assert_int_equal(mem_count(&w.mem, CA_T_SERIAL), 1);
}

TEST(the_serial_commits_to_the_time_of_issuance)
{
	struct ca_entry *en;

	start(72);
	en = journal(WEB, NULL);
	en->u.issue.offline_ms++;
	expect(try_merge(en), CA_BAD_SIGNATURE, "serial");
}

TEST(a_lowered_window_holds_for_a_node_until_its_next_statement)
{
	struct ca_entry *en;
	uint64_t was_ms;

	start(72);
	was_ms = until_ms(2);
	assert_int_equal(was_ms / 1000, w.now_ms / 1000 - 1 + 72 * HOUR_S);
	order(window(24));
	order(window(0));
	state_complete(1);
	assert_int_equal(until_ms(1), 0);
	assert_int_equal(until_ms(2), was_ms);
	en = journal(WEB, NULL);
	assert_false(merge_revokes(en));
	state_complete(2);
	assert_int_equal(until_ms(2), 0);
	expect(try_merge(en), CA_REPEATED, "");
	expect(
	    try_merge(journal(WEB, NULL)), CA_NOT_ALLOWED, "no offline window");
}

TEST(the_renewal_limit_counts_from_issuance_and_not_from_the_merge)
{
	struct ca_admin c = window(72);
	struct ca_entry *en;

	start(72);
	c.u.set_policy.renew_max_s = 10 * HOUR_S;
	order(c);
	en = journal(WEB, NULL);
	pass_ms(11 * HOUR_MS);
	assert_false(merge_revokes(en));
	expect(
	    world_apply(&w, world_renew(&w, en)), CA_NOT_ALLOWED, "limited to");
}

/* ---- What is revoked ---- */

TEST(a_lifted_block_covers_only_what_was_issued_before_the_lift)
{
	struct ca_entry *before, *during, *after, *other;

	start(72);
	before = journal(WEB, NULL);
	order(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	during = journal(WEB, NULL);
	other = journal(DB, NULL);
	order(cmd_lift(CA_REVOKE_IDENTITY, WEB));
	after = journal(WEB, NULL);
	pass_ms(10 * HOUR_MS);
	state_complete(1);
	assert_true(merge_revokes(before));
	assert_true(merge_revokes(during));
	assert_false(merge_revokes(other));
	assert_false(merge_revokes(after));

	assert_int_equal(mem_count(&w.mem, CA_T_LATE), 1);
	state_complete(2);
	state_complete(1);
	assert_int_equal(mem_count(&w.mem, CA_T_LATE), 0);
}

TEST(a_time_in_the_future_does_not_escape_a_lifted_block)
{
	struct ca_entry *en;

	start(72);
	en = journal(WEB, NULL);
	en->u.issue.offline_ms += 5 * HOUR_MS;
	world_bind(en);
	order(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	order(cmd_lift(CA_REVOKE_IDENTITY, WEB));
	assert_true(merge_revokes(en));
}

TEST(a_blocked_machine_covers_a_late_certificate_and_its_renewal)
{
	struct ca_entry *first, *second;

	start(72);
	first = journal(WEB, NULL);
	first->u.issue.pod_uid = span_str("p1");
	first->u.issue.machine = span_str("m1");
	world_bind(first);
	second = journal(WEB, first);
	order(cmd_revoke_all(CA_REVOKE_MACHINE, "east/m1"));
	assert_true(merge_revokes(first));
	assert_true(merge_revokes(second));
}

TEST(a_blocked_namespace_covers_what_was_issued_while_it_was_blocked)
{
	struct ca_entry *before, *during, *after, *still;

	start(72);
	before = journal(WEB, NULL);
	pass_ms(1000);
	order(cmd_revoke_all(CA_REVOKE_NAMESPACE, "app"));
	during = journal(WEB, NULL);
	order(cmd_lift(CA_REVOKE_NAMESPACE, "app"));
	after = journal(WEB, NULL);
	pass_ms(1000);
	order(cmd_revoke_all(CA_REVOKE_CLUSTER, "east"));
	still = journal(WEB, NULL);
	assert_false(merge_revokes(before));
	assert_true(merge_revokes(during));
	assert_false(merge_revokes(after));
	assert_true(merge_revokes(still));
}

TEST(a_revoked_serial_covers_renewals_after_it_has_expired)
{
	struct ca_entry *first, *second, *third;

	start(72);
	first = online(WEB);
	order(cmd_revoke(first));
	pass_ms(20 * HOUR_MS);
	second = journal(WEB, first);
	pass_ms(20 * HOUR_MS);
	third = journal(WEB, second);
	pass_ms(10 * HOUR_MS);
	state_complete(1);
	state_complete(1);
	assert_true(merge_revokes(second));
	assert_true(merge_revokes(third));

	state_complete(2);
	state_complete(1);
	assert_false(revoked(first)); /* pruned */
}

TEST(a_selection_by_issuer_covers_descendants_of_an_expired_certificate)
{
	struct ca_admin c = cmd_namespace("");
	struct ca_entry *first, *second, *third, *own;

	start(72);
	first = online(WEB);
	pass_ms(20 * HOUR_MS);
	second = journal(WEB, first);
	own = journal(WEB, NULL);
	pass_ms(20 * HOUR_MS);
	third = journal(WEB, second);
	issuer_id(&w, 1, c.u.revoke.many.issuers[c.u.revoke.many.issuers_n++]);
	order(c);
	assert_true(merge_revokes(second));
	assert_true(merge_revokes(third));
	assert_false(merge_revokes(own));
}

TEST(since_goes_by_the_time_of_issuance)
{
	struct ca_admin c = cmd_namespace("app");
	struct ca_entry *old, *recent;

	start(72);
	old = journal(WEB, NULL);
	c.u.revoke.many.since_ms = w.now_ms;
	recent = journal(WEB, NULL);
	assert_false(merge_revokes(old));
	assert_false(merge_revokes(recent));
	order(c);
	assert_false(revoked(old));
	assert_true(revoked(recent));
}

/* ---- Late revocations ---- */

TEST(a_late_revocation_counts_days_after_its_envelope_expired)
{
	struct ca_admin c = cmd_revoke_all(CA_REVOKE_IDENTITY, WEB);
	struct ca_entry *late, *cert;

	start(72);
	late = journal_command(world_admin(&w, &c));
	pass_ms(48 * HOUR_MS);
	cert = online(WEB);
	expect(try_merge(late), CA_OK, "");
	assert_true(revoked(cert) && is_blocked(WEB));
}

TEST(only_revocations_are_accepted_late)
{
	struct ca_admin c = cmd_lift(CA_REVOKE_IDENTITY, WEB);

	start(72);
	order(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	expect(try_merge(journal_command(world_admin(&w, &c))), CA_NOT_ALLOWED,
	    "only revocations");
	c = window(100);
	expect(try_merge(journal_command(world_admin(&w, &c))), CA_NOT_ALLOWED,
	    "only revocations");
}

/* Also a node that no longer signs CRLs can come back with its journal. */
TEST(a_revocation_that_was_applied_and_lifted_does_not_come_back)
{
	struct ca_admin c = cmd_revoke_all(CA_REVOKE_IDENTITY, WEB);
	struct ca_entry *envelope, *late;

	start(72);
	envelope = world_admin(&w, &c);
	expect(world_apply(&w, envelope), CA_OK, "");
	late = journal_command(envelope);
	order(cmd_lift(CA_REVOKE_IDENTITY, WEB));
	must_by_force(cmd_revoke_issuer(&w, 2, fake_root_crl(&w, 2, 2)));
	pass_ms(48 * HOUR_MS);
	state_complete(1);
	for (int i = 0; i < 3; i++) /* each prunes nonces */
		order(cmd_revoke_all(CA_REVOKE_IDENTITY, DB));
	expect(try_merge(late), CA_REPLAYED, "already applied");
	assert_false(is_blocked(WEB));
}

TEST(a_node_cannot_replay_what_came_before_its_statement)
{
	struct ca_admin c = cmd_revoke_all(CA_REVOKE_IDENTITY, WEB);
	struct ca_entry *late;

	start(72);
	late = journal_command(world_admin(&w, &c));
	state_complete(2);
	expect(try_merge(late), CA_EXPIRED, "expired");
}

TEST(a_serial_that_the_majority_did_not_know_is_revoked_by_the_merge)
{
	struct ca_entry *cert, *envelope, *late;
	struct ca_admin c;

	start(72);
	cert = journal(WEB, NULL);
	c = cmd_revoke(cert);
	envelope = world_admin(&w, &c);
	expect(world_apply(&w, envelope), CA_NOT_FOUND, "serial");
	late = journal_command(envelope);
	assert_false(merge_revokes(cert));
	expect(world_apply(&w, envelope), CA_REPLAYED, "already applied");
	expect(try_merge(late), CA_OK, "");
	assert_true(revoked(cert));
}

TEST(a_late_selection_takes_what_was_issued_before_it_and_its_renewals)
{
	struct ca_admin c = cmd_namespace("app");
	struct ca_entry *before, *renewal, *after, *late;

	start(72);
	before = online(WEB);
	late = journal_command(world_admin(&w, &c));
	pass_ms(20 * HOUR_MS);
	renewal = world_renew(&w, before);
	renewal->format = CA_LEVEL_1_1;
	renewal->u.issue.not_after_s = w.now_ms / 1000 + 24 * HOUR_S;
	expect(world_apply(&w, renewal), CA_OK, "");
	after = online(WEB);
	pass_ms(20 * HOUR_MS);
	expect(try_merge(late), CA_OK, "");
	assert_true(revoked(renewal));
	assert_false(revoked(after));
}

/* ---- Against what the history says ---- */

#define CERTS 40
#define NAMES 3

static uint64_t seed;

static unsigned below(unsigned n)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(seed >> 33) % n;
}

/* What would have become of each certificate if node 2 had seen everything. */
struct history {
	struct {
		struct ca_entry *entry;
		unsigned name;
		bool covered;
	} certs[CERTS];
	size_t n;
	bool blocked[NAMES];
};

static const char *const uris[NAMES] = {WEB, DB, FAR};

static void issue_one(struct history *h)
{
	size_t parent = h->n == 0 ? 0 : below((unsigned)h->n);
	bool renews =
	    h->n > 0 && below(2) == 0 &&
	    h->certs[parent].entry->u.issue.not_after_s > w.now_ms / 1000;
	unsigned name = renews ? h->certs[parent].name : below(NAMES);

	h->certs[h->n].entry =
	    journal(uris[name], renews ? h->certs[parent].entry : NULL);
	h->certs[h->n].name = name;
	h->certs[h->n++].covered =
	    h->blocked[name] || (renews && h->certs[parent].covered);
}

static void order_one(struct history *h)
{
	unsigned name = below(NAMES);
	bool selection = below(3) == 0;

	if (!selection && h->blocked[name]) {
		order(cmd_lift(CA_REVOKE_IDENTITY, uris[name]));
		h->blocked[name] = false;
		return;
	}
	order(selection ? cmd_namespace(name == 2 ? "far" : "app")
			: cmd_revoke_all(CA_REVOKE_IDENTITY, uris[name]));
	h->blocked[name] |= !selection;
	for (size_t i = 0; i < h->n; i++)
		h->certs[i].covered |=
		    selection ? (h->certs[i].name == 2) == (name == 2)
			      : h->certs[i].name == name;
}

TEST(the_merge_revokes_what_is_covered_and_nothing_else)
{
	size_t seen[2] = {0};

	for (uint64_t round = 1; round <= 30; round++) {
		struct history h = {0};

		seed = round;
		start(120);
		while (h.n < CERTS) {
			pass_ms(below(2 * HOUR_MS));
			if (below(8) == 0)
				order_one(&h);
			else
				issue_one(&h);
			if (below(4) == 0)
				state_complete(1);
		}
		for (size_t i = 0; i < CERTS; i++) {
			if (merge_revokes(h.certs[i].entry) !=
			    h.certs[i].covered)
				fail_msg(
				    "seed %d, certificate %zu", (int)round, i);
			seen[h.certs[i].covered]++;
		}
	}
	assert_true(seen[false] > 100 && seen[true] > 100);
}
