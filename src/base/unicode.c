/* unicode.c -- The only caller of utf8proc. */
#include "base/unicode.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>
#include <utf8proc.h>

#include "base/text.h"

#define LABEL_MAX 63

static bool is_space(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

/* from: where the result begins in out. */
static void add_lower(struct buf *out, size_t from, struct span text)
{
	size_t had = out->len;

	for (size_t i = 0; i < text.len; i++)
		if (!is_space(text.p[i]))
			buf_add_u8(out, text.p[i]);
		else if (out->len > from && out->p[out->len - 1] != ' ')
			buf_add_u8(out, ' ');
	if (out->len > had)
		text_lower(out->p + had, out->len - had);
}

static void add_word(struct buf *out, size_t from, struct span word)
{
	utf8proc_ssize_t len = UTF8PROC_ERROR_OVERFLOW;
	uint8_t *mapped = NULL;

	if (word.len > 0 && word.len <= UNICODE_WORD_MAX && !text_is_word(word))
		len = utf8proc_map(word.p, (utf8proc_ssize_t)word.len, &mapped,
		    UTF8PROC_STABLE | UTF8PROC_COMPOSE | UTF8PROC_COMPAT |
			UTF8PROC_CASEFOLD | UTF8PROC_IGNORE);
	if (len == UTF8PROC_ERROR_NOMEM)
		out->failed = true;
	add_lower(out, from, len < 0 ? word : span_of(mapped, (size_t)len));
	free(mapped);
}

void unicode_fold(struct buf *out, struct span text)
{
	size_t from = out->len;

	for (size_t at = 0, end = 0; at < text.len; at = ++end) {
		while (end < text.len && !is_space(text.p[end]))
			end++;
		add_word(out, from, span_of(text.p + at, end - at));
		add_lower(out, from, span_str(" "));
	}
	if (out->len > from)
		out->len--;
}

/* 0: it has none. */
static uint8_t ascii_for(uint32_t c)
{
	if (c == 0x2bc || (c >= 0x2018 && c <= 0x201b))
		return '\'';
	if (c >= 0x201c && c <= 0x201f)
		return '"';
	if (c >= 0x2010 && c <= 0x2015)
		return '-';
	return c == 0x131 ? 'i' : 0;
}

void unicode_loosen(struct buf *folded)
{
	uint8_t *p = folded->p;
	size_t len = 0;

	for (size_t at = 0, n; at < folded->len; at += n) {
		uint32_t c = 0;

		n = utf8_read(span_of(p + at, folded->len - at), &c);
		if (n > 0 && ascii_for(c) != 0) {
			p[len++] = ascii_for(c);
		} else if (n == 0 || c != 0x307 || len == 0 ||
			   p[len - 1] != 'i') {
			p[len++] = p[at];
			n = 1;
		}
	}
	folded->len = len;
}

/* RFC 3492 §6.1, with the parameters of §5. */
static int64_t next_bias(int64_t delta, int64_t points, bool first)
{
	int64_t k = 0;

	delta /= first ? 700 : 2;
	for (delta += delta / points; delta > 455; delta /= 35)
		k += 36;
	return k + 36 * delta / (delta + 38);
}

/* RFC 3492 §3.3, from letters and digits.  -1: it is cut off or too large. */
static int64_t take_delta(struct span s, size_t *at, int64_t bias)
{
	int64_t delta = 0, weight = 1;

	for (int64_t k = 36 - bias; *at < s.len && weight < INT32_MAX;
	     k += 36) {
		uint8_t c = s.p[(*at)++];
		int64_t digit = c <= '9' ? c - '0' + 26 : (c | 0x20) - 'a';
		int64_t threshold = k < 1 ? 1 : k > 26 ? 26 : k;

		delta += digit * weight;
		if (digit < threshold)
			return delta;
		weight *= 36 - threshold;
	}
	return -1;
}

/* RFC 3492 §6.2.  Each code point takes at least one byte of s. */
static bool add_punycode(struct buf *out, struct span s)
{
	int32_t points[LABEL_MAX];
	int64_t n = 0, c = 128, place = 0, bias = 72;
	size_t at = s.len;
	uint8_t bytes[4];

	while (at > 0 && s.p[at - 1] != '-')
		at--;
	for (; n + 1 < (int64_t)at; n++)
		points[n] = s.p[n];
	while (at < s.len) {
		int64_t delta = take_delta(s, &at, bias);

		c += (place + delta) / ++n;
		if (delta < 0 || c > 0x10ffff)
			return false;
		bias = next_bias(delta, n, place == 0);
		place = (place + delta) % n;
		memmove(points + place + 1, points + place,
		    (size_t)(n - 1 - place) * sizeof(*points));
		points[place++] = (int32_t)c;
	}
	for (int64_t i = 0; i < n; i++)
		buf_add(
		    out, bytes, (size_t)utf8proc_encode_char(points[i], bytes));
	return true;
}

void unicode_decode_labels(struct buf *out, struct span text)
{
	for (size_t at = 0, n; at < text.len; at += n) {
		const uint8_t *p = text.p + at;

		n = 0;
		while (at + n < text.len && p[n] < 0x80 &&
		       (isalnum(p[n]) || p[n] == '-'))
			n++;
		n += n == 0;
		if (n <= 4 || n > LABEL_MAX ||
		    !text_is(span_of(p, 4), "xn--") ||
		    !add_punycode(out, span_of(p + 4, n - 4)))
			buf_add(out, p, n);
	}
}

/* The joiners U+200C and U+200D are part of some scripts' spelling. */
bool unicode_is_control(uint32_t c)
{
	utf8proc_category_t is = utf8proc_category((utf8proc_int32_t)c);

	return is == UTF8PROC_CATEGORY_CC || is == UTF8PROC_CATEGORY_ZL ||
	       is == UTF8PROC_CATEGORY_ZP ||
	       (is == UTF8PROC_CATEGORY_CF && c != 0x200c && c != 0x200d);
}

size_t unicode_width(struct span text)
{
	size_t width = 0;

	for (size_t at = 0; at < text.len;) {
		uint32_t c = '?';
		size_t n = utf8_read(span_of(text.p + at, text.len - at), &c);

		width += (size_t)utf8proc_charwidth((utf8proc_int32_t)c);
		at += n > 0 ? n : 1;
	}
	return width;
}
