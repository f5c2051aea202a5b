/* node_answer_1_2.c -- A node of release 1.2 reports flags and makes no
 * statement.  This infers one, as that release's command does. */
#include "cli/answers/node_answer.h"

bool node_answer_infer(struct issuer_answer *is, const struct node_answer *a,
    const json_t *row, struct answer_hints hints)
{
	const json_t *pending = json_object_get(row, "pending");
	const json_t *open = json_object_get(row, "open");
	const json_t *why = json_object_get(row, "why");

	is->listing = LISTING_COMPLETE;
	is->why = "";
	is->logged_number = is->number;
	if (!hints.has && (hints.index == 0 || a->applied < hints.index)) {
		is->listing = LISTING_UNAWARE;
	} else if (is->unlisted > 0) {
		is->listing = LISTING_UNLISTED;
		is->soon = json_is_true(pending);
		is->why = json_is_string(why) ? json_string_value(why)
					      : "a CRL omits it";
	} else if (is->node == a->id && a->merging) {
		is->listing = LISTING_PARTIAL;
		is->soon = true;
		is->why = "a node is still merging its journal, which may have "
			  "more";
	} else if (json_is_true(open)) {
		is->listing = LISTING_PARTIAL;
		is->why = "a node that is absent or removed may have issued "
			  "more offline";
	}
	return json_is_boolean(pending) && json_is_boolean(open);
}
