#include "cli/recovery/alone.h"

#include "cli/recovery/lost_issuers.h"
#include "cli/term/output.h"
#include "datadir/recovery/alone.h"
#include "json/json.h"

static size_t count_voters(const struct recovery *r)
{
	size_t voters = 0;

	for (size_t i = 0; i < r->view->nodes_n; i++)
		voters += r->view->nodes[i].member == CA_MEMBER_VOTER;
	return voters;
}

static bool removes_any(const struct recovery *r)
{
	for (size_t i = 0; i < r->view->nodes_n; i++)
		if (alone_removes(&r->view->nodes[i], r->node))
			return true;
	return false;
}

static json_t *found_json(const struct recovery *r)
{
	json_t *o = json_object(), *gone = json_array();

	for (size_t i = 0; i < r->view->nodes_n; i++) {
		const struct ca_node *n = &r->view->nodes[i];

		if (alone_removes(n, r->node))
			json_array_append_new(gone, json_u64(n->id));
	}
	json_set(o, "node", json_u64(r->node));
	json_set(o, "voters", json_u64(count_voters(r)));
	json_set(o, "removed", gone);
	json_set(o, "last_index", json_u64(r->last_index));
	json_set(o, "last_time", json_time_ms(r->last_time_ms));
	json_set(o, "trust_lost", json_u64(r->trust_lost));
	recovery_risks_json(o, r);
	return o;
}

static void tell(const struct lost *l)
{
	fprintf(output_later(l->a->out),
	    "\nRecovery makes node %llu the only voter (there are %llu now). "
	    "It removes these nodes, which must never start again with "
	    "their existing data:\n",
	    (unsigned long long)l->recovery.node,
	    (unsigned long long)count_voters(&l->recovery));
	lost_tell(l);
	lost_issuers_tell(l);
}

static enum code check_cluster(const struct lost *l, struct err *e)
{
	struct err why = {0};

	if (cli_flag(l->a, "--force") ||
	    (recovery_check_cluster(&l->recovery, &why) == E_OK &&
		recovery_check_survivor(&l->recovery, l->s, &why) == E_OK))
		return E_OK;
	return err_set(e, E_DENIED,
	    "%s. Recover there; or make sure that its node is stopped for "
	    "good, and add --force",
	    why.text);
}

static enum code check_standing(const struct lost *l, struct err *e)
{
	if (l->recovery.view->level >= CA_LEVEL_1_3 &&
	    !l->facts.suspended.yes && !l->facts.suspended.no)
		(void)fprintf(l->a->err,
		    "Warning: the pod runs quorate 1.3, which does not say "
		    "whether node %llu is suspended. Do not recover a "
		    "suspended node.\n",
		    (unsigned long long)l->recovery.node);
	if (cli_flag(l->a, "--force") || !l->recovery.suspended)
		return E_OK;
	return err_set(e, E_DENIED,
	    "node %llu is suspended, and would become the only voter. Recover "
	    "a node that you trust; or, if the suspension was a mistake, add "
	    "--force and lift it afterwards",
	    (unsigned long long)l->recovery.node);
}

static enum code check_keys(const struct lost *l, struct err *e)
{
	if (cli_flag(l->a, "--force") || !lost_signs_with_revoked(l))
		return E_OK;
	return err_set(e, E_DENIED,
	    "this node would issue with a key that was revoked after its log "
	    "ends. Recover from a newer disk, or restore a backup, which "
	    "leaves that key out; --force goes on with it until you revoke it "
	    "again");
}

static enum code take(struct lost *l, const struct ca_node *self, struct err *e)
{
	enum code rc = volume_do(&l->volume, "alone",
	    json_pack("{s:I, s:O}", "last_index",
		(json_int_t)l->recovery.last_index, "entries", l->entries),
	    e);

	if (rc == E_OK)
		lost_follow(l->s, &l->recovery, self);
	return rc;
}

static enum code report(
    const struct lost *l, const struct ca_node *self, struct err *e)
{
	bool yes = cli_flag(l->a, "--yes");
	json_auto_t *found = found_json(&l->recovery),
		    *steps = lost_steps(l, self);

	json_set(found, "done", json_boolean(yes));
	json_set(found, "issuers_revoked", json_u64(l->issuers_revoked));
	json_set(found, "next", json_incref(steps));
	if (l->a->form == FORM_JSON)
		return output_json(l->a->out, found, e);
	if (cli_value(l->a, "--approval") != NULL)
		recovery_print_revoked(
		    output_later(l->a->out), &l->recovery, l->view_after);
	if (!yes) {
		fprintf(l->a->out,
		    "Node %llu (%.*s) would become the only voter.\n",
		    (unsigned long long)self->id, SPAN_ARG(self->cluster));
		lost_tell_cost(l, "would be");
		fputs("Dry run. Add --yes to recover the node.\n", l->a->out);
		return E_OK;
	}
	fprintf(l->a->out,
	    "Recovery is complete. Node %llu (%.*s) is the only voter, and the "
	    "others must never start again with their data.\n",
	    (unsigned long long)self->id, SPAN_ARG(self->cluster));
	lost_tell_steps(l, steps);
	return E_OK;
}

static enum code go_on(struct lost *l, struct err *e)
{
	const struct recovery *r = &l->recovery;
	const struct ca_node *self = ca_view_node(r->view, r->node);
	enum code rc;

	if (self == NULL)
		return err_set(e, E_CORRUPT, "node %llu is not in its own log",
		    (unsigned long long)r->node);
	if (!removes_any(r))
		return err_set(e, E_CONFLICT,
		    "node %llu is already the only member and needs no "
		    "recovery%s. If an interrupted run recovered it, go on at "
		    "docs/runbooks/disaster-recovery.md#afterwards",
		    (unsigned long long)r->node,
		    l->volume.restarts ? "" : "; start it");
	if (l->a->form != FORM_JSON)
		tell(l);
	rc = recovery_check_signer(r, l->s, e);
	if (rc == E_OK)
		rc = check_standing(l, e);
	if (rc == E_OK)
		rc = check_cluster(l, e);
	if (rc == E_OK)
		rc = check_keys(l, e);
	if (rc == E_OK && cli_flag(l->a, "--yes"))
		recovery_note_signature(r, l->s);
	if (rc == E_OK)
		rc = lost_issuers_order(l, self, e);
	if (rc == E_OK && cli_flag(l->a, "--yes"))
		rc = take(l, self, e);
	return rc == E_OK ? report(l, self, e) : rc;
}

enum code alone_run(struct cli_args *a, struct err *e)
{
	struct disk_call c = {.operation = "describe"};
	struct lost l = {0};
	enum code rc = lost_open(&l, a, e);

	if (rc == E_OK)
		rc = volume_run(&l.volume, &c, json_object(), e);
	l.facts = log_facts_read(c.reply);
	if (rc == E_OK)
		rc = recovery_read(&l.recovery, l.s, &l.facts, false, e);
	if (rc == E_OK)
		rc = go_on(&l, e);
	return lost_close(&l, rc, e);
}
