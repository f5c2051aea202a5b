/* The shared issuer in apply: who holds its key, what it signs, and that its
 * certificates can be found and revoked when they are months old. */
#include <string.h>

#include "ca/apply/shared.h"
#include "ca/state/long_lived.h"
#include "one.h"

#define DAY_S 86400ULL
#define DAY_MS (1000 * DAY_S)
#define SHARED 99 /* its key is that of a node 99's issuer */
#define WEB "spiffe://td/ns/app/sa/web"

static struct ca_admin cmd_shared(void)
{
	struct ca_admin c = cmd_issuer(&w, SHARED);

	c.u.add_issuer.node = CA_NODE_SHARED;
	return c;
}

static struct ca_admin cmd_long(uint64_t days)
{
	struct ca_admin c = cmd_profile("web", "app/web", "*.example");
	struct ca_profile *p = &c.u.set_profile;

	p->doors = CA_DOOR_VAULT | CA_DOOR_EST;
	p->ttl_max_s = days * DAY_S;
	p->clients[p->clients_n++] =
	    (struct ca_client){.name = span_str("robot"),
		.via = CA_VIA_KEY,
		.check = span_of(world_get(&w, SHA256_LEN), SHA256_LEN)};
	return c;
}

static struct ca_entry *share_entry(uint64_t from, uint64_t to)
{
	struct ca_entry *en = world_entry(&w, CA_SHARE);
	uint8_t text[CA_SHARE_TEXT_LEN], log_key[CA_LOG_KEY_LEN];
	struct ca_share *s = &en->u.share;
	struct sha256 h;

	en->format = CA_LEVEL_1_1;
	*s = (struct ca_share){.from = from, .to = to};
	issuer_id(&w, SHARED, s->issuer);
	ca_share_text(text, s);
	fake_log_key(from, log_key);
	sha256_init(&h);
	sha256_add(&h, log_key, sizeof(log_key));
	sha256_add(&h, text, sizeof(text));
	sha256_end(&h, s->sig);
	return en;
}

static enum ca_outcome share(uint64_t from, uint64_t to)
{
	return world_apply(&w, share_entry(from, to));
}

static void add_voter(uint64_t id, bool issues)
{
	struct ca_admin c = cmd_node(&w, id);

	c.u.set_node.has_issuer = issues;
	must(c);
	if (issues)
		must(cmd_issuer(&w, id));
	expect(world_apply(&w, world_member(&w, id, CA_MEMBER_LEARNER)), CA_OK,
	    "");
	expect(
	    world_apply(&w, world_member(&w, id, CA_MEMBER_VOTER)), CA_OK, "");
}

static void sign_crl(void)
{
	w.now_ms += 2000;
	expect(world_apply(&w, world_freeze(&w, SHARED)), CA_OK, "");
	expect(world_apply(&w, world_sign_crl(&w, SHARED)), CA_OK, "");
}

/* Node 1 alone, ready to issue. */
static void enable(void)
{
	start_at_level_7();
	w.now_ms += 200000;
	must(cmd_shared());
	expect(share(1, 1), CA_OK, "");
	sign_crl();
	must(cmd_long(300));
}

static struct ca_entry *leaf(uint64_t days)
{
	struct ca_entry *en = world_issue(&w, WEB);
	struct ca_issue *i = &en->u.issue;

	issuer_id(&w, SHARED, i->issuer);
	i->profile = CA_PROFILE_DOOR;
	i->profile_name = span_str("web");
	i->door = CA_DOOR_VAULT;
	i->usages = CA_USAGE_SERVER;
	i->via = CA_VIA_KEY;
	i->requester = span_str("robot");
	i->uri = i->cluster = SPAN_EMPTY;
	i->dns[i->dns_n++] = span_str("a.example");
	i->not_after_s = w.now_ms / 1000 + days * DAY_S;
	world_bind(en);
	return en;
}

static struct ca_entry *issued(struct ca_entry *en)
{
	world_bind(en);
	expect(world_apply(&w, en), CA_OK, "");
	return en;
}

static bool is_revoked(const struct ca_entry *en)
{
	struct ca_revoked r;

	return ca_revoked_get(w.ca, en->u.issue.issuer, en->u.issue.serial, &r,
		   &err) == E_OK;
}

/* ---- Profiles ---- */

TEST(at_level_6_there_is_no_shared_issuer_and_no_long_lifetime)
{
	expect(world_do(&w, cmd_shared()), CA_NOT_FOUND, "there is no node");
	expect(world_do(&w, cmd_long(90)), CA_CONFLICT, "policy limits");
}

TEST(a_long_lived_profile_needs_the_issuer_and_has_no_spiffe_id)
{
	struct ca_admin c;

	start_at_level_7();
	expect(world_do(&w, cmd_long(90)), CA_CONFLICT, "quorate issuer share");
	must(cmd_shared());
	expect(world_do(&w, cmd_long(399)), CA_BAD_FORMAT, "at most 398 days");
	expect(world_do(&w, cmd_long(6)), CA_CONFLICT, "policy limits");
	must(cmd_long(398));
	c = cmd_long(398);
	c.u.set_profile.identities[0] = span_str("app/web");
	c.u.set_profile.identities_n = 1;
	expect(world_do(&w, c), CA_BAD_FORMAT, "cannot have --workload");
	must(cmd_retire(&w, SHARED));
	c = cmd_long(398);
	c.u.set_profile.clients_n = 0;
	must(c);
}

TEST(lifetimes_follow_the_profile_and_the_mesh_keeps_its_own)
{
	struct ca_view *v;

	enable();
	v = world_view(&w);
	assert_int_equal(ca_life_s(v, &leaf(1)->u.issue, 0), 90 * DAY_S);
	assert_int_equal(
	    ca_life_s(v, &leaf(1)->u.issue, UINT64_MAX), 300 * DAY_S);
	assert_int_equal(
	    ca_life_s(v, &world_issue(&w, WEB)->u.issue, UINT64_MAX), DAY_S);
	ca_view_unref(v);
	issued(leaf(300));
	expect(world_apply(&w, leaf(301)), CA_NOT_ALLOWED, "would exceed");
}

TEST(each_issuer_signs_only_its_own_kind)
{
	struct ca_entry *en;

	enable();
	en = leaf(90);
	issuer_id(&w, 1, en->u.issue.issuer);
	expect(world_apply(&w, en), CA_POLICY_CHANGED, "only the shared");
	en = world_issue(&w, WEB);
	issuer_id(&w, SHARED, en->u.issue.issuer);
	expect(world_apply(&w, en), CA_NOT_ALLOWED, "no SPIFFE ID");
	en->format = CA_LEVEL_1_1;
	en->u.issue.offline_ms = w.now_ms;
	world_bind(en);
	expect(world_apply(&w, en), CA_ISSUER_NOT_ACTIVE, "not registered");
}

/* ---- Holders ---- */

TEST(the_key_goes_only_to_members_with_an_issuer_of_their_own)
{
	struct ca_entry *forged;

	enable();
	add_voter(2, true);
	add_voter(3, false);
	must(cmd_node(&w, 4)); /* approved without the root key */
	expect(share(1, 3), CA_NOT_ALLOWED, "node 3 is not due");
	expect(share(3, 3), CA_NOT_ALLOWED, "node 3 is not due");
	expect(share(1, 4), CA_NOT_ALLOWED, "node 4 is not due");
	expect(share(3, 2), CA_NOT_ALLOWED, "from node 3");
	forged = share_entry(1, 2);
	forged->u.share.from = 2;
	expect(world_apply(&w, forged), CA_BAD_SIGNATURE, "node 2");
	expect(share(1, 2), CA_OK, "");
	expect(share(1, 2), CA_REPEATED, "");
	expect(share(2, 2), CA_OK, "");
}

TEST(a_members_log_key_cannot_be_replaced)
{
	struct ca_admin c;

	enable();
	c = cmd_node(&w, 1);
	must(c);
	c.u.set_node.log_key[0] ^= 1;
	expect(world_do(&w, c), CA_NODE_ID_USED, "log key of node 1");
}

TEST(nothing_is_issued_until_any_minority_can_be_lost)
{
	static const struct {
		const char *voters; /* from node 2 on: issuing, or a witness */
		size_t needed;
	} rows[] = {{"w", 1}, {"i", 2}, {"iw", 2}, {"ww", 2}, {"iii", 2},
	    {"iiww", 3}, {"iwww", 3}};

	for (size_t r = 0; r < ROWS(rows); r++) {
		size_t holders = 1;

		enable();
		for (size_t k = 0; rows[r].voters[k] != '\0'; k++)
			add_voter(k + 2, rows[r].voters[k] == 'i');
		for (uint64_t id = 2;; id++) {
			if (holders >= rows[r].needed)
				issued(leaf(90));
			else
				expect(world_apply(&w, leaf(90)),
				    CA_ISSUER_NOT_ACTIVE, "start or add");
			if (rows[r].voters[id - 2] != 'i')
				break;
			expect(share(id, id), CA_OK, "");
			holders++;
		}
	}
}

TEST(the_crl_goes_on_without_the_issuing_node_and_stays_out_of_the_mesh)
{
	struct ca_entry *en;
	const struct ca_crl *crl;
	struct ca_admin c;
	struct ca_view *v;

	enable();
	add_voter(2, true);
	expect(share(2, 2), CA_OK, "");
	en = issued(leaf(300));
	c = cmd_node(&w, 1);
	c.u.set_node.removed = true;
	must(c);
	expect(world_apply(&w, leaf(1)), CA_ISSUER_NOT_ACTIVE, "was removed");
	w.now_ms += 299 * DAY_MS;
	must(cmd_revoke(en));
	sign_crl();
	v = world_view(&w);
	crl = ca_view_crl(v, en->u.issue.issuer);
	assert_int_equal(crl->entries, 1);
	assert_false(ca_crl_counts(v, crl, w.now_ms / 1000));
	ca_view_unref(v);
}

/* ---- Months later ---- */

static void mesh_leaves(int n)
{
	for (int i = 0; i < n; i++)
		issued(world_issue(&w, WEB));
}

/* Everything so far is past the retention period, and off the disk. */
static void months_later(void)
{
	struct ca_admin c = cmd_policy();
	struct ca_entry *mark;

	w.quick = true;
	mesh_leaves(60);
	c.u.set_policy.retention_s = CA_RETENTION_MIN_S;
	must(c);
	w.now_ms += 200 * DAY_MS;
	mark = world_entry(&w, CA_MARK);
	mark->u.mark = 1;
	expect(world_apply(&w, mark), CA_OK, "");
	mesh_leaves(200);
}

TEST(retention_prunes_the_mesh_around_a_long_lived_certificate)
{
	struct ca_entry *mesh, *en;
	struct ca_record rec;
	uint64_t mesh_index, index;

	enable();
	mesh = issued(world_issue(&w, WEB));
	mesh_index = w.index;
	en = issued(leaf(300));
	index = w.index;
	months_later();
	REFUSED(ca_record_by_serial(w.ca, mesh->u.issue.serial, &rec, &err),
	    E_NOTFOUND, "no certificate");
	assert_int_equal(
	    ca_record_get(w.ca, mesh_index, &rec, &err), E_NOTFOUND);
	MUST(ca_record_next(w.ca, SPAN_EMPTY, 0, &rec, &err));
	assert_int_equal(rec.index, index);
	MUST(ca_record_next(w.ca, SPAN_EMPTY, rec.index, &rec, &err));
	assert_true(rec.index > ca_pruned(w.ca));
	MUST(ca_record_prev(w.ca, span_str("a.example"), w.index, &rec, &err));
	assert_int_equal(rec.index, index);
	MUST(ca_check(mem_db(&w.mem), fake_crypto(), &err));
	must(cmd_revoke(en));
	assert_true(is_revoked(en));
}

TEST(a_selection_finds_it)
{
	struct ca_admin c = {.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {
		.by = CA_REVOKE_MANY, .many.profile = span_str("web")}};
	struct ca_entry *early, *late, *expired;

	enable();
	early = issued(leaf(300));
	w.now_ms += DAY_MS;
	c.u.revoke.many.since_ms = w.now_ms;
	late = issued(leaf(300));
	expired = issued(leaf(30));
	months_later();
	must(c);
	assert_true(is_revoked(late) && !is_revoked(early));
	c.u.revoke.many = (struct ca_select){.issuers_n = 1};
	issuer_id(&w, SHARED, c.u.revoke.many.issuers[0]);
	must(c);
	assert_int_equal(w.result.revoked, 1);
	assert_true(is_revoked(early) && !is_revoked(expired));
}

TEST(a_pods_revocation_finds_it)
{
	struct ca_entry *en, *other;

	enable();
	en = leaf(300);
	en->u.issue.pod_uid = span_str("pod-1");
	issued(en);
	other = issued(leaf(300));
	months_later();
	must(cmd_revoke_all(CA_REVOKE_POD, "pod-1"));
	assert_true(is_revoked(en) && !is_revoked(other));
}

TEST(a_device_renews_with_it_and_loses_both_at_once)
{
	struct ca_entry *first, *next;

	enable();
	first = leaf(300);
	first->u.issue.door = CA_DOOR_EST;
	issued(first);
	months_later();
	next = leaf(100);
	next->u.issue.door = CA_DOOR_EST;
	next->u.issue.via = CA_VIA_CERT;
	next->u.issue.has_parent = true;
	memcpy(next->u.issue.parent, first->u.issue.serial, CA_SERIAL_LEN);
	must(cmd_revoke(issued(next)));
	assert_true(is_revoked(first) && is_revoked(next));
}

TEST(its_client_withdraws_it)
{
	struct ca_entry *en, *back;

	enable();
	en = issued(leaf(300));
	months_later();
	back = world_entry(&w, CA_WITHDRAW);
	back->u.withdraw = (struct ca_withdraw){.door = CA_DOOR_VAULT,
	    .profile_name = span_str("web"),
	    .requester = span_str("robot")};
	memcpy(back->u.withdraw.serial, en->u.issue.serial, CA_SERIAL_LEN);
	expect(world_apply(&w, back), CA_OK, "");
	assert_true(is_revoked(en));
}

/* ---- The issuer's own end ---- */

TEST(it_runs_out_only_if_a_new_one_would_last_longer)
{
	struct ca_profile profile = {.ttl_max_s = 398 * DAY_S};
	struct ca_issuer is = {.not_after_s = 1000 * DAY_S};
	struct ca_view v = {.profiles = &profile,
	    .profiles_n = 1,
	    .root.not_after_s = 3000 * DAY_S};

	assert_false(ca_shared_runs_out(&v, &is, 542 * DAY_S, 60 * DAY_S));
	assert_true(ca_shared_runs_out(&v, &is, 543 * DAY_S, 60 * DAY_S));
	v.upstream.certs_n = 2;
	v.upstream.not_after_s = is.not_after_s;
	assert_false(ca_shared_runs_out(&v, &is, 900 * DAY_S, 60 * DAY_S));
	assert_int_equal(ca_shared_next_end_s(&v, 900 * DAY_S), is.not_after_s);
}

TEST(clients_are_told_to_renew_once_the_issuer_is_retired_or_keyless)
{
	struct ca_entry *en;
	struct ca_admin c;
	struct ca_view *v;

	for (int how = 0; how < 3; how++) {
		enable();
		en = issued(leaf(90));
		add_voter(2, true);
		c = cmd_node(&w, 1);
		c.u.set_node.removed = true;
		if (how > 0)
			must(how == 1 ? cmd_retire(&w, SHARED) : c);
		v = world_view(&w);
		assert_int_equal(
		    ca_shared_outdated(
			v, ca_view_issuer(v, en->u.issue.issuer), &en->u.issue),
		    how > 0);
		ca_view_unref(v);
	}
}

TEST(a_snapshot_cannot_pass_a_long_lived_record_off_as_pruned)
{
	struct ca_db db = mem_db(&w.mem);
	uint8_t key[8], run[8 + LEAF_LEN];
	struct record_row row;
	struct world copy;
	struct span val;
	uint64_t index;

	enable();
	issued(leaf(300));
	index = w.index;
	months_later();
	MUST(world_restore(&copy, &w.mem, &err));
	world_close(&copy);
	MUST(db.ops->get(
	    db.ctx, CA_T_RECORD, number_key(key, index), &val, &err));
	MUST(row_record_read(val, index, &row, &err));
	put_u64be(run, row.record.leaf | IS_RUN);
	leaf_write(run + 8, &row.record, val);
	MUST(db.ops->put(db.ctx, CA_T_RECORD, number_key(key, index),
	    span_of(run, sizeof(run)), &err));
	REFUSED(world_restore(&copy, &w.mem, &err), E_CORRUPT,
	    "0 of the 1 long-lived");
	world_close(&copy);
}
