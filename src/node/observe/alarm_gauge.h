/* alarm_gauge.h -- Exports the alarms of the status, so that each can alert. */
#ifndef QUORATE_NODE_OBSERVE_ALARM_GAUGE_H
#define QUORATE_NODE_OBSERVE_ALARM_GAUGE_H

struct node;

/* On the node loop.  It builds a whole status, so call it every few seconds. */
void alarm_gauge_set(struct node *n);

#endif
