/* deliver.c -- Sends a revocation to the log if there is a quorum, and to the
 * journal of each node that has none.
 *
 * Every node gets the same envelope.  The log applies its nonce once, so the
 * copy in a journal cannot bring back a block that was lifted meanwhile. */
#include "cli/change/deliver.h"

#include <stdlib.h>
#include <string.h>

#include "base/thread.h"
#include "ca/apply/suspend.h"
#include "ca/model/blocks.h"
#include "cli/change/change.h"
#include "cli/cleanup.h"
#include "cli/session/audit.h"
#include "cli/session/local.h"
#include "cli/session/survey.h"
#include "cli/session/view.h"
#include "cli/term/output.h"
#include "cli/term/wait.h"
#include "json/json.h"
#include "wire/wire.h"
#include "cli/answers/receipts.h"
#include "cli/answers/log_answers.h"

#define POLL_MS 100
/* A node that has just lost its quorum needs about this long to go offline. */
#define SETTLE_MS 3000

/* An address at which a node may answer. */
struct target {
	const char *server;
	uint64_t node; /* 0: whichever answers */
	struct node_status *status;
	enum delivery_outcome outcome;
	bool silent;     /* it has cost one timeout, and is not asked again */
	bool unanswered; /* it may have journaled an earlier copy */
	bool online; /* it has a quorum, and takes commands only for the log */
	struct journaled_answer answer;
	struct err why;
};

struct delivery {
	struct session *s;
	struct span signed_msg;
	bool is_lift, is_suspension;
	uint64_t index;   /* 0: it is not in the log */
	enum code log_rc; /* E_UNAVAILABLE: it was not proposed */
	struct err log_why;
	const struct ca_view *v; /* the session's */
	struct survey_list list;
	struct target targets[SESSION_SERVERS_MAX];
	/* The targets' threads set these two, and then post `progress`. */
	atomic_bool journaled;
	atomic_size_t finished;
	platform_semaphore progress;
};

/* ---- Before the command ---- */

/* A node that was cut off before the window was turned off still has one. */
static bool has_window(const struct node_status *status)
{
	for (size_t i = 0; i < status->members_n; i++)
		if (status->members[i].may_issue_offline.yes)
			return true;
	return status->window_s > 0;
}

enum code deliver_begin(struct session *s, struct err *e)
{
	struct local_choice c;
	enum code rc = local_choose_urgent(s, &c, e);

	s->urgent = true;
	s->change->reach.asked = rc == E_OK ? c.status : NULL;
	if (rc != E_OK || c.status == NULL || !has_window(c.status))
		return rc;
	s->change->reach.delivers = true;
	return !c.quorum ? local_enter(s, &c, e) : E_OK;
}

void deliver_end(struct session *s)
{
	s->change->reach.delivers = false;
	s->change->reach.nodes_n = 0;
}

static bool is_address_of(const struct ca_node *n, const char *server)
{
	char name[300];

	for (size_t i = 0; n != NULL && i < n->api_addresses_n; i++)
		if (server_name(
			n->api_addresses[i], n->api_port, name, sizeof(name)) &&
		    strcmp(name, server) == 0)
			return true;
	return false;
}

/* Moves the servers of those nodes to the end, and returns how many precede. */
static size_t put_last(
    struct session *s, const struct ca_view *v, const struct ca_suspend *c)
{
	size_t others = 0;

	for (size_t i = 0; i < s->servers_n; i++) {
		char *server = s->servers[i];
		bool is = false;

		for (size_t k = 0; k < c->n; k++)
			is |= is_address_of(
			    ca_view_node(v, ca_who(v, c->nodes[k]).now),
			    server);
		if (is)
			continue;
		s->servers[i] = s->servers[others];
		s->servers[others++] = server;
	}
	return others;
}

enum code deliver_begin_suspension(
    struct session *s, const struct ca_suspend *c, struct err *e)
{
	const struct ca_view *v;
	size_t all = s->servers_n, others = 0;
	enum code rc;

	if (s->trust != NULL && ca_replay_view(s->trust, &v, NULL) == E_OK)
		others = put_last(s, v, c);
	s->servers_n = others > 0 ? others : all;
	rc = session_use(s, (const char *const *)s->servers, s->servers_n, e);
	if (rc == E_OK)
		rc = deliver_begin(s, e);
	s->servers_n = all;
	return rc;
}

bool deliver_takes(const struct ca_admin *commands, size_t n)
{
	return deliver_revokes(commands, n) ||
	       lift_by_ids(commands, n) != NULL ||
	       ca_suspension_in(commands, n) != NULL;
}

bool deliver_revokes(const struct ca_admin *commands, size_t n)
{
	for (size_t i = 0; i < n; i++)
		if (commands[i].kind != CA_ADMIN_REVOKE)
			return false;
	return n > 0;
}

/* ---- The addresses ---- */

/* It asks no node: the quorum may just have gone. */
static enum code find_targets(struct delivery *d, struct err *e)
{
	enum code rc = d->s->trust != NULL
			   ? session_keep_view(d->s, d->s->trust, &d->v, e)
			   : err_set(e, E_NOTFOUND, "no member is known");

	if (rc != E_OK)
		return rc;
	survey_list_members(&d->list, d->s, d->v);
	for (size_t i = 0; i < d->list.n; i++)
		d->targets[i] = (struct target){
		    .server = d->list.servers[i], .node = d->list.nodes[i]};
	return session_keep(
	    d->s, d->s->change->reach.silent = json_object(), e);
}

/* ---- One node, on a thread of its own ---- */

static bool get_status(struct client *c, struct target *t)
{
	struct node_status *status;

	if (node_status_get(&status, c, 0, &t->why) != E_OK) {
		t->silent = t->status == NULL;
		return false;
	}
	if (t->node != 0 && status->id != t->node) {
		err_set(&t->why, E_CONFLICT, "node %llu answers at %s",
		    (unsigned long long)status->id, t->server);
		node_status_free(status);
		return false;
	}
	node_status_free(t->status);
	t->status = status;
	t->online = status->quorum.yes && !status->offline.yes;
	return true;
}

/* False: the node is not offline, which may change in a moment. */
static bool post(struct client *c, struct target *t, struct span signed_msg)
{
	const struct client_request r = {.method = "POST",
	    .path = "/v1/offline/revoke",
	    .type = "application/octet-stream",
	    .body = signed_msg,
	    .once = true};
	json_auto_t *answer = NULL;
	enum code rc = client_json(c, 0, &r, &answer, &t->why);

	t->answer = journaled_answer_of(answer);
	if (t->answer.journaled.yes)
		t->outcome = DELIVERY_JOURNALED;
	else if (rc == E_OK || rc == E_TIMEOUT)
		t->outcome = DELIVERY_UNKNOWN;
	t->unanswered |= t->outcome == DELIVERY_UNKNOWN;
	return rc != E_CONFLICT;
}

/* False: it is worth another try. */
static bool try_target(
    struct client *c, struct target *t, const struct delivery *d)
{
	if (!get_status(c, t))
		return true;
	t->outcome = t->unanswered ? DELIVERY_UNKNOWN : DELIVERY_REFUSED;
	if (d->index != 0 && t->status->applied >= d->index) {
		t->outcome = DELIVERY_LOGGED;
		return true;
	}
	if (!t->online) {
		bool settled = post(c, t, d->signed_msg);

		/* It may have applied the entry before it lost its quorum. */
		if (!settled && d->log_rc == E_TIMEOUT)
			t->outcome = DELIVERY_UNKNOWN;
		return settled;
	}
	if (d->index != 0) {
		t->outcome = DELIVERY_UNKNOWN;
		err_set(&t->why, E_UNAVAILABLE,
		    "it has not applied log index %llu yet",
		    (unsigned long long)d->index);
		return false;
	}
	t->why = d->log_why;
	if (d->log_rc == E_TIMEOUT)
		t->outcome = DELIVERY_UNKNOWN;
	return d->log_rc != E_TIMEOUT;
}

static bool ask_target(struct client *c, size_t server, void *arg)
{
	struct delivery *d = arg;
	struct target *t = &d->targets[server];

	WAIT_LOOP(w, .limit_ms = SETTLE_MS, .brief = true)
		if (t->silent || t->outcome >= DELIVERY_JOURNALED ||
		    try_target(c, t, d))
			break;
	if (t->outcome == DELIVERY_JOURNALED)
		d->journaled = true;
	d->finished++;
	platform_semaphore_post(&d->progress);
	return false;
}

/* ---- All nodes at once ---- */

static void announce_acceptance(void *arg)
{
	struct delivery *d = arg;

	while (d->index == 0 && !d->journaled && d->finished < d->list.n)
		thread_pause(&d->progress, POLL_MS);
	if (d->s->change->reach.accepted != NULL &&
	    (d->index != 0 || d->journaled))
		d->s->change->reach.accepted(
		    d->s->change->reach.accepted_arg, d->index);
}

static enum code ask_targets(struct delivery *d, struct err *e)
{
	const struct survey v = {.servers = d->list.servers,
	    .servers_n = d->list.n,
	    .ask = ask_target,
	    .meanwhile = announce_acceptance,
	    .arg = d};
	enum code rc;

	d->finished = 0;
	platform_semaphore_init(&d->progress);
	rc = survey_run(d->s, &v, e);
	platform_semaphore_destroy(&d->progress);
	for (size_t i = 0; i < d->list.n; i++)
		if (d->targets[i].silent)
			json_set(d->s->change->reach.silent, d->list.servers[i],
			    json_true());
	return rc;
}

/* ---- The log ---- */

static bool has_nonce(const json_t *act, const uint8_t *nonce)
{
	struct ca_entry *en = malloc(sizeof(*en));
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	struct ca_trust_entry t;
	CLEANUP(buf_free) struct buf raw = {0};
	bool same = en != NULL &&
		    json_entry_read(act, &t, &raw, NULL) == E_OK &&
		    wire_entry_decode(t.raw, en, &mem, NULL) == E_OK &&
		    en->kind == CA_ADMIN &&
		    memcmp(en->u.admin.nonce, nonce, CA_NONCE_LEN) == 0;

	free(en);
	return same;
}

/* A file is submitted again for a node that was not reached the first time.
 * The log then refuses it as a replay, which must not end the delivery. */
static void find_in_log(struct delivery *d)
{
	struct ca_envelope *env = malloc(sizeof(*env));
	json_auto_t *acts = json_array();
	json_t *act;
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	size_t i, at = SIZE_MAX;

	if (env != NULL &&
	    wire_envelope_decode(d->signed_msg, env, &mem, NULL) == E_OK &&
	    fetch_acts(d->s, acts, NULL) == E_OK)
		json_array_foreach(acts, i, act)
		{
			if (has_nonce(act, env->nonce))
				at = i;
		}
	if (at != SIZE_MAX &&
	    find_envelope(d->s, env, &d->index, NULL) == E_OK) {
		d->log_rc = E_OK;
		d->s->change->outcome.replayed = true;
		d->s->change->outcome.revoked =
		    entry_answer_at(acts, at).revoked;
	}
	free(env);
}

static void send_to_log(struct delivery *d, const char *look)
{
	d->log_rc =
	    session_send(d->s, d->signed_msg, look, &d->index, &d->log_why);
	if (d->log_rc != E_OK)
		d->index = 0;
	if (d->log_rc == E_CONFLICT)
		find_in_log(d);
}

/* None of the session's servers had a quorum, but another member may. */
static enum code try_other_side(
    struct delivery *d, const char *look, struct err *e)
{
	const char *server = NULL;
	enum code rc;

	for (size_t i = 0; server == NULL && i < d->list.n; i++)
		if (d->targets[i].online)
			server = d->targets[i].server;
	if (server == NULL)
		return E_OK;
	if ((rc = session_use(d->s, &server, 1, e)) != E_OK)
		return rc;
	d->s->local = NULL;
	d->s->asked = false;
	send_to_log(d, look);
	return ask_targets(d, e);
}

/* An offline node refuses an envelope that it has applied from the log. */
static enum code try_as_repeat(struct delivery *d, struct err *e)
{
	bool conflict = false;

	for (size_t i = 0; i < d->list.n; i++)
		conflict |= d->targets[i].outcome == DELIVERY_REFUSED &&
			    d->targets[i].why.code == E_CONFLICT;
	if (conflict)
		find_in_log(d);
	return d->index != 0 ? ask_targets(d, e) : E_OK;
}

/* ---- A row for each member ---- */

/* An answer at the member's own address outranks one that claims its ID. */
static struct target *target_of(struct delivery *d, uint64_t node)
{
	struct target *best = NULL;

	for (size_t i = 0; i < d->list.n; i++) {
		struct target *t = &d->targets[i];

		if (t->node != node &&
		    (t->status == NULL || t->status->id != node))
			continue;
		if (best == NULL || (best->outcome == DELIVERY_UNREACHABLE &&
					t->status != NULL))
			best = t;
	}
	return best;
}

/* A node that cannot be reached from here may still follow the log. */
static bool has_applied(struct delivery *d, uint64_t node)
{
	WAIT_LOOP(w, .limit_ms = SETTLE_MS, .brief = true) {
		CLEANUP(node_status_freep) struct node_status *status = NULL;
		const struct member_status *member;

		if (node_status_get(&status, d->s->client, CLIENT_ANY, NULL) !=
		    E_OK)
			break;
		member = node_status_member(status, node);
		if (member->applied >= d->index)
			return true;
		if (!member->reachable.yes)
			break;
	}
	return false;
}

/* The latest end of its window that any node knows of; NULL: it has none. */
static const char *window_end(const struct delivery *d, uint64_t node)
{
	const char *latest = "";

	for (size_t i = 0; i < d->list.n; i++) {
		const char *until =
		    node_status_member(d->targets[i].status, node)
			->may_issue_until;

		if (strcmp(until, latest) > 0)
			latest = until;
	}
	return latest[0] != '\0' ? latest : NULL;
}

/* Then no window limits those nodes, and they do not know of the revocation. */
static bool others_may_have_quorum(struct delivery *d)
{
	size_t voters = 0, away = 0;

	for (size_t i = 0; i < d->v->nodes_n; i++) {
		const struct ca_node *n = &d->v->nodes[i];
		const struct target *t = target_of(d, n->id);

		if (n->removed || n->member != CA_MEMBER_VOTER)
			continue;
		voters++;
		away += t == NULL || t->status == NULL || t->online;
	}
	return d->index == 0 && away > voters / 2;
}

/* False: out of memory. */
static bool fill_row(
    struct delivery_row *row, struct delivery *d, const struct ca_node *member)
{
	uint64_t node = member->id;
	const struct target *t = target_of(d, node);
	enum delivery_outcome outcome =
	    t != NULL ? t->outcome : DELIVERY_UNREACHABLE;
	const char *why = t != NULL ? t->why.text : "it has no API address";
	const char *until;
	bool in_force, unlimited;

	if (outcome == DELIVERY_UNREACHABLE && d->index != 0 &&
	    has_applied(d, node))
		outcome = DELIVERY_LOGGED;
	in_force =
	    outcome == DELIVERY_LOGGED ||
	    (outcome == DELIVERY_JOURNALED && t->answer.blocks != d->is_lift);
	unlimited = outcome < DELIVERY_JOURNALED &&
		    (outcome == DELIVERY_UNREACHABLE || t->online) &&
		    others_may_have_quorum(d);
	until =
	    in_force || unlimited || d->is_lift ? NULL : window_end(d, node);
	*row = (struct delivery_row){.id = node,
	    .cluster = session_keep_text(d->s, member->cluster),
	    .outcome = outcome,
	    .why = outcome < DELIVERY_JOURNALED
		       ? session_keep_text(d->s, span_str(why))
		       : NULL,
	    .in_force = in_force,
	    .counts = outcome == DELIVERY_JOURNALED && t->answer.counts,
	    .revoked = outcome == DELIVERY_JOURNALED ? t->answer.revoked : 0,
	    .may_issue_until =
		until != NULL ? session_keep_text(d->s, span_str(until)) : NULL,
	    .may_have_quorum = unlimited};
	return row->cluster != NULL &&
	       (row->why != NULL || outcome >= DELIVERY_JOURNALED) &&
	       (row->may_issue_until != NULL || until == NULL);
}

static enum code add_rows(struct delivery *d, struct err *e)
{
	struct change_reach *reach = &d->s->change->reach;
	struct delivery_row *rows = realloc(
	    reach->nodes, (reach->nodes_n + d->v->nodes_n + 1) * sizeof(*rows));

	if (rows == NULL)
		return err_nomem(e);
	reach->nodes = rows;
	for (size_t i = 0; i < d->v->nodes_n; i++) {
		if (d->v->nodes[i].removed)
			continue;
		if (!fill_row(&rows[reach->nodes_n], d, &d->v->nodes[i]))
			return err_nomem(e);
		reach->nodes_n++;
	}
	return E_OK;
}

/* ---- All of it ---- */

static const char *noun(const struct delivery *d)
{
	return d->is_lift         ? "lift"
	       : d->is_suspension ? "suspension"
				  : "revocation";
}

/* An offline node needs no quorum, so its refusal is the cause.  E_CONFLICT
 * only says that the node is not offline. */
static const char *cause(const struct delivery *d)
{
	for (size_t i = 0; d->log_rc == E_UNAVAILABLE && i < d->list.n; i++)
		if (d->targets[i].outcome == DELIVERY_REFUSED &&
		    d->targets[i].why.code != E_CONFLICT &&
		    d->targets[i].why.code != E_UNAVAILABLE)
			return d->targets[i].why.text;
	return d->log_why.text;
}

static enum code verdict(const struct delivery *d, struct err *e)
{
	if (d->log_rc == E_OK)
		return E_OK;
	if (d->log_rc == E_TIMEOUT)
		return err_set(e, E_TIMEOUT, "%s", d->log_why.text);
	if (deliver_count(d->s, DELIVERY_JOURNALED) > 0)
		return E_OK;
	if (deliver_count(d->s, DELIVERY_UNKNOWN) > 0)
		return err_set(e, E_TIMEOUT,
		    "outcome unknown: no node confirmed the %s; check "
		    "each with `quorate audit --server NODE`",
		    noun(d));
	return err_set(e, d->log_rc, "nothing is %s or journaled: %s",
	    d->is_lift         ? "lifted"
	    : d->is_suspension ? "suspended"
			       : "revoked",
	    cause(d));
}

static enum code deliver(struct delivery *d, const char *look, struct err *e)
{
	enum code rc;

	d->log_rc = err_set(&d->log_why, E_UNAVAILABLE,
	    "there is no quorum (see docs/runbooks/no-quorum.md)");
	if (d->s->local == NULL)
		send_to_log(d, look);
	/* A serial that the log lacks may be in a journal.  Any other refusal
	 * would be repeated at the merge. */
	if (d->log_rc != E_OK && d->log_rc != E_UNAVAILABLE &&
	    d->log_rc != E_TIMEOUT && d->log_rc != E_NOTFOUND)
		return err_set(e, d->log_rc, "%s", d->log_why.text);
	rc = find_targets(d, e);
	if (rc == E_OK)
		rc = ask_targets(d, e);
	if (rc == E_OK && d->s->local != NULL)
		rc = try_other_side(d, look, e);
	if (rc == E_OK && d->s->local != NULL && d->index == 0)
		rc = try_as_repeat(d, e);
	if (rc == E_OK)
		rc = add_rows(d, e);
	if (rc == E_OK)
		return verdict(d, e);
	return err_wrap(e, rc,
	    "the %s is %s, and may not have reached every node", noun(d),
	    d->index != 0 ? "logged" : "not known to be logged");
}

static void read_kind(struct delivery *d)
{
	CLEANUP(wire_freep) struct wire_memory *mem = NULL;
	struct ca_envelope env;

	if (wire_envelope_decode(d->signed_msg, &env, &mem, NULL) == E_OK) {
		d->is_lift = lift_by_ids(env.commands, env.commands_n) != NULL;
		d->is_suspension =
		    ca_suspension_in(env.commands, env.commands_n) != NULL;
	}
}

enum code deliver_send(struct session *s, struct span signed_msg,
    const char *look, uint64_t *index, struct err *e)
{
	struct delivery *d = calloc(1, sizeof(*d));
	enum code rc;

	buf_clear(&s->change->reach.delivered);
	if (d == NULL ||
	    !buf_add_span(&s->change->reach.delivered, signed_msg)) {
		free(d);
		return err_nomem(e);
	}
	d->s = s;
	d->signed_msg = signed_msg;
	read_kind(d);
	wait_change_is_sent();
	rc = deliver(d, look, e);
	if (index != NULL)
		*index = d->index;
	for (size_t i = 0; i < d->list.n; i++)
		node_status_free(d->targets[i].status);
	free(d);
	return rc;
}
