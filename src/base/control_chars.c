/* control_chars.c -- Escapes C0, C1 and bidirectional controls. */
#include "base/control_chars.h"

#include "base/text.h"
#include "base/unicode.h"

size_t control_escape(struct buf *out, struct span text)
{
	uint32_t c;
	size_t len = utf8_read(text, &c);

	if (len == 0 || !unicode_is_control(c))
		return 0;
	for (size_t i = 0; i < len; i++)
		buf_printf(out, "\\x%02x", text.p[i]);
	return len;
}
