/* Which OCSP responder keys and certificates the log takes, and for how long.
 */
#include "../scene.h"
#include "ca/apply/responder.h"

#define R (&en->u.responder)

static void vouch(struct ca_responder *r)
{
	uint8_t text[CA_LOG_KEY_LEN + CA_VOUCH_LEN];

	fake_log_key(r->node, text);
	ca_vouch_text(text + CA_LOG_KEY_LEN, r->spki);
	sha256_of(r->vouched, span_of(text, sizeof(text)));
}

static struct ca_entry *shown(uint64_t node)
{
	struct ca_entry *entry = world_entry(&w, CA_RESPONDER);
	struct ca_responder *r = &entry->u.responder;

	r->node = node;
	memcpy(r->spki, key_of_kind(CA_KEY_P256).p, sizeof(r->spki));
	r->spki[sizeof(r->spki) - 1] = (uint8_t)node;
	vouch(r);
	return entry;
}

static bool is_due(uint64_t node, uint64_t by)
{
	struct ca_responder r;

	return ca_responder_due(view(), node, issuer(by), now_s(), &r);
}

static struct ca_entry *certified(uint64_t node, uint64_t by)
{
	struct ca_entry *entry = world_entry(&w, CA_RESPONDER);
	struct ca_responder *r = &entry->u.responder;

	assert_true(ca_responder_due(view(), node, issuer(by), now_s(), r));
	r->signature = fake_sign(
	    &w, issuer_name(&w, by), span_of(r->spki, sizeof(r->spki)));
	return entry;
}

static void enable_ocsp(void)
{
	COMMAND(cmd_door(),
	    c.u.set_profile.status.ocsp = S("http://ca.example"), CA_OK, "");
	APPLY(shown(1));
}

void before_each(void)
{
	world_started(&w);
	scene_start();
	enable_ocsp();
	add_node(2);
}

TEST(a_node_shows_a_p256_key_and_nothing_else)
{
	ENTRY(shown(2), (R->spki[0] = 0, vouch(R)), CA_BAD_SIGNATURE,
	    "responder key");
	ENTRY(shown(2), R->issuer[0] = 1, CA_NOT_FOUND, "no such issuer");
	ENTRY(shown(2), R->not_after_s = 1, CA_NOT_FOUND, "no such issuer");
	assert_false(is_due(2, 1));
	APPLY(shown(2));
	assert_memory_equal(certified(2, 1)->u.responder.spki,
	    shown(2)->u.responder.spki, CA_P256_SPKI_LEN);
}

TEST(only_a_node_with_an_issuer_in_force_answers)
{
	ORDER(cmd_node(&w, 3));
	ENTRY(shown(3), 0, CA_NOT_ALLOWED, "no longer in use");
	issuer_says(3, 0, now_s() + DAY_S, 0);
	ORDER(cmd_issuer(&w, 3));
	ENTRY(shown(3), 0, CA_NOT_ALLOWED, "no longer in use");
}

TEST(only_an_issuer_in_use_certifies_a_responder)
{
	issuer_says(3, CA_KEY_RSA2048, now_s() + 10, 0);
	ORDER(cmd_issuer_of(3, 1));
	assert_false(is_due(1, 3));
	issuer_says(4, CA_KEY_P256, 0, 0);
	pass_s(1);
	ORDER(cmd_issuer_of(4, 1));
	pass_s(10);
	assert_false(is_due(1, 3));
	assert_true(is_due(1, 2));
	ORDER(cmd_remove_node(2));
	assert_false(is_due(1, 2));
	add_shared_issuer(SHARED);
	APPLY(certified(1, SHARED));
}

TEST(a_responder_outlives_the_leaves_but_not_the_issuer)
{
	const uint64_t longest_s = now_s() + DAY_S;

	COMMAND(cmd_policy(), c.u.set_policy.ttl_max_s = HOUR_S, CA_OK, "");
	assert_int_equal(
	    certified(1, 1)->u.responder.not_after_s, longest_s + DAY_S);
	issuer_says(3, 0, 0, now_s() + HOUR_S);
	ORDER(cmd_issuer_of(3, 1));
	assert_int_equal(
	    certified(1, 3)->u.responder.not_after_s, now_s() + HOUR_S);
}

TEST(responders_go_with_their_node_and_when_they_expire)
{
	APPLY(shown(2));
	APPLY(certified(1, 2));
	APPLY(certified(1, 1));
	assert_int_equal(view()->responders_n, 4);
	ORDER(cmd_remove_node(2));
	pass_s(3 * DAY_S);
	APPLY(certified(1, 1));
	assert_int_equal(view()->responders_n, 2);
}

TEST(at_level_6_a_responder_has_no_key_identifier)
{
	world_close(&w);
	world_started(&w);
	scene_crypto();
	enable_ocsp();
	ENTRY(certified(1, 1), R->key_id = 1, CA_BAD_FORMAT, "that form");
}

static bool cannot_encode(
    struct buf *out, const struct ca_responder *r, struct span by)
{
	(void)by;
	buf_add(out, r->spki, sizeof(r->spki));
	return false;
}

TEST(a_certificate_that_cannot_be_encoded_is_not_signed)
{
	w.ca->crypto.responder_tbs = cannot_encode;
	ENTRY(certified(1, 1), 0, CA_BAD_SIGNATURE, "did not sign");
}

TEST(only_a_shared_issuers_responder_outlasts_the_offline_window_from_level_8)
{
	for (uint32_t level = CA_LEVEL_1_1; level <= CA_LEVEL_1_2; level++) {
		scene_start_offline(1, level);
		add_shared_issuer(SHARED);
		assert_int_equal(ca_responder_window_s(view(), issuer(1)), 0);
		assert_int_equal(ca_responder_window_s(view(), issuer(SHARED)),
		    level == CA_LEVEL_1_2 ? 3 * DAY_S : 0);
	}
}
