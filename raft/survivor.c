/* survivor.c -- one of two voters removes the other, without a quorum.
 *
 * A node that is in every quorum holds every committed entry, and has seen
 * every term that had a leader.  Once its disk has an entry of a later term,
 * the fence, nobody else can commit or be elected.  It may then commit its
 * whole log alone.  The fence is the caller's reason, and then the removal
 * unless the log has that already. */
#include <stdlib.h>

#include "internal.h"

static bool needs(const raft_id *voters, size_t n, raft_id id)
{
	return n <= 2 && id_in(voters, n, id);
}

static bool is_in_every_quorum(const struct raft_conf_state *c, raft_id id)
{
	return needs(c->voters, c->voters_n, id) ||
	       needs(c->voters_outgoing, c->voters_outgoing_n, id);
}

static bool are_the_voters(const struct raft *r, raft_id lost)
{
	const struct raft_conf_state *c = &r->tracker.conf;

	return c->voters_outgoing_n == 0 && lost != r->id &&
	       RAFT_GUARD(SURVIVOR_PAIR, c->voters_n == 2) &&
	       id_in(c->voters, c->voters_n, r->id) &&
	       id_in(c->voters, c->voters_n, lost);
}

static bool removes(struct raft *r, raft_index i, raft_id lost)
{
	struct raft_conf_change c;
	struct raft_entry *e = NULL;
	size_t n = 0;
	bool is =
	    raft_fail(r, log_slice(&r->log, i, i + 1, 0, &e, &n)) == RAFT_OK &&
	    n == 1 && raft_conf_change_decode(e->data, &c) == RAFT_OK &&
	    c.transition == RAFT_AUTO && c.n == 1 &&
	    c.changes[0].type == RAFT_REMOVE && c.changes[0].id == lost;

	free(e);
	return is;
}

/* Another change may be committed without this node's knowing it, and the
 * voters of the last one go on until their leader has applied it. */
static bool has_everything(struct raft *r, raft_id lost, raft_index pending,
    const struct raft_conf_state *before)
{
	return RAFT_GUARD(SURVIVOR_PENDING,
		   pending == 0 || removes(r, pending, lost)) &&
	       RAFT_GUARD(SURVIVOR_SETTLED, is_in_every_quorum(before, r->id));
}

/* As a candidate that asks nobody, to learn when its vote is on the disk. */
static void take_term(struct raft *r)
{
	raft_become_candidate(r);
	r->fence = (struct raft_entry_id){r->term, 0};
	raft_send(
	    r, (struct raft_message){
		   .to = r->id, .type = RAFT_MSG_VOTE_RESP, .term = r->term});
}

static bool has_own_vote(struct raft *r)
{
	return tracker_find(&r->tracker, r->id)->vote == VOTE_YES;
}

static void append_fence(
    struct raft *r, const struct raft_lost *lost, bool removal, raft_index last)
{
	const struct raft_conf_change c = {
	    .n = 1, .changes = {{RAFT_REMOVE, lost->id}}};
	uint8_t bytes[RAFT_CONF_CHANGE_MAX];
	const struct raft_entry e[] = {
	    {.term = r->term, .index = last + 1, .data = lost->reason},
	    {.type = RAFT_ENTRY_CONF_CHANGE,
		.term = r->term,
		.index = last + 2,
		.data = {bytes, raft_conf_change_encode(&c, bytes)}}};
	size_t n = removal ? 2 : 1;

	raft_become_follower(r, r->term, 0);
	r->fence.index = last + n;
	raft_fail(r, log_append(&r->log, e, n));
}

/* Each step waits until the disk has the one before.  true: the last is done.
 */
static bool take_step(struct raft *r, const struct raft_lost *lost,
    raft_index pending, raft_index last)
{
	r->election_elapsed = 0;
	if (RAFT_GUARD(SURVIVOR_TERM, r->fence.term != r->term) ||
	    (r->fence.index == 0 && r->state != RAFT_CANDIDATE)) {
		take_term(r);
	} else if (r->fence.index == 0) {
		if (RAFT_GUARD(SURVIVOR_VOTE, has_own_vote(r)))
			append_fence(r, lost, pending == 0, last);
	} else if (RAFT_GUARD(SURVIVOR_DURABLE, r->log.tail_n == 0) &&
		   RAFT_GUARD(SURVIVOR_LEASE, !raft_promised(r))) {
		log_commit_to(&r->log, r->fence.index);
		if (RAFT_GUARD(
			SURVIVOR_AGAIN, true)) /* it may yet be refused */
			r->fence = (struct raft_entry_id){0, 0};
		return true;
	}
	return false;
}

static enum raft_removal try_removal(
    struct raft *r, const struct raft_lost *lost, raft_index last)
{
	raft_index pending;

	if (RAFT_GUARD(SURVIVOR_WHOLE, r->config.repairing != 0))
		return RAFT_REMOVAL_DAMAGED;
	if (RAFT_GUARD(SURVIVOR_SNAPSHOT, r->log.snapshot != NULL))
		return RAFT_REMOVAL_WAITS;
	pending = raft_next_change(r, last);
	if (RAFT_GUARD(
		SURVIVOR_APPLIED, pending != 0 && pending <= r->log.committed))
		return RAFT_REMOVAL_WAITS;
	if (!are_the_voters(r, lost->id))
		return RAFT_REMOVAL_INVALID;
	if (!has_everything(r, lost->id, pending, lost->before))
		return RAFT_REMOVAL_UNSETTLED;
	return take_step(r, lost, pending, last) ? RAFT_REMOVAL_DONE
						 : RAFT_REMOVAL_WAITS;
}

enum raft_removal raft_remove_lost(struct raft *r, const struct raft_lost *lost)
{
	enum raft_removal result = RAFT_REMOVAL_FATAL;
	raft_index last = 0;

	if (r->fatal == RAFT_OK &&
	    raft_fail(r, log_last_index(&r->log, &last)) == RAFT_OK)
		result = try_removal(r, lost, last);
	return r->fatal != RAFT_OK ? RAFT_REMOVAL_FATAL : result;
}
