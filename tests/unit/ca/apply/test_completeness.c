/* Up to which log index a node has stated that the log has its certificates.
 * Node 1 has two issuers. */
#include "../scene.h"
#include "ca/apply/offline.h"

#define SECOND 50

void before_each(void)
{
	world_started(&w);
	scene_start_offline(2, CA_LEVEL_1_2);
	issuer_says(SECOND, 0, 0, now_s() + 1000 * DAY_S);
	ORDER(cmd_issuer_of(SECOND, 1));
}

TEST(a_nodes_statement_is_the_newest_crl_of_any_of_its_own_issuers)
{
	static const uint64_t issuers[] = {1, SECOND, 1};

	for (size_t k = 0; k < ROWS(issuers); k++) {
		const uint64_t before = w.index;
		uint64_t frozen;

		sign_crl(2);
		assert_true(ca_complete_index(view(), 1) <= before);
		assert_false(ca_complete_after(view(), 1, before));
		sign_crl(issuers[k]);
		frozen = ca_view_crl(view(), issuer(issuers[k])->key_id)
			     ->frozen_index;
		assert_int_equal(ca_complete_index(view(), 1), frozen);
		assert_true(ca_complete_after(view(), 1, frozen - 1));
		assert_false(ca_complete_after(view(), 1, frozen));
	}
}

TEST(a_statement_does_not_count_until_the_nodes_revoked_issuer_has_expired)
{
	const uint64_t before = w.index;

	ORDER(cmd_revoke_issuer(&w, 1, fake_root_crl(&w, 2, 1)));
	sign_crl(SECOND);
	sign_crl(2);
	assert_false(ca_complete_after(view(), 1, before));
	assert_true(ca_complete_after(view(), 2, before));
	pass_s(issuer(1)->not_after_s - now_s());
	assert_false(ca_complete_after(view(), 1, before));
	sign_crl(SECOND);
	assert_true(ca_complete_after(view(), 1, before));
}
