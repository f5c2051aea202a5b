/* survivor.c -- The order is in a file from before Raft's first step is written
 * until its outcome is durable, because an interrupted removal must be repeated
 * (raft_remove_lost). */
#include "node/raft/survivor.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#include "base/clock.h"
#include "base/log_event.h"
#include "ca/apply/restore.h"
#include "node/core/node.h"
#include "node/raft/key_copies.h"

/* ---- Raft's steps ---- */

static enum raft_removal step(struct node *n, uint64_t lost, struct span entry)
{
	struct raft_conf_state before = {0};

	if (n->view->settled_index != 0)
		store_state_conf(n->store, &before);
	raft_clock(n->raft, clock_boot_ms());
	return raft_remove_lost(
	    n->raft, &(struct raft_lost){lost, &before, {entry.p, entry.len}});
}

static const char *obstacle(enum raft_removal r)
{
	switch (r) {
	case RAFT_REMOVAL_DONE:
	case RAFT_REMOVAL_WAITS: return NULL;
	case RAFT_REMOVAL_INVALID:
		return "the voters are not just this node and that one";
	case RAFT_REMOVAL_UNSETTLED:
		return "the members were changing, so this node may lack "
		       "committed entries; use quorate recover --alone";
	case RAFT_REMOVAL_DAMAGED:
		return "this node has lost its own log; restore a backup";
	case RAFT_REMOVAL_FATAL: break;
	}
	return "this node cannot read its log";
}

void survivor_close(struct node *n)
{
	buf_free(&n->survivor.entry);
	n->survivor = (struct survivor){0};
}

void survivor_run(struct node *n)
{
	struct survivor *s = &n->survivor;
	enum raft_removal r;
	struct raft_status st;

	if (s->done_index != 0 &&
	    store_durable_applied(n->store) >= s->done_index &&
	    datadir_drop(n->dir, DATADIR_RESTORE, NULL) == E_OK)
		survivor_close(n);
	if (s->lost == 0 || s->done_index != 0 || n->view == NULL)
		return;
	r = step(n, s->lost, buf_span(&s->entry));
	if (r == RAFT_REMOVAL_WAITS)
		return;
	raft_status(n->raft, &st);
	s->done_index = st.hard.commit;
	/* After a restart, the removal may have been applied already. */
	if (r != RAFT_REMOVAL_DONE && r != RAFT_REMOVAL_INVALID)
		log_event(EV_restore_failed, "id=%llu why=\"%s\"",
		    (unsigned long long)s->lost, obstacle(r));
}

/* The survivor also commits what it had only appended, which can be a change
 * that the signers did not see. */
void survivor_applied(
    struct node *n, const struct ca_entry *entry, const struct ca_result *r)
{
	struct survivor_refusal *last = &n->refused_restore;

	if (n->survivor.lost == 0 || entry->kind != CA_ADMIN ||
	    ca_restore_in(&entry->u.admin) == NULL || r->outcome == CA_OK ||
	    r->outcome == CA_REPLAYED)
		return;
	memcpy(last->nonce, entry->u.admin.nonce, CA_NONCE_LEN);
	(void)snprintf(last->why, sizeof(last->why), "%s", r->why);
	log_event(EV_restore_failed, "id=%llu why=\"%s\"",
	    (unsigned long long)n->survivor.lost, r->why);
}

/* ---- Start ---- */

static enum code read_order(struct survivor *s, struct err *e)
{
	struct ca_entry *en = calloc(1, sizeof(*en));
	struct wire_memory *mem = NULL;
	enum code rc;

	if (en == NULL)
		return err_nomem(e);
	rc = wire_entry_decode(buf_span(&s->entry), en, &mem, e);
	if (rc == E_OK && en->kind == CA_ADMIN &&
	    ca_restore_in(&en->u.admin) != NULL)
		s->lost = ca_restore_in(&en->u.admin)->lost;
	wire_free(mem);
	free(en);
	return rc == E_NOMEM || s->lost != 0
		   ? rc
		   : err_set(e, E_CORRUPT,
			 DATADIR_RESTORE " is damaged: delete it, start the "
					 "node, and run quorate member restore "
					 "again");
}

enum code survivor_start(struct node *n, struct err *e)
{
	enum code rc =
	    datadir_get(n->dir, DATADIR_RESTORE, &n->survivor.entry, e);

	if (rc == E_NOTFOUND)
		return E_OK;
	return rc == E_OK ? read_order(&n->survivor, e) : rc;
}

/* ---- An order ---- */

/* What apply cannot know. */
static enum code check_here(
    struct node *n, const struct ca_restore *r, struct err *e)
{
	struct peer *lost = peers_find(n, r->lost);
	struct key_source source;
	enum restorable can;
	bool has_source;

	if (r->survivor != n->id)
		return err_set(e, E_CONFLICT,
		    "node %llu is to carry out this restore, and this is node "
		    "%llu",
		    (unsigned long long)r->survivor, (unsigned long long)n->id);
	if (peers_is_heard(n, r->lost))
		return err_set(e, E_CONFLICT,
		    "node %llu is running, so it needs no restore",
		    (unsigned long long)r->lost);
	if (node_is_stuck(n))
		return err_set(e, E_UNAVAILABLE,
		    "this node has a full disk or has stopped serving: see "
		    "quorate status");
	if (lost != NULL)
		lost->copy.reread_ms = 0;
	can = key_copies_judge(
	    n, ca_view_node(n->view, r->lost), &source, &has_source);
	return can == RESTORABLE_YES
		   ? E_OK
		   : err_set(e, E_CONFLICT,
			 "node %llu cannot be restored, because %s",
			 (unsigned long long)r->lost, restorable_cause(can));
}

/* Raft's first step only takes a term, and writes it later in this turn. */
static enum code begin(struct node *n, const struct ca_restore *r,
    struct span signed_msg, struct err *e)
{
	struct buf entry = {0};
	const char *why = NULL;
	enum code rc = wire_signed_entry(
	    &entry, CA_ADMIN, clock_unix_ms(), n->id, signed_msg, e);

	if (rc == E_OK &&
	    (why = obstacle(step(n, r->lost, buf_span(&entry)))) != NULL)
		rc = err_set(e, E_CONFLICT, "%s", why);
	if (rc == E_OK)
		rc = datadir_put(
		    n->dir, DATADIR_RESTORE, buf_span(&entry), 0600, e);
	if (rc != E_OK) {
		/* A write can fail after its file is in place. */
		(void)!datadir_drop(n->dir, DATADIR_RESTORE, NULL);
		buf_free(&entry);
		return rc;
	}
	n->survivor = (struct survivor){.lost = r->lost, .entry = entry};
	log_event(EV_restoring, "id=%llu heir=%llu",
	    (unsigned long long)r->lost, (unsigned long long)r->heir.id);
	return E_OK;
}

static enum code take_order(struct node *n, void *arg, struct err *e)
{
	const struct span *signed_msg = arg;
	struct wire_memory *mem = NULL;
	struct ca_envelope env;
	enum code rc;

	if (n->raft == NULL || n->view == NULL)
		return err_set(
		    e, E_UNAVAILABLE, "this node has no replicated state yet");
	if (n->survivor.lost != 0)
		return err_set(e, E_EXISTS,
		    "this node is already carrying out a restore of node %llu",
		    (unsigned long long)n->survivor.lost);
	rc = wire_envelope_decode(*signed_msg, &env, &mem, e);
	if (rc == E_OK && n->refused_restore.why[0] != '\0' &&
	    memcmp(env.nonce, n->refused_restore.nonce, CA_NONCE_LEN) == 0)
		rc = err_set(e, E_DENIED,
		    "run quorate member restore again, because the log refused "
		    "this one: %s",
		    n->refused_restore.why);
	if (rc == E_OK)
		rc = ca_restore_check_order(
		    n->ca, n->view, &env, clock_unix_ms(), e);
	if (rc == E_OK && (rc = check_here(n, ca_restore_in(&env), e)) == E_OK)
		rc = begin(n, ca_restore_in(&env), *signed_msg, e);
	wire_free(mem);
	return rc;
}

enum code survivor_order(void *ctx, struct span signed_msg, struct err *e)
{
	return inbox_call(ctx, take_order, &signed_msg, e);
}
