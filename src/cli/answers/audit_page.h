/* audit_page.h -- A node's answer to GET /v1/audit, as typed values.
 *
 * A number that was not said is 0, and a text "".  Texts borrow from the JSON.
 * Nothing is verified.  Any thread. */
#ifndef QUORATE_CLI_ANSWERS_AUDIT_PAGE_H
#define QUORATE_CLI_ANSWERS_AUDIT_PAGE_H

#include "audit/audit.h"
#include "cli/answers/yes_no.h"

#define AUDIT_PAGE_EVENTS_MAX 16384 /* of each kind; nodes send 500 */

struct page_event {
	const json_t *json; /* only to print it */
	const char *type;   /* without AUDIT_TYPE_OF */
	const char *time, *message;
	struct yes_no logged;
	bool from_node; /* its source is a node, and not the trust domain */
	uint64_t node;
	/* Where it is in the log.  Only pruned records have several leaves. */
	uint64_t index, leaf, leaves;
};

struct audit_page {
	struct page_event *logged, *own;
	size_t logged_n, own_n;
	bool has_after;
	struct audit_cursor after; /* behind the logged events */
	uint64_t applied;
	struct audit_own_cursor own_after;
	uint64_t noted; /* the number of the node's newest own event */
};

/* Free *out also after an error.  Errors: E_INVAL for too many events; E_NOMEM.
 */
enum code audit_page_read(
    struct audit_page *out, const json_t *o, struct err *e) MUST_CHECK;
void audit_page_free(struct audit_page *page);

#endif
