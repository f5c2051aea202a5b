/* Text files as editors and shells save them. */
#include "../test.h"
#include "base/text_file.h"

#include <iconv.h>

#define BYTES(s)                                                               \
	{                                                                      \
		(const uint8_t *)(s), sizeof(s) - 1                            \
	}

TEST(every_encoding_gives_utf8_with_lf)
{
	static const struct {
		const char *what;
		struct span in;
		const char *out;
	} rows[] = {
	    {"nothing", BYTES(""), ""},
	    {"no final newline", BYTES("a\nb"), "a\nb"},
	    {"CRLF", BYTES("a\r\n\r\nb\r\n"), "a\n\nb\n"},
	    {"CR", BYTES("a\rb\r"), "a\nb\n"},
	    {"BOM", BYTES("\xef\xbb\xbfz\n"), "z\n"},
	    {"BOM after cat", BYTES("y\n\xef\xbb\xbfz\n"), "y\nz\n"},
	    {"Latin-1", BYTES("m\xfcller\n"), "m\xfcller\n"},
	    {"terminator", BYTES("abc\n\0"), "abc\n"},
	    {"LE", BYTES("\xff\xfez\0\r\0\n\0"), "z\n"},
	    {"BE", BYTES("\xfe\xff\0z\0\r\0\n"), "z\n"},
	    {"LE without BOM", BYTES("y\0z\0"), "yz"},
	    {"BE without BOM", BYTES("\0y\0z"), "yz"},
	    {"surrogates", BYTES("\xff\xfe\x3d\xd8\x11\xdd"),
		"\xf0\x9f\x94\x91"},
	    {"a character with an LF byte", BYTES("\xff\xfe\n\0\nN\n\0"),
		"\n\xe4\xb8\x8a\n"},
	    {"PowerShell's >>", BYTES("x\ny\0z\0\r\0\n\0"), "x\nyz\n"},
	    {"echo >>", BYTES("\xff\xfez\0\n"), "z\n"},
	    {"bytes after UTF-16", BYTES("\xff\xfez\0\n\0plain\n"),
		"z\nplain\n"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf out = {0};

		MUST(text_decode(&out, "f", rows[i].in, &err));
		if (!span_eq_str(buf_span(&out), rows[i].out))
			fail_msg("%s", rows[i].what);
	}
}

TEST(a_refusal_names_file_line_and_cause)
{
	static const struct {
		struct span in;
		const char *words;
	} rows[] = {
	    {BYTES("a\r\nb\n\x80\0\x01\x02"), "f:3: the file has binary data"},
	    {BYTES("\xff\xfe\0\0z\0\0\0"), "f:1: the file is UTF-32"},
	    {BYTES("\xff\xfez\0\n\0\x11\xddz\0"), "f:2: the file is not valid"},
	    {BYTES("\xff\xfez\0\x3d\xd8"), "not valid UTF-16"},
	    {BYTES("\xff\xfez\0z"), "in the middle of a UTF-16 character"},
	};

	for (size_t i = 0; i < ROWS(rows); i++) {
		FREED struct buf out = {0};

		REFUSED(text_decode(&out, "f", rows[i].in, &err), E_INVAL,
		    rows[i].words);
	}
}

TEST(trimming_takes_white_space_from_both_ends_only)
{
	assert_true(span_eq_str(text_trim(span_str(" \t\na b\r\n")), "a b"));
	assert_int_equal(text_trim(span_str(" \n")).len, 0);
}

/* ---- Properties, with a fixed seed ---- */

static size_t draw(size_t below)
{
	static uint64_t seed = 0x9e3779b97f4a7c15;

	seed ^= seed << 13;
	seed ^= seed >> 7;
	seed ^= seed << 17;
	return (size_t)(seed % below);
}

static void add_converted(struct buf *out, const char *to, struct buf *utf8)
{
	iconv_t cd = iconv_open(to, "UTF-8");
	char converted[4096], *at = converted, *from = (char *)utf8->p;
	size_t room = sizeof(converted), left = utf8->len;

	assert_int_equal(iconv(cd, &from, &left, &at, &room), 0);
	iconv_close(cd);
	buf_add(out, converted, (size_t)(at - converted));
}

TEST(joined_files_in_any_encodings_give_the_joined_text)
{
	static const char *const encodings[] = {
	    "UTF-8", "UTF-16LE", "UTF-16BE"};
	static const char *const ends[] = {"\n", "\r\n"};
	static const char *const letters[] = {"a", "Z", " ", "-", "\xc3\xa9",
	    "\xe4\xb8\x8a", "\xe4\xb8\xad", "\xf0\x9f\x94\x91"};

	for (int round = 0; round < 2000; round++) {
		FREED struct buf file = {0}, want = {0}, got = {0};

		for (size_t parts = 1 + draw(3); parts > 0; parts--) {
			FREED struct buf part = {0};

			buf_add_str(&part, "\xef\xbb\xbf");
			for (size_t lines = 1 + draw(4); lines > 0; lines--) {
				for (size_t n = draw(40); n > 0; n--) {
					const char *c =
					    letters[draw(ROWS(letters))];

					buf_add_str(&part, c);
					buf_add_str(&want, c);
				}
				buf_add_str(&part, ends[draw(ROWS(ends))]);
				buf_add_str(&want, "\n");
			}
			add_converted(
			    &file, encodings[draw(ROWS(encodings))], &part);
		}
		MUST(text_decode(&got, "f", buf_span(&file), &err));
		if (!span_eq(buf_span(&got), buf_span(&want)))
			fail_msg("round %d", round);
	}
}
