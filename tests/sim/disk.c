/* disk.c -- a simulated disk: what is on it survives, the rest does not. */
#include "sim.h"

#include <stdlib.h>
#include <string.h>

bool disk_holds(const struct disk *d, raft_index i, raft_term term)
{
	const struct raft_entry *e = raft_memory_entry(&d->log, i);

	/* Below its base everything is committed. */
	return e != NULL ? e->term == term : i <= d->log.base;
}

/* ---- The core's read side ---- */

bool disk_read_fails(struct node *n)
{
	if (n->w->checking || !n->read_fails)
		return false;
	n->w->count[SIM_EIO_READ]++;
	n->read_fails = false;
	n->must_stop = n->read_failed = true;
	return true;
}

/* The row of entry i is read: it may fail, or fail its checksum. */
static bool unreadable(struct node *n, raft_index i)
{
	if (disk_read_fails(n))
		return true;
	if (n->w->checking || !n->disk.damaged ||
	    (i != n->disk.bad[0] && i != n->disk.bad[1]))
		return false;
	sim_say(n->w, "n%llu cannot read entry %llu", ULL(n->id), ULL(i));
	n->must_stop = n->read_failed = true;
	return true;
}

static int on_initial_state(
    void *ctx, struct raft_hard_state *hs, struct raft_conf_state *cs)
{
	struct node *n = ctx;

	*hs = n->disk.log.hard;
	*cs = n->machine.conf;
	return RAFT_OK;
}

static int on_entries(void *ctx, raft_index lo, raft_index hi, size_t max_size,
    struct raft_entry **out, size_t *count)
{
	struct node *n = ctx;
	int rc = raft_memory_storage(&n->disk.log)
		     .entries(ctx, lo, hi, max_size, out, count);

	for (size_t i = 0; rc == RAFT_OK && i < *count; i++)
		if (unreadable(n, lo + i)) {
			free(*out);
			rc = RAFT_EIO;
		}
	return rc;
}

static int on_term(void *ctx, raft_index i, raft_term *out)
{
	struct node *n = ctx;
	const struct raft_memory *d = &n->disk.log;

	/* What is at either end is kept in memory. */
	if (i > d->base && i < raft_memory_last(d) && unreadable(n, i))
		return RAFT_EIO;
	return raft_memory_storage(&n->disk.log).term(ctx, i, out);
}

static int on_snapshot(void *ctx, struct raft_snapshot *out)
{
	struct node *n = ctx;

	if (n->machine.applied == 0 || (!n->w->healing && sim_chance(n->w, 10)))
		return RAFT_ESNAP_NOT_READY;
	memcpy(n->snapshot_data, &n->machine.is, sizeof(n->machine.is));
	*out = (struct raft_snapshot){.index = n->machine.applied,
	    .conf_state = n->machine.conf,
	    .data = {n->snapshot_data, sizeof(n->snapshot_data)}};
	return on_term(n, out->index, &out->term);
}

struct raft_storage disk_storage(struct node *n)
{
	struct raft_storage s = raft_memory_storage(&n->disk.log);

	s.initial_state = on_initial_state;
	s.entries = on_entries;
	s.term = on_term;
	s.snapshot = on_snapshot;
	return s;
}

/* ---- The write side ---- */

static void install(struct node *n, const struct raft_snapshot *s)
{
	if (s->index <= n->machine.applied) {
		sim_fail_alone(n, "n%llu: snapshot %llu behind applied %llu",
		    ULL(n->id), ULL(s->index), ULL(n->machine.applied));
		return;
	}
	if (n->id > n->w->t.nodes && n->machine.applied == 0)
		n->w->count[SIM_REJOIN]++;
	n->machine.applied = s->index;
	memcpy(&n->machine.is, s->data.p, sizeof(n->machine.is));
	n->machine.conf = s->conf_state;
	n->disk.machine = n->machine;
	check_installed(n);
	n->w->count[SIM_SNAPSHOT]++;
}

static void check_entries(struct node *n, const struct raft_message *m)
{
	struct disk *d = &n->disk;
	raft_index from = m->entries[0].index;

	if (from <= d->log.hard.commit)
		sim_fail_alone(n, "n%llu: append at %llu replaces committed",
		    ULL(n->id), ULL(from));
	if (m->snapshot == NULL && from <= raft_memory_last(&d->log))
		n->w->count[SIM_TRUNCATION]++;
	for (int i = 0; i < 2; i++)
		if (d->bad[i] >= from)
			d->bad[i] = 0; /* what replaces it is good */
}

static void check_hard(struct node *n, const struct raft_message *m)
{
	const struct raft_hard_state *h = &n->disk.log.hard;

	if (m->term < h->term)
		sim_fail_alone(n, "n%llu: durable term goes back", ULL(n->id));
	if (m->term == h->term && h->vote != 0 && m->vote != h->vote)
		sim_fail_alone(n, "n%llu: vote of term %llu changed",
		    ULL(n->id), ULL(h->term));
	if (m->commit < h->commit)
		sim_fail_alone(
		    n, "n%llu: durable commit goes back", ULL(n->id));
	if (m->term != h->term || m->vote != h->vote)
		n->disk.commit_synced = m->commit;
}

/* One storage message, in one transaction. */
bool disk_append(struct node *n, const struct raft_message *m)
{
	if (sim_store != NULL && !sim_store->append(n, m))
		return false;
	disk_note(n, m);
	return true;
}

void disk_note(struct node *n, const struct raft_message *m)
{
	if (m->snapshot != NULL)
		install(n, m->snapshot);
	if (m->entries_n > 0)
		check_entries(n, m);
	if (m->term != 0)
		check_hard(n, m);
	if (!n->w->failed && raft_memory_append(&n->disk.log, m) != RAFT_OK)
		sim_fail_alone(n, "n%llu: append at %llu leaves a gap",
		    ULL(n->id), ULL(m->entries[0].index));
	if (m->entries_n > 0 || m->snapshot != NULL)
		n->disk.commit_synced = n->disk.log.hard.commit;
}

void disk_append_part(struct node *n, const struct raft_message *m, size_t k)
{
	struct raft_message part = *m;

	part.entries_n = k;
	if (part.commit >= m->entries[k].index)
		part.commit = m->entries[k].index - 1;
	disk_note(n, &part);
}

static void change_conf(struct node *n, const struct raft_entry *e)
{
	struct machine *s = &n->machine;
	struct raft_conf_change c;
	struct raft_conf_state next;
	bool joint = s->conf.voters_outgoing_n > 0;

	if (raft_conf_change_decode(e->data, &c) != RAFT_OK) {
		sim_fail(n->w, "n%llu: conf change %llu does not decode",
		    ULL(n->id), ULL(e->index));
		return;
	}
	if (restore_refuses(n, e, &c)) {
		c = (struct raft_conf_change){
		    .n = 1, .changes = {{RAFT_NOP, 0}}};
		raft_apply_conf_change(n->raft, &c, NULL);
		return;
	}
	/* Meanwhile the core may ask for a snapshot: of before this entry. */
	if (raft_apply_conf_change(n->raft, &c, &next) != RAFT_OK)
		return;
	if (s->conf.voters_n == 3 && next.voters_n == 5)
		n->w->count[SIM_GROW]++;
	if (s->conf.voters_n == 5 && next.voters_n == 3)
		n->w->count[SIM_SHRINK]++;
	restore_changed(n, e->index, &s->conf);
	s->conf = next;
	if (joint && s->conf.voters_outgoing_n == 0)
		n->w->count[SIM_LEAVE_JOINT]++;
	else if (s->conf.voters_outgoing_n > 0)
		n->w->count[SIM_JOINT_CHANGE]++;
	else
		n->w->count[SIM_SIMPLE_CHANGE]++;
	for (size_t i = 0; i < c.n; i++)
		n->w->count[SIM_LEARNER] +=
		    c.changes[i].type == RAFT_ADD_LEARNER;
}

void machine_apply(struct node *n, const struct raft_entry *e)
{
	struct machine *s = &n->machine;

	if (e->index <= s->applied)
		return;
	if (e->index != s->applied + 1) {
		sim_fail_alone(n, "n%llu: applies %llu after %llu", ULL(n->id),
		    ULL(e->index), ULL(s->applied));
		return;
	}
	if (e->type == RAFT_ENTRY_CONF_CHANGE)
		change_conf(n, e);
	check_applied(n, e);
	history_applied(n, e);
	s->applied = e->index;
	check_conf(n);
	if (sim_store != NULL)
		sim_store->apply(n, e);
}

/* The log may be cut only below what the machine would not lose. */
void disk_compact(struct node *n)
{
	struct disk *d = &n->disk;
	raft_index upto = d->machine.applied;

	if (upto > raft_memory_last(&d->log))
		upto = raft_memory_last(&d->log);
	if (upto <= d->log.base)
		return;
	upto =
	    d->log.base + 1 + sim_below(n->w, (unsigned)(upto - d->log.base));
	if (sim_store != NULL && !sim_store->compact(n, upto)) {
		n->must_stop = true;
		return;
	}
	raft_memory_compact(&d->log, upto);
	n->w->count[SIM_COMPACTION]++;
}

void disk_flush(struct node *n)
{
	if (sim_store != NULL)
		sim_store->flush(n);
	n->disk.machine = n->machine;
}

void disk_crash(struct node *n)
{
	struct disk *d = &n->disk;

	if (n->machine.applied > d->machine.applied)
		n->w->count[SIM_LOST_APPLY]++;
	n->machine = d->machine;
	/* Of a real disk, the next start shows it. */
	if (sim_store != NULL)
		return;
	if (d->log.hard.commit > d->commit_synced && sim_chance(n->w, 50)) {
		d->log.hard.commit = d->commit_synced;
		n->w->count[SIM_LOST_COMMIT]++;
	}
}
