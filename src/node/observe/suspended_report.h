/* suspended_report.h -- The suspended nodes in a status, and their alarm.  For
 * the node loop. */
#ifndef QUORATE_NODE_OBSERVE_SUSPENDED_REPORT_H
#define QUORATE_NODE_OBSERVE_SUSPENDED_REPORT_H

#include "front/front.h"

struct node;

/* Leaves out a removed node whose issuers are all revoked or expired. */
void suspended_report(struct node *n, struct front_status *out);
void suspended_alarm(const struct node *n, const struct suspension *one,
    char *text, size_t size);
/* Could this CRL take the place of the void one, if the suspension of its node
 * were lifted? */
bool suspended_is_confirmed(const struct node *n, const struct ca_crl *c);

#endif
