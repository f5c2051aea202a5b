/* control_chars.c -- Escapes C0, C1 and bidirectional controls. */
#include "base/control_chars.h"

/* U+202A to U+202E, and U+2066 to U+2069. */
static bool reorders(const uint8_t *p)
{
	return p[0] == 0xe2 &&
	       ((p[1] == 0x80 && p[2] >= 0xaa && p[2] <= 0xae) ||
		   (p[1] == 0x81 && p[2] >= 0xa6 && p[2] <= 0xa9));
}

size_t control_escape(struct buf *out, struct span text)
{
	const uint8_t *p = text.p;
	size_t len = 0;

	if (text.len >= 1 && (p[0] < ' ' || p[0] == 0x7f))
		len = 1;
	else if (text.len >= 2 && p[0] == 0xc2 && p[1] < 0xa0)
		len = 2;
	else if (text.len >= 3 && reorders(p))
		len = 3;
	for (size_t i = 0; i < len; i++)
		buf_printf(out, "\\x%02x", p[i]);
	return len;
}
