/* report.h -- Reports this node's status, readiness and alarms. */
#ifndef QUORATE_NODE_OBSERVE_REPORT_H
#define QUORATE_NODE_OBSERVE_REPORT_H

#include "front/front.h"

struct node;

void report_status(void *ctx, struct front_status *out);
enum code report_ready(void *ctx, struct buf *why);
uint64_t report_age_ms(void *ctx);
/* Once the store is open.  Until a restarted node has a leader, its state is as
 * old as the newest entry in it. */
void report_start_age(struct node *n);
bool report_stale(void *ctx);
bool report_clock_off(void *ctx);
/* What report_ready answers from now on. */
void report_not_ready(struct node *n, const char *why);
/* Adds what the members have issued and refused to the history. */
void report_history(struct node *n, const struct raft_status *st);
void report_publish(struct node *n, const struct raft_status *st);
/* The status, on the node loop.  out is zeroed. */
void report_fill(struct node *n, struct front_status *out);

#endif
