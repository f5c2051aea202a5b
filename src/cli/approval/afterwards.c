/* afterwards.c -- The steps that need only the log run here, through the code
 * that the original command uses.  Those that need the requester's files, keys
 * or clusters run when that command is repeated. */
#include "cli/approval/afterwards.h"

#include "ca/model/scopes.h"
#include "cli/change/change.h"
#include "cli/certs/imported.h"
#include "cli/certs/revoke_wait.h"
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

enum code afterwards_excuse(
    const struct afterwards *w, enum code rc, struct err *e)
{
	if (rc == E_OK || w->strict)
		return rc;
	(void)err_wrap(e, rc, "warning");
	output_error(w->s->err, e->text);
	return E_OK;
}

/* ---- Revocations ---- */

static void tell_revoked(struct afterwards *w, const struct ca_revoke *r)
{
	const struct session *s = w->s;

	json_set(w->json, "revoked", json_u64(s->change->outcome.revoked));
	json_set(w->json, "revoked_before",
	    json_u64(s->change->outcome.revoked_before));
	json_set(
	    w->json, "revoking", json_boolean(s->change->outcome.revoking));
	if (scope_is_kind(r->by) || w->nobody)
		return;
	revoke_tell_count(w->words, s);
	(void)fputs(s->change->outcome.revoking
			? "; the rest are being revoked.\n"
			: ".\n",
	    w->words);
	imported_warn_unrevoked(w->s, r);
}

/* A large revocation goes on in later entries, whose CRLs count too. */
static enum code finished_at(
    struct afterwards *w, uint64_t *index, struct err *e)
{
	json_t *view;
	enum code rc;

	*index = w->index;
	if (!w->s->change->outcome.revoking && !w->again)
		return E_OK;
	if ((rc = session_get(w->s, "/v1/view", &view, e)) != E_OK)
		return err_wrap(e, rc, APPLIED);
	if (json_is_true(json_object_get(view, "revoking")) ||
	    (json_object_get(view, "revoking") == NULL &&
		w->s->change->outcome.revoking))
		return err_set(e, E_UNAVAILABLE,
		    APPLIED ", and certificates are still being revoked: run "
			    "quorate submit again with --wait all");
	if (output_number(view, "applied") > *index)
		*index = output_number(view, "applied");
	return E_OK;
}

static enum code after_revocation(struct afterwards *w, struct err *e)
{
	struct revoke_wait done = {.commands = request_envelope(w->r)->commands,
	    .n = request_envelope(w->r)->commands_n,
	    .lacking = json_array(),
	    .earlier = w->again || w->s->change->outcome.revoking ||
		       w->s->change->outcome.revoked_before > 0};
	uint64_t index;
	enum code rc = revoke_check_issuers(w->s, w->index, done.earlier, e);
	bool waits = rc == E_OK && w->wait;

	if (!w->again)
		tell_revoked(w, &request_envelope(w->r)->commands[0].u.revoke);
	if (waits && (rc = finished_at(w, &index, e)) == E_OK &&
	    (rc = revoke_wait(w->s, index, &done, e)) == E_OK) {
		revoke_wait_tell(w->words, &done);
		json_set(w->json, "lacking", json_incref(done.lacking));
	}
	json_set(w->json, "published_everywhere",
	    json_boolean(
		waits && rc == E_OK && revoke_wait_is_complete(&done)));
	json_decref(done.lacking);
	return waits ? afterwards_excuse(w, rc, e) : rc;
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
	struct buf line = {0};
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
	buf_free(&line);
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

	if (env->commands[0].kind == CA_ADMIN_REVOKE)
		return after_revocation(w, e);
	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++)
		rc = after_command(w, &env->commands[i], e);
	if (rc == E_OK && w->wait)
		rc = wait_everywhere(w, e);
	if (repeats.len > 0)
		tell_repeat(w, repeats);
	return afterwards_excuse(w, rc, e);
}
