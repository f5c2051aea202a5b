/* Rows and settings that apply itself would not write allow nothing. */
#include "../scene.h"
#include "ca/apply/offline.h"
#include "ca/apply/shared.h"
#include "ca/apply/subject.h"
#include "ca/model/istiod_names.h"

void before_each(void)
{
	world_started(&w);
	scene_start();
}

static void lose_issuer(uint64_t n)
{
	struct ca_db db = mem_db(&w.mem);
	uint8_t id[CA_KEY_ID_LEN];

	issuer_id(&w, n, id);
	w.quick = true;
	MUST(db.ops->del(db.ctx, CA_T_ISSUER, span_of(id, sizeof(id)), &err));
	view_changed(w.ca);
}

TEST(the_crl_of_an_unknown_issuer_counts_for_nothing)
{
	const struct ca_admin all = {.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many.since_ms = 1}};

	add_node(2);
	sign_crl(2);
	lose_issuer(2);
	assert_false(ca_crl_counts(view(), &view()->crls[0], now_s()));
	assert_int_equal(ca_complete_ms(view(), 2), 0);
	ORDER(all);
}

TEST(the_shares_of_an_unknown_issuer_are_dropped)
{
	add_shared_issuer(98);
	lose_issuer(98);
	add_shared_issuer(SHARED);
	assert_int_equal(view()->shares_n, 1);
}

TEST(a_certificate_outlives_the_row_of_its_issuer)
{
	struct ca_verdict verdict = {0};
	struct ca_entry *leaf;
	struct record_row row;

	add_node(2);
	COMMAND(
	    cmd_policy(), c.u.set_policy.quota_cluster_per_h = 9, CA_OK, "");
	ENTRY(world_issue(&w, WEB),
	    (en->proposer = 2, issuer_id(&w, 2, i->issuer)), CA_OK, "");
	leaf = en;
	lose_issuer(2);
	APPLY(world_renew(&w, leaf));
	MUST(record_row_by_serial(
	    w.ca, span_of(leaf->u.issue.serial, CA_SERIAL_LEN), &row, &err));
	MUST(issue_again(w.ca, leaf, &row, &verdict, &err));
	assert_int_equal(verdict.result.outcome, CA_OK);
}

TEST(a_record_without_an_issuer_or_a_serial_is_not_revoked)
{
	const uint8_t zeroes[CA_KEY_ID_LEN] = {0};
	const struct record_row rows[] = {
	    {.issuer = span_of(zeroes, CA_KEY_ID_LEN)},
	    {.serial = span_of(zeroes, CA_SERIAL_LEN)}};

	for (size_t k = 0; k < ROWS(rows); k++)
		REFUSED(revoke_late(w.ca, &rows[k], 0, &w.result, &err),
		    E_CORRUPT, "issued nothing");
}

TEST(a_key_of_the_wrong_length_is_no_trust_entry_and_no_revocation)
{
	const struct revoked_row one = {.not_after_s = UINT32_MAX};
	uint8_t key[REVOKED_KEY_LEN] = {0};
	FREED struct buf row = {0};
	struct ca_trust_entry t;
	struct ca_revoked *rows;
	size_t n;

	put_raw(CA_T_TRUST, S("nine long"), SPAN_EMPTY);
	REFUSED(ca_trust_next(w.ca, w.index, &t, &err), E_CORRUPT, "a row of");
	issuer_id(&w, 1, key);
	key[CA_KEY_ID_LEN] = 1;
	row_write(&row, row_revoked, &one);
	put_raw(CA_T_REVOKED, span_of(key, sizeof(key) - 1), buf_span(&row));
	MUST(ca_crl_rows(w.ca, key, &rows, &n, &err));
	assert_int_equal(n, 0);
}

TEST(a_malformed_subject_setting_gives_no_field)
{
	const struct ca_profile p = {.subject = {S("C=long")},
	    .subject_n = 1,
	    .allowed_subject = {S("C=longer")},
	    .allowed_subject_n = 1};
	FREED struct buf lines = {0};

	ca_profile_add_fixed(&lines, &p, SUBJECT_C);
	assert_int_equal(lines.len, 0);
	assert_false(ca_profile_gives_field(&p, SUBJECT_C, S("long")));
	assert_false(ca_profile_gives_field(&p, SUBJECT_C, S("longer")));
}

TEST(without_its_profile_a_renewal_gains_no_field)
{
	struct ca_issue had = {0}, next = {0};
	FREED struct buf lines = {0};

	subject_add_line(&lines, SUBJECT_O, S("Acme"));
	next.subject = buf_span(&lines);
	assert_false(subject_is_renewed(NULL, &had, &next));
	assert_true(subject_is_renewed(NULL, &next, &next));
}

TEST(a_malformed_network_gives_no_address)
{
	static const uint8_t mapped[16] = {[10] = 0xff, 0xff, 192, 0, 2, 7};
	const struct span ip = span_of(mapped + 12, 4);
	struct ca_profile p = {
	    .networks = {S("192.0.2.0/24")}, .networks_n = 1};

	FORBIDS(ca_profile_gives_ip(view(), &p, ip, &w.result), CA_OK, "");
	FORBIDS(ca_profile_gives_ip(view(), &p, span_of(mapped, 4), &w.result),
	    CA_NOT_ALLOWED, "does not allow the address 0.0.0.0");
	p.networks[0] = S("192.0.2.0/24x");
	FORBIDS(ca_profile_gives_ip(view(), &p, ip, &w.result), CA_NOT_ALLOWED,
	    "does not allow");
}

TEST(a_profile_istiod_without_an_account_names_no_istiod)
{
	struct ca_profile p =
	    cmd_profile(ISTIOD_PROFILE, "app/web", "a.svc").u.set_profile;
	const struct ca_view v = {.trust_domain = S("td"),
	    .policy.istiod_ttl_s = DAY_S,
	    .profiles = &p,
	    .profiles_n = 1};
	const struct ca_issue leaf = {
	    .profile = CA_PROFILE_NAMED, .via = CA_VIA_POD, .uri = S(WEB)};

	assert_true(serving_is(&v, &leaf));
	p.accounts_n = 0;
	assert_false(serving_is(&v, &leaf));
}

TEST(a_former_issuer_has_a_name_before_its_suffix)
{
	assert_true(ca_is_former(&(struct ca_issuer){.name = S("a.old")}));
	assert_false(ca_is_former(&(struct ca_issuer){.name = S(".old")}));
}

TEST(a_cluster_that_comes_back_has_no_signing_keys_yet)
{
	struct ca_cluster before[] = {{.name = S("east"), .keys_n = 1},
	    {.name = S("west"), .keys_n = 1, .removed = true}};
	struct ca_cluster after[] = {{.name = S("east"), .removed = true},
	    {.name = S("west"), .keys_by_node = true}};
	const struct ca_view was = {.clusters = before, .clusters_n = 2};
	const struct ca_view v = {.clusters = after, .clusters_n = 2};

	FORBIDS(left_check(&was, &v, now_s(), &w.result), CA_CONFLICT,
	    "no service-account signing keys");
}

/* A clock that was never set. */
TEST(a_log_whose_time_is_near_1970_forgets_nothing)
{
	struct ca_entry *first = world_entry(&w, CA_LOGOUT);
	struct record_row row;
	uint64_t index;

	ORDER(cmd_door());
	ENTRY(world_issue(&w, WEB), i->pod_uid = S(SERVING_POD), CA_OK, "");
	w.quick = true;
	w.ca->meta.time_ms = w.now_ms = 1000;
	MUST(oldest_alive(w.ca, 0, 0, &index, &err));
	assert_int_equal(index, 1);
	MUST(serving_next(w.ca, 0, &row, &err));
	first->u.logout =
	    (struct ca_logout){.expires_s = 60, .profile_name = S("web")};
	APPLY(first);
	ENTRY(first, 0, CA_REPEATED, "");
}

TEST(an_address_that_is_longer_than_any_dns_name_matches_none)
{
	struct ca_node n = {.api_addresses_n = 1};
	const struct ca_view v = {.nodes = &n, .nodes_n = 1};

	n.api_addresses[0] =
	    span_of(memset(world_get(&w, 4000), 'a', 4000), 4000);
	FORBIDS(check_no_node(&v, n.api_addresses[0], SPAN_EMPTY, &w.result),
	    CA_OK, "");
}
