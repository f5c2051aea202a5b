/* quorate snapshot: the whole log in a file, and a trust domain from it. */
#include <stdio.h>

#include "base/clock.h"
#include "cli/recovery/restore.h"
#include "cli/recovery/backup_dir.h"
#include "cli/recovery/snapshot_save.h"
#include "cli/term/output.h"
#include "json/json.h"

#define KEEP_MAX 100000

/* The nodes cannot tell that a download has reached the disk.  The backup is
 * good even if they do not hear of it. */
static bool record(struct cli_args *a, struct session *s, uint64_t index)
{
	struct client_request r = {
	    .method = "POST", .path = "/v1/backup", .type = "application/json"};
	struct err why = {0};
	json_auto_t *answer = NULL;
	char body[40];
	enum code rc;

	snprintf(
	    body, sizeof(body), "{\"index\":%llu}", (unsigned long long)index);
	r.body = span_str(body);
	rc = client_json(s->client, CLIENT_ANY, &r, &answer, &why);
	if (rc == E_OK)
		return true;
	fputs("warning: the backup is saved, but no node recorded its time, so "
	      "alerts on the age of backups do not count it: ",
	    a->err);
	output_text(a->err, rc == E_NOTFOUND
				? "the node that answered runs quorate 1.0"
				: why.text);
	fputc('\n', a->err);
	return false;
}

static enum code tell(struct cli_args *a, const char *path,
    const struct ca_head *h, bool recorded, size_t deleted, struct err *e)
{
	char time[32];

	time_text_s(time, h->time_ms / 1000);
	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:s, s:I, s:I, s:s, s:b, s:I}",
		    "file", path, "entries", (json_int_t)h->tree_size, "index",
		    (json_int_t)h->index, "time", time, "recorded", recorded,
		    "deleted", (json_int_t)deleted);
	fprintf(a->out, "Saved %s: the log up to %s, verified%s.\n", path,
	    time_said(time, h->time_ms / 1000), LOGGED_AT(a, h->index));
	if (deleted > 0)
		fprintf(a->out, "Deleted %zu older backup%s.\n", deleted,
		    deleted == 1 ? "" : "s");
	return E_OK;
}

static enum code save_in_dir(
    struct cli_args *a, struct session *s, size_t keep, struct err *e)
{
	struct backup_dir dir;
	struct ca_head head = {0};
	size_t deleted = 0;
	bool recorded = false;
	enum code rc = backup_dir_open(&dir, a->operands[0],
	    buf_span(&s->trust_domain), clock_unix_ms() / 1000, e);

	if (rc == E_OK)
		rc = snapshot_save(a, s, dir.file, &head, e);
	if (rc == E_OK) {
		recorded = record(a, s, head.index);
		rc = backup_dir_keep(&dir, keep, &deleted, e);
		if (rc != E_OK)
			err_wrap(e, rc, "%s is saved, but older backups remain",
			    dir.file);
	}
	backup_dir_close(&dir);
	return rc == E_OK ? tell(a, dir.file, &head, recorded, deleted, e) : rc;
}

static enum code run_save(struct cli_args *a, struct err *e)
{
	const char *count = cli_value(a, "--keep");
	struct ca_head head;
	struct session *s;
	uint64_t keep = 0;
	enum code rc;

	if (count != NULL && (cli_number(count, &keep, e) != E_OK || keep < 1 ||
				 keep > KEEP_MAX))
		return cli_usage(e,
		    "--keep needs a number of backups from 1 to %d, not \"%s\"",
		    KEEP_MAX, count);
	if ((rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	if (count != NULL)
		return save_in_dir(a, s, (size_t)keep, e);
	if ((rc = snapshot_save(a, s, a->operands[0], &head, e)) != E_OK)
		return rc;
	return tell(a, a->operands[0], &head, record(a, s, head.index), 0, e);
}

const struct cli_command cli_snapshot[] = {
    {"snapshot", "save", "FILE", 1, 1,
	"back up the whole log to a file, verified against a tree head that a "
	"majority signed",
	run_save,
	{{"--keep", "N",
	     "FILE is a directory: save a file named by the time in it, then "
	     "delete all but the newest N",
	     CLI_PLAIN},
	    {"--read-only-identity", NULL,
		"write nothing to the operator directory, and accept a key "
		"that its group can read, as in a mounted Secret",
		CLI_PLAIN},
	    {0}},
	.page = "docs/how-to/back-up-and-restore.md",
	.examples = {{"Back up the log to a file", "log.snapshot"},
	    {"Add a backup to an existing directory, and keep the newest seven",
		"backups --keep 7"}}},
    {"snapshot", "restore", "FILE", 1, 1,
	"restore a backup after the loss of all nodes: create a new node as "
	"the only member",
	restore_run, {RESTORE_OPTIONS, {0}},
	.page = "docs/runbooks/disaster-recovery.md",
	.examples = {{"Preview a restore into the volume of the Helm release",
			 "log.snapshot --kube-context primary"},
	    {"Do it, with the request that an earlier run with --yes wrote and "
	     "both administrators signed",
		"log.snapshot --kube-context primary --yes --approval "
		"order-1a2b3c4d.pem"}}},
    {0},
};
