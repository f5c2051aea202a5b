/* oversight_alarms.c -- Says what was flagged, and who can acknowledge it. */
#include "node/observe/oversight_alarms.h"

#include <stdio.h>

#include "base/text.h"
#include "ca/apply/oversight.h"

#define NAMES_MAX 140 /* of the 320 bytes that an alarm has */

static void name_awaited(
    const struct ca_view *v, const struct ca_flagged *f, char out[NAMES_MAX])
{
	static const char more[] = ", ...";
	size_t len = 0;

	out[0] = '\0';
	for (size_t i = 0; i < v->operators_n; i++) {
		const struct ca_operator *o = &v->operators[i];

		if (!ca_flagged_awaits(v, f, o))
			continue;
		if (len + 2 + o->name.len + sizeof(more) > NAMES_MAX) {
			(void)snprintf(out + len, NAMES_MAX - len, more);
			return;
		}
		len += (size_t)snprintf(out + len, NAMES_MAX - len, "%s%.*s",
		    len > 0 ? ", " : "", SPAN_ARG(o->name));
	}
}

static void describe(const struct ca_view *v, const struct ca_flagged *f,
    char *text, size_t size)
{
	unsigned long long index = f->index;
	char names[NAMES_MAX], due[32];

	name_awaited(v, f, names);
	(void)time_said(due, (f->since_ms + CA_OVERSIGHT_WAIT_MS) / 1000 + 60);
	(void)snprintf(text, size,
	    "unacknowledged action at log index %llu: %s; %s%s (quorate audit "
	    "acknowledge %llu)",
	    index, ca_flagged_text(f->kind),
	    names[0] != '\0' ? "waiting for "
			     : "no independent administrator is left, so any "
			       "administrator can acknowledge it from ",
	    names[0] != '\0' ? names : due, index);
}

bool oversight_alarm(const struct ca_view *v, size_t i, char *text, size_t size)
{
	if (v == NULL || i >= v->flagged_n || i >= OVERSIGHT_ALARMS)
		return false;
	if (i + 1 < OVERSIGHT_ALARMS || v->flagged_n == OVERSIGHT_ALARMS)
		describe(v, &v->flagged[i], text, size);
	else
		(void)snprintf(text, size,
		    "%zu more unacknowledged actions, from log index %llu to "
		    "%llu: acknowledge the older ones first",
		    v->flagged_n - i, (unsigned long long)v->flagged[i].index,
		    (unsigned long long)v->flagged[v->flagged_n - 1].index);
	return true;
}
