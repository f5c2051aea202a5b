#include "../test.h"

#include "sample.h"
#include "wire/schema.h"

static struct ca_entry en, back;

/* Its format must be 7. */
static struct wire_memory *there_and_back(struct buf *bytes)
{
	struct wire_memory *mem;

	MUST(sample_encode(bytes, &en, &err));
	assert_int_equal(wire_entry_level(buf_span(bytes)), CA_LEVEL_1_1);
	MUST(wire_entry_decode(buf_span(bytes), &back, &mem, &err));
	assert_int_equal(back.format, CA_LEVEL_1_1);
	return mem;
}

static struct wire_memory *command_there_and_back(
    struct ca_admin *c, struct buf *bytes)
{
	static struct ca_signature by = {
	    {(const uint8_t *)"k", 1}, {(const uint8_t *)"s", 1}};

	en = (struct ca_entry){.kind = CA_ADMIN,
	    .u.admin = {.trust_domain = span_str("td"),
		.commands = c,
		.commands_n = 1,
		.signatures = &by,
		.signatures_n = 1}};
	return there_and_back(bytes);
}

TEST(a_batch_is_these_bytes)
{
	static const char want[] =
	    "\x08\x07\x80\x01\x05\x88\x01\x01\xda\x01\x03"
	    "abc";
	FREED struct buf b = {0};
	struct wire_memory *mem;

	en = (struct ca_entry){.kind = CA_IMPORT,
	    .time_ms = 5,
	    .proposer = 1,
	    .u.import = span_str("abc")};
	mem = there_and_back(&b);
	assert_true(span_eq(buf_span(&b), span_of(want, sizeof(want) - 1)));
	assert_true(span_eq_str(back.u.import, "abc"));
	wire_free(mem);
}

TEST(every_field_of_an_import_arrives)
{
	static struct ca_admin c = {.kind = CA_ADMIN_IMPORT};
	FREED struct buf b = {0};
	const struct inventory_order *got;
	struct wire_memory *mem;

	c.u.import = (struct inventory_order){
	    {1, 2, 3}, 40, 5, span_str("ejbca"), span_str("a note")};
	mem = command_there_and_back(&c, &b);
	got = &back.u.admin.commands[0].u.import;
	assert_memory_equal(got->first, c.u.import.first, SHA256_LEN);
	assert_true(got->certs == 40 && got->revoked == 5);
	assert_true(span_eq_str(got->source, "ejbca"));
	assert_true(span_eq_str(got->note, "a note"));
	wire_free(mem);
}

TEST(every_field_of_a_former_issuer_arrives)
{
	static struct ca_admin c = {.kind = CA_ADMIN_FORMER_ISSUER};
	FREED struct buf b = {0};
	const struct ca_former_issuer *got;
	struct wire_memory *mem;

	c.u.former_issuer = (struct ca_former_issuer){
	    span_str("cert"), span_str("east"), span_str("crl")};
	mem = command_there_and_back(&c, &b);
	got = &back.u.admin.commands[0].u.former_issuer;
	assert_true(span_eq_str(got->cert, "cert"));
	assert_true(span_eq_str(got->cluster, "east"));
	assert_true(span_eq_str(got->crl, "crl"));
	wire_free(mem);
}
