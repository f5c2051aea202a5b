/* Notices of corporate CRLs that cannot be published, with a fixed seed. */
#include "../test.h"
#include "pki/crl_notice.h"

#define LOGGED_S 1000

static uint64_t draw(uint64_t below)
{
	static uint64_t seed = 1;

	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (seed >> 33) % below;
}

static struct ca_view *view_with(struct span notices, bool revoked)
{
	static struct ca_view v = {.links_n = 1};

	v.links[0] = (struct ca_crl_link){.cert = span_str("ours"),
	    .facts = {.this_s = LOGGED_S, .revoked = revoked}};
	crl_notices_apply(&v, notices);
	return &v;
}

/* Returns whether the newest CRL, which may be the logged one, revokes ours.
 * What a member has told counts only if it does. */
static bool add_random(struct buf *list)
{
	uint64_t newest_s = LOGGED_S;
	bool revoked = false;

	for (uint64_t i = draw(9); i > 0; i--) {
		struct crl_notice n = {.facts.this_s = draw(200) * 10 + i};
		bool ours = draw(4) != 0;

		n.facts.next_s = n.facts.this_s + 1;
		n.facts.delta = draw(2);
		n.facts.revoked = draw(2);
		n.sender = draw(3);
		sha256_of(n.cert, span_str(ours ? "ours" : "another"));
		crl_notice_put(list, &n);
		if (ours && n.facts.this_s > newest_s &&
		    (n.sender == 0 || n.facts.revoked)) {
			newest_s = n.facts.this_s;
			revoked = n.facts.revoked;
		}
	}
	return revoked;
}

TEST(the_newest_crl_decides_and_no_notice_lifts_a_published_revocation)
{
	for (int round = 0; round < 5000; round++) {
		FREED struct buf list = {0}, kept = {0};
		bool revoked = add_random(&list);

		assert_int_equal(
		    view_with(buf_span(&list), false)->links[0].facts.revoked,
		    revoked);
		assert_true(
		    view_with(buf_span(&list), true)->links[0].facts.revoked);
		crl_notices_keep(
		    &kept, view_with(SPAN_EMPTY, false), buf_span(&list));
		assert_in_range(kept.len, 0, 200);
		assert_int_equal(
		    view_with(buf_span(&kept), false)->links[0].facts.revoked,
		    revoked);
	}
}
