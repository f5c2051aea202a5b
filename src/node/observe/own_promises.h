/* own_promises.h -- Which of its promises this node keeps (ADR 115).  A promise
 * is broken while an alarm says so, kept while all of its evidence is recent,
 * and otherwise unknown.  On the loop's thread. */
#ifndef QUORATE_NODE_OBSERVE_OWN_PROMISES_H
#define QUORATE_NODE_OBSERVE_OWN_PROMISES_H

#include "front/front.h"

struct node;

/* Calls raise for each fault that the evidence shows. */
typedef void fault_fn(
    struct front_status *out, const struct alarm_advice *a, const char *cause);
void own_promises_raise(
    struct node *n, struct front_status *out, fault_fn *raise);
/* Once out has all its alarms: fills in this node's own member. */
void own_promises_report(struct node *n, struct front_status *out);

/* A duty.  True: a promise may have changed, so the peers should hear of it. */
bool own_promises_watch(struct node *n);
/* Appends a line for each reason that a load balancer should choose another
 * node. */
void own_promises_not_ready(struct node *n, struct buf *why);

#endif
