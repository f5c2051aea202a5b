/* members_report.h -- What the status says about each member: this node as it
 * is, and the others as it has heard them.  On the loop's thread. */
#ifndef QUORATE_NODE_OBSERVE_MEMBERS_REPORT_H
#define QUORATE_NODE_OBSERVE_MEMBERS_REPORT_H

#include "front/front.h"

struct node;
struct raft_status;

/* signs: the issuer with which this node issues, or NULL.  out already has this
 * node's own figures. */
void members_report(struct node *n, const struct raft_status *st,
    const struct ca_issuer *signs, struct front_status *out);

#endif
