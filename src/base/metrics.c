#include "base/metrics.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdio.h>

#include "base/exposition.h"
#include "base/request_metrics.h"

enum form {
	FORM_PLAIN,
	FORM_MS, /* kept in milliseconds, written in seconds */
	FORM_HISTOGRAM,
	FORM_SERIES,
	FORM_REQUEST,
	FORM_VERSION,
};

static const struct row {
	enum metric source; /* whose value it shows */
	enum form form;
	const char *type, *name, *labels, *help;
} rows[] = {
#define METRIC(sym, source, form, type, name, labels, help)                    \
	{M_##source, FORM_##form, type, name, labels, help},
#include "base/metrics.def"
#undef METRIC
};

static _Atomic uint64_t values[METRIC_COUNT];
static struct histogram histograms[METRIC_COUNT];

static pthread_mutex_t series_lock = PTHREAD_MUTEX_INITIALIZER;
static struct buf series[METRIC_COUNT]; /* the lines of each LABELED_GAUGE */

static struct {
	void (*call)(void *ctx);
	void *ctx;
} on_write;

void metric_add(enum metric m, uint64_t n)
{
	atomic_fetch_add_explicit(&values[m], n, memory_order_relaxed);
}

void metric_inc(enum metric m)
{
	metric_add(m, 1);
}

void metric_set(enum metric m, uint64_t v)
{
	atomic_store_explicit(&values[m], v, memory_order_relaxed);
}

uint64_t metric_get(enum metric m)
{
	return atomic_load_explicit(&values[m], memory_order_relaxed);
}

void metric_observe_us(enum metric m, uint64_t us)
{
	histogram_observe(&histograms[m], us);
}

void metric_set_series(enum metric m, const struct metric_series *v, size_t n)
{
	struct buf lines = {0};

	for (size_t i = 0; i < n; i++)
		exposition_sample(&lines, rows[m].name,
		    (struct labels){rows[m].labels, v[i].labels}, v[i].value);
	if (!lines.failed) { /* otherwise the previous series stay */
		struct buf old;

		pthread_mutex_lock(&series_lock);
		old = series[m];
		series[m] = lines;
		pthread_mutex_unlock(&series_lock);
		lines = old;
	}
	buf_free(&lines);
}

void metric_set_members(enum metric m, const struct member_value *v, size_t n)
{
	struct metric_series all[METRIC_MEMBERS_MAX];
	char ids[METRIC_MEMBERS_MAX][24];
	size_t i = 0;

	for (; i < n && i < METRIC_MEMBERS_MAX; i++) {
		snprintf(ids[i], sizeof(ids[i]), "%" PRIu64, v[i].member);
		all[i] = (struct metric_series){{ids[i]}, v[i].value};
	}
	metric_set_series(m, i > 0 ? all : NULL, i);
}

void metrics_on_write(void (*refresh)(void *ctx), void *ctx)
{
	on_write.call = refresh;
	on_write.ctx = ctx;
}

static void write_samples(struct buf *out, const struct row *r)
{
	static const char *const version[] = {QUORATE_VERSION};
	const struct labels none = {"", NULL};
	uint64_t value = metric_get(r->source);

	switch (r->form) {
	case FORM_PLAIN: exposition_sample(out, r->name, none, value); break;
	case FORM_MS:
		buf_printf(out, "%s %" PRIu64 ".%03" PRIu64 "\n", r->name,
		    value / 1000, value % 1000);
		break;
	case FORM_HISTOGRAM:
		exposition_histogram(
		    out, r->name, none, &histograms[r->source]);
		break;
	case FORM_SERIES:
		pthread_mutex_lock(&series_lock);
		buf_add_span(out, buf_span(&series[r->source]));
		pthread_mutex_unlock(&series_lock);
		break;
	case FORM_REQUEST:
		request_metrics_write(out, r->source, r->name, r->labels);
		break;
	case FORM_VERSION:
		exposition_sample(
		    out, r->name, (struct labels){r->labels, version}, 1);
		break;
	}
}

bool metrics_write(struct buf *out)
{
	if (on_write.call != NULL)
		on_write.call(on_write.ctx);
	for (const struct row *r = rows; r < rows + METRIC_COUNT; r++) {
		buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n", r->name,
		    r->help, r->name, r->type);
		write_samples(out, r);
	}
	return !out->failed;
}
