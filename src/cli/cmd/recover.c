/* quorate recover: of two logs one goes on, and a node takes it over. */
#include <limits.h>
#include <stdlib.h>

#include "cli/cmd/alone.h"
#include "cli/session/audit.h"
#include "datadir/recovery/recover.h"
#include "json/json.h"

/* ---- What would be lost ---- */

struct losing {
	struct recover *r;
	const struct recover_found *found;
	uint64_t again; /* certificates of this node's own issuer */
	json_t *others; /* issuer -> how many */
	json_t *commands;
};

static enum code lose(void *arg, const struct ca_trust_entry *t,
    const struct ca_entry *entry, struct err *e)
{
	struct losing *l = arg;
	const struct ca_view *v = recover_view(l->r);
	const struct ca_issuer *is;
	char name[CA_NAME_MAX + 1];

	if (entry->kind != CA_ISSUE)
		return acts_add(l->commands, v, t, ACTS_UNCOUNTED, e);
	is = ca_view_issuer(v, entry->u.issue.issuer);
	if (is == NULL)
		return E_OK;
	if ((ca_is_shared(is) ? entry->proposer : is->node) == l->found->node) {
		l->again++;
		return E_OK;
	}
	snprintf(name, sizeof(name), "%.*s", (int)is->name.len,
	    (const char *)is->name.p);
	json_object_set_new(
	    l->others, name, json_u64(output_number(l->others, name) + 1));
	return E_OK;
}

static json_t *numbers(const uint64_t *v, size_t n)
{
	json_t *list = json_array();

	for (size_t i = 0; i < n; i++)
		json_array_append_new(list, json_u64(v[i]));
	return list;
}

static enum code look(struct recover *r, const struct recover_found *found,
    json_t **out, struct err *e)
{
	struct losing l = {.r = r,
	    .found = found,
	    .others = json_object(),
	    .commands = json_array()};
	enum code rc = recover_lost(r, lose, &l, e);

	*out = json_object();
	json_set(*out, "node", json_u64(found->node));
	json_set(*out, "from", json_u64(found->other));
	json_set(*out, "differ_at", json_u64(found->differ));
	json_set(*out, "signed_both",
	    numbers(found->signed_both, found->signed_both_n));
	json_set(*out, "certificates_again", json_u64(l.again));
	json_set(*out, "certificates_lost", l.others);
	json_set(*out, "commands_lost", l.commands);
	json_set(*out, "done", json_false());
	return rc;
}

/* ---- Output ---- */

static void tell(FILE *f, const json_t *o)
{
	const json_t *commands = json_object_get(o, "commands_lost");
	const json_t *both = json_object_get(o, "signed_both"), *row;
	json_t *lost = json_object_get(o, "certificates_lost"), *count;
	const char *name;
	size_t i;

	fprintf(f,
	    "The logs of node %llu (this node) and node %llu fork at Raft "
	    "index %llu.\n",
	    (unsigned long long)output_number(o, "node"),
	    (unsigned long long)output_number(o, "from"),
	    (unsigned long long)output_number(o, "differ_at"));
	json_array_foreach(both, i, row)
	{
		fprintf(f,
		    "Node %lld signed both logs: it is compromised, or its "
		    "disk was restored from a backup. Shun it and remove it.\n",
		    (long long)json_integer_value(row));
	}
	fprintf(f,
	    "\nOnly this node's log has:\n"
	    "  certificates of its own issuer: %llu (it will log them again)\n",
	    (unsigned long long)output_number(o, "certificates_again"));
	json_object_foreach(lost, name, count)
	{
		fprintf(f, "  certificates of issuer ");
		output_text(f, name);
		fprintf(f,
		    ": %lld (this node cannot log them again: revoke that "
		    "issuer, or wait until they expire)\n",
		    (long long)json_integer_value(count));
	}
	fprintf(f, "  operator commands: %zu\n", json_array_size(commands));
	if (json_array_size(commands) == 0)
		return;
	output_table(f, commands, audit_columns);
	fprintf(f, "Run these commands again once the nodes are up. If quorate "
		   "then reports a trust change that another node does not "
		   "have, delete trust.json in your operator directory.\n");
}

/* ---- quorate recover ---- */

static const char *why_not(const struct recover_found *found)
{
	if (found->applied < found->other_applied)
		return "The logs have not forked; this node is only behind. "
		       "Start it, and it will catch up.";
	if (found->applied > found->other_applied)
		return "The logs have not forked; the other node is only "
		       "behind. Start it, and it will catch up.";
	return "Both nodes have the same log.";
}

static enum code take(
    struct cli_args *a, struct recover *r, json_t *o, struct err *e)
{
	char kept[PATH_MAX];
	enum code rc;

	if (!cli_flag(a, "--yes")) {
		if (a->form != FORM_JSON)
			fprintf(a->out, "\nDry run. Add --yes to replace this "
					"node's log with the other node's.\n");
		return E_OK;
	}
	if ((rc = recover_take(r, kept, e)) != E_OK)
		return rc;
	json_set(o, "done", json_true());
	json_set(o, "kept", json_string(kept));
	if (a->form != FORM_JSON)
		fprintf(a->out,
		    "\nThis node now has the other node's log; start it. Its "
		    "previous data is kept in %s.\n",
		    kept);
	return E_OK;
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct recover_found found;
	struct recover *r = NULL;
	const char *dir, *from;
	json_t *o = NULL;
	enum code rc = cli_need(a, "--data", &dir, e);

	if (rc == E_OK && cli_flag(a, "--alone"))
		return alone_run(a, dir, e);
	if (rc != E_OK || (rc = cli_need(a, "--from", &from, e)) != E_OK ||
	    (rc = cli_form(a, false, e)) != E_OK ||
	    (rc = recover_open(&r, dir, from, &found, e)) != E_OK)
		return rc;
	rc = look(r, &found, &o, e);
	if (rc == E_OK && a->form != FORM_JSON && found.differ == 0)
		fprintf(a->out, "%s Nothing was changed.\n", why_not(&found));
	else if (rc == E_OK && a->form != FORM_JSON)
		tell(a->out, o);
	if (rc == E_OK && found.differ != 0)
		rc = take(a, r, o, e);
	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_json(a->out, o, e);
	json_decref(o);
	recover_close(r);
	return rc;
}

const struct cli_command cli_recover[] = {
    {"recover", NULL, NULL, 0, 0,
	"recover a stopped node: after a split brain, adopt another node's "
	"log; after a permanent loss of quorum, continue as the only voter",
	run,
	{{"--data", "DIR", "data directory of the node to recover"},
	    {"--from", "DIR",
		"data directory of a stopped node that has the log to keep, or "
		"a copy of raft, state and head.json from its node "
		"subdirectory"},
	    {"--alone", NULL,
		"instead of --from: continue as the only voter, because no "
		"other voter will return"},
	    {"--yes", NULL, "make the change (default: dry run)"},
	    {NULL, NULL, NULL}}},
    {0},
};
