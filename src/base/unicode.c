/* unicode.c -- The only caller of utf8proc. */
#include "base/unicode.h"

#include <stdlib.h>
#include <utf8proc.h>

#include "base/text.h"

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
