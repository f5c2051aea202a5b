/* raised_alarms.h -- The rows of alarms.def that this node raises now, each
 * with its message.  For the node loop. */
#ifndef QUORATE_NODE_OBSERVE_RAISED_ALARMS_H
#define QUORATE_NODE_OBSERVE_RAISED_ALARMS_H

#include "front/front.h"

struct node;

/* Once the members, the removals, the offline state and the ends are there. */
void raised_alarms_report(struct node *n, struct front_status *out);
/* Why the disk is too full; or NULL. */
const char *raised_space_fault(const struct node *n);

#endif
