#include "node/recovery/old_copy.h"
#include "node/core/node.h"

#include <stdio.h>

#include "base/log_event.h"

static void describe(
    const struct node *n, uint64_t index, char *why, size_t size)
{
	(void)snprintf(why, size,
	    "this node's data directory seems to be restored from an old copy: "
	    "its own log ended at index %llu, but a peer says that it "
	    "acknowledged %llu; run quorate log compare, and if it was "
	    "restored, replace this node (docs/how-to/replace-node.md)",
	    (unsigned long long)n->old_copy.last_index,
	    (unsigned long long)index);
}

static void log_once(struct node *n, uint64_t peer, uint64_t index)
{
	char why[320];

	if (n->old_copy.logged)
		return;
	n->old_copy.logged = true;
	n->old_copy.last_index = store_last_index(n->store);
	describe(n, index, why, sizeof(why));
	log_event(
	    EV_old_copy, "peer=%llu why=\"%s\"", (unsigned long long)peer, why);
}

/* A volume is only replaced between runs.  Once the node was in step, a leader
 * that claims more of it is at fault.  A node under repair knows its loss. */
static bool may_have_lost(const struct node *n, uint64_t index)
{
	return !n->old_copy.in_step && n->repair.ask == 0 &&
	       index > store_last_index(n->store);
}

void old_copy_accepted(struct node *n, const struct raft_message *m)
{
	if (n->role == RAFT_LEADER ||
	    (m->type == RAFT_MSG_HEARTBEAT && m->term >= n->term)) {
		n->old_copy.in_step = true;
		n->old_copy.index = 0;
	}
}

/* A heartbeat commits no more than its recipient has acknowledged. */
bool old_copy_explains(struct node *n, const struct raft_message *m)
{
	if (m->type != RAFT_MSG_HEARTBEAT || !may_have_lost(n, m->commit))
		return false;
	n->old_copy.index = m->commit;
	log_once(n, m->from, m->commit);
	return true;
}

/* A leader that was elected since the copy's node stopped knows of no
 * acknowledgment, and simply sends the entries again. */
void old_copy_hear(struct node *n, uint64_t peer, const struct wire_vouched *v)
{
	if (v == NULL || n->view == NULL || n->old_copy.signed_index != 0 ||
	    !may_have_lost(n, v->newest.head.index))
		return;
	for (size_t i = 0; i < v->newest.by_n; i++)
		if (v->newest.by[i].node == n->id &&
		    pki_head_signature(
			n->view, &v->newest.head, &v->newest.by[i])) {
			n->old_copy.signed_index = v->newest.head.index;
			log_once(n, peer, v->newest.head.index);
		}
}

bool old_copy_is_stuck(const struct node *n, char *why, size_t size)
{
	if (!may_have_lost(n, n->old_copy.index))
		return false;
	describe(n, n->old_copy.index, why, size);
	return true;
}

bool old_copy_alarm(const struct node *n, char *why, size_t size)
{
	if (n->old_copy.signed_index == 0)
		return old_copy_is_stuck(n, why, size);
	describe(n, n->old_copy.signed_index, why, size);
	return true;
}
