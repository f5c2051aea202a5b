/* test_oversight.c -- Founders and acknowledgments on the wire. */
#include "../test.h"

#include "sample.h"
#include "wire/schema.h"

static struct ca_entry en, back;

/* Its format must be 8. */
static struct wire_memory *there_and_back(struct buf *bytes)
{
	struct wire_memory *mem;

	MUST(sample_encode(bytes, &en, &err));
	MUST(wire_entry_decode(buf_span(bytes), &back, &mem, &err));
	assert_int_equal(back.format, CA_LEVEL_1_2);
	return mem;
}

TEST(an_acknowledgment_is_these_bytes)
{
	static const uint8_t command[] = {0xea, 0x01, 0x03, 0x08, 0xac, 0x02};
	static struct ca_admin c = {
	    .kind = CA_ADMIN_ACKNOWLEDGE, .u.acknowledge = 300};
	struct ca_signature by = {span_str("k"), span_str("s")};
	FREED struct buf b = {0};
	struct wire_memory *mem;

	en = (struct ca_entry){.kind = CA_ADMIN,
	    .u.admin = {.trust_domain = span_str("td"),
		.commands = &c,
		.commands_n = 1,
		.signatures = &by,
		.signatures_n = 1}};
	mem = there_and_back(&b);
	assert_non_null(memmem(b.p, b.len, command, sizeof(command)));
	assert_int_equal(back.u.admin.commands[0].kind, CA_ADMIN_ACKNOWLEDGE);
	assert_int_equal(back.u.admin.commands[0].u.acknowledge, 300);
	wire_free(mem);
}

TEST(every_founder_arrives)
{
	struct ca_genesis *g = &en.u.genesis;
	const struct ca_operator *last =
	    &back.u.genesis.founders[CA_FOUNDERS_MAX - 1];
	FREED struct buf b = {0};
	struct wire_memory *mem;

	en = (struct ca_entry){.kind = CA_GENESIS};
	g->signature = span_str("s");
	g->founders_n = CA_FOUNDERS_MAX;
	g->founders[CA_FOUNDERS_MAX - 1] = (struct ca_operator){
	    span_str("bob"), span_str("key"), CA_ROLE_ADMIN, false, 0};
	mem = there_and_back(&b);
	assert_int_equal(back.u.genesis.founders_n, CA_FOUNDERS_MAX);
	assert_true(span_eq_str(last->name, "bob"));
	assert_true(span_eq_str(last->spki, "key"));
	assert_int_equal(last->roles, CA_ROLE_ADMIN);
	wire_free(mem);
}
