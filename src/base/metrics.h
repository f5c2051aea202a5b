/* metrics.h -- counters and gauges: one row each in metrics.def, from which
 * the exporter and docs/reference/metrics.md are made.  Thread-safe; only
 * the series of members take a lock. */
#ifndef QUORATE_BASE_METRICS_H
#define QUORATE_BASE_METRICS_H

#include "base/buf.h"

enum metric {
#define COUNTER(sym, name, help) M_##sym,
#define GAUGE(sym, name, help) M_##sym,
#define MEMBER_GAUGE(sym, name, help)
#include "base/metrics.def"
#undef COUNTER
#undef GAUGE
#undef MEMBER_GAUGE
	METRIC_COUNT
};

enum member_metric {
#define COUNTER(sym, name, help)
#define GAUGE(sym, name, help)
#define MEMBER_GAUGE(sym, name, help) M_##sym,
#include "base/metrics.def"
#undef COUNTER
#undef GAUGE
#undef MEMBER_GAUGE
	MEMBER_METRIC_COUNT
};

#define METRIC_MEMBERS_MAX 64 /* series of one gauge */

struct member_value {
	uint64_t member, value;
};

void metric_add(enum metric m, uint64_t n); /* counters */
void metric_inc(enum metric m);
void metric_set(enum metric m, uint64_t v); /* gauges */
uint64_t metric_get(enum metric m);
/* Replaces all series of m; n is at most METRIC_MEMBERS_MAX.  Takes a lock. */
void metric_set_members(
    enum member_metric m, const struct member_value *v, size_t n);
/* The whole table in Prometheus text format 0.0.4. */
bool metrics_write(struct buf *out);

#endif
