/* schema.c -- Which feature level a logged message needs.
 *
 * Each table lists the fields that a release added, and never changes.  Any
 * other field needs the level after the last table, so a new field is behind
 * the gate without being named here.  The bytes decide and not the decoded
 * struct, because a release also refuses a new field that is written with its
 * default value. */
#include "wire/schema.h"

#include "wire/memory.h"

#define FIELD(n) (1ULL << (n))
#define FIELDS(from, to) (FIELD((to) + 1) - FIELD(from))
#define FIELD_NUMBER_MAX 63
#define MESSAGE(name) &quorate__##name##__descriptor
#define SIGNED_PAYLOAD 1 /* the field of Signed */

struct added {
	const ProtobufCMessageDescriptor *message; /* NULL ends a table */
	uint64_t fields;
};

static const struct added level_6[] = {
    {MESSAGE(entry),
	FIELDS(1, 4) | FIELDS(6, 7) | FIELDS(9, 13) | FIELDS(16, 17)},
    {MESSAGE(issue), FIELDS(1, 21) | FIELDS(23, 29)},
    {MESSAGE(signed), FIELDS(1, 2)},
    {MESSAGE(signature), FIELDS(1, 2)},
    {MESSAGE(genesis), FIELDS(1, 8)},
    {MESSAGE(freeze_crl), FIELDS(1, 4)},
    {MESSAGE(sign_crl), FIELDS(1, 4)},
    {MESSAGE(set_member), FIELDS(1, 4)},
    {MESSAGE(head), FIELDS(1, 8)},
    {MESSAGE(withdraw), FIELDS(1, 5)},
    {MESSAGE(acme), FIELDS(1, 13)},
    {MESSAGE(responder), FIELDS(1, 7)},
    {MESSAGE(admin_batch), FIELDS(1, 5)},
    {MESSAGE(admin_command), FIELDS(1, 16) | FIELD(32)},
    {MESSAGE(node), FIELDS(1, 7) | FIELDS(9, 11)},
    {MESSAGE(add_issuer), FIELDS(1, 2)},
    {MESSAGE(cluster), FIELDS(1, 12)},
    {MESSAGE(token_key), FIELDS(1, 3)},
    {MESSAGE(policy), FIELDS(1, 15)},
    {MESSAGE(join_token), FIELDS(1, 3)},
    {MESSAGE(operator), FIELDS(1, 4)},
    {MESSAGE(revoke), FIELDS(1, 4) | FIELDS(40, 44)},
    {MESSAGE(retire_issuer), FIELD(1)},
    {MESSAGE(revoke_issuer), FIELDS(1, 2)},
    {MESSAGE(trust_bundle), FIELDS(1, 6)},
    {MESSAGE(root_crl), FIELD(1)},
    {MESSAGE(shun), FIELD(1)},
    {MESSAGE(profile), FIELDS(1, 16)},
    {MESSAGE(client), FIELDS(1, 3)},
    {MESSAGE(delegate), FIELDS(1, 3)},
    {MESSAGE(next_root), FIELDS(1, 2)},
    {NULL, 0},
};

static const struct added level_7[] = {
    {MESSAGE(entry), FIELDS(14, 15) | FIELDS(18, 19) | FIELD(25) | FIELD(27)},
    {MESSAGE(level), FIELDS(1, 2)},
    {MESSAGE(confirmation), FIELDS(1, 4)},
    {MESSAGE(signature), FIELD(3)},
    {MESSAGE(issue), FIELDS(30, 33) | FIELDS(40, 42) | FIELD(50)},
    {MESSAGE(responder), FIELD(8)},
    {MESSAGE(share), FIELDS(1, 5)},
    {MESSAGE(logout), FIELDS(1, 4)},
    {MESSAGE(policy), FIELDS(16, 18) | FIELDS(30, 32)},
    {MESSAGE(add_issuer), FIELD(3)},
    {MESSAGE(revoke), FIELDS(5, 7)},
    {MESSAGE(trust_bundle), FIELD(7) | FIELD(15)},
    {MESSAGE(upstream), FIELDS(1, 2)},
    {MESSAGE(upstream_cert), FIELDS(1, 3)},
    {MESSAGE(set_upstream), FIELDS(1, 2)},
    {MESSAGE(next_root), FIELD(15)},
    {MESSAGE(profile), FIELDS(24, 28)},
    {MESSAGE(import), FIELDS(1, 5)},
    {MESSAGE(former_issuer), FIELDS(1, 3)},
    {MESSAGE(set_address), FIELDS(1, 5)},
    {MESSAGE(admin_command), FIELDS(17, 19) | FIELDS(27, 28)},
    {MESSAGE(genesis), FIELDS(9, 10)},
    {NULL, 0},
};

static const struct added level_8[] = {
    {MESSAGE(entry), FIELDS(28, 30)},
    {MESSAGE(sighting), FIELDS(1, 7)},
    {MESSAGE(signed), FIELD(3)},
    {MESSAGE(rebase), FIELDS(1, 2)},
    {MESSAGE(admin_batch), FIELD(6)},
    {MESSAGE(admin_command), FIELDS(29, 30)},
    {MESSAGE(acknowledge), FIELD(1)},
    {MESSAGE(custody), FIELDS(1, 9)},
    {MESSAGE(add_issuer), FIELD(4)},
    {MESSAGE(operator), FIELD(5)},
    {MESSAGE(policy), FIELD(19)},
    {MESSAGE(revoke), FIELD(8)},
    {MESSAGE(trust_bundle), FIELDS(8, 9)},
    {MESSAGE(bundle_endpoint), FIELDS(1, 4)},
    {MESSAGE(genesis), FIELDS(11, 12)},
    {NULL, 0},
};

static const struct added level_9[] = {
    {MESSAGE(admin_command), FIELD(31) | FIELDS(33, 34)},
    {MESSAGE(suspend), FIELDS(1, 2)},
    {MESSAGE(restore), FIELDS(1, 4)},
    {MESSAGE(policy), FIELD(20)},
    {MESSAGE(revoke), FIELDS(9, 10)},
    {NULL, 0},
};

/* From CA_LEVEL_1_0 on. */
static const struct added *const released[] = {
    level_6, level_7, level_8, level_9};
#define RELEASED (sizeof(released) / sizeof(released[0]))

static uint64_t fields_of(
    const struct added *row, const ProtobufCMessageDescriptor *d)
{
	while (row->message != NULL && row->message != d)
		row++;
	return row->fields;
}

/* fields: what each released level added to the field's message. */
static uint32_t field_level(const uint64_t fields[RELEASED], uint32_t number)
{
	uint64_t bit = number <= FIELD_NUMBER_MAX ? FIELD(number) : 0;
	uint32_t i = 0;

	while (i < RELEASED && (fields[i] & bit) == 0)
		i++;
	return CA_LEVEL_1_0 + i;
}

/* The message inside that field, or NULL.  payload: what a Signed holds. */
static const ProtobufCMessageDescriptor *part_of(
    const ProtobufCMessageDescriptor *d, uint32_t number,
    const ProtobufCMessageDescriptor *payload)
{
	const ProtobufCFieldDescriptor *f;

	if (d == MESSAGE(signed) && number == SIGNED_PAYLOAD)
		return payload;
	f = protobuf_c_message_descriptor_get_field(d, number);
	return f != NULL && f->type == PROTOBUF_C_TYPE_MESSAGE ? f->descriptor
							       : NULL;
}

static uint32_t higher(uint32_t a, uint32_t b)
{
	return a > b ? a : b;
}

/* It recurses as deep as the schema, which does not refer to itself.  Bytes
 * that are no message are the decoder's to refuse. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static uint32_t message_level(const ProtobufCMessageDescriptor *d,
    struct span in, const ProtobufCMessageDescriptor *payload)
{
	uint64_t fields[RELEASED], value;
	uint32_t level = CA_LEVEL_1_0, tag;
	struct reader r;
	struct span val;

	for (size_t i = 0; i < RELEASED; i++)
		fields[i] = fields_of(released[i], d);
	reader_init(&r, in);
	while (r.left > 0 && scan_field(&r, &tag, &value, &val)) {
		uint32_t number = tag >> 3;
		const ProtobufCMessageDescriptor *part;

		level = higher(level, field_level(fields, number));
		if (val.len == 0 ||
		    (part = part_of(d, number, payload)) == NULL)
			continue;
		if (d == MESSAGE(entry))
			payload = number == CA_GENESIS ? MESSAGE(genesis)
						       : MESSAGE(admin_batch);
		level = higher(level, message_level(part, val, payload));
	}
	return level;
}

uint32_t wire_entry_level(struct span entry)
{
	return message_level(MESSAGE(entry), entry, NULL);
}

uint32_t wire_envelope_level(struct span signed_msg)
{
	return message_level(MESSAGE(signed), signed_msg, MESSAGE(admin_batch));
}
