#include "cli/approval/submission.h"

#include "ca/apply/rebase.h"
#include "ca/apply/restore.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/revoke_idle.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/change/restoring.h"
#include "cli/roots/rotation.h"

#define LOOK "quorate audit"

/* ---- Before it is sent ---- */

/* Places the request after the changes that do not concern it. */
static enum code rebase(
    struct request *r, const struct session *s, struct err *e)
{
	struct order_part *p = &r->file.parts[0];
	CLEANUP(buf_free) struct buf msg = {0};
	enum code rc = pki_envelope_rebase(
	    &msg, s->key, &p->env, ca_position_for(r->v, &p->env), e);

	return rc == E_OK ? order_part_set(p, &msg, e) : rc;
}

enum code submission_prepare(struct submission *w, struct err *e)
{
	struct session *s = w->s;
	struct request *r = w->r;
	struct checks k = request_checks(r, ROTATION_WAIT_S);
	enum code rc;

	/* After a check that timed out, the outcome is not in doubt. */
	if (!r->logged && (rc = request_check(r, s, &k, e)) != E_OK)
		return err_wrap(e, rc == E_TIMEOUT ? E_UNAVAILABLE : rc,
		    err_is(e, ERR_OFFERS_FORCE)
			? "not submitted, because the request was written "
			  "without --force"
			: "not submitted");
	if (!r->logged && k.refusal.code == E_OK &&
	    ca_changes_trust(k.commands->kind))
		cutoff_tell_order(s->err, s,
		    &(struct cutoff_order){k.commands, k.n, k.decided_on},
		    CUTOFF_IF_ANY);
	/* A node without a quorum may not know a signer whom the others count.
	 */
	if (!r->logged &&
	    (s->local == NULL || request_signatures(r) >= request_wanted(r)) &&
	    (rc = request_strip(r, e)) != E_OK)
		return rc;
	return r->behind ? rebase(r, s, e) : E_OK;
}

bool submission_changes_nothing(const struct submission *w)
{
	return request_signatures(w->r) >= request_wanted(w->r) &&
	       request_is_in_effect(w->r, w->s);
}

/* ---- Sending ---- */

/* Sets w->again if an earlier `submit` had this part applied. */
static enum code send_part(struct submission *w, const struct order_part *p,
    bool logged, struct err *e)
{
	struct session *s = w->s;
	enum code rc;

	w->again = logged;
	if (logged)
		return find_envelope(s, &p->env, &w->index, e);
	if (ca_restore_in(&p->env) != NULL)
		return restoring_send(
		    s, &p->env, buf_span(&p->msg), &w->index, e);
	/* A repeated delivery succeeds, but does not count the certificates. */
	if (w->strict && s->change->reach.delivers && s->local == NULL)
		w->again = find_envelope(s, &p->env, &w->index, NULL) == E_OK;
	rc = (s->change->reach.delivers ? deliver_send : session_send)(
	    s, buf_span(&p->msg), LOOK, &w->index, e);
	/* A repeated lift is of use only to a node that is cut off. */
	if (rc == E_OK && s->change->outcome.replayed &&
	    p->env.commands->kind == CA_ADMIN_LIFT_BLOCK &&
	    deliver_count(s, DELIVERY_JOURNALED) == 0)
		w->again = true;
	if (rc != E_CONFLICT)
		return rc;
	w->again = find_envelope(s, &p->env, &w->index, NULL) == E_OK;
	return w->again ? E_OK : rc;
}

bool submission_is_repeat(const struct submission *w)
{
	return w->again || w->s->change->outcome.replayed;
}

/* After a lift, only a node that has journaled the block enforces it. */
static void drop_logged_rows(struct change_reach *reach)
{
	size_t n = 0;

	for (size_t i = 0; i < reach->nodes_n; i++)
		if (reach->nodes[i].outcome != DELIVERY_LOGGED)
			reach->nodes[n++] = reach->nodes[i];
	reach->nodes_n = n;
}

static enum code check_not_lifted(const struct submission *w, struct err *e)
{
	const struct ca_envelope *env = request_envelope(w->r);

	for (size_t i = 0; i < env->commands_n; i++) {
		const struct ca_revoke *r = &env->commands[i].u.revoke;

		if (env->commands[i].kind == CA_ADMIN_REVOKE &&
		    revoke_is_lifted(w->s, r)) {
			drop_logged_rows(&w->s->change->reach);
			return err_set(e, E_CONFLICT,
			    "the approval request was already applied (log "
			    "index %llu), and the block has been lifted "
			    "since: run quorate revoke again",
			    (unsigned long long)w->index);
		}
	}
	return E_OK;
}

static enum code send_parts(struct submission *w, struct err *e)
{
	const struct order_file *f = &w->r->file;
	enum code rc = send_part(w, &f->parts[0], w->r->logged, e);

	if (rc == E_OK && f->parts_n > 1 &&
	    (rc = send_part(w, &f->parts[1], w->r->expired, e)) != E_OK)
		return err_wrap(e, rc,
		    "only the first part of the approval request was applied "
		    "(see `" LOOK "`)");
	if (rc == E_OK && w->again && !w->may_repeat)
		return err_set(e, E_CONFLICT,
		    "%s: the approval request was already applied (log index "
		    "%llu)",
		    w->path, (unsigned long long)w->index);
	return rc == E_OK && submission_is_repeat(w) ? check_not_lifted(w, e)
						     : rc;
}

/* An entry that changes nothing would still void the requests that wait.  One
 * node could hide the change that this request is meant to undo. */
static enum code confirm_in_effect(struct submission *w, struct err *e)
{
	json_t *head;

	w->index = w->r->v->trust_index;
	return session_confirm(w->s, &head, e);
}

enum code submission_send(struct submission *w, struct err *e)
{
	return w->in_effect ? confirm_in_effect(w, e) : send_parts(w, e);
}
