/* quorate submit: has an approval request applied, and then does what the
 * original command would have done. */
#include <stdlib.h>
#include <string.h>

#include "ca/apply/address.h"
#include "ca/apply/rebase.h"
#include "ca/apply/restore.h"
#include "cli/approval/request.h"
#include "cli/certs/cutoff.h"
#include "cli/change/change.h"
#include "cli/approval/afterwards.h"
#include "cli/approval/asked.h"
#include "cli/change/restoring.h"
#include "cli/term/terminal.h"
#include "cli/certs/lift.h"
#include "cli/certs/revocation.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/revoke_deny.h"
#include "cli/certs/revoke_idle.h"
#include "cli/certs/suspension.h"
#include "cli/certs/suspension_result.h"
#include "cli/roots/rotation.h"
#include "cli/change/address.h"
#include "cli/change/deliver.h"
#include "cli/change/shun.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"

#define LOOK "quorate audit"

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

/* ---- Sending ---- */

/* Sets w->again if an earlier `submit` had this part applied. */
static enum code send_part(struct afterwards *w, const struct order_part *p,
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
	if (w->strict && s->change->reach.delivery != NULL && s->local == NULL)
		w->again = find_envelope(s, &p->env, &w->index, NULL) == E_OK;
	rc = (s->change->reach.delivery != NULL ? deliver_send : session_send)(
	    s, buf_span(&p->msg), LOOK, &w->index, e);
	/* A repeated lift is of use only to a node that is cut off. */
	if (rc == E_OK && s->change->outcome.replayed &&
	    p->env.commands->kind == CA_ADMIN_LIFT_BLOCK &&
	    output_find(s->change->reach.delivery, "outcome", "journaled") ==
		NULL)
		w->again = true;
	if (rc != E_CONFLICT)
		return rc;
	w->again = find_envelope(s, &p->env, &w->index, NULL) == E_OK;
	return w->again ? E_OK : rc;
}

static bool is_repeat(const struct afterwards *w)
{
	return w->again || w->s->change->outcome.replayed;
}

/* After a lift, only a node that has journaled the block enforces it. */
static void drop_logged_rows(json_t *rows)
{
	for (size_t i = json_array_size(rows); i-- > 0;)
		if (span_eq_str(json_text(json_array_get(rows, i), "outcome"),
			"logged"))
			(void)json_array_remove(rows, i);
}

static enum code check_not_lifted(const struct afterwards *w, struct err *e)
{
	const struct ca_envelope *env = request_envelope(w->r);

	for (size_t i = 0; i < env->commands_n; i++) {
		const struct ca_revoke *r = &env->commands[i].u.revoke;

		if (env->commands[i].kind == CA_ADMIN_REVOKE &&
		    revoke_is_lifted(w->s, r)) {
			drop_logged_rows(w->s->change->reach.delivery);
			return err_set(e, E_CONFLICT,
			    "the approval request was already applied (log "
			    "index %llu), and the block has been lifted "
			    "since: run quorate revoke again",
			    (unsigned long long)w->index);
		}
	}
	return E_OK;
}

/* A request that is applied already can still be waited for, or get its deny
 * rule. */
static enum code send_parts(
    const struct cli_args *a, struct afterwards *w, struct err *e)
{
	const struct order_file *f = &w->r->file;
	enum code rc = send_part(w, &f->parts[0], w->r->logged, e);

	if (rc == E_OK && f->parts_n > 1 &&
	    (rc = send_part(w, &f->parts[1], w->r->expired, e)) != E_OK)
		return err_wrap(e, rc,
		    "only the first part of the approval request was applied "
		    "(see `" LOOK "`)");
	if (rc == E_OK && w->again && !w->strict &&
	    !cli_flag(a, "--kube-context"))
		return err_set(e, E_CONFLICT,
		    "%s: the approval request was already applied (log index "
		    "%llu)",
		    a->operands[0], (unsigned long long)w->index);
	return rc == E_OK && is_repeat(w) ? check_not_lifted(w, e) : rc;
}

/* An entry that changes nothing would still void the requests that wait.  One
 * node could hide the change that this request is meant to undo. */
static enum code confirm_in_effect(struct afterwards *w, struct err *e)
{
	json_t *head;

	w->index = w->r->v->trust_index;
	return session_confirm(w->s, &head, e);
}

/* ---- Output ---- */

static enum code finish_in_json(
    struct cli_args *a, struct afterwards *w, struct err *e)
{
	char *unused = NULL;
	size_t size;
	enum code rc;

	if ((w->words = open_memstream(&unused, &size)) == NULL)
		return err_nomem(e);
	json_set(w->json, "orders", json_incref(w->r->acts));
	json_set(w->json, "index", json_u64(w->index));
	rc = afterwards_run(w, e);
	(void)fclose(w->words);
	free(unused);
	if (rc != E_OK)
		return rc;
	return json_failed(w->json) ? err_nomem(e)
				    : output_pack(a, e, "O", w->json);
}

static void print_applied(struct cli_args *a, const struct afterwards *w)
{
	const char *what;
	json_t *value;
	size_t i = 0;

	(void)fprintf(a->out, "The approval request was applied%s. It was to ",
	    LOGGED_AT(a, w->index));
	json_object_foreach(w->asked, what, value)
	{
		(void)fputs(i++ > 0 ? "; to " : "", a->out);
		output_text(a->out, what);
	}
	(void)fputs(".\n", a->out);
}

static enum code finish_in_words(
    struct cli_args *a, struct afterwards *w, struct err *e)
{
	if (w->in_effect)
		(void)fputs(
		    "This is already in effect, so nothing was logged.\n",
		    a->out);
	else if (is_repeat(w))
		(void)fprintf(a->out,
		    "The approval request was already applied%s.\n",
		    LOGGED_AT(a, w->index));
	else
		print_applied(a, w);
	w->words = a->out;
	return afterwards_run(w, e);
}

static enum code finish(struct cli_args *a, struct afterwards *w, struct err *e)
{
	return a->form == FORM_JSON ? finish_in_json(a, w, e)
				    : finish_in_words(a, w, e);
}

/* Some node has not applied the lift from the log.  If it does so during
 * --wait all, the lift ends like any other change. */
static enum code finish_lift(
    struct cli_args *a, struct afterwards *w, struct err *e)
{
	struct err late;
	enum code rc, waited = E_OK;

	if (w->strict && w->index == 0) {
		waited = err_set(&late, E_UNAVAILABLE,
		    "--wait all: not every node has applied the lift from the "
		    "log");
	} else if (w->strict && (waited = afterwards_wait(w, &late)) == E_OK) {
		w->s->change->reach.delivery = NULL;
		return finish(a, w, e);
	}
	rc = lift_finish(a, w->s, request_envelope(w->r)->commands, w->index,
	    json_pack("{s:O}", "orders", w->r->acts), e);
	return rc == E_OK && waited != E_OK
		   ? err_set(e, waited, "%s", late.text)
		   : rc;
}

/* ---- The command ---- */

/* A script finds the table on the first line.  On a terminal it is a detail. */
static void print_table_first(struct cli_args *a, const struct afterwards *w)
{
	if (a->form == FORM_JSON || terminal_is(a->out))
		return;
	output_table(a->out, w->r->acts, REQUEST_COLUMNS);
	(void)fputc('\n', a->out);
}

static void print_table_last(struct cli_args *a, const struct afterwards *w)
{
	if (a->form == FORM_JSON || !terminal_is(a->out) ||
	    (!cli_flag(a, "--verbose") &&
		json_object_get(w->asked, ASKED_UNNAMED) == NULL))
		return;
	(void)fputc('\n', a->out);
	output_table(a->out, w->r->acts, REQUEST_COLUMNS);
}

static enum code send_request(struct afterwards *w, struct err *e)
{
	return w->in_effect ? confirm_in_effect(w, e)
			    : send_parts(w->s->args, w, e);
}

static enum code send_revocation(struct revocation *r, void *arg, struct err *e)
{
	struct afterwards *w = arg;
	enum code rc = send_request(w, e);

	r->index = w->index;
	r->again = w->again;
	return rc;
}

static enum code submit_revocation(
    struct cli_args *a, struct afterwards *w, struct err *e)
{
	const struct ca_envelope *env = request_envelope(w->r);
	struct revocation r = {.s = w->s,
	    .commands = env->commands,
	    .n = env->commands_n,
	    .file = a->operands[0],
	    .orders = w->r->acts,
	    .waits = w->wait,
	    .lenient = !w->strict};
	enum code rc = revocation_send(&r, send_revocation, w, e);

	if (rc != E_OK)
		return rc;
	print_table_first(a, w);
	rc = revocation_finish(a, &r, e);
	print_table_last(a, w);
	return rc;
}

static enum code submit_other(
    struct cli_args *a, struct afterwards *w, struct err *e)
{
	const struct ca_admin *first = request_envelope(w->r)->commands;
	bool lifts = first->kind == CA_ADMIN_LIFT_BLOCK;
	enum code rc;

	afterwards_prepare(w);
	if ((rc = send_request(w, e)) != E_OK)
		return rc;
	print_table_first(a, w);
	if (lifts && !lift_is_everywhere(w->s)) {
		rc = finish_lift(a, w, e);
	} else {
		if (lifts && a->form != FORM_JSON)
			(void)revoke_answer_held(
			    a->out, w->s, &first->u.revoke);
		rc = finish(a, w, e);
	}
	print_table_last(a, w);
	return rc;
}

static enum code submit(struct cli_args *a, struct session *s,
    const struct request *r, struct err *e)
{
	struct afterwards w = {.s = s,
	    .r = r,
	    .json = json_object(),
	    .asked = asked_of(r),
	    .in_effect = request_signatures(r) >= request_wanted(r) &&
			 request_is_in_effect(r, s),
	    .strict = cli_value(a, "--wait") != NULL,
	    .wait = cli_value(a, "--wait") != NULL ||
		    span_eq_str(buf_span(&r->file.afterwards), ORDER_WAITS)};
	enum code rc = request_envelope(r)->commands->kind == CA_ADMIN_REVOKE
			   ? submit_revocation(a, &w, e)
			   : submit_other(a, &w, e);

	json_decref(w.json);
	json_decref(w.asked);
	return rc;
}

static enum code submit_suspension(struct cli_args *a, struct session *s,
    const struct request *r, struct err *e)
{
	struct afterwards w = {
	    .s = s, .r = r, .strict = cli_value(a, "--wait") != NULL};
	struct suspension_sent sent = {
	    .command = request_envelope(r)->commands, .orders = r->acts};

	sent.rc = send_parts(a, &w, e);
	sent.index = w.index;
	return suspension_finish(a, s, &sent, e);
}

static enum code dispatch(
    struct cli_args *a, struct session *s, struct request *r, struct err *e)
{
	const struct order_part *p = &r->file.parts[0];
	struct checks k = request_checks(r, ROTATION_WAIT_S);
	enum code rc;

	if (request_is_recovery(r))
		return err_set(e, E_INVAL,
		    "%s approves a recovery, which is not submitted to running "
		    "nodes: run quorate %s again, and give this file with "
		    "--approval",
		    a->operands[0],
		    r->recovery.restores ? "snapshot restore"
					 : "recover --alone");
	if ((rc = revoke_deny_usage(
		 s, p->env.commands, p->env.commands_n, e)) != E_OK)
		return rc;
	/* After a check that timed out, the outcome is not in doubt. */
	if (!r->logged && (rc = request_check(r, s, &k, e)) != E_OK)
		return err_wrap(e, rc == E_TIMEOUT ? E_UNAVAILABLE : rc,
		    err_is(e, ERR_OFFERS_FORCE)
			? "not submitted, because the request was written "
			  "without --force"
			: "not submitted");
	if (!r->logged && k.refusal.code == E_OK &&
	    ca_changes_trust(k.commands->kind))
		cutoff_tell_order(a->err, s,
		    &(struct cutoff_order){k.commands, k.n, k.decided_on},
		    CUTOFF_IF_ANY);
	/* A node without a quorum may not know a signer whom the others count.
	 */
	if (!r->logged &&
	    (s->local == NULL || request_signatures(r) >= request_wanted(r)) &&
	    (rc = request_strip(r, e)) != E_OK)
		return rc;
	if (r->behind && (rc = rebase(r, s, e)) != E_OK)
		return rc;
	/* That is in no log, and each node is told. */
	if (p->env.commands[0].kind == CA_ADMIN_SHUN)
		return shun_submit(a, s, &p->env, buf_span(&p->msg), e);
	if (p->env.commands_n == 1 && suspension_is(p->env.commands))
		return submit_suspension(a, s, r, e);
	if (ca_address_in(&p->env) != NULL && !r->logged)
		return address_submit(
		    a, s, &p->env, buf_span(&p->msg), r->acts, e);
	return submit(a, s, r, e);
}

static enum code run(struct cli_args *a, struct err *e)
{
	CLEANUP(request_free) struct request r = {0};
	struct session *s;
	enum code rc = wait_usage(a, e);

	if (rc == E_OK)
		rc = session_open(&s, a, SESSION_OPERATOR, e);
	if (rc == E_OK)
		rc = request_read(&r, s, a->operands[0], e);
	return rc == E_OK ? dispatch(a, s, &r, e) : rc;
}

const struct cli_command cli_submit[] = {
    {"submit", NULL, "FILE", 1, 1,
	"submit an approval request that enough administrators have signed",
	run,
	{{"--wait", "all",
	     "wait until every node publishes the change, also if the request "
	     "is already applied",
	     CLI_PLAIN},
	    WAIT_OPTION, REVOKE_DENY_OPTIONS, {0}},
	.page = "docs/how-to/multi-signature-approval.md",
	.examples = {{"Apply a request that both administrators have signed",
	    "order-1a2b3c4d.pem --wait all"}},
	.exits = {[EXIT_FAILED] = "refused or failed; with --wait all, also if "
				  "a node does not publish the change yet",
	    [EXIT_NOBODY] = "with --wait all: a revocation matched no "
			    "unexpired certificate"}},
    {0},
};
