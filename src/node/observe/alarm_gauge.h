/* alarm_gauge.h -- Judges this node's promises, and exports the alarms of the
 * status and the verdict, so that each can alert. */
#ifndef QUORATE_NODE_OBSERVE_ALARM_GAUGE_H
#define QUORATE_NODE_OBSERVE_ALARM_GAUGE_H

#include <stdbool.h>

struct node;

/* On the node loop.  It builds a whole status, which sets n->promises.  The
 * verdict costs more than the rest. */
void alarm_gauge_set(struct node *n, bool with_verdict);

#endif
