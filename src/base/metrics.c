#include "base/metrics.h"

#include <inttypes.h>
#include <pthread.h>
#include <stdatomic.h>

static _Atomic uint64_t values[METRIC_COUNT];

static const struct {
	const char *name, *type, *help;
} rows[] = {
#define COUNTER(sym, name, help) {"quorate_" name, "counter", help},
#define GAUGE(sym, name, help) {"quorate_" name, "gauge", help},
#define MEMBER_GAUGE(sym, name, help)
#include "base/metrics.def"
#undef COUNTER
#undef GAUGE
#undef MEMBER_GAUGE
};

static pthread_mutex_t members_lock = PTHREAD_MUTEX_INITIALIZER;
static struct {
	const char *name, *help;
	struct member_value v[METRIC_MEMBERS_MAX];
	size_t n;
} members[] = {
#define COUNTER(sym, name, help)
#define GAUGE(sym, name, help)
#define MEMBER_GAUGE(sym, suffix, text)                                        \
	{.name = "quorate_" suffix, .help = text},
#include "base/metrics.def"
#undef COUNTER
#undef GAUGE
#undef MEMBER_GAUGE
};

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

void metric_set_members(
    enum member_metric m, const struct member_value *v, size_t n)
{
	pthread_mutex_lock(&members_lock);
	members[m].n = n < METRIC_MEMBERS_MAX ? n : METRIC_MEMBERS_MAX;
	for (size_t i = 0; i < members[m].n; i++)
		members[m].v[i] = v[i];
	pthread_mutex_unlock(&members_lock);
}

static void write_members(struct buf *out)
{
	pthread_mutex_lock(&members_lock);
	for (size_t m = 0; m < MEMBER_METRIC_COUNT; m++) {
		const char *name = members[m].name;

		buf_printf(out, "# HELP %s %s\n# TYPE %s gauge\n", name,
		    members[m].help, name);
		for (size_t i = 0; i < members[m].n; i++)
			buf_printf(out,
			    "%s{member=\"%" PRIu64 "\"} %" PRIu64 "\n", name,
			    members[m].v[i].member, members[m].v[i].value);
	}
	pthread_mutex_unlock(&members_lock);
}

bool metrics_write(struct buf *out)
{
	for (size_t i = 0; i < METRIC_COUNT; i++) {
		buf_printf(out, "# HELP %s %s\n# TYPE %s %s\n%s", rows[i].name,
		    rows[i].help, rows[i].name, rows[i].type, rows[i].name);
		if (i == M_build_info)
			buf_add_str(
			    out, "{version=\"" QUORATE_VERSION "\"} 1\n");
		else
			buf_printf(
			    out, " %" PRIu64 "\n", metric_get((enum metric)i));
	}
	write_members(out);
	return !out->failed;
}
