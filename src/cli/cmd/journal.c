/* quorate journal submit: log what a removed or dead node issued offline. */
#include <string.h>

#include "audit/acts.h"
#include "cli/session/session.h"
#include "cli/term/output.h"
#include "cli/term/terminal.h"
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

static enum code run_submit(struct cli_args *a, struct err *e)
{
	struct submission w = {0};
	enum code rc = session_open(&w.s, a, SESSION_OPERATOR, e);

	if (rc != E_OK)
		return rc;
	if ((w.revocations = json_array()) == NULL)
		return err_nomem(e);
	rc = journal_copy_walk(a->operands[0], submit, &w, &w.damaged, e);
	terminal_waited();
	if (rc == E_OK)
		rc = print(a, &w, e);
	json_decref(w.revocations);
	return rc == E_OK ? verdict(&w, e) : rc;
}

const struct cli_command cli_journal[] = {
    {"journal", "submit", "PATH", 1, 1,
	"log the certificates that a removed or dead node issued offline; PATH "
	"is its data directory or its journal.bin",
	run_submit, {{NULL, NULL, NULL}}},
    {0},
};
