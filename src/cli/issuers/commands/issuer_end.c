/* quorate issuer retire and revoke: acts on who may sign. */
#include "cli/issuers/commands/issuer_end.h"

#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/text.h"
#include "ca/apply/standing.h"
#include "cli/change/change.h"
#include "cli/certs/cutoff.h"
#include "cli/change/left.h"
#include "cli/term/output.h"
#include "cli/term/reason.h"
#include "cli/roots/root_rotate.h"
#include "cli/session/root_key.h"
#include "cli/change/unlisted.h"
#include "cli/session/view.h"
#include "json/json.h"

#define LOOK "quorate issuer list"
#define ENDED_MAX 64 /* at once: a signer has no more keys */

static enum code key_of(
    const json_t *row, uint8_t out[CA_KEY_ID_LEN], struct err *e)
{
	if (hex_decode(
		out, CA_KEY_ID_LEN, output_string(row, "key_id"), NULL) == E_OK)
		return E_OK;
	return err_set(e, E_INTERNAL, "the issuer's record has no key id");
}

/* The root's next CRL, with all of them on it. */
static enum code sign_crl(struct cli_args *a, struct session *s,
    const json_t *rows, struct buf *crl, struct buf last[2], size_t *before,
    struct err *e)
{
	const char *reason = cli_value(a, "--reason");
	const json_t *first = json_array_get(rows, 0);
	enum ca_reason why = CA_REASON_CA_COMPROMISE;
	struct buf certs[ENDED_MAX] = {{0}};
	struct span ders[ENDED_MAX];
	size_t n = json_array_size(rows);
	char what[200];
	enum code rc = E_OK;

	if (reason != NULL)
		rc = reason_parse(reason, &why, e);
	for (size_t i = 0; rc == E_OK && i < n; i++) {
		rc = json_base64_take(
		    json_array_get(rows, i), "cert", &certs[i], e);
		ders[i] = buf_span(&certs[i]);
	}
	if (n == 1)
		snprintf(what, sizeof(what),
		    "the revocation of issuer %.63s (%.40s), which "
		    "invalidates all its certificates",
		    output_string(first, "name"),
		    output_string(first, "key_id"));
	else
		snprintf(what, sizeof(what),
		    "the revocation of %zu issuers named %.63s, which "
		    "invalidates all their certificates",
		    n, output_string(first, "name"));
	if (rc == E_OK)
		rc = root_crl_next(a, s, what, ders, n, why, crl, e);
	if (rc == E_OK)
		rc = root_last_revoke(a, s, ders, n, why, last, before, e);
	for (size_t i = 0; i < n; i++)
		buf_free(&certs[i]);
	return rc;
}

/* As many as fit into one envelope, from there on; *n: so many.  before: of
 * commands that are in it already. */
static enum code end_some(struct session *s, const json_t *rows, size_t at,
    size_t before, struct span crl, size_t *n, uint64_t *index, struct err *e)
{
	enum code rc = E_OK;

	for (*n = 0; rc == E_OK && at + *n < json_array_size(rows) &&
		     before + *n < SESSION_COMMANDS;
	     (*n)++) {
		const json_t *row = json_array_get(rows, at + *n);
		struct ca_admin *cmd = &s->change->commands[before + *n];

		cmd->kind = crl.len == 0 ? CA_ADMIN_RETIRE_ISSUER
					 : CA_ADMIN_REVOKE_ISSUER;
		if (crl.len == 0) {
			rc = key_of(row, cmd->u.retire_issuer, e);
			continue;
		}
		cmd->u.revoke_issuer.root_crl = crl;
		rc = key_of(row, cmd->u.revoke_issuer.issuer, e);
	}
	return rc == E_OK ? session_stage(s, s->change->commands, before + *n,
				LOOK, index, e)
			  : rc;
}

/* Says what that cuts off, before anybody is asked for the root key. */
static enum code preview(struct cli_args *a, struct session *s,
    const json_t *rows, struct err *e)
{
	bool dry = cli_flag(a, "--dry-run");
	size_t n = json_array_size(rows);
	struct ca_admin *all = calloc(n + 1, sizeof(*all));
	CLEANUP(cutoff_free) struct cutoff c = {0};
	enum code rc = E_OK;

	if (all == NULL)
		return err_nomem(e);
	for (size_t i = 0; rc == E_OK && i < n; i++) {
		all[i].kind = CA_ADMIN_REVOKE_ISSUER;
		rc = key_of(
		    json_array_get(rows, i), all[i].u.revoke_issuer.issuer, e);
	}
	if (rc == E_OK && dry && a->form == FORM_JSON) {
		if ((rc = cutoff_count(&c, s, all, n, e)) == E_OK)
			rc = output_pack(a, e, "{s:b, s:I, s:b, s:b, s:O, s:o}", "dry_run",
			    true, "certificates", (json_int_t)c.certs,
			    "partial", c.partial, "unlogged", c.unlogged, "holders", c.holders,
			    "descendants", cutoff_descendants_json(&c));
	} else if (rc == E_OK) {
		if (dry)
			fprintf(a->out,
			    "Dry run: issuer %s is not revoked. If it were:\n",
			    output_string(json_array_get(rows, 0), "name"));
		cutoff_tell(dry ? a->out : a->err, s, all, n);
		if (dry)
			fputs("To revoke it, which cannot be undone, leave out "
			      "--dry-run.\n",
			    a->out);
	}
	free(all);
	return rc;
}

static void print_ended(
    struct cli_args *a, const json_t *rows, const char *state, uint64_t index)
{
	const json_t *first = json_array_get(rows, 0);

	fprintf(a->out, "Issuer %s (", output_string(first, "name"));
	if (json_array_size(rows) == 1)
		fputs(output_string(first, "key_id"), a->out);
	else
		fprintf(a->out, "all %zu of its CA certificates",
		    json_array_size(rows));
	fprintf(a->out, ") is %s%s.\n", state, LOGGED_AT(a, index));
	if (strcmp(state, "retired") == 0)
		fputs("It issues nothing more, and what it has issued stays "
		      "valid.\n",
		    a->out);
}

void issuer_revoked_finish(struct session *s, FILE *words)
{
	if (words != NULL)
		fputs("Next: quorate status says which pods to restart, and "
		      "when.\n",
		    words);
	unlisted_warn_absent(s);
}

static enum code end_all(struct cli_args *a, struct session *s,
    const json_t *rows, const char *state, struct err *e)
{
	bool retire = strcmp(state, "retired") == 0;
	const json_t *row = json_array_get(rows, json_array_size(rows) - 1);
	CLEANUP(buf_free) struct buf crl = {0};
	struct buf last[2] = {{0}};
	uint64_t index = 0;
	size_t n, before = 0;
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < json_array_size(rows); i++)
		rc = left_without_issuer(a, s, json_array_get(rows, i), e);
	if (rc == E_OK && json_array_size(rows) > ENDED_MAX)
		rc = err_set(e, E_INVAL, "more than %d issuers", ENDED_MAX);
	if (rc == E_OK && !retire)
		rc = preview(a, s, rows, e);
	if (rc == E_OK && !retire)
		rc = sign_crl(a, s, rows, &crl, last, &before, e);
	for (size_t at = 0; rc == E_OK && at < json_array_size(rows); at += n) {
		rc = end_some(
		    s, rows, at, before, buf_span(&crl), &n, &index, e);
		before = 0;
		if (rc != E_OK && at > 0 && !s->change->ordered)
			err_wrap(e, rc, "only %zu of %zu issuers are %s", at,
			    json_array_size(rows), state);
	}
	if (rc == E_OK)
		rc = session_settle(s, e);
	if (rc == E_OK && a->form != FORM_JSON)
		print_ended(a, rows, state, index);
	if (rc == E_OK && !retire)
		issuer_revoked_finish(s, output_words(a));
	buf_free(&last[0]);
	buf_free(&last[1]);
	if (rc != E_OK || a->form != FORM_JSON)
		return rc;
	return output_pack(a, e, "{s:s, s:s, s:s, s:I}", "issuer",
	    output_string(row, "name"), "key_id", output_string(row, "key_id"),
	    "state", state, "index", (json_int_t)index);
}

enum code issuer_take_node(
    const struct cli_args *a, uint64_t *node, struct err *e)
{
	const char *id = cli_value(a, "--node");

	if (id == NULL || (cli_number(id, node, e) == E_OK && *node != 0))
		return E_OK;
	return cli_usage(
	    e, "--node %s: expected a node's ID (see `" LOOK "`)", id);
}

static enum code end_issuer(
    struct cli_args *a, const char *state, struct err *e)
{
	const struct ca_view *v;
	struct session *s;
	json_t *view;
	json_auto_t *rows = json_array();
	uint64_t node = 0;
	enum code rc = issuer_take_node(a, &node, e);

	if (rc == E_OK)
		rc = session_open(&s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = session_view(s, &view, e);
	if (rc == E_OK && (rc = session_seen(s, &v, e)) == E_OK)
		rc = view_issuers(
		    view, a->operands[0], state, ca_who(v, node).now, rows, e);
	if (rc == E_OK)
		rc = cli_flag(a, "--dry-run") ? preview(a, s, rows, e)
					      : end_all(a, s, rows, state, e);
	return rc;
}

enum code issuer_retire_run(struct cli_args *a, struct err *e)
{
	return end_issuer(a, "retired", e);
}

enum code issuer_revoke_run(struct cli_args *a, struct err *e)
{
	return end_issuer(a, "revoked", e);
}
