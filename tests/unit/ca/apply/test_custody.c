/* The root key says who may have a shared issuer's key. */
#include "../scene.h"
#include "ca/apply/custody.h"
#include "ca/apply/shared.h"

#define KEY_A "a recovery key, of 32 bytes....."
#define KEY_B "b recovery key, of 32 bytes....."

void before_each(void)
{
	world_started(&w);
	scene_start_offline(2, CA_LEVEL_1_2);
	add_shared_issuer(SHARED);
}

static struct ca_admin signed_for(uint64_t n, struct ca_custody is)
{
	FREED struct buf input = {0};

	memcpy(is.issuer, issuer(n)->key_id, CA_KEY_ID_LEN);
	assert_true(
	    ca_custody_input(&input, span_of(view()->chain, SHA256_LEN), &is));
	is.root_sig = fake_sign(&w, "root", buf_span(&input));
	return (struct ca_admin){
	    .kind = CA_ADMIN_SET_CUSTODY, .u.set_custody = is};
}
#define CUSTODY(...) signed_for(SHARED, (struct ca_custody){__VA_ARGS__})

TEST(the_root_keys_signature_covers_the_content_and_counts_once)
{
	COMMAND(CUSTODY(.recovery = S(KEY_A)),
	    c.u.set_custody.recovery = S(KEY_B), CA_BAD_SIGNATURE, "root key");
	COMMAND(CUSTODY(.last_node = 2), c.u.set_custody.last_node = 0,
	    CA_BAD_SIGNATURE, "root key");
	ORDER(CUSTODY(.last_node = 2));
	EXPECT(world_do(&w, c), CA_BAD_SIGNATURE, "root key");
}

TEST(a_malformed_custody_is_refused)
{
	COMMAND(signed_for(1, (struct ca_custody){0}), 0, CA_NOT_FOUND,
	    "no such shared");
	COMMAND(CUSTODY(.recovery = S("short")), 0, CA_BAD_FORMAT, "length");
	COMMAND(CUSTODY(.wraps = S(KEY_A)), 0, CA_BAD_FORMAT, "length");
	COMMAND(CUSTODY(.first = 1), 0, CA_BAD_FORMAT, "length");
	COMMAND(CUSTODY(.clusters_n = 1), 0, CA_BAD_FORMAT, "cluster's name");
}

TEST(only_chosen_clusters_get_the_key)
{
	ORDER(CUSTODY(.clusters = {S("elsewhere")}, .clusters_n = 1));
	ENTRY(share_of(SHARED, 1, 2), 0, CA_NOT_ALLOWED, "not due");
	ENTRY(share_of(SHARED, 2, 2), 0, CA_NOT_ALLOWED, "not due");
}

TEST(a_node_that_is_older_than_the_key_needs_a_wrapping_key)
{
	static const uint8_t wrap[CA_WRAP_LEN] = {[7] = 2};

	ORDER(CUSTODY(.last_node = 2));
	ENTRY(share_of(SHARED, 1, 2), 0, CA_NOT_ALLOWED, "not due");
	add_node(3);
	APPLY(share_of(SHARED, 1, 3));
	ORDER(CUSTODY(.last_node = 2, .wraps = {wrap, sizeof(wrap)}));
	APPLY(share_of(SHARED, 1, 2));
}

TEST(a_holder_logs_one_copy_for_the_current_recovery_key)
{
	uint64_t to =
	    ca_custody_recovery(&(struct ca_custody){.recovery = S(KEY_B)});

	ORDER(CUSTODY(.recovery = S(KEY_A)));
	ENTRY(share_of(SHARED, 1, to), 0, CA_NOT_ALLOWED, "not due");
	ORDER(CUSTODY(.recovery = S(KEY_B)));
	ENTRY(share_of(SHARED, 2, to), 0, CA_NOT_ALLOWED, "not due");
	APPLY(share_of(SHARED, 1, to));
	ENTRY(share_of(SHARED, 1, to), 0, CA_REPEATED, "");
}

TEST(only_a_shared_issuers_crl_number_may_rise_to_its_age)
{
	uint64_t age_s;

	pass_s(HOUR_S);
	age_s = now_s() - issuer(SHARED)->not_before_s - CA_BACKDATE_S;
	ENTRY(world_freeze(&w, 1), en->u.freeze_crl.number++, CA_CONFLICT,
	    "next CRL");
	ENTRY(world_freeze(&w, SHARED), en->u.freeze_crl.number = age_s + 1,
	    CA_CONFLICT, "next CRL");
	ENTRY(world_freeze(&w, SHARED), en->u.freeze_crl.number = age_s, CA_OK,
	    "");
}

TEST(level_7_has_no_custody_and_consecutive_crl_numbers)
{
	scene_start();
	add_shared_issuer(SHARED);
	pass_s(HOUR_S);
	COMMAND(CUSTODY(.hsm = true), 0, CA_BAD_FORMAT, "level 8");
	ENTRY(world_freeze(&w, SHARED), en->u.freeze_crl.number++, CA_CONFLICT,
	    "next CRL");
}
