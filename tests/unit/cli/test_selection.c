/* An empty field of a selection takes any certificate, so a copy that forgets
 * one widens the revocation.  Each field must survive every copy. */
#include "../test.h"

#include "audit/acts.h"
#include "ca/apply/cover.h"
#include "cli/certs/select.h"
#include "wire/wire.h"

#define SIZE_OF(member) sizeof(((struct ca_select *)NULL)->member)
#define TEXT(literal)                                                          \
	{                                                                      \
		(const uint8_t *)(literal), sizeof(literal) - 1                \
	}

/* A new field of struct ca_select needs a row, with only that field set. */
static const struct field {
	const char *name; /* in the query of GET /v1/certs */
	size_t size;
	struct ca_select only;
} fields[] = {
    {"namespace", SIZE_OF(ns), {.ns = TEXT("pay")}},
    {"cluster", SIZE_OF(cluster), {.cluster = TEXT("west")}},
    {"profile", SIZE_OF(profile), {.profile = TEXT("web")}},
    {"since_ms", SIZE_OF(since_ms), {.since_ms = 5000}},
    {"issuer", SIZE_OF(issuers) + SIZE_OF(issuers_n),
	{.issuers = {{7}}, .issuers_n = 1}},
};
#define FIELDS_END (fields + sizeof(fields) / sizeof(*fields))

/* Is a certificate revoked that matches none of the rows above? */
static bool takes_bystander(const struct ca_select *s)
{
	static const uint8_t issuer[CA_KEY_ID_LEN] = {8};
	const struct cover c = {
	    .by = CA_REVOKE_MANY, .select = s, .until_ms = COVER_NEVER};

	return covers(
	    &c, &(struct cover_cert){.issuer = span_of(issuer, sizeof(issuer)),
		    .uri = span_str("spiffe://td/ns/shop/sa/cart"),
		    .cluster = span_str("east"),
		    .profile = span_str("vpn"),
		    .earliest_ms = 1000,
		    .latest_ms = 1000});
}

static struct ca_admin revocation_of(const struct ca_select *s)
{
	return (struct ca_admin){.kind = CA_ADMIN_REVOKE,
	    .u.revoke = {.by = CA_REVOKE_MANY, .many = *s}};
}

TEST(every_field_of_a_selection_has_a_row_here)
{
	size_t size = 0;

	for (const struct field *f = fields; f < FIELDS_END; f++)
		size += f->size;
	assert_int_equal(size, sizeof(struct ca_select));
}

TEST(each_field_alone_spares_a_certificate_that_does_not_match)
{
	assert_true(takes_bystander(&(struct ca_select){0}));
	for (const struct field *f = fields; f < FIELDS_END; f++)
		if (takes_bystander(&f->only))
			fail_msg("covers() ignores %s", f->name);
}

TEST(each_field_is_in_the_signed_command)
{
	for (const struct field *f = fields; f < FIELDS_END; f++) {
		const uint8_t nonce[CA_NONCE_LEN] = {0};
		const struct ca_admin c = revocation_of(&f->only);
		FREED struct buf payload = {0}, msg = {0};
		struct wire_memory *mem = NULL;
		struct ca_envelope env;

		MUST(wire_admin_payload(&payload, span_str("td"), SPAN_EMPTY,
		    nonce, 1, &c, 1, &err));
		MUST(wire_signed_encode(
		    &msg, buf_span(&payload), NULL, 0, &err));
		MUST(wire_envelope_decode(buf_span(&msg), &env, &mem, &err));
		if (takes_bystander(&env.commands[0].u.revoke.many))
			fail_msg("the command loses %s", f->name);
		wire_free(mem);
	}
}

TEST(each_field_is_in_the_row_that_a_later_merge_reads)
{
	static const struct ca ca = {.meta.level = CA_LEVEL_1_2};

	for (const struct field *f = fields; f < FIELDS_END; f++) {
		const struct cover c = {
		    .by = CA_REVOKE_MANY, .select = &f->only};
		const struct late_row kept = cover_to_row(&ca, &c);
		FREED struct buf bytes = {0};
		struct late_row read = {0};

		row_write(&bytes, row_late, &kept);
		MUST(row_read(buf_span(&bytes), row_late, &read, &err));
		if (takes_bystander(cover_from_row(&read).select))
			fail_msg("the stored row loses %s", f->name);
	}
}

TEST(each_field_is_in_the_query_of_a_dry_run)
{
	for (const struct field *f = fields; f < FIELDS_END; f++) {
		FREED struct buf path = {0};

		buf_add_str(&path, "/v1/certs?limit=1");
		select_query(&path, &f->only);
		assert_true(buf_add_u8(&path, 0));
		if (strstr((const char *)path.p, f->name) == NULL)
			fail_msg("the query loses %s", f->name);
	}
}

static void describe(struct buf *out, const struct ca_select *s)
{
	struct ca_admin c = revocation_of(s);

	acts_text(out, &(struct ca_envelope){.commands = &c, .commands_n = 1});
}

TEST(each_field_is_shown_to_the_second_signer)
{
	FREED struct buf all = {0};

	describe(&all, &(struct ca_select){0});
	for (const struct field *f = fields; f < FIELDS_END; f++) {
		FREED struct buf text = {0};

		describe(&text, &f->only);
		if (span_eq(buf_span(&text), buf_span(&all)))
			fail_msg("the description loses %s", f->name);
	}
}
