/* dn_text.c -- See dn_text.h. */
#include "ca/model/dn_text.h"

#include <string.h>

#include "base/text.h"
#include "base/text_file.h"
#include "base/unicode.h"
#include "ca/model/names.h"
#include "ca/model/subject.h"

static bool take_hex_pair(struct span *text, uint8_t *out)
{
	struct span s = *text;
	char digits[3];

	(void)span_skip(&s, "x");
	if (s.len < 2 || !span_copy(digits, sizeof(digits), span_of(s.p, 2)) ||
	    hex_decode(out, 1, digits, NULL) != E_OK)
		return false;
	*text = span_of(s.p + 2, s.len - 2);
	return true;
}

void dn_text_fold(struct buf *out, struct span text)
{
	struct buf plain = {0};
	uint8_t c;

	while (text.len > 0) {
		buf_add_span(&plain, name_next_part(&text, '\\'));
		if (span_skip(&text, "\\"))
			buf_add_u8(&plain, '\\');
		else if (take_hex_pair(&text, &c))
			buf_add_u8(&plain, c);
	}
	unicode_fold(out, buf_span(&plain));
	out->failed = out->failed || plain.failed;
	buf_free(&plain);
}

/* Windows has its own names for two types. */
static struct span usual_type(struct span type)
{
	return text_is(type, "E")   ? span_str("emailAddress")
	       : text_is(type, "S") ? span_str("ST")
				    : type;
}

void dn_text_key(struct buf *out, struct span name)
{
	struct subject_reader r = subject_reader_of(name);
	struct span v;

	while (subject_reader_next(&r, &v)) {
		unicode_fold(
		    out, usual_type(text_trim(name_next_part(&v, '='))));
		buf_add_u8(out, '=');
		v = text_trim(v);
		if (v.len >= 2 && v.p[0] == '"' && v.p[v.len - 1] == '"')
			v = span_of(v.p + 1, v.len - 2);
		dn_text_fold(out, v);
		buf_add_u8(out, '\n');
	}
}

struct span dn_text_unlabeled(struct span text)
{
	static const char *const labels[] = {
	    "subject=", "subject:", "issuer=", "issuer:", "owner:"};
	struct span s = text_trim(text);

	for (size_t i = 0; i < sizeof(labels) / sizeof(*labels); i++) {
		size_t len = strlen(labels[i]);

		if (s.len > len && text_is(span_of(s.p, len), labels[i]))
			return span_of(s.p + len, s.len - len);
	}
	return text;
}
