/* ends.h -- Lists what expires, and raises the expiry alarms. */
#ifndef QUORATE_NODE_OBSERVE_ENDS_H
#define QUORATE_NODE_OBSERVE_ENDS_H

#include "base/alarms.h"
#include "front/front.h"

/* As of now_s, as node self sees it, whose API certificate ends then (0: there
 * is none). */
void ends_fill(struct front_ends *t, const struct ca_view *v, uint64_t self,
    uint64_t api_cert_s, uint64_t now_s);
/* One more row, which the caller may change; NULL if the table is full. */
struct front_end *ends_add(
    struct front_ends *t, enum end_kind kind, const char *name, uint64_t at_s);
/* What is said of a row that ends soon. */
void ends_alarm(const struct front_ends *t, size_t i, char *out, size_t size);
enum alarm_kind ends_alarm_kind(enum end_kind kind);
void ends_gauges(const struct front_ends *t);

#endif
