/* exposition.h -- Latency histograms, and the lines of the Prometheus text
 * format.  For metrics.c and request_metrics.c. */
#ifndef QUORATE_BASE_EXPOSITION_H
#define QUORATE_BASE_EXPOSITION_H

#include <stdatomic.h>

#include "base/buf.h"

#define HISTOGRAM_BOUNDS 14

struct histogram {
	/* Not cumulative; the last is above every bound. */
	_Atomic uint64_t buckets[HISTOGRAM_BOUNDS + 1];
	_Atomic uint64_t sum_us;
};

/* Any thread; two atomic additions. */
void histogram_observe(struct histogram *h, uint64_t us);

/* names is a row's list of labels, such as "protocol, cluster", and values has
 * one for each.  A value may hold any bytes: control characters and what is
 * not UTF-8 become U+FFFD. */
struct labels {
	const char *names;
	const char *const *values;
};

void exposition_sample(
    struct buf *out, const char *name, struct labels l, uint64_t value);
void exposition_histogram(struct buf *out, const char *name, struct labels l,
    const struct histogram *h);

#endif
