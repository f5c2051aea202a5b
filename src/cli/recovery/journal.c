/* quorate journal submit: log what a removed or dead node issued offline. */
#include <string.h>

#include "audit/acts.h"
#include "base/fs.h"
#include "cli/recovery/volume.h"
#include "cli/session/session.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "datadir/recovery/file_copy.h"
#include "datadir/recovery/journal_copy.h"
#include "json/json.h"

struct submission {
	struct session *s;
	uint64_t logged, revoked, repeated, refused;
	struct err why;      /* the first refusal */
	json_t *revocations; /* in words */
	bool damaged;
};

static enum code note_revocation(
    struct submission *w, const struct ca_envelope *env, struct err *e)
{
	struct buf text = {0};
	enum code rc;

	acts_text(&text, env);
	if ((rc = buf_check(&text, e)) == E_OK &&
	    json_array_append_new(w->revocations, json_span(buf_span(&text))) !=
		0)
		rc = err_nomem(e);
	buf_free(&text);
	return rc;
}

static enum code submit(
    void *arg, const struct ca_entry *entry, struct span raw, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/offline/certs",
	    .type = "application/octet-stream",
	    .body = raw};
	struct submission *w = arg;
	json_t *o;
	enum code rc;

	if (entry->kind == CA_ADMIN)
		return note_revocation(w, &entry->u.admin, e);
	terminal_waits("Submitting the journal");
	rc = client_json(w->s->client, CLIENT_ANY, &r, &o, e);
	/* A parent that is only delayed must not be passed over, or its
	 * renewals would be logged without it. */
	if (rc != E_OK && rc != E_CONFLICT)
		return err_wrap(e, rc,
		    "%llu certificates were logged, and it is safe to run the "
		    "command again",
		    (unsigned long long)w->logged);
	if (rc != E_OK) {
		if (w->refused++ == 0)
			w->why = *e;
		return E_OK;
	}
	if (strcmp(output_string(o, "outcome"), "repeated") == 0)
		w->repeated++;
	else
		w->logged++;
	w->revoked += json_is_true(json_object_get(o, "revoked"));
	json_decref(o);
	return E_OK;
}

static enum code print(
    const struct cli_args *a, const struct submission *w, struct err *e)
{
	const json_t *text;
	size_t i;

	if (a->form == FORM_JSON)
		return output_pack(a, e, "{s:I, s:I, s:I, s:I, s:O, s:b}",
		    "logged", (json_int_t)w->logged, "revoked",
		    (json_int_t)w->revoked, "logged_before",
		    (json_int_t)w->repeated, "refused", (json_int_t)w->refused,
		    "revocations", w->revocations, "damaged", w->damaged);
	fprintf(a->out,
	    "Certificates logged: %llu, of which a revocation covers %llu. "
	    "Already in the log: %llu.\n",
	    (unsigned long long)w->logged, (unsigned long long)w->revoked,
	    (unsigned long long)w->repeated);
	if (json_array_size(w->revocations) > 0)
		fputs("\nThe node also accepted these revocations, which are "
		      "NOT submitted. Run again each\none that quorate audit "
		      "does not show:\n",
		    a->out);
	json_array_foreach(w->revocations, i, text)
	{
		fputs("  ", a->out);
		output_text(a->out, json_string_value(text));
		fputc('\n', a->out);
	}
	fputs("\nOnly that node could put its certificates on a CRL. To make "
	      "proxies refuse them,\nrun quorate issuer revoke NAME.\n",
	    a->out);
	return E_OK;
}

static enum code verdict(const struct submission *w, struct err *e)
{
	if (w->refused > 0)
		return err_set(e, E_CONFLICT,
		    "the log refused %llu certificates; the first: %.200s",
		    (unsigned long long)w->refused, w->why.text);
	if (w->damaged)
		return err_set(e, E_CORRUPT,
		    "the journal is damaged, so the log lacks some of the "
		    "node's certificates: revoke its issuer");
	return E_OK;
}

static enum code submit_all(
    struct cli_args *a, struct session *s, const char *path, struct err *e)
{
	struct submission w = {.s = s, .revocations = json_array()};
	enum code rc;

	if (w.revocations == NULL)
		return err_nomem(e);
	rc = journal_copy_walk(path, submit, &w, &w.damaged, e);
	terminal_waited();
	if (rc == E_OK)
		rc = print(a, &w, e);
	json_decref(w.revocations);
	return rc == E_OK ? verdict(&w, e) : rc;
}

/* Into dir/node.  The node is as it was before anything is submitted. */
static enum code fetch(const struct cli_args *a, const struct session *s,
    const char *dir, struct err *e)
{
	struct disk_call c = {.operation = "copy-journal"};
	struct volume v;
	char folder[PATH_MAX];
	enum code rc = volume_find(&v, a, "--data", "--kube-context", e);

	if (rc == E_OK)
		rc = volume_check_domain(&v, buf_span(&s->trust_domain), e);
	if (rc == E_OK)
		rc = disk_scratch(&c.out, e);
	if (rc == E_OK)
		rc = volume_run(&v, &c, json_object(), e);
	json_decref(c.reply);
	rc = volume_close(&v, rc, e);
	if (rc == E_OK)
		rc = fs_join(folder, sizeof(folder), dir, DATADIR_NODE, e);
	if (rc == E_OK)
		rc = file_copy_read(c.out, folder, FILE_COPY_JOURNAL, e);
	if (c.out != NULL)
		(void)fclose(c.out);
	return rc;
}

static enum code run_submit(struct cli_args *a, struct err *e)
{
	char dir[PATH_MAX];
	struct session *s;
	enum code rc;

	if (kube_node_is_meant(a) == (a->operands_n > 0))
		return cli_usage(e, "give either PATH or --kube-context");
	if ((rc = session_open(&s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	if (a->operands_n > 0)
		return submit_all(a, s, a->operands[0], e);
	rc = disk_scratch_dir(dir, e);
	if (rc == E_OK)
		rc = fetch(a, s, dir, e);
	if (rc == E_OK)
		rc = submit_all(a, s, dir, e);
	datadir_remove(dir);
	return rc;
}

const struct cli_command cli_journal[] = {
    {"journal", "submit", "[PATH]", 0, 1,
	"log the certificates that a removed or dead node issued offline; PATH "
	"is its data directory or its journal.bin",
	run_submit, {KUBE_NODE_OPTIONS, {0}},
	.page = "docs/how-to/issue-offline.md",
	.examples = {{"Read the journal from the volume of a stopped node",
			 "--kube-context remote"},
	    {"Submit a copy of a node's journal", "./journal.bin"}},
	.exits = {[EXIT_FAILED] = "failed, the log refused a certificate, or "
				  "the journal is damaged"}},
    {0},
};
