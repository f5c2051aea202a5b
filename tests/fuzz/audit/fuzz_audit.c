/* Whatever a member has had logged is one event: else every reader would stand
 * still before it.  And the same bytes as a cursor. */
#include <stdlib.h>

#include "audit/audit.h"
#include "../fuzz.h"

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
	static const enum ca_outcome outcomes[] = {CA_OK, CA_BAD_FORMAT};
	const struct ca_view v = {.trust_domain = span_str("td")};
	struct ca_logged l = {
	    .row = span_of(data, size), .record.raw = span_of(data, size)};
	struct audit_cursor at, again;
	char text[AUDIT_CURSOR_MAX];

	for (size_t i = 0; i < ROWS(outcomes); i++) {
		FREED struct buf line = {0};
		json_t *event;

		l.record.outcome = outcomes[i];
		event = audit_event_of(&v, &l);
		if (event == NULL || audit_line(&line, event, NULL) != E_OK)
			abort();
		json_decref(event);
	}
	if (audit_cursor_read(l.row, &at) &&
	    (!audit_cursor_read(
		 span_str(audit_cursor_text(&at, text)), &again) ||
		again.index != at.index))
		abort();
	return 0;
}
