/* Which certificates a revocation takes, and how many fit the CRLs. */
#include "../scene.h"
#include "ca/apply/block.h"
#include "ca/apply/offline.h"
#include "ca/model/istiod_names.h"
#include "ca/state/long_lived.h"

#define ISTIOD "spiffe://td/ns/app/sa/istiod"
#define P (&c.u.set_profile)

void before_each(void)
{
	world_started(&w);
	scene_start();
	add_node(2);
	ORDER(cmd_door());
}

static struct ca_admin cmd_select(struct ca_select many)
{
	return (struct ca_admin){.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many = many}};
}

static struct ca_admin cmd_issued_by(uint64_t n)
{
	struct ca_select many = {.issuers_n = 1};

	issuer_id(&w, n, many.issuers[0]);
	return cmd_select(many);
}

static struct ca_entry *by_node_2(struct ca_entry *leaf)
{
	leaf->proposer = 2;
	issuer_id(&w, 2, leaf->u.issue.issuer);
	return APPLIED(leaf);
}

static void long_lived(void)
{
	add_shared_issuer(SHARED);
	COMMAND(cmd_door(), P->ttl_max_s = 100 * DAY_S, CA_OK, "");
}

static size_t selected(struct ca_admin command, const struct ca_entry *first)
{
	struct ca_record record;
	uint64_t *indexes;
	size_t n;

	MUST(ca_select_alive(w.ca, &command.u.revoke.many, &indexes, &n, &err));
	MUST(ca_record_by_serial(w.ca, first->u.issue.serial, &record, &err));
	assert_true(n > 0);
	assert_int_equal(indexes[0], record.index);
	for (size_t k = 1; k < n; k++)
		assert_true(indexes[k - 1] < indexes[k]);
	free(indexes);
	return n;
}

static enum code select_alive(struct ca *ca, void *many)
{
	uint64_t *indexes;
	size_t n;
	enum code rc = ca_select_alive(ca, many, &indexes, &n, &err);

	free(indexes);
	return rc;
}

TEST(a_revocation_names_something_and_only_a_block_can_be_lifted)
{
	COMMAND(cmd_select((struct ca_select){0}), 0, CA_BAD_FORMAT,
	    "would revoke every certificate");
	COMMAND(cmd_revoke_all(CA_REVOKE_POD, ""),
	    c.u.revoke.what = world_text(&w, "%0641d", 0), CA_BAD_FORMAT,
	    "an identity or a pod");
	COMMAND(
	    cmd_lift(CA_REVOKE_MANY, ""), 0, CA_BAD_FORMAT, "cannot be lifted");
}

TEST(a_selection_by_cluster_or_profile_takes_nothing_else)
{
	struct ca_entry *mesh = APPLIED(world_issue(&w, WEB));
	struct ca_entry *door = APPLIED(door_leaf());

	ORDER(cmd_select((struct ca_select){.profile = S("web")}));
	assert_true(is_revoked(door) && !is_revoked(mesh));
	door = APPLIED(door_leaf());
	ORDER(cmd_select((struct ca_select){.cluster = S("east")}));
	assert_true(is_revoked(mesh) && !is_revoked(door));
}

TEST(a_selection_by_issuer_takes_renewals_of_its_certificates_only)
{
	struct ca_entry *theirs = by_node_2(world_issue(&w, WEB));
	struct ca_entry *early = by_node_2(world_renew(&w, theirs));
	struct ca_entry *ours = APPLIED(world_issue(&w, WEB));
	struct ca_entry *back = APPLIED(world_renew(&w, theirs));
	struct ca_entry *later = by_node_2(world_renew(&w, theirs));

	APPLY(world_issue(&w, DB));
	by_node_2(world_renew(&w, ours));
	assert_int_equal(selected(cmd_issued_by(1), ours), 4);
	ORDER(cmd_issued_by(1));
	assert_true(is_revoked(back));
	assert_false(is_revoked(early) || is_revoked(later));
}

TEST(a_selection_leaves_out_what_has_expired_and_nodes_certificates)
{
	struct ca_entry *alive;

	APPLY(world_issue(&w, WEB));
	pass_s(HOUR_S + 1);
	ENTRY(world_issue(&w, ""),
	    (i->profile = CA_PROFILE_NODE, i->via = CA_VIA_NODE,
		i->spki = fake_key(&w, "api1"),
		i->dns[i->dns_n++] = S("node1.example")),
	    CA_OK, "");
	alive = APPLIED(world_issue(&w, WEB));
	assert_int_equal(selected(cmd_issued_by(1), alive), 1);
}

TEST(a_pods_uid_of_the_length_of_a_devices_is_no_device)
{
	struct ca_entry *first, *second;

	ENTRY(world_issue(&w, WEB), i->pod_uid = S("seventeen-letters"), CA_OK,
	    "");
	first = en;
	ENTRY(world_issue(&w, WEB), i->pod_uid = S("seventeen-letters"), CA_OK,
	    "");
	second = en;
	ORDER(cmd_revoke(first));
	assert_false(is_revoked(second));
}

TEST(an_operator_revokes_a_whole_device_and_a_crl_entry_only_one_certificate)
{
	for (int listed = 0; listed < 2; listed++) {
		struct ca_revoked entry = {0};
		struct ca_entry *first, *renewal;

		scene_start_offline(1, CA_LEVEL_1_2);
		ORDER(cmd_door());
		ENTRY(door_leaf(), i->door = CA_DOOR_EST, CA_OK, "");
		renewal = door_renewal(first = en);
		APPLY(renewal);
		memcpy(entry.serial, i->serial, CA_SERIAL_LEN);
		if (listed)
			MUST(revoke_listed(w.ca, &entry, &err));
		else
			ORDER(cmd_revoke(renewal));
		assert_true(is_revoked(renewal));
		assert_int_equal(is_revoked(first), !listed);
	}
}

TEST(a_search_dates_an_offline_certificate_by_its_claim_and_others_by_the_log)
{
	const struct ca_select since = {.since_ms = 2000};

	assert_true(
	    ca_selects(&since, &(struct ca_issue){.offline_ms = 2000}, 1000));
	assert_false(ca_selects(&since, &(struct ca_issue){0}, 1000));
}

TEST(a_revocation_reaches_certificates_of_an_earlier_longer_lifetime)
{
	struct ca_entry *old;

	ENTRY(
	    world_issue(&w, WEB), i->not_after_s = now_s() + DAY_S, CA_OK, "");
	old = en;
	COMMAND(cmd_policy(),
	    c.u.set_policy.ttl_max_s = c.u.set_policy.ttl_default_s = HOUR_S,
	    CA_OK, "");
	pass_s(3 * HOUR_S);
	ORDER(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	assert_true(is_revoked(old));
}

/* An index has only the first bytes of a name's hash. */
static void collide(enum ca_table t, const char *name)
{
	uint8_t hash[SHA256_LEN], key[INDEX_KEY_LEN];

	sha256_of(hash, S(name));
	put_raw(t, index_key(key, hash, w.index), SPAN_EMPTY);
}

TEST(a_name_whose_hash_begins_alike_is_not_revoked)
{
	struct ca_entry *other = APPLIED(world_issue(&w, DB));

	collide(CA_T_IDENTITY, WEB);
	collide(CA_T_POD, "pod");
	ORDER(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	ORDER(cmd_revoke_all(CA_REVOKE_POD, "pod"));
	assert_false(is_revoked(other));
}

TEST(a_serial_is_found_by_a_prefix_that_only_it_has)
{
	uint8_t from[CA_SERIAL_LEN] = {0}, to[CA_SERIAL_LEN],
		got[CA_SERIAL_LEN];
	const uint8_t *serial = APPLIED(world_issue(&w, WEB))->u.issue.serial;

	memset(to, 0xff, sizeof(to));
	MUST(ca_serial_among(w.ca, from, to, got, &err));
	assert_memory_equal(got, serial, CA_SERIAL_LEN);
	APPLY(world_issue(&w, WEB));
	REFUSED(
	    ca_serial_among(w.ca, from, to, got, &err), E_CONFLICT, "several");
	memcpy(from, serial, 8);
	memcpy(to, serial, 8);
	REFUSED(
	    ca_serial_among(w.ca, from, from, got, &err), E_NOTFOUND, "prefix");
	REFUSED(ca_serial_among(w.ca, to, to, got, &err), E_NOTFOUND, "prefix");
}

/* ---- istiod's and long-lived certificates ---- */

static struct ca_entry *serving(const char *uri)
{
	struct ca_entry *entry = world_issue(&w, uri);

	entry->u.issue.profile = CA_PROFILE_NAMED;
	entry->u.issue.via = CA_VIA_POD;
	entry->u.issue.dns[entry->u.issue.dns_n++] = S("istiod.app.svc");
	entry->u.issue.not_after_s = now_s() + 5 * DAY_S;
	return entry;
}

static struct ca_admin cmd_istiod(void)
{
	COMMAND(
	    cmd_policy(), c.u.set_policy.istiod_ttl_s = 5 * DAY_S, CA_OK, "");
	return cmd_profile(ISTIOD_PROFILE, "app/istiod", "istiod.app.svc");
}

static uint64_t days_for(const struct ca_entry *leaf)
{
	return ca_life_s(view(), &leaf->u.issue, UINT64_MAX) / DAY_S;
}

TEST(only_istiods_serving_certificate_lives_longer_than_the_policy_says)
{
	struct ca_admin profile = cmd_istiod();

	assert_int_equal(days_for(serving(ISTIOD)), 1);
	COMMAND(profile, P->doors = CA_DOOR_VAULT, CA_OK, "");
	assert_int_equal(days_for(serving(ISTIOD)), 1);
	ORDER(profile);
	assert_int_equal(days_for(en = serving(ISTIOD)), 5);
	en->u.issue.via = CA_VIA_TOKEN;
	assert_int_equal(days_for(en), 1);
	(en = serving(ISTIOD))->u.issue.profile = CA_PROFILE_WORKLOAD;
	assert_int_equal(days_for(en), 1);
	assert_int_equal(days_for(serving(WEB)), 1);
	assert_int_equal(days_for(serving("spiffe://td/ns/x/sa/istiod")), 1);
	assert_int_equal(days_for(serving("spiffe://x/ns/app/sa/istiod")), 1);
	ORDER(cmd_policy());
	assert_int_equal(days_for(serving(ISTIOD)), 1);
}

TEST(old_and_new_certificates_of_every_lifetime_are_selected_once_in_order)
{
	struct ca_admin all = cmd_select((struct ca_select){.since_ms = 1});
	struct ca_entry *first;

	long_lived();
	ORDER(cmd_istiod());
	first = APPLIED(long_leaf(50));
	APPLY(long_leaf(1));
	APPLY(serving(ISTIOD));
	pass_s(3 * DAY_S);
	APPLY(long_leaf(50));
	APPLY(serving(ISTIOD));
	assert_int_equal(selected(all, first), 4);
	apply_with_read_errors(world_admin(&w, &all));
}

TEST(the_renewal_of_an_old_long_lived_certificate_goes_with_it_until_it_expires)
{
	struct ca_admin both = cmd_issued_by(SHARED);
	struct ca_entry *parent, *serves;

	long_lived();
	add_shared_issuer(98);
	ORDER(cmd_istiod());
	issuer_id(&w, 1, both.u.revoke.many.issuers[1]);
	both.u.revoke.many.issuers_n = 2;
	ENTRY(long_leaf(4), i->door = CA_DOOR_EST, CA_OK, "");
	parent = en;
	serves = APPLIED(serving(ISTIOD));
	APPLY(serving(ISTIOD));
	pass_s(3 * DAY_S);
	ENTRY(door_renewal(parent),
	    (issuer_id(&w, 98, i->issuer), i->not_before_s = now_s() - 60,
		i->not_after_s = now_s() + 9 * DAY_S),
	    CA_OK, "");
	assert_int_equal(selected(both, parent), 4);
	with_read_errors(select_alive, &both.u.revoke.many);
	pass_s(DAY_S + 1);
	assert_int_equal(selected(both, serves), 2);
}

TEST(istiods_certificates_hide_no_long_lived_renewal_from_level_8_on)
{
	struct ca_admin both = cmd_issued_by(SHARED);
	struct ca_entry *parent;

	long_lived();
	add_shared_issuer(98);
	ORDER(cmd_istiod());
	issuer_id(&w, 1, both.u.revoke.many.issuers[1]);
	both.u.revoke.many.issuers_n = 2;
	ENTRY(long_leaf(50), i->door = CA_DOOR_EST, CA_OK, "");
	parent = en;
	ENTRY(door_renewal(parent),
	    (issuer_id(&w, 98, i->issuer), i->not_after_s += 50 * DAY_S), CA_OK,
	    "");
	APPLY(serving(ISTIOD));
	APPLY(serving(ISTIOD));
	pass_s(3 * DAY_S);
	assert_int_equal(selected(both, parent), 3);
	w.ca->meta.level = CA_LEVEL_1_2;
	assert_int_equal(selected(both, parent), 4);
}

TEST(istiods_certificates_are_indexed_from_level_7_on_and_while_they_can_live)
{
	struct record_row row;

	ORDER(cmd_istiod());
	APPLY(serving(ISTIOD));
	MUST(serving_next(w.ca, 0, &row, &err));
	pass_s(CA_LEAF_LIFE_MAX_S + 2 * HOUR_S);
	assert_int_equal(serving_next(w.ca, 0, &row, &err), E_NOTFOUND);
	world_close(&w);
	world_started(&w);
	ENTRY(world_issue(&w, WEB), i->pod_uid = S(SERVING_POD), CA_OK, "");
	assert_int_equal(serving_next(w.ca, 0, &row, &err), E_NOTFOUND);
}

TEST(an_identitys_revocation_begins_at_its_oldest_certificate)
{
	struct ca_entry *plain;

	ORDER(cmd_istiod());
	plain = APPLIED(world_issue(&w, ISTIOD));
	APPLY(serving(ISTIOD));
	c = cmd_revoke_all(CA_REVOKE_IDENTITY, ISTIOD);
	apply_with_read_errors(world_admin(&w, &c));
	assert_true(is_revoked(plain));
}

TEST(a_long_lived_renewal_is_selected_though_its_parent_was_pruned)
{
	struct ca_entry *parent, *renewal, *other;

	COMMAND(
	    cmd_policy(), c.u.set_policy.retention_s = 30 * DAY_S, CA_OK, "");
	ENTRY(door_leaf(), i->door = CA_DOOR_EST, CA_OK, "");
	parent = en;
	long_lived();
	add_shared_issuer(98);
	ENTRY(long_leaf(90), issuer_id(&w, 98, i->issuer), CA_OK, "");
	other = en;
	ENTRY(door_renewal(parent),
	    (issuer_id(&w, SHARED, i->issuer), i->not_after_s += 90 * DAY_S),
	    CA_OK, "");
	renewal = en;
	pass_s(40 * DAY_S);
	assert_true(ca_pruned(w.ca) > 0);
	assert_int_equal(selected(cmd_issued_by(98), other), 1);
	assert_int_equal(selected(cmd_issued_by(SHARED), renewal), 1);
}

/* ---- Room on the CRLs ---- */

/* As if the issuer's last CRL had listed so many. */
static void crl_lists(uint64_t n, uint64_t entries)
{
	struct ca_crl crl;
	FREED struct buf row = {0};

	sign_crl(n);
	crl = *ca_view_crl(view(), issuer(n)->key_id);
	crl.frozen_entries = entries;
	row_write(&row, row_crl, &crl);
	put_raw(CA_T_CRL, span_of(crl.issuer, CA_KEY_ID_LEN), buf_span(&row));
	view_changed(w.ca);
}

TEST(a_selection_must_fit_what_istio_can_be_given_of_all_crls)
{
	ORDER(cmd_revoke(APPLIED(world_issue(&w, WEB))));
	APPLY(world_issue(&w, WEB));
	crl_lists(2, CA_CRL_ENTRIES_MAX + 1);
	COMMAND(cmd_issued_by(1), 0, CA_CONFLICT, "room for only 0 more");
	w.now_ms += 1000000;
	crl_lists(2, CA_CRL_ENTRIES_MAX - 1);
	ORDER(cmd_issued_by(1));
}

TEST(a_selection_of_long_lived_certificates_must_fit_the_fullest_shared_crl)
{
	long_lived();
	issuer_says(98, 0, 0, now_s() + DAY_S);
	add_shared_issuer(98);
	add_shared_issuer(97);
	add_shared_issuer(96);
	APPLY(long_leaf(50));
	crl_lists(2, CA_CRL_ROWS_MAX);
	crl_lists(98, CA_CRL_ROWS_MAX);
	COMMAND(cmd_issued_by(SHARED), 0, CA_CONFLICT, "room for only 0 more");
	pass_s(DAY_S);
	ORDER(cmd_issued_by(SHARED));
}

/* The selection takes that one certificate, which it must count. */
static void needs_room_for(struct ca_admin select, const struct ca_entry *leaf,
    uint64_t on, uint64_t most)
{
	crl_lists(on, most);
	COMMAND(select, 0, CA_CONFLICT, "room for only 0 more");
	MUST(ca_may_revoke_late(w.ca, 1, w.now_ms,
	    &world_admin(&w, &select)->u.admin, &w.result, &err));
	EXPECT(w.result.outcome, CA_CONFLICT, "room for only 0 more");
	assert_false(is_revoked(leaf));
	w.now_ms += 1000000;
	crl_lists(on, most - 1);
	assert_int_equal(selected(select, leaf), 1);
	ORDER(select);
	assert_true(is_revoked(leaf));
}

/* Node 2 renews a device's certificate of node 1 for that many days. */
static struct ca_entry *renewed_for(uint32_t level, unsigned days)
{
	struct ca_entry *leaf;

	scene_start_offline(2, level);
	COMMAND(cmd_door(), P->ttl_max_s = DAY_S, CA_OK, "");
	ENTRY(door_leaf(),
	    (i->door = CA_DOOR_EST, i->not_after_s = now_s() + DAY_S), CA_OK,
	    "");
	leaf = en;
	for (unsigned k = 0; k < days; k++) {
		pass_s(DAY_S - 1);
		leaf = door_renewal(leaf);
		leaf->u.issue.not_before_s = now_s() - 60;
		leaf->u.issue.not_after_s = now_s() + DAY_S;
		by_node_2(leaf);
	}
	return leaf;
}

TEST(with_an_offline_window_renewals_of_the_last_week_must_fit_too)
{
	struct ca_entry *leaf = renewed_for(CA_LEVEL_1_2, 5);

	needs_room_for(cmd_issued_by(1), leaf, 2, CA_CRL_ENTRIES_MAX);
}

TEST(older_renewals_are_neither_counted_nor_revoked)
{
	for (unsigned k = 0; k < 2; k++) {
		struct ca_entry *leaf = k == 0 ? renewed_for(CA_LEVEL_1_1, 5)
					       : renewed_for(CA_LEVEL_1_2, 8);

		pass_s(60);
		crl_lists(2, CA_CRL_ENTRIES_MAX);
		ORDER(cmd_issued_by(1));
		assert_false(is_revoked(leaf));
	}
}

TEST(with_an_offline_window_an_expired_devices_renewal_must_fit_too)
{
	const uint64_t days = CA_LONG_LIFE_MAX_S / DAY_S;
	struct ca_entry *leaf;

	scene_start_offline(2, CA_LEVEL_1_2);
	issuer_says(3, 0, 0, now_s() + 2 * days * DAY_S);
	add_node(3); /* which may still have a journal at the end */
	sign_crl(3);
	for (uint64_t n = 98; n <= SHARED; n++) {
		issuer_says(n, 0, 0, now_s() + 2 * days * DAY_S);
		add_shared_issuer(n);
	}
	COMMAND(cmd_door(), P->ttl_max_s = days * DAY_S, CA_OK, "");
	ENTRY(long_leaf(days), i->door = CA_DOOR_EST, CA_OK, "");
	leaf = en;
	pass_s((days - 1) * DAY_S);
	ENTRY(door_renewal(leaf),
	    (issuer_id(&w, 98, i->issuer), i->not_before_s = now_s() - 60,
		i->not_after_s = now_s() + 30 * DAY_S),
	    CA_OK, "");
	leaf = en;
	pass_s(4 * DAY_S);
	needs_room_for(cmd_issued_by(SHARED), leaf, 98, CA_CRL_ROWS_MAX);
}

static void revoked_before(uint64_t n, unsigned count, uint64_t not_after_s)
{
	const struct revoked_row one = {.not_after_s = not_after_s};
	uint8_t key[REVOKED_KEY_LEN] = {0};
	FREED struct buf row = {0};

	row_write(&row, row_revoked, &one);
	issuer_id(&w, n, key);
	for (unsigned k = 0; k < count; k++) {
		put_u32be(key + CA_KEY_ID_LEN + 1, k);
		put_raw(
		    CA_T_REVOKED, span_of(key, sizeof(key)), buf_span(&row));
	}
}

TEST(clients_may_fill_half_of_the_meshs_crls_whatever_the_shared_ones_have)
{
	struct ca_entry *brief = APPLIED(door_leaf());
	struct ca_entry *second = APPLIED(door_leaf());
	struct ca_entry *lasting;

	long_lived();
	lasting = APPLIED(long_leaf(50));
	revoked_before(SHARED, CA_CRL_ENTRIES_MAX / 2, UINT32_MAX);
	APPLY(withdrawal(brief));
	revoked_before(1, CA_CRL_ENTRIES_MAX / 2, UINT32_MAX);
	revoked_before(2, 1, UINT32_MAX);
	ENTRY(withdrawal(second), 0, CA_QUOTA, "reserved for operators");
	APPLY(withdrawal(lasting));
}

TEST(each_issuers_revocations_count_once)
{
	struct ca_entry *leaf = APPLIED(door_leaf());

	revoked_before(1, CA_CRL_ENTRIES_MAX / 5, UINT32_MAX);
	revoked_before(2, CA_CRL_ENTRIES_MAX / 5, UINT32_MAX);
	APPLY(withdrawal(leaf));
}

TEST(level_7_writes_no_row_for_a_repeated_block)
{
	struct sha256 before;

	c = cmd_revoke_all(CA_REVOKE_NAMESPACE, "pay");
	ORDER(c);
	sha256_init(&w.ca->effect);
	memcpy(&before, &w.ca->effect, sizeof(before));
	MUST(admin_run(w.ca, &c, &w.result, &err));
	assert_memory_equal(&w.ca->effect, &before, sizeof(before));
}

TEST(the_meshs_crls_share_that_half)
{
	struct ca_entry *leaf = APPLIED(door_leaf());

	revoked_before(2, CA_CRL_ENTRIES_MAX / 2, UINT32_MAX);
	ENTRY(withdrawal(leaf), 0, CA_QUOTA, "reserved for operators");
}

TEST(no_crl_is_signed_before_one_is_prepared)
{
	ENTRY(world_entry(&w, CA_SIGN_CRL),
	    (issuer_id(&w, 1, en->u.sign_crl.issuer),
		en->u.sign_crl.number = 1),
	    CA_CONFLICT, "no such CRL was prepared");
}

TEST(a_crl_drops_a_portion_of_expired_entries_and_stays_due)
{
	sign_crl(1);
	revoked_before(1, CA_PORTION + 5, 1);
	revoked_before(2, 1, UINT32_MAX);
	sign_crl(1);
	assert_int_equal(ca_view_crl(view(), issuer(1)->key_id)->entries, 5);
	assert_true(ca_view_crl(view(), issuer(1)->key_id)->dirty_index >
		    ca_view_crl(view(), issuer(1)->key_id)->frozen_index);
}

TEST(a_crl_is_made_while_its_issuer_is_valid_and_counts_for_a_day_more)
{
	const struct ca_crl *crl;

	APPLY(world_freeze(&w, 1));
	assert_false(ca_crl_counts(view(), &view()->crls[0], now_s()));
	sign_crl(1);
	crl = &view()->crls[0];
	assert_true(ca_crl_counts(view(), crl, issuer(1)->not_after_s + 1));
	assert_false(
	    ca_crl_counts(view(), crl, issuer(1)->not_after_s + DAY_S));
	must_by_force(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	assert_false(ca_crl_goes_on(issuer(1), now_s()));
}

/* ---- Revocations that take several entries ---- */

/* As if an entry had stopped before that index. */
static void unfinished(const char *identity, bool renewals, uint64_t from)
{
	uint8_t key[REVOKING_KEY_LEN] = {0, renewals},
		val[REVOKING_VAL_LEN] = {0};

	sha256_of(key + 2, S(identity));
	put_u64be(val, from);
	put_raw(CA_T_REVOKING, span_of(key, sizeof(key)),
	    span_of(val, sizeof(val)));
}

TEST(a_serials_revocation_continues_an_earlier_one_of_the_identity)
{
	struct ca_entry *first = APPLIED(world_issue(&w, WEB));
	struct ca_entry *renewal = APPLIED(world_renew(&w, first)), *second;
	const uint64_t stopped_at = w.index;
	const struct revoked_row one = {.not_after_s = UINT32_MAX};
	FREED struct buf key = {0}, row = {0};

	buf_add(&key, first->u.issue.issuer, CA_KEY_ID_LEN);
	buf_add(&key, first->u.issue.serial, CA_SERIAL_LEN);
	row_write(&row, row_revoked, &one);
	put_raw(CA_T_REVOKED, buf_span(&key), buf_span(&row));
	unfinished(WEB, true, stopped_at);
	second = APPLIED(world_issue(&w, WEB));
	ORDER(cmd_revoke(second));
	assert_true(is_revoked(renewal));
	second = APPLIED(world_issue(&w, WEB));
	renewal = APPLIED(world_renew(&w, second));
	unfinished(WEB, true, w.index + 1);
	ORDER(cmd_revoke(second));
	assert_true(is_revoked(renewal));
}

TEST(a_block_is_not_lifted_before_its_revocation_has_finished)
{
	ORDER(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	unfinished(WEB, false, w.index);
	COMMAND(cmd_lift(CA_REVOKE_IDENTITY, WEB), 0, CA_CONFLICT,
	    "still being revoked");
}

TEST(an_unfinished_revocation_stops_only_if_the_caller_takes_it_over)
{
	const struct ca_revoke web = {.by = CA_REVOKE_IDENTITY, .what = S(WEB)};

	unfinished(WEB, false, w.index);
	MUST(revoke_unfinished(w.ca, &web, false, &err));
	MUST(revoke_unfinished(w.ca, &web, true, &err));
	assert_int_equal(ca_revoking(w.ca, &err), E_NOTFOUND);
}

TEST(a_namespaces_block_does_not_concern_a_pod_of_that_name)
{
	uint8_t key[REVOKING_KEY_LEN] = {1}, val[REVOKING_VAL_LEN] = {0};
	struct ca_entry *leaf;

	ENTRY(world_issue(&w, WEB), i->pod_uid = S("shop"), CA_OK, "");
	leaf = en;
	ORDER(cmd_revoke_all(CA_REVOKE_NAMESPACE, "shop"));
	assert_false(is_revoked(leaf));
	sha256_of(key + 2, S("shop"));
	put_raw(CA_T_REVOKING, span_of(key, sizeof(key)),
	    span_of(val, sizeof(val)));
	ORDER(cmd_lift(CA_REVOKE_NAMESPACE, "shop"));
}

TEST(a_blocked_client_withdraws_nothing)
{
	struct ca_entry *leaf = APPLIED(door_leaf());

	ORDER(cmd_revoke_all(CA_REVOKE_IDENTITY, DB));
	ENTRY(withdrawal(leaf), en->u.withdraw.requester = S(DB), CA_BLOCKED,
	    "is revoked");
	assert_false(is_revoked(leaf));
}

TEST(only_crls_that_go_on_become_due)
{
	issuer_says(3, 0, now_s() + DAY_S, 0);
	ORDER(cmd_issuer_of(3, 1));
	MUST(crl_all_due(w.ca, &err));
	assert_non_null(ca_view_crl(view(), issuer(1)->key_id));
	assert_null(ca_view_crl(view(), issuer(3)->key_id));
}
