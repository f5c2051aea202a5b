/* What a captured node process can have its signer sign for OCSP. */
#include "one.h"

#include "base/clock.h"
#include "ca/apply/responder.h"

static struct ca_responder own; /* its key, for the first issuer to certify */
static uint8_t sig[CA_ANY_SIG_MAX];

void before_each(void)
{
	begin();
	feed_genesis();
	own = (struct ca_responder){.node = 1};
	MUST(signer_sign_responder(s, &own, sig, &err));
	memcpy(own.issuer, first_issuer(), CA_KEY_ID_LEN);
	own.not_before_s = w.now_s;
	own.not_after_s = w.now_s + 86400;
}

void after_each(void)
{
	end();
}

static void open_door(void)
{
	const struct ca_admin c = {.kind = CA_ADMIN_SET_PROFILE,
	    .u.set_profile = {.name = span_str("web"),
		.doors = CA_DOOR_EST,
		.dns = {span_str("a.example")},
		.dns_n = 1,
		.status.ocsp = span_str("http://ca")}};

	feed(E_OK, &c, 1);
}

#define LIE(change, why)                                                       \
	do {                                                                   \
		struct ca_responder r = own;                                   \
		change;                                                        \
		REFUSED(                                                       \
		    signer_sign_responder(s, &r, sig, &err), E_DENIED, why);   \
	} while (0)

TEST(only_a_signers_key_is_certified_and_not_for_long)
{
	LIE((void)r, "no profile");
	open_door();
	LIE(memcpy(r.spki, w.other_spki.p, sizeof(r.spki)),
	    "does not belong to the signer of node 1");
	LIE(r.node = 2, "no longer in use");
	LIE(r.not_after_s += 7 * 86400, "a day after");
	LIE(r.not_before_s += 3600, "must be valid now");
	MUST(signer_sign_responder(s, &own, sig, &err));
	assert_true(own.signature.len > 0);
}

TEST(no_answer_is_signed_for_later)
{
	struct ocsp_answer a = {.is.produced_s = w.now_s + 86400};

	assert_int_equal(signer_sign_ocsp(s, &a, &err), E_INVAL);
	memcpy(a.is.id.issuer, first_issuer(), CA_KEY_ID_LEN);
	MUST(signer_sign_ocsp(s, &a, &err));
	assert_in_range(a.is.produced_s, w.now_s, clock_unix_ms() / 1000);
	a.is.id.hash = 200;
	assert_int_equal(signer_sign_ocsp(s, &a, &err), E_INVAL);
}
