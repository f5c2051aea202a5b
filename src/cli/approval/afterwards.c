/* afterwards.c -- The steps that need only the log run here, through the code
 * that the original command uses.  Those that need the requester's files, keys
 * or clusters run when that command is repeated. */
#include "cli/approval/afterwards.h"

#include "cli/change/change.h"
#include "cli/change/restoring.h"
#include "cli/issuers/commands/issuer_end.h"
#include "cli/issuers/issuer_share.h"
#include "cli/issuers/custody.h"
#include "cli/change/everywhere.h"
#include "cli/change/order.h"
#include "cli/change/unlisted.h"
#include "cli/term/output.h"
#include "json/json.h"

#define WAIT_S 10
#define APPLIED "the approval request was applied"

/* Scripts for 1.1.0 expect status 0 once the request is applied. */
static enum code excuse(const struct afterwards *w, enum code rc, struct err *e)
{
	if (rc == E_OK || w->strict)
		return rc;
	(void)err_wrap(e, rc, "warning");
	output_error(w->s->err, e->text);
	return E_OK;
}

/* ---- Changes of trust ---- */

static enum code after_command(
    struct afterwards *w, const struct ca_admin *c, struct err *e)
{
	json_t *row;
	enum code rc;

	if (c->kind == CA_ADMIN_SET_NODE && !c->u.set_node.removed)
		(void)fprintf(w->words,
		    "Node %llu votes once it has caught up: quorate status\n",
		    (unsigned long long)c->u.set_node.id);
	if (c->kind == CA_ADMIN_RESTORE) {
		restoring_tell_gap(w->words, w->s, &c->u.restore);
		(void)fprintf(w->words,
		    "Node %llu has taken its place. A pod goes on by itself; "
		    "on a machine, start quorated. Then check: quorate "
		    "status\n",
		    (unsigned long long)c->u.restore.heir.id);
	}
	if (c->kind == CA_ADMIN_SET_NODE && c->u.set_node.removed) {
		member_removed_wait(&w->removed, w->s);
		member_removed_print(w->words, w->s, &w->removed, w->index);
		member_removed_json(w->json, &w->removed);
	}
	if (c->kind == CA_ADMIN_REVOKE_ISSUER && !w->warned) {
		(void)fputs(ISSUER_REVOKED_NEXT, w->words);
		unlisted_warn_absent(w->s);
		w->warned = true;
	}
	if (c->kind == CA_ADMIN_SET_CUSTODY)
		return custody_wait(w->s, e);
	/* One that came along with another command takes over by itself. */
	if (c != request_envelope(w->r)->commands ||
	    c->kind != CA_ADMIN_ADD_ISSUER ||
	    c->u.add_issuer.node != CA_NODE_SHARED ||
	    order_file_repeats(&w->r->file).len > 0)
		return E_OK;
	if ((rc = issuer_share_wait(w->s, &row, e)) == E_OK)
		(void)fputs("The shared issuer is ready.\n", w->words);
	return rc;
}

enum code afterwards_wait(struct afterwards *w, struct err *e)
{
	const struct ca_envelope *last =
	    &w->r->file.parts[w->r->file.parts_n - 1].env;
	enum code rc = everywhere_wait(w->s, w->index,
	    ca_changes_trust(last->commands[0].kind) ? EVERYWHERE_ROOTS
						     : EVERYWHERE_CRLS,
	    WAIT_S, APPLIED, e);

	w->published = rc == E_OK;
	return rc;
}

static enum code wait_everywhere(struct afterwards *w, struct err *e)
{
	enum code rc = w->published ? E_OK : afterwards_wait(w, e);

	if (rc == E_OK) {
		(void)fputs(
		    "Every node has applied and published the change.\n",
		    w->words);
		json_set(w->json, "published_everywhere", json_true());
	}
	return rc;
}

/* ---- The command to repeat ---- */

static void tell_repeat(struct afterwards *w, struct span name)
{
	CLEANUP(buf_free) struct buf line = {0};
	bool own = order_note_get(w->s, request_envelope(w->r)->nonce, &line);

	if (!own)
		buf_printf(&line, "quorate %.*s", SPAN_ARG(name));
	json_set(w->json, "repeat", json_span(buf_span(&line)));
	if (own) {
		(void)fprintf(
		    w->words, "To finish, run: %.*s\n", SPAN_ARG(line));
	} else {
		(void)fprintf(w->words,
		    "To finish, run `%.*s` again with the same options, as the "
		    "operator who created the request (%s).\n",
		    SPAN_ARG(line), w->r->requester);
	}
}

void afterwards_prepare(struct afterwards *w)
{
	const struct ca_admin *c = request_envelope(w->r)->commands;

	if (c->kind == CA_ADMIN_SET_NODE && c->u.set_node.removed)
		member_removed_begin(&w->removed, w->s, c->u.set_node.id);
}

enum code afterwards_run(struct afterwards *w, struct err *e)
{
	const struct ca_envelope *env = request_envelope(w->r);
	struct span repeats = order_file_repeats(&w->r->file);
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++)
		rc = after_command(w, &env->commands[i], e);
	if (rc == E_OK && w->wait)
		rc = wait_everywhere(w, e);
	if (repeats.len > 0)
		tell_repeat(w, repeats);
	return excuse(w, rc, e);
}
