/* CRLs that a node signed without a quorum: which ones the log takes, and that
 * their serials stay listed. */
#include "../scene.h"
#include "ca/apply/offline.h"
#include "ca/apply/offline_crl.h"

/* What node 1 is about to sign. */
static struct {
	uint64_t number, this_s, next_s, key;
	struct crl_rows rows;
	bool padded;
} draft;
static struct ca_entry *web, *db;

static const struct ca_crl *logged(void)
{
	return ca_view_crl(view(), issuer(1)->key_id);
}

static void set_window(uint64_t hours)
{
	COMMAND(cmd_policy(), c.u.set_policy.offline_window_s = hours * HOUR_S,
	    CA_OK, "");
}

void before_each(void)
{
	world_open(&w);
	en = world_genesis(&w);
	en->format = CA_LEVEL_1_2;
	en->u.genesis.level = (struct ca_level){CA_LEVEL_1_2, S("1.2.0")};
	EXPECT(world_apply(&w, en), CA_OK, "");
	scene_crypto();
	add_node(2);
	set_window(24);
	sign_crl(1);
	web = APPLIED(world_issue(&w, WEB));
	db = APPLIED(world_issue(&w, DB));
}

static void begin(void)
{
	free(draft.rows.v);
	memset(&draft, 0, sizeof(draft));
	draft.number = logged()->number + 1;
	draft.this_s = logged()->this_s;
	draft.next_s = logged()->next_s;
	draft.key = 1;
}

static void list(const struct ca_entry *leaf)
{
	struct ca_revoked row = {
	    .revoked_s = now_s(), .reason = CA_REASON_SUPERSEDED};

	memcpy(row.serial, leaf->u.issue.serial, CA_SERIAL_LEN);
	MUST(crl_rows_add(&draft.rows, &(struct crl_rows){&row, 1}, &err));
}

static struct ca_entry *signed_draft(void)
{
	struct ca_entry *entry = world_entry(&w, CA_OFFLINE_CRL);
	FREED struct buf der = {0};

	assert_true(
	    w.ca->crypto.crl_tbs(NULL, &der, issuer(1)->cert, draft.number,
		draft.this_s, draft.next_s, draft.rows.v, draft.rows.n, &err));
	if (draft.padded)
		buf_add_u8(&der, 0);
	buf_add_span(
	    &der, fake_sign(&w, issuer_name(&w, draft.key), buf_span(&der)));
	entry->proposer = 2;
	entry->u.offline_crl =
	    span_of(memcpy(world_get(&w, der.len), der.p, der.len), der.len);
	return entry;
}

#define OFFLINE(change, want, why)                                             \
	(begin(), (void)(change),                                              \
	    EXPECT(scene_apply(signed_draft()), want, why))

static bool is_listed(const struct ca_entry *leaf)
{
	struct crl_rows rows = {0};
	bool found;

	MUST(ca_crl_add_signed(w.ca, logged(), &rows, &err));
	found = crl_rows_find(&rows, leaf->u.issue.serial) != NULL;
	free(rows.v);
	return found;
}

static void list_unknown(size_t n)
{
	draft.rows = (struct crl_rows){calloc(n, sizeof(*draft.rows.v)), n};
	assert_non_null(draft.rows.v);
	for (size_t k = 0; k < n; k++)
		put_u64be(draft.rows.v[k].serial, k);
}

TEST(it_is_published_and_states_no_completeness)
{
	const uint64_t complete_ms = ca_complete_ms(view(), 1);
	struct world copy;

	pass_s(HOUR_S);
	APPLY(world_freeze(&w, 1));
	begin();
	list(web);
	draft.number = 7;
	draft.this_s = now_s();
	apply_with_read_errors(signed_draft());
	assert_true(is_listed(web));
	assert_int_equal(logged()->number, 7);
	assert_int_equal(ca_complete_ms(view(), 1), complete_ms);
	assert_true(logged()->dirty_index > logged()->frozen_index);
	MUST(world_restore(&copy, &w.mem, &err));
	world_close(&copy);
	sign_crl(1);
	assert_int_equal(logged()->number, 8);
}

TEST(a_crl_that_was_frozen_before_it_cannot_be_signed)
{
	struct ca_entry *signature;

	for (int k = 0; k < 2; k++) {
		pass_s(2);
		APPLY(world_freeze(&w, 1));
	}
	signature = world_sign_crl(&w, 1);
	OFFLINE(list(web), CA_OK, "");
	ENTRY(signature, 0, CA_CONFLICT, "superseded");
	pass_s(2);
	APPLY(world_freeze(&w, 1));
	ENTRY(signature, 0, CA_BAD_SIGNATURE, "does not match");
}

TEST(its_serials_stay_listed_if_the_merge_revokes_nothing)
{
	OFFLINE(list(web), CA_OK, "");
	assert_false(is_revoked(web));
	pass_s(2);
	apply_with_read_errors(world_freeze(&w, 1));
	apply_with_read_errors(world_sign_crl(&w, 1));
	assert_true(is_listed(web) && is_revoked(web));
	sign_crl(1);
	assert_true(is_listed(web));
	assert_false(is_listed(db) || is_revoked(db));
}

TEST(a_revocation_that_is_merged_after_it_still_takes_the_renewals)
{
	struct ca_entry *renewal = APPLIED(world_renew(&w, web));

	OFFLINE(list(web), CA_OK, "");
	ORDER(cmd_revoke(web));
	assert_int_equal(w.result.revoked, 2);
	assert_true(is_revoked(renewal));
}

TEST(it_cannot_revoke_what_another_issuer_signed)
{
	struct ca_entry *other = world_issue(&w, WEB);

	ENTRY(
	    other, (en->proposer = 2, issuer_id(&w, 2, i->issuer)), CA_OK, "");
	OFFLINE(list(other), CA_OK, "");
	sign_crl(1);
	sign_crl(1);
	assert_false(is_revoked(other) || is_listed(other));
}

TEST(only_an_expired_serial_may_be_left_out)
{
	struct ca_entry *journaled;

	ORDER(cmd_revoke(web));
	sign_crl(1);
	OFFLINE(list(db), CA_NOT_ALLOWED, "omits a certificate");
	pass_s(web->u.issue.not_after_s - now_s());
	OFFLINE(0, CA_NOT_ALLOWED, "omits a certificate");
	pass_s(1);
	journaled = world_issue(&w, WEB);
	OFFLINE(list(journaled), CA_OK, "");
	pass_s(view()->policy.ttl_max_s);
	OFFLINE(0, CA_NOT_ALLOWED, "omits a certificate");
	pass_s(1);
	OFFLINE(0, CA_OK, "");
}

TEST(one_that_could_harm_the_mesh_is_refused)
{
	OFFLINE(draft.number--, CA_REPEATED, "");
	OFFLINE(draft.key = 2, CA_NOT_ALLOWED, "no current issuer");
	OFFLINE(draft.number = now_s() - issuer(1)->not_before_s + 1,
	    CA_NOT_ALLOWED, "too high");
	OFFLINE(draft.this_s = now_s() + 1, CA_NOT_ALLOWED, "in the future");
	OFFLINE(draft.next_s++, CA_NOT_ALLOWED, "in the future");
	OFFLINE(draft.this_s--, CA_NOT_ALLOWED, "dated before");
	OFFLINE(draft.next_s--, CA_NOT_ALLOWED, "dated before");
	OFFLINE(draft.padded = true, CA_NOT_ALLOWED, "not in the form");
	OFFLINE((list_unknown(2), draft.rows.v[0] = draft.rows.v[1]),
	    CA_NOT_ALLOWED, "not in the form");
	OFFLINE(list_unknown(CA_OFFLINE_CRL_ROWS_MAX + 1), CA_NOT_ALLOWED,
	    "too many entries");
	OFFLINE(list_unknown(CA_OFFLINE_CRL_ROWS_MAX), CA_OK, "");
}

TEST(the_frozen_dates_pass_by_a_clock_that_is_behind)
{
	struct ca_offline_crl crl;

	begin();
	en = signed_draft();
	MUST(ca_offline_crl_read(
	    &w.ca->crypto, view(), en->u.offline_crl, now_s(), &crl, &err));
	MUST(ca_offline_crl_judge(
	    w.ca, view(), &crl, NULL, now_s() - HOUR_S, &err));
}

TEST(it_needs_a_window_and_a_current_issuer)
{
	set_window(0);
	OFFLINE(0, CA_OK, ""); /* the node may not know of that yet */
	sign_crl(1);
	OFFLINE(0, CA_NOT_ALLOWED, "no offline window");
	ORDER(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	OFFLINE(0, CA_NOT_ALLOWED, "no current issuer");
}

TEST(the_last_crl_of_a_revoked_issuer_takes_room_only_until_it_expires)
{
	OFFLINE(list_unknown(CA_OFFLINE_CRL_ROWS_MAX), CA_OK, "");
	assert_true(ca_crl_counts(view(), logged(), logged()->next_s + 1));
	ORDER(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	assert_true(ca_crl_counts(view(), logged(), logged()->next_s));
	assert_false(ca_crl_counts(view(), logged(), logged()->next_s + 1));
}

TEST(so_does_that_of_a_removed_node_from_level_8_on)
{
	for (uint32_t level = CA_LEVEL_1_1; level <= CA_LEVEL_1_2; level++) {
		const struct ca_crl *last;

		scene_start_offline(2, level);
		pass_s(2);
		sign_crl(2);
		COMMAND(cmd_remove_node(2), c.force = true, CA_OK, "");
		last = ca_view_crl(view(), issuer(2)->key_id);
		assert_true(ca_crl_counts(view(), last, last->next_s));
		assert_int_equal(ca_crl_counts(view(), last, last->next_s + 1),
		    level < CA_LEVEL_1_2);
	}
}

TEST(it_needs_level_8)
{
	scene_start();
	set_window(24);
	sign_crl(1);
	OFFLINE(0, CA_NOT_ALLOWED, "level 8");
}
