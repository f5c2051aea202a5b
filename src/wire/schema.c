/* schema.c -- Which feature level a logged message needs.
 *
 * The table lists the fields that 1.0 has, and never changes.  Any other field
 * needs level 7, so a new field is behind the gate without being named here.
 * The bytes decide and not the decoded struct, because 1.0 also refuses a new
 * field that is written with its default value. */
#include "wire/schema.h"

#include "wire/memory.h"

#define FIELD(n) (1ULL << (n))
#define FIELDS(from, to) (FIELD((to) + 1) - FIELD(from))
#define FIELD_NUMBER_MAX 63
#define MESSAGE(name) &quorate__##name##__descriptor
#define SIGNED_PAYLOAD 1 /* the field of Signed */

static const struct {
	const ProtobufCMessageDescriptor *message;
	uint64_t fields;
} level_6[] = {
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
};

static uint64_t fields_of(const ProtobufCMessageDescriptor *d)
{
	for (size_t i = 0; i < sizeof(level_6) / sizeof(level_6[0]); i++)
		if (level_6[i].message == d)
			return level_6[i].fields;
	return 0;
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

/* It recurses as deep as the schema, which does not refer to itself.  Bytes
 * that are no message are the decoder's to refuse. */
/* NOLINTNEXTLINE(misc-no-recursion) */
static bool has_new_field(const ProtobufCMessageDescriptor *d, struct span in,
    const ProtobufCMessageDescriptor *payload)
{
	uint64_t old = fields_of(d), value;
	struct reader r;
	struct span val;
	uint32_t tag;

	reader_init(&r, in);
	while (r.left > 0 && scan_field(&r, &tag, &value, &val)) {
		uint32_t number = tag >> 3;
		const ProtobufCMessageDescriptor *part;

		if (number > FIELD_NUMBER_MAX || (old & FIELD(number)) == 0)
			return true;
		if (val.len == 0 ||
		    (part = part_of(d, number, payload)) == NULL)
			continue;
		if (d == MESSAGE(entry))
			payload = number == CA_GENESIS ? MESSAGE(genesis)
						       : MESSAGE(admin_batch);
		if (has_new_field(part, val, payload))
			return true;
	}
	return false;
}

uint32_t wire_entry_level(struct span entry)
{
	return has_new_field(MESSAGE(entry), entry, NULL) ? CA_LEVEL_1_1
							  : CA_LEVEL_1_0;
}

uint32_t wire_envelope_level(struct span signed_msg)
{
	return has_new_field(MESSAGE(signed), signed_msg, MESSAGE(admin_batch))
		   ? CA_LEVEL_1_1
		   : CA_LEVEL_1_0;
}
