/* istio_alarms.h -- Alarms about what will break in Istio although this node
 * works.  Each function returns whether there is one, and writes its text. */
#ifndef QUORATE_NODE_OBSERVE_ISTIO_ALARMS_H
#define QUORATE_NODE_OBSERVE_ISTIO_ALARMS_H

#include "front/front.h"

struct node;

/* Nobody renews istiod-tls in the cluster of that member of s. */
bool istio_alarm_unattended(const struct node *n, const struct front_status *s,
    size_t member, char *out, size_t size);
/* Only on a node that serves ztunnels: */
bool istio_alarm_crl(const struct node *n, char *out, size_t size);
/* Likewise, but a warning about later ztunnels, or else "". */
void istio_warning_crl(const struct node *n, char *out, size_t size);

#endif
