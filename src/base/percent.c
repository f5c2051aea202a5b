#include "base/percent.h"

#include "base/text.h"

#define ESCAPE_LEN 3

/* The byte that the escape at text.p[at] stands for; -1 if none is there. */
static int escape_at(struct span text, size_t at)
{
	char digits[3] = "";
	uint8_t byte;

	if (text.p[at] != '%' || text.len - at < ESCAPE_LEN)
		return -1;
	digits[0] = (char)text.p[at + 1];
	digits[1] = (char)text.p[at + 2];
	return hex_decode(&byte, 1, digits, NULL) == E_OK ? byte : -1;
}

void percent_decode_text(char *out, size_t size, struct span text)
{
	size_t len = 0;

	for (size_t at = 0; at < text.len && len + 1 < size; len++) {
		int byte = escape_at(text, at);

		out[len] = (char)(byte > 0 ? byte : text.p[at]);
		at += byte > 0 ? ESCAPE_LEN : 1;
	}
	out[len] = '\0';
}

bool percent_decode_strict(char *text, struct span *out)
{
	struct span in = span_str(text);
	size_t len = 0;

	for (size_t at = 0; at < in.len; len++) {
		int byte = escape_at(in, at);

		if (byte < 0 && in.p[at] == '%')
			return false;
		text[len] = (char)(byte >= 0 ? byte : in.p[at]);
		at += byte >= 0 ? ESCAPE_LEN : 1;
	}
	text[len] = '\0';
	*out = span_of(text, len);
	return true;
}
