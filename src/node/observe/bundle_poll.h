/* bundle_poll.h -- Polls the bundle endpoints of federated trust domains, and
 * logs what changes (docs/internals/adr/0099).  Called by the node loop. */
#ifndef QUORATE_NODE_OBSERVE_BUNDLE_POLL_H
#define QUORATE_NODE_OBSERVE_BUNDLE_POLL_H

#include "base/buf.h"

struct node;
struct bundle_poller;
struct front_status;

enum code bundle_poll_start(struct node *n, struct err *e) MUST_CHECK;
/* Proposes the sightings that are due, and sets the gauges. */
void bundle_poll_check(struct node *n);
void bundle_poll_report(struct node *n, struct front_status *out);
/* After its errand has stopped.  NULL is fine. */
void bundle_poll_free(struct bundle_poller *p);

#endif
