/* quorate recover: of two logs one goes on, and a node takes it over. */
#include <string.h>

#include "cli/answers/volume_facts.h"
#include "cli/keys/passphrase.h"
#include "cli/recovery/alone.h"
#include "cli/recovery/lost_issuers.h"
#include "cli/recovery/rejoin.h"
#include "cli/recovery/volume.h"
#include "cli/session/audit.h"

static void tell(FILE *f, const struct fork_facts *found)
{
	const json_t *commands = found->commands_lost;
	const char *name;
	json_t *count;

	fprintf(f,
	    "The logs of node %llu (this node) and node %llu fork at Raft "
	    "index %llu.\n",
	    (unsigned long long)found->node, (unsigned long long)found->from,
	    (unsigned long long)found->differ_at);
	for (size_t i = 0; i < found->signed_both_n; i++) {
		fprintf(f,
		    "Node %llu signed both logs: it is compromised, or its "
		    "disk was restored from a backup. Isolate it and remove "
		    "it.\n",
		    (unsigned long long)volume_node_at(found->signed_both, i));
	}
	fprintf(f,
	    "\nOnly this node's log has:\n"
	    "  certificates of its own issuer: %llu (it will log them again)\n",
	    (unsigned long long)found->certificates_again);
	json_object_foreach(found->certificates_lost, name, count)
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

static const char *why_not(const struct fork_facts *found)
{
	uint64_t own = found->applied;
	uint64_t other = found->other_applied;

	if (own < other)
		return "The logs have not forked; this node is only behind. "
		       "Start it, and it will catch up.";
	if (own > other)
		return "The logs have not forked; the other node is only "
		       "behind. Start it, and it will catch up.";
	return "Both nodes have the same log.";
}

static enum code report(
    struct cli_args *a, const struct volume *own, json_t *o, struct err *e)
{
	const struct fork_facts found = fork_facts_read(o);

	if (a->form == FORM_JSON) {
		json_object_del(o, "applied");
		json_object_del(o, "other_applied");
		return output_json(a->out, o, e);
	}
	if (found.differ_at == 0) {
		fprintf(a->out, "%s Nothing was changed.\n", why_not(&found));
		return E_OK;
	}
	fputc('\n', output_later(a->out));
	tell(output_later(a->out), &found);
	if (!cli_flag(a, "--yes")) {
		fprintf(a->out, "The logs have forked. Dry run. Add --yes to "
				"replace this node's "
				"log with the other node's.\n");
		return E_OK;
	}
	fprintf(a->out,
	    "This node now has the other node's log%s. Its previous data is "
	    "kept in ",
	    own->restarts ? "" : "; start it");
	output_text(a->out, found.kept);
	fputs(".\n", a->out);
	return E_OK;
}

/* ---- quorate recover ---- */

/* Only one of the two nodes is stopped at a time. */
static enum code copy_other(struct volume *other, FILE **copy, struct err *e)
{
	struct disk_call c = {.operation = "copy-log"};
	enum code rc = disk_scratch(copy, e);

	c.out = *copy;
	if (rc == E_OK)
		rc = volume_run(other, &c, json_object(), e);
	json_decref(c.reply);
	return volume_close(other, rc, e);
}

static enum code adopt(
    struct cli_args *a, struct volume *own, struct volume *other, struct err *e)
{
	bool copies = own->in_cluster || other->in_cluster;
	struct disk_call c = {.operation = copies ? "adopt-copy" : "adopt"};
	enum code rc = copies ? copy_other(other, &c.in, e) : E_OK;

	if (rc == E_OK)
		rc = volume_run(own, &c,
		    json_pack("{s:s*, s:b}", "from", copies ? NULL : other->dir,
			"yes", cli_flag(a, "--yes")),
		    e);
	if (rc == E_OK)
		rc = report(a, own, c.reply, e);
	json_decref(c.reply);
	if (c.in != NULL)
		fclose(c.in);
	return rc;
}

static enum code check_usage(const struct cli_args *a, struct err *e)
{
	const char *own = cli_value(a, "--kube-context");
	const char *other = cli_value(a, "--from-kube-context");
	bool alone = cli_flag(a, "--alone"), rejoins = cli_flag(a, "--rejoin");

	if (rejoins &&
	    (alone || other != NULL || cli_value(a, "--from") != NULL))
		return cli_usage(
		    e, "give only one of --rejoin, --alone and --from");
	if (!alone && cli_flag(a, REVOKE_ISSUERS))
		return cli_usage(e, REVOKE_ISSUERS " is only for --alone");
	if (!alone && !rejoins && cli_flag(a, "--force"))
		return cli_usage(e, "--force is only for --alone and --rejoin");
	if (alone && other != NULL)
		return cli_usage(
		    e, "give --alone or --from-kube-context, not both");
	if (!alone && cli_value(a, "--approval") != NULL)
		return cli_usage(e, "--approval is only for --alone");
	if (own != NULL && other != NULL && strcmp(own, other) == 0)
		return cli_usage(e,
		    "--from-kube-context must name another cluster than "
		    "--kube-context");
	return E_OK;
}

static enum code run(struct cli_args *a, struct err *e)
{
	struct volume own = {0}, other = {0};
	enum code rc = check_usage(a, e);

	if (rc == E_OK && cli_flag(a, "--alone"))
		return alone_run(a, e);
	if (rc == E_OK && cli_flag(a, "--rejoin"))
		return rejoin_run(a, e);
	if (rc == E_OK)
		rc = volume_find(&own, a, "--data", "--kube-context", e);
	if (rc == E_OK)
		rc = volume_find(&other, a, "--from", "--from-kube-context", e);
	if (rc == E_OK)
		rc = cli_form(a, false, e);
	if (rc == E_OK)
		rc = adopt(a, &own, &other, e);
	return volume_close(&own, volume_close(&other, rc, e), e);
}

const struct cli_command cli_recover[] = {
    {"recover", NULL, NULL, 0, 0,
	"recover a stopped node: after a split brain, adopt another node's "
	"log; after a permanent loss of quorum, continue as the only voter; "
	"after its removal, rejoin",
	run,
	{{"--data", "DIR", "data directory of the node to recover", CLI_PLAIN},
	    {"--from", "DIR",
		"data directory of a stopped node that has the log to keep, or "
		"a copy of raft, state and head.json from its node "
		"subdirectory",
		CLI_PLAIN},
	    KUBE_NODE_OPTIONS,
	    {"--from-kube-context", "CONTEXT",
		"instead of --from: kubectl context of the node that has the "
		"log to keep",
		CLI_PLAIN},
	    {"--alone", NULL,
		"instead of --from: continue as the only voter, because no "
		"other voter will return",
		CLI_PLAIN},
	    {REVOKE_ISSUERS, NULL,
		"with --alone: also revoke the removed nodes' issuers",
		CLI_PLAIN},
	    APPROVAL_OPTION,
	    {"--rejoin", NULL,
		"instead of --from: submit a removed node's journal, and admit "
		"a new node in its place",
		CLI_PLAIN},
	    ROOT_KEY_OPTIONS,
	    {"--force", NULL,
		"recover alone outside the policy's --recovery-cluster, on a "
		"suspended node or with an issuer that was revoked since, or "
		"rejoin although records are lost or the node is suspended",
		CLI_PLAIN},
	    {"--yes", NULL, "make the change (default: dry run)", CLI_PLAIN},
	    {0}},
	.page = "docs/runbooks/disaster-recovery.md",
	.examples = {{"Preview continuing with the stopped node of primary as "
		      "the only voter",
			 "--alone --kube-context primary"},
	    {"Do it, with the request that an earlier run with --yes wrote and "
	     "both administrators signed",
		"--alone --kube-context primary --yes --approval "
		"order-1a2b3c4d.pem"}}},
    {0},
};
