/* quorate submit: has an approval request applied, and reports it as the
 * original command would have.
 *
 * The steps that need only the log run here, through the functions of that
 * command.  Those that need the requester's files, keys or clusters run when
 * the command is repeated. */
#include "ca/apply/address.h"
#include "ca/model/heirs.h"
#include "cli/approval/asked.h"
#include "cli/approval/submission.h"
#include "cli/certs/lift.h"
#include "cli/certs/revocation.h"
#include "cli/certs/revoke_answer.h"
#include "cli/certs/revoke_deny.h"
#include "cli/certs/suspension.h"
#include "cli/certs/suspension_result.h"
#include "cli/change/address.h"
#include "cli/change/change.h"
#include "cli/change/everywhere.h"
#include "cli/change/order.h"
#include "cli/change/restoring.h"
#include "cli/change/shun.h"
#include "cli/domain/distrust.h"
#include "cli/issuers/commands/issuer_end.h"
#include "cli/issuers/custody.h"
#include "cli/issuers/issuer_share.h"
#include "cli/members/member_removed.h"
#include "cli/roots/root_rotate.h"
#include "cli/term/output.h"
#include "cli/term/shell_word.h"
#include "cli/term/terminal.h"
#include "cli/term/wait.h"
#include "json/json.h"
#include "cli/change/deliver.h"

#define WAIT_S 10
#define APPLIED "the approval request was applied"

struct report {
	struct cli_args *a;
	struct submission *sent;
	json_t *asked;  /* see asked.h */
	FILE *words;    /* NULL if the output is JSON */
	json_t *json;   /* gets members of the output's object */
	bool wait;      /* until every node publishes the change */
	bool published; /* that wait has succeeded */
	struct member_removed removed;
};

PRINTF_LIKE(2, 3) static void say(const struct report *w, const char *fmt, ...)
{
	va_list ap;

	if (w->words == NULL)
		return;
	va_start(ap, fmt);
	(void)vfprintf(w->words, fmt, ap);
	va_end(ap);
}

/* ---- What follows each kind of command ---- */

static bool removes_node(const struct ca_admin *c)
{
	return c->kind == CA_ADMIN_SET_NODE && c->u.set_node.removed;
}

static bool is_first_of_kind(const struct ca_envelope *env, size_t i)
{
	for (size_t k = 0; k < i; k++)
		if (env->commands[k].kind == env->commands[i].kind)
			return false;
	return true;
}

static enum code follow_issuer(struct report *w, size_t i, struct err *e)
{
	const struct request *r = w->sent->r;
	struct issuer_view row;
	enum code rc;

	/* One that came along with another command takes over by itself. */
	if (i > 0 ||
	    request_envelope(r)->commands->u.add_issuer.node !=
		CA_NODE_SHARED ||
	    order_file_repeats(&r->file).len > 0)
		return E_OK;
	if ((rc = issuer_share_wait(w->sent->s, &row, e)) == E_OK)
		say(w, "The shared issuer is ready.\n");
	return rc;
}

static enum code follow(struct report *w, size_t i, struct err *e)
{
	const struct ca_envelope *env = request_envelope(w->sent->r);
	const struct ca_admin *c = &env->commands[i];
	struct session *s = w->sent->s;

	switch (c->kind) {
	case CA_ADMIN_SET_NODE:
		if (removes_node(c))
			member_removed_finish(
			    &w->removed, s, w->sent->index, w->words, w->json);
		else
			say(w,
			    "Node %llu votes once it has caught up: quorate "
			    "status\n",
			    (unsigned long long)c->u.set_node.id);
		return E_OK;
	case CA_ADMIN_RESTORE:
		if (w->words != NULL)
			restoring_tell_gap(w->words, s, &c->u.restore);
		say(w,
		    "Node %llu has taken its place. A pod goes on by itself; "
		    "on a machine, start quorated. Then check: quorate "
		    "status\n",
		    (unsigned long long)c->u.restore.heir.id);
		return E_OK;
	case CA_ADMIN_REVOKE_ISSUER:
		if (is_first_of_kind(env, i))
			issuer_revoked_finish(s, w->words);
		return E_OK;
	case CA_ADMIN_SET_CUSTODY: return custody_wait(s, e);
	case CA_ADMIN_ADD_ISSUER: return follow_issuer(w, i, e);
	default: return E_OK;
	}
}

/* ---- What follows every request ---- */

/* For a change that is no revocation. */
static enum code wait_published(struct report *w, struct err *e)
{
	const struct order_file *f = &w->sent->r->file;
	const struct ca_admin *last = f->parts[f->parts_n - 1].env.commands;
	enum code rc = w->published
			   ? E_OK
			   : everywhere_wait(w->sent->s, w->sent->index,
				 ca_changes_trust(last->kind) ? EVERYWHERE_ROOTS
							      : EVERYWHERE_CRLS,
				 WAIT_S, APPLIED, e);

	w->published = rc == E_OK;
	return rc;
}

/* False: the requester has to repeat the command. */
static bool finish_step(struct report *w)
{
	const struct request *r = w->sent->r;
	struct err why = {0};
	enum code rc;

	if (!request_checks(r, 0).rotates)
		return false;
	rc = root_rotate_submitted(w->a, w->sent->s,
	    request_envelope(r)->commands->force, w->json, &why);
	if (rc != E_OK && rc != E_NOTFOUND) {
		(void)err_wrap(&why, rc, "warning");
		output_error(w->a->err, why.text);
	}
	return rc == E_OK;
}

static void finish_or_tell_repeat(struct report *w, struct span name)
{
	const struct request *r = w->sent->r;
	CLEANUP(buf_free) struct buf line = {0};

	if (order_note_get(w->sent->s, request_envelope(r)->nonce, &line)) {
		if (finish_step(w))
			return;
		say(w, "To finish, run: %.*s\n", SPAN_ARG(line));
	} else {
		buf_printf(&line, "quorate %.*s", SPAN_ARG(name));
		say(w,
		    "To finish, run `%.*s` again with the same options, as the "
		    "operator who created the request (%s).\n",
		    SPAN_ARG(line), r->requester);
	}
	json_set(w->json, "repeat", json_span(buf_span(&line)));
}

/* An error leaves the request applied, and its text says so. */
static enum code follow_all(struct report *w, struct err *e)
{
	const struct request *r = w->sent->r;
	struct span repeats = order_file_repeats(&r->file);
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && i < request_envelope(r)->commands_n;
	     i++)
		rc = follow(w, i, e);
	if (rc == E_OK && w->wait && (rc = wait_published(w, e)) == E_OK) {
		say(w, "Every node has applied and published the change.\n");
		json_set(w->json, "published_everywhere", json_true());
	}
	if (repeats.len > 0)
		finish_or_tell_repeat(w, repeats);
	if (rc == E_OK || w->sent->strict)
		return rc;
	/* Scripts for 1.1.0 expect status 0 once the request is applied. */
	(void)err_wrap(e, rc, "warning");
	output_error(w->a->err, e->text);
	return E_OK;
}

/* ---- Output ---- */

static void print_outcome(const struct report *w)
{
	const char *what;
	json_t *value;
	size_t i = 0;

	if (w->sent->in_effect) {
		say(w, "This is already in effect, so nothing was logged.\n");
		return;
	}
	if (submission_is_repeat(w->sent)) {
		say(w, "The approval request was already applied%s.\n",
		    LOGGED_AT(w->a, w->sent->index));
		return;
	}
	say(w, "The approval request was applied%s. It was to ",
	    LOGGED_AT(w->a, w->sent->index));
	json_object_foreach(w->asked, what, value)
	{
		say(w, "%s", i++ > 0 ? "; to " : "");
		output_text(w->words, what);
	}
	say(w, ".\n");
}

static enum code finish(struct report *w, struct err *e)
{
	enum code rc;

	if (w->words != NULL)
		print_outcome(w);
	json_set(w->json, "orders", json_incref(w->sent->r->acts));
	json_set(w->json, "index", json_u64(w->sent->index));
	if ((rc = follow_all(w, e)) != E_OK || w->words != NULL)
		return rc;
	return json_failed(w->json) ? err_nomem(e)
				    : output_pack(w->a, e, "O", w->json);
}

/* Some node has not applied the lift from the log.  If it does so during
 * --wait all, the lift ends like any other change. */
static enum code finish_lift(struct report *w, struct err *e)
{
	const struct submission *sent = w->sent;
	struct err late;
	enum code rc, waited = E_OK;

	if (sent->strict && sent->index == 0) {
		waited = err_set(&late, E_UNAVAILABLE,
		    "--wait all: not every node has applied the lift from the "
		    "log");
	} else if (sent->strict &&
		   (waited = wait_published(w, &late)) == E_OK) {
		deliver_end(sent->s);
		return finish(w, e);
	}
	rc = lift_finish(w->a, sent->s, request_envelope(sent->r)->commands,
	    sent->index, json_pack("{s:O}", "orders", sent->r->acts), e);
	return rc == E_OK && waited != E_OK
		   ? err_set(e, waited, "%s", late.text)
		   : rc;
}

/* A script finds the table on the first line.  On a terminal it is a detail. */
static void print_table_first(const struct report *w)
{
	if (w->words == NULL || terminal_is(w->words))
		return;
	output_table(w->words, w->sent->r->acts, REQUEST_COLUMNS);
	say(w, "\n");
}

static void print_table_last(const struct report *w)
{
	if (w->words == NULL || !terminal_is(w->words) ||
	    (!cli_flag(w->a, "--verbose") &&
		!json_has(w->asked, ASKED_UNNAMED)))
		return;
	say(w, "\n");
	output_table(w->words, w->sent->r->acts, REQUEST_COLUMNS);
}

/* ---- The command ---- */

static enum code send_revocation(struct revocation *r, void *arg, struct err *e)
{
	struct submission *sent = arg;
	enum code rc = submission_send(sent, e);

	r->index = sent->index;
	r->again = sent->again;
	return rc;
}

static enum code submit_revocation(struct report *w, struct err *e)
{
	const struct ca_envelope *env = request_envelope(w->sent->r);
	struct revocation r = {.s = w->sent->s,
	    .commands = env->commands,
	    .n = env->commands_n,
	    .file = w->sent->path,
	    .orders = w->sent->r->acts,
	    .waits = w->wait,
	    .lenient = !w->sent->strict};
	enum code rc = revocation_send(&r, send_revocation, w->sent, e);

	if (rc != E_OK)
		return rc;
	print_table_first(w);
	rc = revocation_finish(w->a, &r, e);
	print_table_last(w);
	return rc;
}

static enum code submit_other(struct report *w, struct err *e)
{
	const struct ca_admin *first = request_envelope(w->sent->r)->commands;
	struct session *s = w->sent->s;
	bool lifts = first->kind == CA_ADMIN_LIFT_BLOCK;
	enum code rc;

	if (removes_node(first))
		member_removed_begin(&w->removed, s, first->u.set_node.id);
	if ((rc = submission_send(w->sent, e)) != E_OK)
		return rc;
	print_table_first(w);
	if (lifts && !lift_is_everywhere(s)) {
		rc = finish_lift(w, e);
	} else {
		if (lifts && w->words != NULL)
			(void)revoke_answer_held(w->words, s, &first->u.revoke);
		rc = finish(w, e);
	}
	print_table_last(w);
	return rc;
}

static enum code submit(
    struct cli_args *a, struct submission *sent, struct err *e)
{
	const struct request *r = sent->r;
	json_auto_t *json = json_object(), *asked = asked_of(r);
	struct report w = {.a = a,
	    .sent = sent,
	    .asked = asked,
	    .words = output_words(a),
	    .json = json,
	    .wait = sent->strict ||
		    span_eq_str(buf_span(&r->file.afterwards), ORDER_WAITS)};

	sent->in_effect = submission_changes_nothing(sent);
	return request_envelope(r)->commands->kind == CA_ADMIN_REVOKE
		   ? submit_revocation(&w, e)
		   : submit_other(&w, e);
}

static enum code submit_suspension(
    struct cli_args *a, struct submission *w, struct err *e)
{
	struct suspension_sent sent = {
	    .command = request_envelope(w->r)->commands, .orders = w->r->acts};

	sent.rc = submission_send(w, e);
	sent.index = w->index;
	return suspension_finish(a, w->s, &sent, e);
}

static enum code refuse_recovery(const struct session *s,
    const struct request *r, const char *path, struct err *e)
{
	CLEANUP(buf_free) struct buf line = {0};

	if (order_note_get(s, request_envelope(r)->nonce, &line))
		(void)fprintf(output_later(s->args->err),
		    "To carry it out, run: %.*s --approval %s\n",
		    SPAN_ARG(line), SHELL_WORD(path));
	return err_set(e, E_INVAL,
	    "%s approves a recovery, which is not submitted to running nodes: "
	    "run quorate %s again, and give this file with --approval",
	    path,
	    r->recovery.restores ? "snapshot restore" : "recover --alone");
}

/* Only `apply` can tell whether a thief may know such a node's seal key. */
static enum code refuse_readmission(
    struct session *s, const struct request *r, const char *path, struct err *e)
{
	const struct ca_envelope *env = request_envelope(r);
	enum distrust is = DISTRUST_NONE;
	char name[CA_NAME_MAX + 1];
	enum code rc = E_OK;

	if (r->logged || !span_eq_str(order_file_repeats(&r->file), "apply"))
		return E_OK;
	for (size_t i = 0; rc == E_OK && i < env->commands_n; i++) {
		const struct span in = ca_key_cluster_of(&env->commands[i]);

		if (in.len > 0 && span_copy(name, sizeof(name), in) &&
		    (rc = distrust_find(s, name, &is, e)) == E_OK &&
		    is != DISTRUST_NONE)
			return err_set(e, E_DENIED,
			    "%s brings cluster %s back, so its seal key must "
			    "be checked first. Have %s run: quorate apply -f "
			    "quorate.yaml --prune --readmit %s",
			    path, name, r->requester, name);
	}
	return rc;
}

static enum code dispatch(
    struct cli_args *a, struct session *s, struct request *r, struct err *e)
{
	const struct order_part *p = &r->file.parts[0];
	bool waits = cli_value(a, "--wait") != NULL;
	/* A request that is applied already can still be waited for, or get
	 * its deny rule. */
	struct submission w = {.s = s,
	    .r = r,
	    .path = a->operands[0],
	    .strict = waits,
	    .may_repeat = waits || cli_flag(a, "--kube-context")};
	enum code rc;

	if (request_is_recovery(r))
		return refuse_recovery(s, r, w.path, e);
	if ((rc = refuse_readmission(s, r, w.path, e)) != E_OK ||
	    (rc = revoke_deny_usage(
		 s, p->env.commands, p->env.commands_n, e)) != E_OK ||
	    (rc = revoke_deny_guard_request(
		 s, p->env.commands, p->env.commands_n, e)) != E_OK ||
	    (rc = submission_prepare(&w, e)) != E_OK)
		return rc;
	/* That is in no log, and each node is told. */
	if (p->env.commands[0].kind == CA_ADMIN_SHUN)
		return shun_submit(a, s, &p->env, buf_span(&p->msg), e);
	if (p->env.commands_n == 1 && suspension_is(p->env.commands))
		return submit_suspension(a, &w, e);
	if (ca_address_in(&p->env) != NULL && !r->logged)
		return address_submit(
		    a, s, &p->env, buf_span(&p->msg), r->acts, e);
	return submit(a, &w, e);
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
