/* blocked.c -- quorate blocked: who gets no new certificates. */
#include <string.h>

#include "cli/session/local.h"
#include "cli/session/others.h"
#include "cli/session/unlogged.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "cli/answers/block_row.h"

static const struct column rows[] = {
    {"KIND", "kind", AS_IS},
    {"WHO", "what", AS_NAME},
    {"SINCE (UTC)", "since", AS_TIME},
    {"REASON", "reason", AS_IS},
    {"COMMENT", "comment", AS_IS},
    {NULL, NULL, 0},
};

static const struct column journal_rows[] = {
    {"KIND", "kind", AS_IS},
    {"WHO", "what", AS_NAME},
    {"SINCE (UTC)", "since", AS_TIME},
    {"REASON", "reason", AS_IS},
    {"STATE", "state", AS_IS},
    {"COMMENT", "comment", AS_IS},
    {NULL, NULL, 0},
};

/* A namespace and a cluster can have the same name. */
static bool has_block(const json_t *blocks, struct block_row block)
{
	for (size_t i = 0; i < json_array_size(blocks); i++) {
		struct block_row row = block_row_at(blocks, i);

		if (strcmp(row.kind, block.kind) == 0 &&
		    strcmp(row.what, block.what) == 0)
			return true;
	}
	return false;
}

/* The journal's blocks follow the log's, unless the log has them already. */
static enum code print_blocks(
    struct cli_args *a, json_t *blocks, const json_t *journaled, struct err *e)
{
	size_t logged = json_array_size(blocks), i;
	json_t *row;

	json_array_foreach(journaled, i, row)
	{
		if (has_block(blocks, block_row_at(journaled, i)))
			continue;
		if (json_object_set_new(row, "logged", json_false()) != 0 ||
		    json_array_append(blocks, row) != 0)
			return err_nomem(e);
	}
	json_array_foreach(blocks, i, row)
	{
		if (a->form == FORM_TABLE)
			json_object_set_new(row, "state",
			    json_string(
				i < logged ? "logged" : "not yet logged"));
	}
	return output_list(a, blocks,
	    json_array_size(blocks) > logged ? journal_rows : rows,
	    "No workload or pod is blocked.", e);
}

/* Such a workload is not blocked, and still refused.  A script that reads the
 * table gets this on standard error. */
static void print_held(const struct cli_args *a, struct session *s)
{
	struct err why = {0};
	json_t *held;

	if (a->form != FORM_TABLE)
		return;
	if (others_held_rules(s, NULL, &held, &why) == E_OK)
		others_print_held(terminal_is(a->out) ? a->out : a->err, held);
	else
		others_tell_unknown(a->err, &why);
}

static enum code run_list(struct cli_args *a, struct err *e)
{
	struct session *s;
	char path[60];
	json_t *o, *journal;
	enum code rc = local_open(&s, a, e);

	if (rc != E_OK)
		return rc;
	snprintf(path, sizeof(path), "/v1/blocks?consistency=%s",
	    session_consistency(s));
	if ((rc = unlogged_revocations(s, &journal, e)) != E_OK ||
	    (rc = session_get(s, path, &o, e)) != E_OK)
		return rc;
	print_held(a, s);
	return print_blocks(a, blocks_of(o), blocks_of(journal), e);
}

const struct cli_command cli_blocked[] = {
    {"blocked", NULL, NULL, 0, 0,
	"list the workloads, pods, machines, namespaces and clusters that are "
	"blocked from new certificates",
	run_list, {LOCAL_OPTION, {0}}, .page = "docs/how-to/revoke.md",
	.examples = {{"List the blocks, which quorate revoke --lift removes",
	    ""}}},
    {0},
};
