#include "base/shown.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

const char *text_shown(char out[TEXT_SHOWN_MAX], struct span s)
{
	size_t len = 0, i = 0;

	for (; i < s.len && len + sizeof("\\xNN...") <= TEXT_SHOWN_MAX; i++) {
		if (s.p[i] >= ' ' && s.p[i] <= '~' && s.p[i] != '"')
			out[len++] = (char)s.p[i];
		else
			len += (size_t)snprintf(
			    out + len, TEXT_SHOWN_MAX - len, "\\x%02x", s.p[i]);
	}
	snprintf(out + len, TEXT_SHOWN_MAX - len, "%s", i < s.len ? "..." : "");
	return out;
}

static bool is_inside_character(const char *at)
{
	return ((unsigned char)*at & 0xc0) == 0x80; /* UTF-8 */
}

/* The length of the start of text that fits into `room` bytes. */
static size_t head_len(const char *text, size_t room)
{
	for (size_t len = room; len > 0; len--)
		if (text[len] == ' ')
			return len;
	while (room > 0 && is_inside_character(text + room))
		room--;
	return room;
}

/* The whole words at the end of text that fit into `room` bytes. */
static const char *tail_of(const char *text, size_t room)
{
	const char *space = strchr(text + strlen(text) - room - 1, ' ');

	return space != NULL ? space + 1 : "";
}

/* text does not fit.  The start may take half of the room, and the end takes
 * what the start leaves. */
static void leave_gap(char *out, size_t size, const char *text)
{
	size_t room = size - sizeof(TEXT_GAP), head = head_len(text, room / 2);

	snprintf(out, size, "%.*s" TEXT_GAP "%s", (int)head, text,
	    tail_of(text, room - head));
}

bool text_vfit(char *out, size_t size, const char *fmt, va_list ap)
{
	char *whole;
	va_list again;
	bool fits;

	va_copy(again, ap);
	fits = (size_t)vsnprintf(out, size, fmt, ap) < size;
	if (!fits && size > sizeof(TEXT_GAP) &&
	    vasprintf(&whole, fmt, again) >= 0) {
		leave_gap(out, size, whole);
		free(whole);
	} else if (!fits && size > 3) { /* only the start can be given */
		memcpy(out + size - sizeof("..."), "...", sizeof("..."));
	}
	va_end(again);
	return fits;
}

bool text_fit(char *out, size_t size, const char *fmt, ...)
{
	va_list ap;
	bool fits;

	va_start(ap, fmt);
	fits = text_vfit(out, size, fmt, ap);
	va_end(ap);
	return fits;
}
