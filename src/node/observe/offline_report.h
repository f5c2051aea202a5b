/* offline_report.h -- What the status says about issuance without a quorum. */
#ifndef QUORATE_NODE_OBSERVE_OFFLINE_REPORT_H
#define QUORATE_NODE_OBSERVE_OFFLINE_REPORT_H

#include "front/front.h"

struct node;

void offline_report(const struct node *n, struct front_offline *out);
void offline_gauges(struct node *n);

/* Writes alarm number `which`, if it is raised.  s has its offline part. */
#define OFFLINE_ALARMS 3
bool offline_alarm(const struct node *n, const struct front_status *s,
    int which, char *out, size_t size);

#endif
