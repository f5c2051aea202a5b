/* quorate journal submit: log what a removed or dead node issued offline. */
#include "cli/recovery/journal.h"

#include <string.h>

#include "audit/acts.h"
#include "base/clock.h"
#include "base/fs.h"
#include "ca/model/heirs.h"
#include "cli/answers/log_answers.h"
#include "cli/certs/target.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
#include "datadir/recovery/file_copy.h"
#include "datadir/recovery/journal_copy.h"
#include "json/json.h"
#include "pki/certfile.h"

#define CRL_BYTES_MAX ((size_t)CA_LIST_MAX * (size_t)CA_OFFLINE_CRL_MAX)

/* ---- The journal ---- */

/* NULL: out of memory. */
static json_t *commands_of(const struct ca_envelope *env)
{
	CLEANUP(buf_free) struct buf text = {0};

	for (size_t i = 0; i < env->commands_n; i++) {
		const struct ca_admin *c = &env->commands[i];

		for (size_t k = 0;
		     c->kind == CA_ADMIN_SUSPEND && k < c->u.suspend.n; k++)
			buf_printf(&text,
			    "%squorate issuer suspend CLUSTER --node %llu "
			    "--yes",
			    text.len > 0 ? "; " : "",
			    (unsigned long long)c->u.suspend.nodes[k]);
		if (c->kind != CA_ADMIN_REVOKE &&
		    c->kind != CA_ADMIN_LIFT_BLOCK)
			continue;
		buf_add_str(&text, text.len > 0 ? "; " : "");
		target_command(&text, c);
	}
	return text.failed ? NULL : json_span(buf_span(&text));
}

static enum code note_revocation(
    struct submission *w, const struct ca_envelope *env, struct err *e)
{
	CLEANUP(buf_free) struct buf text = {0};
	enum code rc;

	acts_text(&text, env);
	if ((rc = buf_check(&text, e)) == E_OK &&
	    (json_array_append_new(
		 w->revocations, json_span(buf_span(&text))) != 0 ||
		json_array_append_new(w->commands, commands_of(env)) != 0))
		rc = err_nomem(e);
	return rc;
}

static bool was_restored(struct session *s, uint64_t node)
{
	const struct ca_view *v;

	return session_seen(s, &v, NULL) == E_OK &&
	       ca_last_heir(v, node) != node;
}

static enum code submit(
    void *arg, const struct ca_entry *entry, struct span raw, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/offline/certs",
	    .type = "application/octet-stream",
	    .body = raw};
	struct submission *w = arg;
	struct merge_answer merged;
	json_t *o;
	enum code rc;

	if (w->records++ == 0)
		w->restored = was_restored(w->s, entry->proposer);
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
	merged = merge_answer_read(o);
	if (merged.repeated)
		w->repeated++;
	else
		w->logged++;
	w->revoked += merged.revoked.yes;
	json_decref(o);
	return E_OK;
}

/* ---- Offline CRLs ---- */

/* Has it expired, or its issuer ended?  Then nothing that it lists is valid.
 * A shared issuer's is not needed either: other nodes sign for it. */
static bool is_obsolete(const struct ca_view *v, struct span der)
{
	uint64_t now_s = clock_unix_ms() / 1000;
	struct err why = {0};
	struct ca_crl facts;
	struct span tbs;

	for (size_t i = 0; i < v->issuers_n; i++)
		if (pki_ca_crypto().issuer_crl(
			der, v->issuers[i].cert, &facts, &tbs, &why))
			return facts.next_s < now_s ||
			       ca_is_shared(&v->issuers[i]) ||
			       !ca_crl_goes_on(&v->issuers[i], now_s);
	return false;
}

/* Only a fault of the CRL itself counts as a refusal. */
static enum code note_crl_fault(
    struct submission *w, enum code rc, struct err *e)
{
	if (rc != E_CONFLICT && rc != E_INVAL)
		return err_wrap(e, rc,
		    "an offline CRL was not submitted, and it is safe to run "
		    "the command again");
	if (w->crls_refused++ == 0)
		w->crl_why = *e;
	return E_OK;
}

static enum code submit_crl(
    struct submission *w, struct span der, struct err *e)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/crl",
	    .type = "application/pkix-crl",
	    .body = der};
	const struct ca_view *v;
	json_auto_t *o = NULL;
	enum code rc = session_seen(w->s, &v, e);

	if (rc != E_OK || is_obsolete(v, der))
		return rc;
	if ((rc = client_json(w->s->client, CLIENT_ANY, &r, &o, e)) != E_OK)
		return note_crl_fault(w, rc, e);
	w->crls++;
	return E_OK;
}

static enum code submit_crls(
    struct submission *w, const char *dir, struct err *e)
{
	char path[PATH_MAX];
	CLEANUP(certfile_free) struct certfile file = {0};
	enum code rc =
	    fs_join(path, sizeof(path), dir, DATADIR_OFFLINE_CRLS, e);

	if (rc == E_OK &&
	    (rc = certfile_read(&file, path, CRL_BYTES_MAX, e)) != E_OK)
		rc = note_crl_fault(w, rc, e);
	for (size_t i = 0; rc == E_OK && i < file.n; i++)
		rc = submit_crl(w, file.items[i].der, e);
	return rc;
}

/* ---- The result ---- */

json_t *submission_json(const struct submission *w)
{
	return json_pack("{s:I, s:I, s:I, s:I, s:O, s:b, s:I, s:I}", "logged",
	    (json_int_t)w->logged, "revoked", (json_int_t)w->revoked,
	    "logged_before", (json_int_t)w->repeated, "refused",
	    (json_int_t)w->refused, "revocations", w->revocations, "damaged",
	    w->damaged, "crls", (json_int_t)w->crls, "crls_refused",
	    (json_int_t)w->crls_refused);
}

void submission_print(FILE *f, const struct submission *w)
{
	const json_t *text;
	size_t i;

	if (json_array_size(w->revocations) > 0)
		fputs("The node accepted these revocations and lifts, which "
		      "are NOT "
		      "submitted. Run again each one that quorate audit does "
		      "not show:\n",
		    f);
	json_array_foreach(w->revocations, i, text)
	{
		fputs("  ", f);
		output_text(f, json_string_value(text));
		fputc('\n', f);
		fputs("    ", f);
		output_text(
		    f, json_string_value(json_array_get(w->commands, i)));
		fputc('\n', f);
	}
	fprintf(f,
	    "Certificates logged: %llu, of which a revocation covers %llu. "
	    "Already in the log: %llu.\n",
	    (unsigned long long)w->logged, (unsigned long long)w->revoked,
	    (unsigned long long)w->repeated);
	if (w->crls > 0)
		fprintf(f, "Offline CRLs submitted: %llu.\n",
		    (unsigned long long)w->crls);
	if (w->revoked > 0 && !w->restored)
		fputs("Only that node could put the revoked ones on a CRL. "
		      "Revoking "
		      "its issuer makes proxies refuse all its certificates. "
		      "To see whom that "
		      "cuts off: quorate issuer revoke NAME --dry-run\n",
		    f);
}

enum code submission_verdict(const struct submission *w, struct err *e)
{
	if (w->refused > 0)
		return err_set(e, E_CONFLICT,
		    "the log refused %llu certificates; the first: %s",
		    (unsigned long long)w->refused, w->why.text);
	if (w->damaged)
		return err_set(e, E_CORRUPT,
		    "the journal is damaged, so the log lacks some of the "
		    "node's certificates: revoke its issuer");
	if (w->crls_refused > 0)
		return err_set(e, E_CONFLICT,
		    "an offline CRL was refused, so revoke its issuer: %s",
		    w->crl_why.text);
	return E_OK;
}

/* ---- From a path or a volume ---- */

/* needed: it is an error if there is nothing to submit. */
static enum code submit_path(
    struct submission *w, const char *path, bool needed, struct err *e)
{
	bool has_crls = datadir_has(path, DATADIR_OFFLINE_CRLS);
	enum code rc = session_keep(w->s, w->revocations = json_array(), e);

	if (rc != E_OK ||
	    (rc = session_keep(w->s, w->commands = json_array(), e)) != E_OK)
		return rc;
	rc = journal_copy_walk(path, submit, w, &w->damaged, e);
	terminal_waited();
	if (w->records == 0 && rc == E_NOTFOUND && (has_crls || !needed))
		rc = E_OK;
	return rc == E_OK && has_crls ? submit_crls(w, path, e) : rc;
}

/* Into dir/node.  E_NOTFOUND: there is nothing to submit. */
static enum code copy_out(struct volume *v, const char *dir, struct err *e)
{
	struct disk_call c = {.operation = "copy-journal"};
	char folder[PATH_MAX];
	enum code rc = disk_scratch(&c.out, e);

	if (rc != E_OK)
		return rc;
	rc = volume_run(v, &c, json_pack("{s:b}", "crls", true), e);
	json_decref(c.reply);
	if (rc == E_OK)
		rc = fs_join(folder, sizeof(folder), dir, DATADIR_NODE, e);
	if (rc == E_OK)
		rc = file_copy_read(c.out, folder, FILE_COPY_OFFLINE, e);
	(void)fclose(c.out);
	return rc;
}

enum code submission_from(struct submission *w, struct volume *v, struct err *e)
{
	char dir[PATH_MAX];
	enum code rc = disk_scratch_dir(dir, e);

	if (rc == E_OK)
		rc = copy_out(v, dir, e);
	if (rc == E_OK || rc == E_NOTFOUND)
		rc = submit_path(w, dir, false, e);
	datadir_remove(dir);
	return rc;
}

/* ---- The command ---- */

static enum code submit_all(
    struct cli_args *a, struct session *s, const char *path, struct err *e)
{
	struct submission w = {.s = s};
	enum code rc = submit_path(&w, path, true, e);

	if (rc == E_OK && a->form == FORM_JSON)
		rc = output_pack(a, e, "o", submission_json(&w));
	else if (rc == E_OK)
		submission_print(a->out, &w);
	return rc == E_OK ? submission_verdict(&w, e) : rc;
}

/* The node is as it was before anything is submitted. */
static enum code fetch(const struct cli_args *a, const struct session *s,
    const char *dir, struct err *e)
{
	struct volume v;
	enum code rc = volume_find(&v, a, "--data", "--kube-context", e);

	if (rc == E_OK)
		rc = volume_check_domain(&v, buf_span(&s->trust_domain), e);
	if (rc == E_OK)
		rc = copy_out(&v, dir, e);
	return volume_close(&v, rc, e);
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
	.exits = {[EXIT_FAILED] =
		      "failed, the log refused a certificate or CRL, or "
		      "the journal is damaged"}},
    {0},
};
