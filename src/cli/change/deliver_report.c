/* deliver_report.c -- Says what a revocation did at each node, and what it did
 * not do. */
#include <string.h>

#include "base/clock.h"
#include "base/values.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/term/output.h"
#include "json/json.h"

static bool has_outcome(const json_t *row, const char *outcome)
{
	return strcmp(output_string(row, "outcome"), outcome) == 0;
}

bool deliver_outcome_is(
    const struct session *s, uint64_t node, const char *outcome)
{
	for (size_t i = 0; i < json_array_size(s->change->reach.delivery); i++)
		if (output_number(json_array_get(s->change->reach.delivery, i),
			"id") == node)
			return has_outcome(
			    json_array_get(s->change->reach.delivery, i),
			    outcome);
	return false;
}

/* A node of 1.1 gives no count, and stops only what is blocked. */
static void print_journaled(FILE *f, const json_t *row, bool blocks)
{
	uint64_t n = output_number(row, "revoked");
	bool counts = json_is_integer(json_object_get(row, "revoked"));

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
static void print_limit(FILE *f, const json_t *row)
{
	const char *until = output_string(row, "may_issue_until");
	uint64_t until_ms;

	if (json_is_true(json_object_get(row, "may_have_quorum"))) {
		fputs("    It may have a quorum with other nodes, and then it "
		      "issues until the revocation is logged.\n",
		    f);
	} else if (until[0] == '\0') {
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

static void print_node(FILE *f, const json_t *row)
{
	bool in_force = json_is_true(json_object_get(row, "in_force"));

	fprintf(
	    f, "  node %llu (", (unsigned long long)output_number(row, "id"));
	output_text(f, output_string(row, "cluster"));
	fputs("): ", f);
	if (has_outcome(row, "logged")) {
		fputs("applied it from the log", f);
	} else if (has_outcome(row, "journaled")) {
		print_journaled(f, row, in_force);
	} else {
		fputs(has_outcome(row, "unreachable") ? "was not reached: "
		      : has_outcome(row, "refused")   ? "did not accept it: "
						      : "did not confirm it: ",
		    f);
		output_text(f, output_string(row, "why"));
	}
	fputs(".\n", f);
	if (!in_force)
		print_limit(f, row);
}

void deliver_print(FILE *f, const struct session *s)
{
	bool news = cli_flag(s->args, "--verbose");

	for (size_t i = 0; i < json_array_size(s->change->reach.delivery); i++)
		news |= !has_outcome(
		    json_array_get(s->change->reach.delivery, i), "logged");
	for (size_t i = 0;
	     news && i < json_array_size(s->change->reach.delivery); i++)
		print_node(f, json_array_get(s->change->reach.delivery, i));
}

uint64_t deliver_revoked(const struct session *s)
{
	uint64_t most = 0;

	for (size_t i = 0; i < json_array_size(s->change->reach.delivery);
	     i++) {
		uint64_t n = output_number(
		    json_array_get(s->change->reach.delivery, i), "revoked");

		most = n > most ? n : most;
	}
	return most;
}

bool deliver_was_declined(const struct session *s)
{
	const json_t *row;
	size_t i;

	json_array_foreach(s->change->reach.delivery, i, row)
	{
		if (!has_outcome(row, "logged") &&
		    !has_outcome(row, "journaled") &&
		    !has_outcome(row, "unreachable"))
			return true;
	}
	return false;
}
