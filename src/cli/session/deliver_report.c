/* deliver_report.c -- Says what a revocation did at each node, and what it did
 * not do. */
#include <string.h>

#include "base/clock.h"
#include "base/values.h"
#include "cli/session/deliver.h"
#include "cli/term/output.h"

static bool has_outcome(const json_t *row, const char *outcome)
{
	return strcmp(output_string(row, "outcome"), outcome) == 0;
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
		output_text(f, until);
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
		fputs(in_force
			  ? "journaled it, and has stopped issuing what it "
			    "blocks"
			  : "journaled it, but a serial or a selection "
			    "stops no issuance or renewal until it is "
			    "logged",
		    f);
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
	size_t i, logged = 0;
	const json_t *row;

	json_array_foreach(s->delivery, i, row)
	{
		print_node(f, row);
		logged += has_outcome(row, "logged");
	}
	if (logged > 0 && logged < json_array_size(s->delivery))
		fputs("A node without a quorum receives no new CRLs, and its "
		      "own CRL does not change: the\ncertificates that it "
		      "issued stay valid in every cluster until it is back.\n",
		    f);
}

enum code deliver_print_unlogged(
    struct cli_args *a, const struct session *s, struct err *e)
{
	if (a->form == FORM_JSON)
		return output_pack(a, e,
		    "{s:n, s:b, s:b, s:i, s:i, s:b, s:b, s:i, s:b, s:O}",
		    "index", "lifted", false, "blocked", false, "revoked", 0,
		    "revoked_before", 0, "revoking", false,
		    "published_everywhere", false, "issuers", 0, "logged",
		    false, "nodes", s->delivery);
	fputs("No certificate is revoked yet: the revocation is journaled, but "
	      "not logged.\n",
	    a->out);
	deliver_print(a->out, s);
	fputs("No CRL changes, and existing certificates stay valid, until a "
	      "node that journaled it\nhas a quorum again. That node then logs "
	      "it with no further command.\n",
	    a->out);
	return E_OK;
}
