/* deliver_report.c -- Says what a revocation did at each node, and what it did
 * not do. */
#include <string.h>

#include "base/clock.h"
#include "base/values.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/term/output.h"
#include "json/json.h"

#define EACH_ROW(s, row)                                                       \
	for (const struct delivery_row *row = (s)->change->reach.nodes;        \
	     row != NULL &&                                                    \
	     row < (s)->change->reach.nodes + (s)->change->reach.nodes_n;      \
	     row++)

static json_t *text_or_null(const char *text)
{
	return text != NULL ? json_string(text) : json_null();
}

static json_t *row_json(const struct delivery_row *row)
{
	static const char *const outcomes[] = {
	    "unreachable", "refused", "unknown", "journaled", "logged"};
	json_t *o = json_object();

	json_set(o, "id", json_u64(row->id));
	json_set(o, "cluster", json_string(row->cluster));
	json_set(o, "outcome", json_string(outcomes[row->outcome]));
	json_set(o, "in_force", json_boolean(row->in_force));
	if (row->counts)
		json_set(o, "revoked", json_u64(row->revoked));
	json_set(o, "may_issue_until", text_or_null(row->may_issue_until));
	json_set(o, "may_have_quorum", json_boolean(row->may_have_quorum));
	json_set(o, "why", text_or_null(row->why));
	return o;
}

json_t *deliver_json(const struct session *s)
{
	json_auto_t *rows = json_array();

	EACH_ROW(s, row)
		if (json_add_row(rows, row_json(row), NULL) != E_OK)
			return NULL;
	return json_incref(rows);
}

size_t deliver_count(const struct session *s, enum delivery_outcome outcome)
{
	size_t n = 0;

	EACH_ROW(s, row)
		n += row->outcome == outcome;
	return n;
}

bool deliver_outcome_is(
    const struct session *s, uint64_t node, enum delivery_outcome outcome)
{
	EACH_ROW(s, row)
		if (row->id == node)
			return row->outcome == outcome;
	return false;
}

/* A node of 1.1 gives no count, and stops only what is blocked. */
static void print_journaled(
    FILE *f, const struct delivery_row *row, bool blocks)
{
	uint64_t n = row->revoked;
	bool counts = row->counts;

	(void)fputs(
	    blocks   ? "journaled it, and has stopped issuing what it blocks"
	    : counts ? "journaled it, and has stopped renewing what it covers"
		     : "journaled it, but a serial or a selection stops no "
		       "issuance or renewal until it is logged",
	    f);
	if (counts)
		(void)fprintf(f, "; %llu certificate%s newly revoked there",
		    (unsigned long long)n, n == 1 ? " is" : "s are");
}

/* For a node at which the revocation is not in force. */
static void print_limit(FILE *f, const struct delivery_row *row)
{
	const char *until = row->may_issue_until;
	uint64_t until_ms;

	if (row->may_have_quorum) {
		fputs("    It may have a quorum with other nodes, and then it "
		      "issues until the revocation is logged.\n",
		    f);
	} else if (until == NULL) {
		fputs("    It cannot issue without a quorum.\n", f);
	} else {
		fputs(time_read(span_str(until), &until_ms) &&
			      until_ms < clock_unix_ms()
			  ? "    Its offline window closed at "
			  : "    It may issue until ",
		    f);
		(void)fputs(minute_text((char[MINUTE_SIZE]){0}, until), f);
		fputs(".\n", f);
	}
}

static void print_node(FILE *f, const struct delivery_row *row, bool suspended)
{
	bool in_force = row->in_force;

	fprintf(f, "  node %llu (", (unsigned long long)row->id);
	output_text(f, row->cluster);
	fputs("): ", f);
	if (suspended && in_force) {
		fputs(
		    "took it, but is suspended and may issue all the same", f);
	} else if (row->outcome == DELIVERY_LOGGED) {
		fputs("applied it from the log", f);
	} else if (row->outcome == DELIVERY_JOURNALED) {
		print_journaled(f, row, in_force);
	} else {
		fputs(row->outcome == DELIVERY_UNREACHABLE ? "was not reached: "
		      : row->outcome == DELIVERY_REFUSED
			  ? "did not accept it: "
			  : "did not confirm it: ",
		    f);
		output_text(f, row->why);
	}
	fputs(".\n", f);
	if (!in_force)
		print_limit(f, row);
}

void deliver_print(FILE *f, const struct session *s)
{
	if (cli_flag(s->args, "--verbose") ||
	    deliver_count(s, DELIVERY_LOGGED) < s->change->reach.nodes_n)
		EACH_ROW(s, row)
			print_node(f, row,
			    node_status_suspension(
				s->change->reach.asked, row->id) != NULL);
}

uint64_t deliver_revoked(const struct session *s)
{
	uint64_t most = 0;

	EACH_ROW(s, row)
		most = row->revoked > most ? row->revoked : most;
	return most;
}

bool deliver_was_declined(const struct session *s)
{
	return deliver_count(s, DELIVERY_REFUSED) +
		   deliver_count(s, DELIVERY_UNKNOWN) >
	       0;
}
