/* blocked.c -- quorate blocked: who gets no new certificates. */
#include "cli/session/local.h"
#include "cli/session/unlogged.h"
#include "cli/term/output.h"

static const struct column rows[] = {
    {"KIND", "kind", AS_IS},
    {"WHO", "what", AS_NAME},
    {"SINCE (UTC)", "since", AS_TIME},
    {"REASON", "reason", AS_IS},
    {NULL, NULL, 0},
};

static const struct column journal_rows[] = {
    {"KIND", "kind", AS_IS},
    {"WHO", "what", AS_NAME},
    {"SINCE (UTC)", "since", AS_TIME},
    {"REASON", "reason", AS_IS},
    {"STATE", "state", AS_IS},
    {NULL, NULL, 0},
};

/* The journal's blocks follow the log's, unless the log has them already. */
static enum code print_blocks(
    struct cli_args *a, json_t *blocks, const json_t *journaled, struct err *e)
{
	size_t logged = json_array_size(blocks), i;
	json_t *row;

	json_array_foreach(journaled, i, row)
	{
		if (output_find(blocks, "what", output_string(row, "what")) !=
		    NULL)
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
	return print_blocks(a, json_object_get(o, "blocks"),
	    json_object_get(journal, "blocks"), e);
}

const struct cli_command cli_blocked[] = {
    {"blocked", NULL, NULL, 0, 0,
	"list the revoked workloads, pods and machines, which are blocked "
	"from new certificates",
	run_list, {LOCAL_OPTION, {NULL, NULL, NULL}}},
    {0},
};
