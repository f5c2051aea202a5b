/* Percent-decoding. */
#include "../test.h"
#include "base/percent.h"

TEST(both_decoders_decode_an_escape_once_and_keep_a_plus_sign)
{
	static const char *const rows[][2] = {{"", ""}, {"a+b", "a+b"},
	    {"%41", "A"}, {"%2f%2F", "//"}, {"%2541", "%41"},
	    {"a%20%c3%BCb", "a \xc3\xbc"
			    "b"},
	    {"%ff", "\xff"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		char text[20];
		struct span got;

		percent_decode_text(text, sizeof(text), span_str(rows[i][0]));
		assert_string_equal(text, rows[i][1]);
		snprintf(text, sizeof(text), "%s", rows[i][0]);
		assert_true(percent_decode_strict(text, &got));
		assert_true(span_eq_str(got, rows[i][1]));
		assert_string_equal(text, rows[i][1]);
	}
}

TEST(a_malformed_escape_stays_in_text_and_fails_the_strict_decoder)
{
	static const char *const rows[][2] = {{"%", "%"}, {"a%4", "a%4"},
	    {"%4g", "%4g"}, {"%g4", "%g4"}, {"%%41", "%A"}, {"%+4", "%+4"},
	    {"100% full", "100% full"}};

	for (size_t i = 0; i < ROWS(rows); i++) {
		char text[20];
		struct span got;

		percent_decode_text(text, sizeof(text), span_str(rows[i][0]));
		assert_string_equal(text, rows[i][1]);
		snprintf(text, sizeof(text), "%s", rows[i][0]);
		assert_false(percent_decode_strict(text, &got));
	}
}

TEST(only_the_strict_decoder_decodes_a_nul)
{
	char text[] = "a%00b";
	struct span got;

	percent_decode_text(text, sizeof(text), span_str(text));
	assert_string_equal(text, "a%00b");
	assert_true(percent_decode_strict(text, &got));
	assert_true(span_eq(got, span_of("a\0b", 3)));
}

TEST(text_stays_within_its_input_and_its_output)
{
	char out[] = "xxxx";

	percent_decode_text(out, 1, span_str("%41"));
	assert_memory_equal(out, "\0xxx", 4);
	percent_decode_text(out, 3, span_str("%41%42%43"));
	assert_memory_equal(out, "AB\0x", 4);
	percent_decode_text(out, sizeof(out), span_of("%41", 2));
	assert_string_equal(out, "%4");
}

/* Knuth's MMIX generator; the high bits are the random ones. */
static uint8_t draw(uint64_t *seed)
{
	*seed = *seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (uint8_t)(*seed >> 56);
}

/* Each byte is escaped if it must be, and otherwise at random. */
static void encode(struct buf *out, struct span bytes, uint64_t *seed)
{
	for (size_t i = 0; i < bytes.len; i++) {
		uint8_t byte = bytes.p[i], how = draw(seed) % 3;

		if (how == 0 && byte != '%' && byte != '\0')
			buf_add_u8(out, byte);
		else
			buf_printf(out, how == 1 ? "%%%02x" : "%%%02X", byte);
	}
	HOLDS(buf_add_u8(out, 0));
}

TEST(any_encoding_of_any_bytes_decodes_to_those_bytes)
{
	for (uint64_t round = 1; round <= 5000; round++) {
		uint64_t seed = round;
		uint8_t bytes[64];
		struct span want = span_of(bytes, draw(&seed) % 65U), got;
		FREED struct buf encoded = {0};
		char text[sizeof(bytes) + 1];

		for (size_t i = 0; i < want.len; i++)
			bytes[i] = draw(&seed);
		encode(&encoded, want, &seed);
		percent_decode_text(
		    text, sizeof(text), span_str((char *)encoded.p));
		if (memchr(bytes, 0, want.len) == NULL &&
		    !span_eq_str(want, text))
			fail_msg("text, seed %u", (unsigned)round);
		if (!percent_decode_strict((char *)encoded.p, &got) ||
		    !span_eq(got, want))
			fail_msg("strict, seed %u", (unsigned)round);
	}
}
