/* test_strict.c -- messages put together by hand, which no encoder of ours
 * would make: what is refused before anything else looks at it. */
#include "../test.h"
#include "wire/wire.h"

static void varint(struct buf *b, uint64_t v)
{
	for (; v >= 0x80; v >>= 7)
		buf_add_u8(b, (uint8_t)(v | 0x80));
	buf_add_u8(b, (uint8_t)v);
}

static void field(struct buf *b, unsigned number, const void *p, size_t len)
{
	varint(b, (uint64_t)number << 3 | 2);
	varint(b, len);
	buf_add(b, p, len);
}

static void number(struct buf *b, unsigned n, uint64_t v)
{
	varint(b, (uint64_t)n << 3);
	varint(b, v);
}

/* Refused for the reason, whatever it is wrapped in. */
static void expect_entry(struct span in, const char *says)
{
	static struct ca_entry en;
	struct wire_memory *mem;

	REFUSED(wire_entry_decode(in, &en, &mem, &err), E_INVAL, says);
	assert_null(mem);
}

static void wrapped(
    unsigned number_of_body, const struct buf *body, const char *says)
{
	FREED struct buf entry = {0};

	number(&entry, 1, CA_FORMAT_VERSION);
	field(&entry, number_of_body, body->p, body->len);
	expect_entry(buf_span(&entry), says);
}

TEST(entries_of_no_known_kind)
{
	FREED struct buf b = {0};

	expect_entry(SPAN_EMPTY, "unknown entry kind");
	wrapped(5, &b, "field 5 is not known");
	expect_entry(span_of("\xff", 1), "not a valid message");
	wrapped(3, &b, "profile"); /* Issue, all defaults */
	wrapped(7, &b, "issuer");  /* SignCrl */
	wrapped(4, &b, "nonce");   /* Signed without a payload */
	wrapped(2, &b, "Genesis");
}

TEST(exact_lengths_are_exact)
{
	uint8_t zeros[40] = {0};

	for (size_t len = 0; len <= 33; len++) {
		FREED struct buf b = {0};

		number(&b, 3, 1);
		number(&b, 4, 1);
		number(&b, 12, 1);
		field(&b, 1, zeros, len);
		wrapped(3, &b,
		    len == CA_SERIAL_LEN ? "issuer: 0 bytes" : "serial: ");
	}
}

TEST(lists_stop_at_their_bounds)
{
	FREED struct buf b = {0}, payload = {0};

	field(&payload, 2, "0123456789abcdef", 16);
	for (int i = 0; i <= CA_BATCH_MAX; i++)
		field(&payload, 4, "", 0);
	field(&b, 1, payload.p, payload.len);
	wrapped(4, &b, "command: 17 of them");
	buf_clear(&b);
	buf_clear(&payload);
	field(&payload, 2, "0123456789abcdef", 16);
	field(&payload, 4, "", 0); /* a command of no kind */
	field(&b, 1, payload.p, payload.len);
	wrapped(4, &b, "unknown command kind");
	buf_clear(&b);
	buf_clear(&payload);
	field(&payload, 2, "0123456789abcdef", 16);
	field(&b, 1, payload.p, payload.len);
	for (int i = 0; i <= 16; i++) /* more than may sign, fewer than lists */
		field(&b, 2, "", 0);
	wrapped(4, &b, "signature: 17 of them");
}

/* A message whose parts repeat costs each time a copy of all before it: 64 KiB
 * of input would take a gigabyte. */
TEST(no_bytes_grow_a_thousandfold)
{
	struct wire_csr_request r;
	struct wire_memory *mem;
	FREED struct buf b = {0};

	for (int i = 0; i < 16384; i++)
		field(&b, 4, "\x0a\x00", 2); /* metadata with one field */
	REFUSED(wire_csr_request_decode(buf_span(&b), &r, &mem, &err), E_INVAL,
	    "IstioCertificateRequest");
}

/* What is logged has one reading: nothing twice, nothing that this version does
 * not know, and no list so long that memory decides. */
TEST(log_entries_are_read_strictly)
{
	FREED struct buf good = {0}, b = {0};

	number(&good, 1, CA_FORMAT_VERSION);
	field(&good, 6, "", 0);
	expect_entry(buf_span(&good), "issuer: 0 bytes");
	buf_add_span(&b, buf_span(&good));
	number(&b, 1, CA_FORMAT_VERSION);
	expect_entry(buf_span(&b), "log entry: field 1 comes twice");
	buf_clear(&b);
	buf_add_span(&b, buf_span(&good));
	field(&b, 6, "", 0);
	expect_entry(buf_span(&b), "field 6 comes twice");
	buf_clear(&b);
	buf_add_span(&b, buf_span(&good));
	field(&b, 3, "", 0);
	expect_entry(buf_span(&b), "field 3 excludes");
	buf_clear(&b);
	buf_add_span(&b, buf_span(&good));
	number(&b, 63, 1);
	expect_entry(buf_span(&b), "field 63 is not known");
	buf_clear(&b);
	number(&b, 99, 1);
	wrapped(3, &b, "field 99 is not known");
	buf_clear(&b);
	for (int i = 0; i <= CA_LIST_MAX; i++)
		field(&b, 6, "d", 1);
	wrapped(3, &b, "field 6 comes too often");
	buf_clear(&b);
	field(&b, 1, "\x78\x01", 2); /* a payload with field 15 */
	wrapped(4, &b, "command: field 15 is not known");
	buf_clear(&b);
	field(&b, 1, "\xf8\x03\x01", 3); /* with field 63 */
	wrapped(2, &b, "Genesis: field 63 is not known");
}

/* An entry that only looks like a lack of memory would end every node. */
TEST(the_largest_entry_is_no_lack_of_memory)
{
	static const size_t max = 8 * 1024 * 1024;
	FREED struct buf payload = {0}, msg = {0}, entry = {0};
	uint8_t *p = calloc(1, max);

	assert_non_null(p);
	/* 4 and 1 bytes of lengths and tags, twice */
	field(&payload, 1, p, max - 17);
	field(&msg, 1, payload.p, payload.len);
	number(&entry, 1, CA_FORMAT_VERSION);
	field(&entry, 4, msg.p, msg.len);
	assert_int_equal(entry.len, max);
	expect_entry(buf_span(&entry), "NUL");
	free(p);
}

TEST(a_message_has_a_size)
{
	static const size_t max = 8 * 1024 * 1024;
	uint8_t *p = calloc(1, max + 1);

	assert_non_null(p);
	expect_entry(span_of(p, max + 1), "too many");
	expect_entry(span_of(p, max), "not a valid message");
	free(p);
}
