/* test_schema.c -- The level that each field needs, against the releases' own
 * quorate.proto (tests/releases/fields.def). */
#include "../test.h"
#include "quorate.pb-c.h"
#include "wire/schema.h"

#define NUMBERS 70 /* beyond the 64 bits of a row in schema.c */
#define DEPTH_MAX 12
#define SIGNED_PAYLOAD 1

static const struct {
	const char *message;
	uint32_t number;
	const char *name;
	uint32_t level;
} released[] = {
#include "../../releases/fields.def"
};
#define RELEASED (sizeof(released) / sizeof(released[0]))

static uint32_t path[DEPTH_MAX]; /* field numbers, from the Entry inwards */
static bool visited[RELEASED];

static uint32_t expected_level(
    const ProtobufCMessageDescriptor *d, uint32_t number)
{
	for (size_t i = 0; i < RELEASED; i++)
		if (released[i].number == number &&
		    strcmp(released[i].message, d->short_name) == 0) {
			visited[i] = true;
			return released[i].level;
		}
	return ca_level_max();
}

/* The level of an entry that has only the innermost field of the path, empty.
 * Every tag is written as a varint of two bytes. */
static uint32_t level_of_path(size_t depth)
{
	uint8_t entry[3 * DEPTH_MAX];

	for (size_t i = 0; i < depth; i++) {
		uint32_t tag = path[i] << 3 | 2;

		entry[3 * i] = (uint8_t)(tag | 0x80);
		entry[3 * i + 1] = (uint8_t)(tag >> 7);
		entry[3 * i + 2] = (uint8_t)(3 * (depth - 1 - i));
	}
	return wire_entry_level(span_of(entry, 3 * depth));
}

static const ProtobufCMessageDescriptor *inside(
    const ProtobufCMessageDescriptor *d, uint32_t number)
{
	const ProtobufCFieldDescriptor *f =
	    protobuf_c_message_descriptor_get_field(d, number);

	if (d == &quorate__signed__descriptor && number == SIGNED_PAYLOAD)
		return path[0] == CA_GENESIS
			   ? &quorate__genesis__descriptor
			   : &quorate__admin_batch__descriptor;
	return f != NULL && f->type == PROTOBUF_C_TYPE_MESSAGE ? f->descriptor
							       : NULL;
}

/* outer: the level of the fields that lead to d. */
/* NOLINTNEXTLINE(misc-no-recursion): as deep as the schema */
static void check_message(
    const ProtobufCMessageDescriptor *d, size_t depth, uint32_t outer)
{
	assert_true(depth < DEPTH_MAX);
	for (uint32_t number = 1; number <= NUMBERS; number++) {
		uint32_t own = expected_level(d, number);
		uint32_t want = own > outer ? own : outer;

		path[depth] = number;
		if (level_of_path(depth + 1) != want)
			fail_msg("field %u of %s needs level %u, not %u",
			    number, d->short_name, want,
			    level_of_path(depth + 1));
		if (inside(d, number) != NULL)
			check_message(inside(d, number), depth + 1, want);
	}
}

TEST(a_released_field_needs_its_level_and_any_other_the_newest)
{
	check_message(&quorate__entry__descriptor, 0, CA_LEVEL_1_0);
	for (size_t i = 0; i < RELEASED; i++)
		if (!visited[i])
			fail_msg("%s.%s is no longer in the schema",
			    released[i].message, released[i].name);
}
