#include "base/exposition.h"

#include <inttypes.h>
#include <string.h>

#include "base/text.h"

#define US_PER_S 1000000

/* From an NVMe disk's sync to beyond the 2 s after which a request fails. */
static const struct {
	uint64_t us;
	const char *le;
} bounds[HISTOGRAM_BOUNDS] = {{250, "0.00025"}, {500, "0.0005"},
    {1000, "0.001"}, {2500, "0.0025"}, {5000, "0.005"}, {10000, "0.01"},
    {25000, "0.025"}, {50000, "0.05"}, {100000, "0.1"}, {250000, "0.25"},
    {500000, "0.5"}, {1000000, "1"}, {2500000, "2.5"}, {5000000, "5"}};

void histogram_observe(struct histogram *h, uint64_t us)
{
	size_t i = 0;

	while (i < HISTOGRAM_BOUNDS && us > bounds[i].us)
		i++;
	atomic_fetch_add_explicit(&h->buckets[i], 1, memory_order_relaxed);
	atomic_fetch_add_explicit(&h->sum_us, us, memory_order_relaxed);
}

/* Prometheus drops a whole scrape for one value that is not UTF-8. */
static void add_value(struct buf *out, struct span s)
{
	while (s.len > 0) {
		uint32_t c = 0;
		size_t n = utf8_read(s, &c);

		if (c == '"' || c == '\\')
			buf_add_u8(out, '\\');
		if (n == 0 || c < 0x20 || (c >= 0x7f && c <= 0x9f))
			buf_add_str(out, "\xef\xbf\xbd");
		else
			buf_add(out, s.p, n);
		n += n == 0;
		s = span_of(s.p + n, s.len - n);
	}
}

/* A line up to its value.  le is NULL except in a bucket. */
static void add_series(struct buf *out, const char *name, const char *suffix,
    struct labels l, const char *le)
{
	char before = '{';

	buf_printf(out, "%s%s", name, suffix);
	for (size_t i = 0; *l.names != '\0'; i++, before = ',') {
		size_t n = strcspn(l.names, ",");

		buf_printf(out, "%c%.*s=\"", before, (int)n, l.names);
		add_value(out, span_str(l.values[i]));
		buf_add_u8(out, '"');
		l.names += n + strspn(l.names + n, ", ");
	}
	if (le != NULL)
		buf_printf(out, "%cle=\"%s\"", before, le);
	buf_add_str(out, le != NULL || before == ',' ? "} " : " ");
}

void exposition_sample(
    struct buf *out, const char *name, struct labels l, uint64_t value)
{
	add_series(out, name, "", l, NULL);
	buf_printf(out, "%" PRIu64 "\n", value);
}

void exposition_histogram(struct buf *out, const char *name, struct labels l,
    const struct histogram *h)
{
	uint64_t sum_us =
	    atomic_load_explicit(&h->sum_us, memory_order_relaxed);
	uint64_t count = 0; /* from the buckets, so that it equals +Inf */

	for (size_t i = 0; i <= HISTOGRAM_BOUNDS; i++) {
		count +=
		    atomic_load_explicit(&h->buckets[i], memory_order_relaxed);
		add_series(out, name, "_bucket", l,
		    i < HISTOGRAM_BOUNDS ? bounds[i].le : "+Inf");
		buf_printf(out, "%" PRIu64 "\n", count);
	}
	add_series(out, name, "_sum", l, NULL);
	buf_printf(out, "%" PRIu64 ".%06" PRIu64 "\n", sum_us / US_PER_S,
	    sum_us % US_PER_S);
	add_series(out, name, "_count", l, NULL);
	buf_printf(out, "%" PRIu64 "\n", count);
}
