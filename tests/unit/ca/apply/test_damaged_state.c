/* A read that fails or a row that is damaged is an error, and never an outcome:
 * other nodes would come to another one. */
#include "../scene.h"
#include "ca/apply/logout.h"
#include "ca/model/inventory.h"

static struct ca_entry *leaf;

void before_each(void)
{
	world_started(&w);
	scene_start();
	ORDER(cmd_door());
	leaf = APPLIED(world_issue(&w, WEB));
}

static void order_with_read_errors(struct ca_admin command)
{
	apply_with_read_errors(world_admin(&w, &command));
}

static enum code applying(struct ca_entry *entry)
{
	entry->format = CA_LEVEL_1_1;
	return ca_apply(w.ca, w.index + 1, entry, S("next"), &w.result, &err);
}

TEST(issuance_and_revocation_pass_a_read_error_on)
{
	struct ca_entry *logout = world_entry(&w, CA_LOGOUT);

	apply_with_read_errors(world_renew(&w, leaf));
	order_with_read_errors(cmd_revoke(leaf));
	order_with_read_errors(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	order_with_read_errors(cmd_revoke_all(CA_REVOKE_IDENTITY, WEB));
	apply_with_read_errors(world_freeze(&w, 1));
	apply_with_read_errors(world_sign_crl(&w, 1));
	logout->u.logout = (struct ca_logout){
	    .expires_s = now_s() + 60, .profile_name = S("web")};
	apply_with_read_errors(logout);
}

static enum code find_previous(struct ca *ca, void *arg)
{
	struct ca_record record;

	(void)arg;
	return ca_record_prev(ca, S(WEB), w.index + 1, &record, &err);
}

TEST(a_search_backwards_passes_a_read_error_on)
{
	APPLY(world_issue(&w, WEB));
	for (int k = 0; k < 8; k++)
		pass_s(1);
	with_read_errors(find_previous, NULL);
}

static struct ca_entry *import_of(struct span batch)
{
	struct ca_entry *entry = world_entry(&w, CA_IMPORT);

	entry->format = CA_LEVEL_1_1;
	entry->u.import = batch;
	return entry;
}

static enum code import_next(struct ca *ca, void *entry)
{
	return ca_apply(ca, w.index + 1, entry, S("next"), &w.result, &err);
}

TEST(an_import_passes_a_read_error_on)
{
	with_read_errors(import_next, import_of(S("a batch")));
}

static enum ca_outcome import(struct span batch, struct span raw)
{
	c = (struct ca_admin){.kind = CA_ADMIN_IMPORT};
	sha256_of(c.u.import.first, batch);
	ORDER(c);
	return world_apply_raw(&w, import_of(batch), raw);
}

TEST(an_authorized_batch_is_whole_and_is_in_its_entry)
{
	/* Its length, no next batch, and a source of one letter. */
	static const uint8_t bytes[40] = {[3] = 39, [37] = 1, 'x'};
	static const uint8_t no_source[36] = {[3] = 36};
	const struct span batch = span_of(bytes, 39), more = span_of(bytes, 40);
	const struct span cut = span_of(no_source, sizeof(no_source));

	EXPECT(import(more, more), CA_BAD_FORMAT, "malformed");
	EXPECT(import(cut, cut), CA_BAD_FORMAT, "malformed");
	EXPECT(import(batch, S("other bytes")), CA_BAD_FORMAT, "malformed");
	EXPECT(import(batch, batch), CA_OK, "");
}

TEST(a_key_or_a_count_of_the_wrong_length_is_damage)
{
	uint8_t key[QUOTA_KEY_LEN] = {0}, block[CA_BLOCK_KEY_LEN] = {0};
	uint8_t last[CA_SERIAL_LEN], serial[CA_SERIAL_LEN];
	struct ca_block b;
	uint64_t used;

	put_raw(CA_T_BLOCK, S("short"), SPAN_EMPTY);
	REFUSED(ca_block_next(w.ca, block, &b, &err), E_CORRUPT, "block's key");
	put_raw(CA_T_QUOTA, span_of(key, sizeof(key)), S("nine long"));
	REFUSED(
	    quota_count(w.ca, 0, key + 8, 0, &used, &err), E_CORRUPT, "quota");
	memset(last, 0xff, sizeof(last));
	put_raw(CA_T_SERIAL, span_of(last, sizeof(last)), SPAN_EMPTY);
	REFUSED(ca_serial_among(w.ca, last, last, serial, &err), E_CORRUPT,
	    "serial table");
}

TEST(a_frozen_crl_without_its_bytes_is_damage)
{
	struct ca_db db = mem_db(&w.mem);
	uint8_t key[CA_KEY_ID_LEN + 8] = {[CA_KEY_ID_LEN + 7] = 1};
	struct ca_entry *signature;

	issuer_id(&w, 1, key);
	APPLY(world_freeze(&w, 1));
	signature = world_sign_crl(&w, 1);
	MUST(db.ops->del(
	    db.ctx, CA_T_CRL_BYTES, span_of(key, sizeof(key)), &err));
	REFUSED(applying(signature), E_CORRUPT, "has no bytes");
}

TEST(the_bytes_of_a_crl_that_no_row_names_are_damage)
{
	const uint8_t key[CA_KEY_ID_LEN + 8] = {0xff};
	struct ca_db db = mem_db(&w.mem);

	sign_crl(1);
	MUST(crl_check_bytes(w.ca, &err));
	put_raw(CA_T_CRL_BYTES, span_of(key, sizeof(key)), S("bytes"));
	REFUSED(crl_check_bytes(w.ca, &err), E_CORRUPT, "no row names");
	MUST(db.ops->del(
	    db.ctx, CA_T_CRL_BYTES, span_of(key, sizeof(key)), &err));
	MUST(crl_check_bytes(w.ca, &err));
}

TEST(a_crl_row_with_an_oversized_signature_is_damage)
{
	struct ca_crl crl = {
	    .signature =
		span_of(world_get(&w, CA_ANY_SIG_MAX + 1), CA_ANY_SIG_MAX + 1)};
	struct ca_entry *freeze = world_freeze(&w, 1);
	FREED struct buf row = {0};

	issuer_id(&w, 1, crl.issuer);
	row_write(&row, row_crl, &crl);
	put_raw(CA_T_CRL, span_of(crl.issuer, CA_KEY_ID_LEN), buf_span(&row));
	REFUSED(applying(freeze), E_CORRUPT, "signature");
}

static bool cannot_encode(void *ctx, struct buf *out, struct span by,
    uint64_t number, uint64_t this_s, uint64_t next_s,
    const struct ca_revoked *rows, size_t n, struct err *why)
{
	(void)fake_crypto().crl_tbs(
	    ctx, out, by, number, this_s, next_s, rows, n, why);
	return err_set(why, E_INVAL, "it cannot be encoded") == E_OK;
}

TEST(a_crl_that_cannot_be_encoded_is_refused)
{
	w.ca->crypto.crl_tbs = cannot_encode;
	ENTRY(world_freeze(&w, 1), 0, CA_BAD_FORMAT, "cannot be encoded");
}
