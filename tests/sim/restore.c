/* restore.c -- one of two voters removes the other, and a new node takes its
 * place (ADR 108).
 *
 * Operators order that at any time, whether the other node is lost or not, so
 * its disk keeps running as an old volume would.  Meanwhile the voters change
 * between one, two and three.  Only in runs with --restore yes. */
#include "sim.h"

#define PATIENCE_MS 20000

const char *const sim_restore_text[SIM_RESTORE_N] = {
#define X(name, what) what,
    SIM_RESTORES(X)
#undef X
};

void restore_tune(struct world *w)
{
	struct tuning *t = &w->t;

	if (!w->wish.restore)
		return;
	t->voters = 1 + sim_below(w, 3);
	t->nodes = 3;
	t->story = STORY_NONE;
	t->far = t->mixed = t->losses = t->repairs = t->changes = false;
	t->slower = 1;
	t->run_ms = 8000;
	t->client_ms = 5 + sim_below(w, 40);
	t->nemesis_ms = 60 + sim_below(w, 100);
	t->drop /= 4;
	t->delay_max = 2 + sim_below(w, 20);
	/* As in a node.  Without it, the replaced voter ends every term. */
	t->pre_vote = true;
	for (int i = 0; i < SIM_PLACES; i++)
		t->priority[i] = 0;
	for (int i = 0; i < SIM_PLACES; i++)
		for (int k = 0; k < SIM_PLACES; k++)
			t->link_ms[i][k] = t->link_drop[i][k] = 0;
}

static void isolate(struct node *n)
{
	for (raft_id id = 1; id <= SIM_NODES; id++)
		n->w->cut[n->id][id] = n->w->cut[id][n->id] = id != n->id;
}

/* ---- Epochs: what a state machine knows of its last change ---- */

static struct epoch *epoch_of(struct node *n)
{
	struct world *w = n->w;
	size_t i = w->epochs_n;

	while (i > 0 && w->epoch[i - 1].index > n->machine.applied)
		i--;
	return i > 0 ? &w->epoch[i - 1] : &w->first_epoch;
}

bool restore_refuses(struct node *n, const struct raft_entry *e,
    const struct raft_conf_change *c)
{
	bool refuses = n->w->wish.restore && n->machine.conf.voters_n == 2 &&
		       c->n == 1 && c->changes[0].type == RAFT_REMOVE &&
		       (e->index + e->term) % 5 == 0;

	n->w->restores[RESTORE_REFUSED] += refuses;
	return refuses;
}

void restore_changed(
    struct node *n, raft_index index, const struct raft_conf_state *before)
{
	struct world *w = n->w;

	if (!w->wish.restore)
		return;
	if (w->epochs_n == 0)
		w->first_epoch.before = *before;
	if (w->epochs_n == 0 || w->epoch[w->epochs_n - 1].index < index) {
		w->epoch = grown(w->epoch, &w->epochs_cap, w->epochs_n + 1,
		    sizeof(*w->epoch));
		w->epoch[w->epochs_n++] = (struct epoch){index, *before, 0};
	}
	/* Its leader may not have applied that yet, and go on without it. */
	if (n->raft->state != RAFT_LEADER && !w->healing && sim_chance(w, 15))
		isolate(n);
}

/* ---- The survivor ---- */

static raft_id other_voter(const struct node *n)
{
	const struct raft_conf_state *c = &n->machine.conf;

	return c->voters[c->voters[0] == n->id];
}

static void count_removal(struct node *n, const struct node *lost)
{
	struct world *w = n->w;

	sim_say(w, "n%llu has removed n%llu", ULL(n->id), ULL(lost->id));
	w->restores[RESTORE_DONE]++;
	w->restores[RESTORE_RUNNING] += lost->up;
	w->restores[RESTORE_LEADING] +=
	    lost->up && lost->raft->state == RAFT_LEADER;
	w->restores[RESTORE_HEIR] += lost->id > w->t.nodes;
	w->restores[RESTORE_BY_HEIR] += n->id > w->t.nodes;
	w->restores[RESTORE_RESUMED] += n->order_cut;
	w->restores[RESTORE_LEARNER] += n->machine.conf.learners_n > 0;
}

/* What the core wants written is slow to reach the disk, and may never. */
static void hinder(struct node *n)
{
	struct world *w = n->w;

	if (!raft_has_ready(n->raft) || !sim_chance(w, 25))
		return;
	n->append.slow_until = w->now + 30;
	n->write_cut = sim_chance(w, 60);
	n->order_cut |= n->write_cut;
	n->ordered = n->ordered && sim_chance(w, 85);
}

/* From here on the cluster must converge without it. */
static void lose(struct node *n)
{
	n->w->restores[RESTORE_LOST] += !n->lost;
	node_crash(n);
	n->lost = true;
}

/* An order survives a crash, as the operators would give it again. */
void restore_tick(struct node *n)
{
	struct world *w = n->w;
	const struct epoch *now = epoch_of(n);
	enum raft_removal result;

	if (w->healing) /* they finish what keeps the cluster from going on */
		n->ordered = w->now > w->t.run_ms + PATIENCE_MS &&
			     now->survivor == n->id;
	n->ordered = n->ordered && n->order_epoch == now->index;
	if (!n->ordered)
		return;
	result = raft_remove_lost(n->raft,
	    &(struct raft_lost){.id = other_voter(n),
		.before = w->epochs_n > 0 ? &now->before : &n->machine.conf});
	if (n->raft->fence.index != 0 && result == RAFT_REMOVAL_WAITS &&
	    sim_chance(w, 10))
		lose(&w->node[other_voter(n)]);
	w->restores[RESTORE_UNSETTLED] += result == RAFT_REMOVAL_UNSETTLED;
	if (result == RAFT_REMOVAL_DONE)
		count_removal(n, &w->node[other_voter(n)]);
	n->ordered = result == RAFT_REMOVAL_WAITS;
	if (!w->healing && (n->ordered || result == RAFT_REMOVAL_DONE))
		hinder(n);
}

/* ---- Operators ---- */

/* They sign for one survivor in each epoch. */
static void order(struct world *w)
{
	struct node *n = sim_any(w);
	struct epoch *now = epoch_of(n);
	const struct raft_conf_state *c = &n->machine.conf;

	if (!n->up || c->voters_n < 2 ||
	    !id_in(c->voters, c->voters_n, n->id) ||
	    (now->survivor != 0 && now->survivor != n->id))
		return;
	now->survivor = n->id;
	n->ordered = true;
	n->order_cut = false;
	n->order_epoch = now->index;
	if (sim_chance(w, 50))
		isolate(&w->node[other_voter(n)]);
}

static struct raft_change next_change(
    struct world *w, const struct raft_conf_state *c)
{
	raft_id id = sim_any(w)->id;

	if (c->voters_n == 3)
		return (struct raft_change){
		    RAFT_REMOVE, c->voters[sim_below(w, 3)]};
	if (c->learners_n > 0 && (c->voters_n == 1 || sim_chance(w, 20)))
		return (struct raft_change){RAFT_ADD_VOTER, c->learners[0]};
	if (c->voters_n == 1 && w->nodes < SIM_NODES && sim_chance(w, 70)) {
		sim_new_node(w);
		node_boot(&w->node[id = w->nodes]);
	}
	if ((c->voters_n == 2 && sim_chance(w, 70)) || w->node[id].lost ||
	    id_in(c->voters, c->voters_n, id))
		return (struct raft_change){RAFT_NOP, 0};
	return (struct raft_change){
	    sim_chance(w, 50) ? RAFT_ADD_LEARNER : RAFT_ADD_VOTER, id};
}

static void change(struct world *w)
{
	struct node *leader = sim_leader(w);
	struct raft_conf_change c = {.n = 1};

	if (leader == NULL || w->now < leader->paused_until)
		return;
	c.changes[0] = next_change(w, &leader->raft->tracker.conf);
	if (c.changes[0].type != RAFT_NOP && sim_chance(w, 20))
		c.transition = RAFT_JOINT_IMPLICIT;
	if (c.changes[0].type != RAFT_NOP && sim_chance(w, 50))
		leader->apply.slow_until = w->now + 500;
	raft_propose_conf_change(leader->raft, &c);
	node_after(leader);
}

void restore_act(struct world *w)
{
	unsigned draw = sim_below(w, 10);

	if (draw < 3)
		net_heal(w);
	else if (draw < 7)
		change(w);
	else
		order(w);
}
