/* quorate issuer suspend: has the mesh refuse all that a cluster's nodes have
 * certified, and lifts that. */
#include "cli/issuers/commands/issuer_suspend.h"

#include <string.h>

#include "base/clock.h"
#include "ca/apply/suspend.h"
#include "ca/apply/upgrade.h"
#include "cli/certs/cutoff.h"
#include "cli/certs/suspension.h"
#include "cli/certs/suspension_check.h"
#include "cli/certs/suspension_result.h"
#include "cli/change/change.h"
#include "cli/change/deliver.h"
#include "cli/issuers/commands/issuer_end.h"
#include "cli/session/local.h"
#include "cli/session/standing.h"
#include "cli/term/near.h"
#include "cli/term/output.h"
#include "json/json.h"

#define LOOK "quorate status"

struct order {
	struct cli_args *a;
	struct session *s;
	const char *cluster;
	uint64_t node; /* 0: all of the cluster's */
	struct ca_admin *command;
};

/* ---- Which nodes ---- */

static bool is_meant(
    const struct order *o, const struct ca_view *v, const struct ca_node *n)
{
	return span_eq_str(n->cluster, o->cluster) &&
	       (o->node == 0 || ca_who(v, o->node).now == n->id);
}

/* A removed node counts, because its keys may be in the cluster too. */
static void choose(const struct order *o, const struct ca_view *v)
{
	struct ca_suspend *c = &o->command->u.suspend;

	c->n = 0;
	for (size_t i = 0; i < v->nodes_n && c->n < CA_LIST_MAX; i++)
		if (is_meant(o, v, &v->nodes[i]) &&
		    ca_node_can_pass(v, v->nodes[i].id, clock_unix_ms() / 1000))
			c->nodes[c->n++] = v->nodes[i].id;
}

static enum code refuse_nobody(
    const struct order *o, const struct ca_view *v, struct err *e)
{
	struct near n = {.word = o->cluster};
	char hint[NEAR_SIZE];

	for (size_t i = 0; i < v->nodes_n; i++) {
		if (span_eq_str(v->nodes[i].cluster, o->cluster))
			return err_set(e, E_NOTFOUND,
			    "no %snode of cluster %s has an issuer that is "
			    "neither revoked nor expired; see `quorate issuer "
			    "list`",
			    o->node != 0 ? "such " : "", o->cluster);
		near_try_span(&n, v->nodes[i].cluster);
	}
	return err_set(e, E_NOTFOUND,
	    "no node is in a cluster %s%s `quorate issuer list` shows the "
	    "issuers",
	    o->cluster, n.best != NULL ? near_hint(&n, hint) : ":");
}

static enum code check_level(const struct ca_view *v, struct err *e)
{
	return ca_level_check(
	    v->level, CA_LEVEL_1_3, "quorate issuer suspend", e);
}

static enum code find_nodes(const struct order *o, struct err *e)
{
	const struct ca_view *v;
	enum code rc = session_trust(o->s, &v, e);

	if (rc != E_OK)
		return rc;
	choose(o, v);
	return o->command->u.suspend.n == 0 ? refuse_nobody(o, v, e)
					    : check_level(v, e);
}

/* A node that was removed is probably the stolen one, so it takes --node. */
static bool is_lifted(const struct order *o, struct ca_who who)
{
	return who.standing == CA_SUSPENDED ||
	       (who.standing == CA_REMOVED_SUSPENDED && o->node != 0);
}

static enum code refuse_no_lift(
    const struct order *o, const struct ca_view *v, struct err *e)
{
	bool known = false, removed = false;

	for (size_t i = 0; i < v->nodes_n; i++) {
		if (!span_eq_str(v->nodes[i].cluster, o->cluster))
			continue;
		known = true;
		removed |= ca_is_suspended(ca_who(v, v->nodes[i].id));
	}
	if (!known)
		return refuse_nobody(o, v, e);
	return err_set(e, E_NOTFOUND, "no %snode of cluster %s is suspended%s",
	    o->node != 0 ? "such " : "", o->cluster,
	    o->node == 0 && removed
		? "; for one that was removed, add --node ID"
		: "");
}

/* The lift names only what is suspended, and the entry as of which it is. */
static enum code find_suspended(const struct order *o, struct err *e)
{
	struct ca_suspend *c = &o->command->u.suspend;
	const struct ca_view *v;
	const struct node_status *status;
	enum code rc = session_status_confirmed(o->s, &status, e);

	if (rc != E_OK || (rc = session_trust(o->s, &v, e)) != E_OK ||
	    (rc = check_level(v, e)) != E_OK)
		return rc;
	standing_take(o->s, status);
	v = standing_view(o->s, v);
	*c = (struct ca_suspend){.index = status->applied};
	for (size_t i = 0; i < v->nodes_n && c->n < CA_LIST_MAX; i++) {
		const struct ca_node *n = &v->nodes[i];
		const struct suspension_status *row =
		    node_status_suspension(status, n->id);

		if (!is_meant(o, v, n) || !is_lifted(o, ca_who(v, n->id)))
			continue;
		if (row != NULL && !row->logged.yes)
			return err_set(e, E_UNAVAILABLE,
			    "the suspension is still being logged; try again");
		if (ca_suspension_is_final(v, n->id, clock_unix_ms() / 1000))
			return err_set(e, E_CONFLICT, SUSPENSION_IS_FINAL,
			    (unsigned long long)n->id);
		c->nodes[c->n++] = n->id;
	}
	return c->n > 0 ? E_OK : refuse_no_lift(o, v, e);
}

/* ---- A dry run ---- */

static enum code preview_in_json(const struct order *o, struct err *e)
{
	const struct ca_suspend *c = &o->command->u.suspend;
	json_auto_t *nodes = json_array();
	json_t *pods = NULL;
	CLEANUP(cutoff_free) struct cutoff cost = {0};
	enum code rc = cutoff_count(&cost, o->s, o->command, 1, e);

	for (size_t i = 0; i < c->n; i++)
		(void)json_array_append_new(nodes, json_u64(c->nodes[i]));
	if (rc == E_OK &&
	    (rc = suspension_pods(o->s, o->command, &pods, e)) == E_OK)
		rc = output_pack(o->a, e, "{s:b, s:O, s:I, s:b, s:O, s:O, s:o}",
		    "dry_run", true, "nodes", nodes, "certificates",
		    (json_int_t)cost.certs, "partial", cost.partial, "holders",
		    cost.holders, "pods", pods, "descendants",
		    cutoff_descendants_json(&cost));
	return rc;
}

static enum code preview(const struct order *o, struct err *e)
{
	const struct ca_view *v;
	CLEANUP(buf_free) struct buf whose = {0};
	FILE *f = o->a->out;
	enum code rc = session_seen(o->s, &v, e);

	if (rc != E_OK || o->a->form == FORM_JSON)
		return rc == E_OK ? preview_in_json(o, e) : rc;
	suspension_name(&whose, v, o->command);
	(void)fprintf(f,
	    "Dry run: nothing is changed. To suspend %.*s, add "
	    "--yes.\n",
	    SPAN_ARG(whose));
	cutoff_tell(f, o->s, o->command, 1);
	suspension_tell(f, o->s, o->command);
	return E_OK;
}

/* ---- The command ---- */

static enum code send_off(const struct order *o, struct err *e)
{
	struct suspension_sent sent = {.command = o->command};

	sent.rc = session_submit(o->s, o->command, 1, LOOK, &sent.index, e);
	if (o->s->change->ordered) {
		cutoff_tell(o->s->err, o->s, o->command, 1);
		suspension_tell(o->s->err, o->s, o->command);
	}
	return suspension_finish(o->a, o->s, &sent, e);
}

static enum code suspend(const struct order *o, struct err *e)
{
	const struct ca_view *known;
	enum code rc;

	o->command->kind = CA_ADMIN_SUSPEND;
	if (o->s->trust != NULL &&
	    ca_replay_view(o->s->trust, &known, NULL) == E_OK)
		choose(o, known);
	rc = deliver_begin_suspension(o->s, &o->command->u.suspend, e);
	if (rc == E_OK && o->s->local != NULL)
		local_check(o->s);
	if (rc == E_OK && (rc = find_nodes(o, e)) == E_OK)
		rc = suspension_check(o->s, o->command, e);
	if (rc != E_OK)
		return err_wrap(e, rc, "nothing is suspended");
	return cli_flag(o->a, "--yes") ? send_off(o, e) : preview(o, e);
}

static enum code lift(const struct order *o, struct err *e)
{
	enum code rc = find_suspended(o, e);

	o->command->kind = CA_ADMIN_LIFT_SUSPENSION;
	if (rc == E_OK)
		rc = suspension_check(o->s, o->command, e);
	return rc == E_OK ? send_off(o, e)
			  : err_wrap(e, rc, "nothing is lifted");
}

enum code issuer_suspend_run(struct cli_args *a, struct err *e)
{
	struct order o = {.a = a, .cluster = a->operands[0]};
	bool lifts = cli_flag(a, "--lift");
	enum code rc = issuer_take_node(a, &o.node, e);

	if (rc == E_OK && !lifts && cli_flag(a, "--out") &&
	    !cli_flag(a, "--yes"))
		return cli_usage(e, "--out needs --yes");
	if (rc != E_OK ||
	    (rc = session_open(&o.s, a, SESSION_OPERATOR, e)) != E_OK)
		return rc;
	o.command = o.s->change->commands;
	o.s->change->copy_to = cli_value(a, "--out");
	return lifts ? lift(&o, e) : suspend(&o, e);
}
