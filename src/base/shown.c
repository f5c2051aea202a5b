#include "base/shown.h"

#include <stdio.h>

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
