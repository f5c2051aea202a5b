/* metrics.h -- Counters, gauges and histograms: one row each in metrics.def,
 * from which the exporter and docs/reference/metrics.md are made.
 *
 * Thread-safe.  Only metric_set_series and metrics_write take a lock.  The
 * labeled metrics of certificate requests are in base/request_metrics.h. */
#ifndef QUORATE_BASE_METRICS_H
#define QUORATE_BASE_METRICS_H

#include "base/buf.h"

enum metric {
#define METRIC(sym, source, form, type, name, labels, help) M_##sym,
#include "base/metrics.def"
#undef METRIC
	METRIC_COUNT
};

void metric_add(enum metric m, uint64_t n); /* counters */
void metric_inc(enum metric m);
void metric_set(enum metric m, uint64_t v); /* gauges */
uint64_t metric_get(enum metric m);
void metric_observe_us(enum metric m, uint64_t us); /* histograms */

#define METRIC_LABELS_MAX 3

struct metric_series {
	const char *labels[METRIC_LABELS_MAX]; /* values, in the row's order */
	uint64_t value;
};

/* Replaces all series of a LABELED_GAUGE.  No two may have the same labels. */
void metric_set_series(enum metric m, const struct metric_series *v, size_t n);

#define METRIC_MEMBERS_MAX 64 /* series of one gauge */

struct member_value {
	uint64_t member, value;
};

/* The same where the one label is a node ID. */
void metric_set_members(enum metric m, const struct member_value *v, size_t n);

/* metrics_write first calls refresh(ctx) on its own thread, to set what must
 * be current even if the node loop hangs.  Call before any thread may write. */
void metrics_on_write(void (*refresh)(void *ctx), void *ctx);
/* The whole table in Prometheus text format 0.0.4. */
bool metrics_write(struct buf *out);

#endif
