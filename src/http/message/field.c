#include "http/message/field.h"

#include <string.h>

#include "base/text.h"

struct span field_cut(struct span *s, char at)
{
	const uint8_t *p = s->len == 0 ? NULL : memchr(s->p, at, s->len);
	struct span before = *s;

	if (p == NULL) {
		*s = SPAN_EMPTY;
		return before;
	}
	before.len = (size_t)(p - s->p);
	*s = span_of(p + 1, s->len - before.len - 1);
	return before;
}

struct span field_trim(struct span s)
{
	while (s.len > 0 && (s.p[0] == ' ' || s.p[0] == '\t'))
		s = span_of(s.p + 1, s.len - 1);
	while (s.len > 0 && (s.p[s.len - 1] == ' ' || s.p[s.len - 1] == '\t'))
		s.len--;
	return s;
}

bool field_lists(struct span list, const char *word)
{
	while (list.len > 0)
		if (text_is(field_trim(field_cut(&list, ',')), word))
			return true;
	return false;
}
