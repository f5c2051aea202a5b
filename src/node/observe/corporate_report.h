/* corporate_report.h -- Expiry, alarms and metrics of the corporate CAs above
 * the trust domain.  Each takes the view of held_crls_newest. */
#ifndef QUORATE_NODE_OBSERVE_CORPORATE_REPORT_H
#define QUORATE_NODE_OBSERVE_CORPORATE_REPORT_H

#include "base/alarms.h"
#include "front/front.h"

/* Adds a row for each certificate of the chains, and for each CRL. */
void corporate_ends(struct front_ends *t, const struct ca_view *v);

struct corporate_alarm {
	enum alarm_kind kind;
	char text[320];
};
/* The alarm about v->links[i], if there is one: it is revoked, or its CRL is
 * unusable or large. */
bool corporate_alarm(const struct ca_view *v, size_t i, uint64_t now_s,
    struct corporate_alarm *out);
void corporate_gauges(const struct front_ends *t, const struct ca_view *v);

#endif
