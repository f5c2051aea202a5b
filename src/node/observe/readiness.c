/* What a load balancer asks must be answered even if the loop hangs.  So the
 * reasons not to be ready are written down ten times a second, and if that was
 * long ago, the answer says so. */
#include "node/observe/readiness.h"

#include "base/clock.h"
#include "node/core/node.h"
#include "node/core/peers.h"
#include "node/core/self.h"
#include "node/issuance/api_cert.h"
#include "node/observe/own_address.h"
#include "node/observe/own_promises.h"
#include "node/observe/raised_alarms.h"
#include "node/raft/fork.h"
#include "node/raft/removed.h"
#include "node/raft/snapshot_in.h"

#define STUCK_MS 3000 /* the loop has not come round for that long */

static void note_following(struct node *n, const struct raft_status *st)
{
	const struct ca_node *self = node_self(n);

	if (st->leader != 0 && self != NULL && !self->removed &&
	    !node_is_stuck(n) && report_lag(n) <= NODE_LAG_MAX)
		atomic_store(&n->followed_ms, clock_mono_ms());
}

bool report_stale(void *ctx)
{
	struct node *n = ctx;
	uint64_t followed_ms = atomic_load(&n->followed_ms);

	return clock_mono_ms() > followed_ms + NODE_IN_TOUCH_MS;
}

/* Takes why. */
static void set_ready(struct node *n, struct buf *why)
{
	pthread_mutex_lock(&n->shared.lock);
	buf_free(&n->shared.not_ready);
	n->shared.not_ready = *why;
	n->shared.turned_ms = clock_mono_ms();
	pthread_mutex_unlock(&n->shared.lock);
	buf_init(why);
}

/* Told beside another reason, these are none by themselves: a node that has
 * moved may still have a quorum, and a member that lies can bring the others
 * about. */
static void add_likely_causes(struct node *n, struct buf *why)
{
	char led[320];

	if (own_address_alarm(n)[0] != '\0')
		buf_printf(why, "%s\n", own_address_alarm(n));
	if (removed_told(n, led, sizeof(led)))
		buf_printf(why, "%s\n", led);
	if (fork_led(n, led, sizeof(led)))
		buf_printf(why, "%s\n", led);
}

void report_publish(struct node *n, const struct raft_status *st)
{
	const char *no_space = raised_space_fault(n);
	const struct ca_node *self = node_self(n);
	bool online = n->offline.since_ms == 0;
	uint64_t have, of;
	char issuing[200], old[320];
	struct buf why = {0};

	note_following(n, st);
	/* First: waiting does not help here, as it may with the others. */
	if (n->diverged.why[0] != '\0')
		buf_printf(&why, "%s\n", n->diverged.why);
	if (online && old_copy_is_stuck(n, old, sizeof(old)))
		buf_printf(&why, "%s\n", old);
	if (n->repair.ask != 0)
		buf_add_str(&why,
		    "this node's log was damaged: it does not vote until it "
		    "has fetched the lost entries from its peers "
		    "(docs/runbooks/corruption.md)\n");
	if (online && snapshot_in_progress(n, &have, &of))
		buf_printf(&why,
		    "this node is receiving a snapshot: it has %llu of %llu "
		    "entries\n",
		    (unsigned long long)have, (unsigned long long)of);
	if (self == NULL)
		buf_add_str(&why,
		    "this node has not received the log from its peers yet\n");
	else if (self->removed)
		buf_add_str(&why, "this node was removed by an operator\n");
	else if (peers_among(st->conf.learners, st->conf.learners_n, n->id))
		buf_add_str(&why,
		    "this node is a learner: it must catch up before it can "
		    "vote\n");
	if (online && report_lag(n) > NODE_LAG_MAX && why.len == 0)
		buf_printf(&why,
		    "this node is %llu entries behind its peers and is "
		    "catching up\n",
		    (unsigned long long)report_lag(n));
	if (online && st->leader == 0)
		buf_add_str(&why,
		    "no leader: a quorum of voters is not reachable "
		    "(docs/runbooks/no-quorum.md)\n");
	if (!api_cert_there(n))
		buf_add_str(&why, "no API certificate yet\n");
	if (no_space != NULL && (online || n->space.low))
		buf_printf(&why, "%s\n", no_space);
	if (self != NULL && !self->removed && self->has_issuer &&
	    n->diverged.why[0] == '\0' && !n->space.low &&
	    node_issuer(n, issuing, sizeof(issuing)) == NULL)
		buf_printf(&why, "%s\n", issuing);
	if (node_journal_fault(n) != NULL)
		buf_printf(&why, "%s\n", node_journal_fault(n));
	own_promises_not_ready(n, &why);
	if (why.len > 0)
		add_likely_causes(n, &why);
	set_ready(n, &why);
}

void report_not_ready(struct node *n, const char *why)
{
	struct buf one = {0};

	buf_printf(&one, "%s\n", why);
	set_ready(n, &one);
}

enum code report_ready(void *ctx, struct buf *why)
{
	struct node *n = ctx;
	uint64_t ago;

	pthread_mutex_lock(&n->shared.lock);
	buf_add_span(why, buf_span(&n->shared.not_ready));
	ago = clock_mono_ms() - n->shared.turned_ms;
	pthread_mutex_unlock(&n->shared.lock);
	if (ago > STUCK_MS)
		buf_printf(why,
		    "the node's main loop has been stalled for %llu s: check "
		    "for a slow or stuck disk, and for a lack of CPU\n",
		    (unsigned long long)ago / 1000);
	return why->len == 0 ? E_OK : E_UNAVAILABLE;
}
