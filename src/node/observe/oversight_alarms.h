/* oversight_alarms.h -- Reports the actions that wait for acknowledgment
 * (ca/apply/oversight.h).  Any thread. */
#ifndef QUORATE_NODE_OVERSIGHT_ALARMS_H
#define QUORATE_NODE_OVERSIGHT_ALARMS_H

#include "ca/ca.h"

/* So many alarms at most, to leave room for others in the status. */
#define OVERSIGHT_ALARMS 4

/* The text of the i-th alarm, oldest first; false if there is none.  v may be
 * NULL. */
bool oversight_alarm(
    const struct ca_view *v, size_t i, char *text, size_t size);

#endif
