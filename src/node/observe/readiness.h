/* readiness.h -- Whether a load balancer should send clients to this node. */
#ifndef QUORATE_NODE_OBSERVE_READINESS_H
#define QUORATE_NODE_OBSERVE_READINESS_H

#include "base/buf.h"

struct node;
struct raft_status;

/* Of front_ops; any thread. */
enum code report_ready(void *ctx, struct buf *why);
bool report_stale(void *ctx);

/* These two are for the node loop, and set what report_ready answers. */
void report_not_ready(struct node *n, const char *why);
void report_publish(struct node *n, const struct raft_status *st);

#endif
