/* test_pasted.c -- Seeded properties of negative serials and of Punycode. */
#include <stdio.h>

#include "../../test.h"
#include "base/unicode.h"
#include "ca/model/serial_sign.h"

static uint64_t seed = 1;

static unsigned draw(unsigned n)
{
	seed = seed * 6364136223846793005ULL + 1442695040888963407ULL;
	return (unsigned)(seed >> 33) % n;
}

TEST(a_negative_serial_becomes_its_shortest_twos_complement)
{
	for (int round = 0; round < 5000; round++) {
		unsigned value = 1 + draw(1U << draw(31));
		char text[64], want[32], got[64];
		int bytes = 1;
		size_t n;

		while (value > 1ULL << (8 * bytes - 1))
			bytes++;
		snprintf(
		    want, sizeof(want), "%llx", (1ULL << 8 * bytes) - value);
		snprintf(
		    text, sizeof(text), "serial=-%0*X", (int)draw(12), value);
		n = serial_sign_spelled(got, sizeof(got), span_str(text));
		assert_true(span_eq_str(span_of(got, n), want));
	}
}

/* Decoding inserts only code points above ASCII (RFC 3492 §6.2). */
TEST(a_label_stays_as_it_is_or_keeps_exactly_its_ascii_part)
{
	static const char digits[] = "abcdefghijklmnopqrstuvwxyz0123456789";
	unsigned decoded = 0;

	for (int round = 0; round < 5000; round++) {
		FREED struct buf in = {0}, out = {0}, ascii = {0};

		buf_add_str(&in, "a.xn--shop-");
		for (unsigned n = draw(70); n > 0; n--)
			buf_add_u8(&in, (uint8_t)digits[draw(36)]);
		buf_add_str(&in, ".test");
		unicode_decode_labels(&out, buf_span(&in));
		if (span_eq(buf_span(&in), buf_span(&out)))
			continue;
		decoded++;
		for (size_t i = 0; i < out.len; i++)
			if (out.p[i] < 0x80)
				buf_add_u8(&ascii, out.p[i]);
		assert_true(span_eq_str(buf_span(&ascii), "a.shop.test"));
	}
	assert_in_range(decoded, 500, 4500);
}
