/* text_file.c -- Decodes UTF-8 and UTF-16 (RFC 2781) text files. */
#include "base/text_file.h"

#include <sodium.h>
#include <string.h>

#include "base/fs.h"

/* This many ASCII bytes with a line end among them are not UTF-16. */
#define ASCII_RUN 24

enum encoding { BYTES, UTF16_LE, UTF16_BE };

struct decoder {
	struct span in; /* what is left */
	enum encoding encoding;
	struct buf *out; /* has room for the whole result */
	bool after_cr, line_start;
	size_t line;
};

static void advance(struct decoder *d, size_t n)
{
	d->in = span_of(d->in.p + n, d->in.len - n);
}

static void put_byte(struct decoder *d, uint32_t c)
{
	bool second_half = c == '\n' && d->after_cr;

	d->after_cr = c == '\r';
	d->line_start = c == '\r' || c == '\n';
	if (second_half)
		return;
	d->line += d->line_start;
	d->out->p[d->out->len++] = (uint8_t)(d->line_start ? '\n' : c);
}

static void put_code_point(struct decoder *d, uint32_t c)
{
	static const uint8_t lead[] = {0, 0xc0, 0xe0, 0xf0};
	unsigned more = (unsigned)(c >= 0x80) + (c >= 0x800) + (c >= 0x10000);

	put_byte(d, lead[more] | c >> 6 * more);
	while (more-- > 0)
		put_byte(d, 0x80 | (c >> 6 * more & 0x3f));
}

static bool is_ascii_text(uint8_t c)
{
	return (c >= ' ' && c <= '~') || c == '\t' || c == '\r' || c == '\n';
}

/* Two ASCII characters in UTF-16, whose low bytes are at `low` and after. */
static bool starts_utf16(struct span s, size_t low)
{
	return s.len >= 4 && s.p[1 - low] == 0 && s.p[3 - low] == 0 &&
	       is_ascii_text(s.p[low]) && is_ascii_text(s.p[low + 2]);
}

/* Whether 8-bit text was appended to UTF-16 here.  In UTF-16, the scan ends
 * within the line, because a line end has a zero byte. */
static bool starts_bytes(struct span s)
{
	bool line_ends = false;

	for (size_t i = 0; i < s.len && is_ascii_text(s.p[i]); i++) {
		if (line_ends && i >= ASCII_RUN)
			return true;
		if (i + 1 == s.len)
			return s.len >= ASCII_RUN || s.p[i] == '\n';
		line_ends = line_ends || s.p[i] == '\n';
	}
	return false;
}

static bool take_mark(struct decoder *d)
{
	if (span_skip(&d->in, "\xef\xbb\xbf"))
		d->encoding = BYTES;
	else if (span_skip(&d->in, "\xff\xfe"))
		d->encoding = UTF16_LE;
	else if (span_skip(&d->in, "\xfe\xff"))
		d->encoding = UTF16_BE;
	else
		return false;
	return true;
}

/* Some programs write a string's terminator into the file. */
static const char *take_terminator(struct decoder *d)
{
	if (!sodium_is_zero(d->in.p, d->in.len))
		return "the file has binary data (a NUL byte) where text is "
		       "expected";
	advance(d, d->in.len);
	return NULL;
}

/* The steps return what is wrong, or NULL. */
static const char *step_bytes(struct decoder *d)
{
	if (d->in.p[0] >= 0xef && take_mark(d))
		return NULL;
	if (starts_utf16(d->in, 0)) {
		d->encoding = UTF16_LE;
		return NULL;
	}
	if (d->in.p[0] == 0)
		return take_terminator(d);
	put_byte(d, d->in.p[0]);
	advance(d, 1);
	return NULL;
}

static uint32_t unit_at(const struct decoder *d, size_t at)
{
	size_t low = d->encoding == UTF16_BE;

	return (uint32_t)d->in.p[at + 1 - low] << 8 | d->in.p[at + low];
}

static const char *step_utf16(struct decoder *d)
{
	uint32_t c;

	if (d->line_start && take_mark(d))
		return NULL;
	/* A lone LF is what `echo >>` appends. */
	if ((d->line_start && starts_bytes(d->in)) ||
	    span_eq_str(d->in, "\n")) {
		d->encoding = BYTES;
		return NULL;
	}
	if (d->in.len < 2)
		return "the file ends in the middle of a UTF-16 character";
	c = unit_at(d, 0);
	if (c == 0)
		return take_terminator(d);
	if ((c & 0xfc00) == 0xd800 && d->in.len >= 4 &&
	    (unit_at(d, 2) & 0xfc00) == 0xdc00) {
		c = 0x10000 + ((c & 0x3ff) << 10 | (unit_at(d, 2) & 0x3ff));
		advance(d, 2);
	} else if ((c & 0xf800) == 0xd800) {
		return "the file is not valid UTF-16; save it as UTF-8";
	}
	advance(d, 2);
	if (c != 0xfeff)
		put_code_point(d, c);
	return NULL;
}

static bool is_utf32(struct span s)
{
	return s.len >= 4 && (memcmp(s.p, "\xff\xfe\0\0", 4) == 0 ||
				 memcmp(s.p, "\0\0\xfe\xff", 4) == 0);
}

enum code text_decode(
    struct buf *out, const char *name, struct span in, struct err *e)
{
	struct decoder d = {.in = in, .out = out, .line = 1};
	const char *wrong = NULL;

	/* Two bytes of UTF-16 become at most three. */
	if (out->failed || !buf_reserve(out, in.len + in.len / 2 + 1))
		return err_nomem(e);
	if (is_utf32(in))
		wrong = "the file is UTF-32; save it as UTF-8";
	if (starts_utf16(in, 1))
		d.encoding = UTF16_BE;
	while (wrong == NULL && d.in.len > 0)
		wrong = d.encoding == BYTES ? step_bytes(&d) : step_utf16(&d);
	return wrong == NULL
		   ? E_OK
		   : err_set(e, E_INVAL, "%s:%zu: %s", name, d.line, wrong);
}

enum code text_file_read(
    const char *path, size_t max, struct buf *out, struct err *e)
{
	struct buf raw = {0};
	enum code rc = fs_read(path, max, &raw, e);

	if (rc == E_OK)
		rc = text_decode(out, path, buf_span(&raw), e);
	if (raw.p != NULL)
		sodium_memzero(raw.p, raw.len);
	buf_free(&raw);
	return rc;
}

static bool is_space(uint8_t c)
{
	return c == ' ' || (c >= '\t' && c <= '\r');
}

struct span text_trim(struct span s)
{
	while (s.len > 0 && is_space(s.p[0]))
		s = span_of(s.p + 1, s.len - 1);
	while (s.len > 0 && is_space(s.p[s.len - 1]))
		s.len--;
	return s;
}
