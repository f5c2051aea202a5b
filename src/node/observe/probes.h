/* probes.h -- Tries the way of a request stage by stage, and leaves the results
 * in n->evidence.  No probe issues a certificate, writes to the log or uses an
 * HSM.
 *
 * The disk has a thread of its own, because a sync may never return.  A second
 * thread tries the ports, the paths, memory and the CPU.  It also speaks for
 * the node while the loop stands still. */
#ifndef QUORATE_NODE_OBSERVE_PROBES_H
#define QUORATE_NODE_OBSERVE_PROBES_H

#include "node/core/evidence.h"

struct node;

/* On the loop's thread.  Stop before the peer transport and the front. */
enum code probes_start(struct node *n, struct err *e) MUST_CHECK;
void probes_run(struct node *n); /* a duty */
void probes_stop(struct node *n);
void probes_free(struct node *n);

/* The layer to blame for slowness that no stage owns.  *why: a clause to
 * append, which is static, or "".  Any thread. */
enum alarm_kind probes_blame(struct node *n, const char **why);
/* Of front_ops; any thread. */
enum code probes_loop_turns(void *ctx, struct err *e);

#endif
