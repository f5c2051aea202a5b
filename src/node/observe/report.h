/* report.h -- Reports this node's status and history. */
#ifndef QUORATE_NODE_OBSERVE_REPORT_H
#define QUORATE_NODE_OBSERVE_REPORT_H

#include "front/front.h"

struct node;
struct raft_status;

void report_status(void *ctx, struct front_status *out);
uint64_t report_age_ms(void *ctx);
/* Once the store is open.  Until a restarted node has a leader, its state is as
 * old as the newest entry in it. */
void report_start_age(struct node *n);
bool report_clock_off(void *ctx);
/* Adds what the members have issued and refused to the history. */
void report_history(struct node *n, const struct raft_status *st);
/* The status, on the node loop.  out is zeroed. */
void report_fill(struct node *n, struct front_status *out);

#endif
