/* test_long_batch.c -- The level 8 fields of operators' envelopes. */
#include "../test.h"
#include "sample.h"
#include "wire/describe.h"
#include "wire/schema.h"

static struct ca_admin commands[CA_LONG_BATCH_MAX + 1];
static const uint8_t zeros[SHA256_LEN];

static void add_payload(struct buf *out, size_t n)
{
	for (size_t i = 0; i < n; i++)
		commands[i] = (struct ca_admin){.kind = CA_ADMIN_RETIRE_ISSUER,
		    .u.retire_issuer = {(uint8_t)i}};
	MUST(wire_admin_payload(
	    out, span_str("td"), SPAN_EMPTY, zeros, 1, commands, n, &err));
}

static bool note_command(
    void *last, size_t command, const char *path, const char *value)
{
	(void)path;
	(void)value;
	*(size_t *)last = command;
	return true;
}

TEST(commands_after_the_sixteenth_need_level_8_and_are_shown_to_signers)
{
	for (size_t n = 1; n <= CA_LONG_BATCH_MAX; n++) {
		FREED struct buf payload = {0}, msg = {0};
		struct wire_memory *mem;
		struct ca_envelope env;
		size_t last = 0;

		add_payload(&payload, n);
		MUST(wire_signed_encode(
		    &msg, buf_span(&payload), NULL, 0, &err));
		assert_int_equal(wire_envelope_level(buf_span(&msg)),
		    n > CA_BATCH_MAX ? CA_LEVEL_1_2 : CA_LEVEL_1_0);
		MUST(wire_envelope_decode(buf_span(&msg), &env, &mem, &err));
		assert_int_equal(env.commands_n, n);
		for (size_t i = 0; i < n; i++)
			assert_int_equal(env.commands[i].u.retire_issuer[0], i);
		MUST(wire_describe(&env, note_command, &last, &err));
		assert_int_equal(last, n - 1);
		wire_free(mem);
	}
}

static enum code decode(struct span payload, const struct ca_envelope *with)
{
	FREED struct buf msg = {0};
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	enum code rc;

	MUST(wire_envelope_encode(&msg, payload, with, &err));
	rc = wire_envelope_decode(buf_span(&msg), &env, &mem, &err);
	wire_free(mem);
	return rc;
}

TEST(a_batch_has_a_limit_and_no_gap)
{
	/* Field 6, with a command that retires an issuer. */
	static const uint8_t more[6 + CA_KEY_ID_LEN] = {0x32, 4 + CA_KEY_ID_LEN,
	    0x42, 2 + CA_KEY_ID_LEN, 0x0a, CA_KEY_ID_LEN};
	const struct ca_envelope none = {0};
	FREED struct buf longest = {0}, full = {0}, gap = {0};

	add_payload(&longest, CA_LONG_BATCH_MAX + 1);
	REFUSED(decode(buf_span(&longest), &none), E_INVAL, "at most 48");
	add_payload(&full, CA_BATCH_MAX);
	buf_add(&full, more, sizeof(more));
	MUST(decode(buf_span(&full), &none));
	add_payload(&gap, CA_BATCH_MAX - 1);
	buf_add(&gap, more, sizeof(more));
	REFUSED(decode(buf_span(&gap), &none), E_INVAL, "at most 0");
}

TEST(a_rebase_needs_level_8_and_a_whole_chain_value)
{
	struct ca_envelope env,
	    with = {.rebase = {span_of(zeros, SHA256_LEN),
			{span_str("key"), span_str("sig")}}};
	FREED struct buf payload = {0}, msg = {0};
	struct wire_memory *mem;

	add_payload(&payload, 1);
	MUST(wire_envelope_encode(&msg, buf_span(&payload), &with, &err));
	assert_int_equal(wire_envelope_level(buf_span(&msg)), CA_LEVEL_1_2);
	MUST(wire_envelope_decode(buf_span(&msg), &env, &mem, &err));
	assert_true(span_eq(env.rebase.chain, with.rebase.chain));
	assert_true(span_eq_str(env.rebase.by.spki, "key"));
	assert_true(span_eq_str(env.rebase.by.sig, "sig"));
	wire_free(mem);
	with.rebase.chain.len--;
	REFUSED(decode(buf_span(&payload), &with), E_INVAL, "a rebase on 31");
}

TEST(a_recovery_cluster_needs_level_8)
{
	const struct ca_admin c = {.kind = CA_ADMIN_SET_POLICY,
	    .u.set_policy.recovery_cluster = span_str("east")};
	FREED struct buf payload = {0}, msg = {0};

	MUST(wire_admin_payload(
	    &payload, span_str("td"), SPAN_EMPTY, zeros, 1, &c, 1, &err));
	MUST(wire_signed_encode(&msg, buf_span(&payload), NULL, 0, &err));
	assert_int_equal(wire_envelope_level(buf_span(&msg)), CA_LEVEL_1_2);
}
