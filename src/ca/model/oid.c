#include "ca/model/oid.h"

static bool take_arc(struct span *s, struct span *arc)
{
	size_t n = 0;

	while (n < s->len && s->p[n] >= '0' && s->p[n] <= '9')
		n++;
	if (n == 0 || (n > 1 && s->p[0] == '0'))
		return false;
	*arc = span_of(s->p, n);
	*s = span_of(s->p + n, s->len - n);
	return true;
}

/* X.660 §A.3: the first arc is at most 2, and below 0 and 1 come 0 to 39. */
bool ca_is_oid(struct span text)
{
	struct span first, arc;

	if (text.len > CA_OID_TEXT_MAX || !take_arc(&text, &first) ||
	    first.len != 1 || first.p[0] > '2' || !span_skip(&text, ".") ||
	    !take_arc(&text, &arc))
		return false;
	if (first.p[0] != '2' &&
	    (arc.len > 2 || (arc.len == 2 && arc.p[0] > '3')))
		return false;
	while (span_skip(&text, "."))
		if (!take_arc(&text, &arc))
			return false;
	return text.len == 0;
}
