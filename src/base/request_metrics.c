#include "base/request_metrics.h"

#include <pthread.h>
#include <stdio.h>
#include <string.h>

#include "base/clock.h"
#include "base/exposition.h"

#define NAME_SIZE 64

enum {
#define X(sym, name, grpc, http) COUNTED_##sym,
	ERR_CODES(X)
#undef X
	    CODES
};

static const char *const protocols[REQUEST_PROTOCOLS] = {
    [REQUEST_ISTIO] = "istio",
    [REQUEST_ZTUNNEL] = "ztunnel",
    [REQUEST_POD_CERTIFICATE] = "pod-certificate",
#define X(symbol, name, ...) [REQUEST_##symbol] = #name,
    PROTOCOLS(X, PROTOCOL_SKIP)
#undef X
};

struct counts {
	atomic_bool used;
	_Atomic uint64_t by_code[CODES];
};

struct cluster {
	char name[NAME_SIZE]; /* never changes once clusters_n includes it */
	struct counts of[REQUEST_PROTOCOLS];
};

/* The first is for requests without a cluster, and the last for the overflow.
 */
#define SLOTS (REQUEST_CLUSTERS_MAX + 2)
static struct cluster clusters[SLOTS];
static atomic_size_t clusters_n = 1;
static pthread_mutex_t adding = PTHREAD_MUTEX_INITIALIZER;
static struct histogram durations[REQUEST_PROTOCOLS];

static struct cluster *find(const char *name)
{
	size_t n = atomic_load_explicit(&clusters_n, memory_order_acquire);

	for (size_t i = 0; i < n; i++)
		if (strncmp(clusters[i].name, name, NAME_SIZE - 1) == 0)
			return &clusters[i];
	return n == SLOTS ? &clusters[SLOTS - 1] : NULL;
}

static struct cluster *add(const char *name)
{
	struct cluster *c;

	pthread_mutex_lock(&adding);
	if ((c = find(name)) == NULL) {
		size_t n = atomic_load(&clusters_n);

		c = &clusters[n];
		snprintf(c->name, sizeof(c->name), "%s",
		    n == SLOTS - 1 ? REQUEST_OTHER_CLUSTERS : name);
		atomic_store(&clusters_n, n + 1);
	}
	pthread_mutex_unlock(&adding);
	return c;
}

static struct counts *counts_of(enum request_protocol p, const char *cluster)
{
	struct cluster *c = find(cluster);
	struct counts *k = &(c != NULL ? c : add(cluster))->of[p];

	if (!atomic_load_explicit(&k->used, memory_order_relaxed))
		atomic_store(&k->used, true);
	return k;
}

void request_count(enum request_protocol p, const char *cluster, enum code rc,
    uint64_t started_us)
{
	atomic_fetch_add_explicit(
	    &counts_of(p, cluster)->by_code[rc], 1, memory_order_relaxed);
	if (rc == E_OK)
		histogram_observe(&durations[p], clock_mono_us() - started_us);
}

void request_expect(enum request_protocol p, const char *cluster)
{
	(void)counts_of(p, cluster);
}

/* ---- Export ---- */

/* These reasons are exported as 0 too; the others once they have occurred. */
static bool is_usual(enum code rc)
{
	return rc == E_INVAL || rc == E_UNAUTH || rc == E_DENIED ||
	       rc == E_EXHAUSTED || rc == E_UNAVAILABLE;
}

static void write_counts(struct buf *out, bool refusals, const char *name,
    const char *labels, const struct cluster *c, size_t protocol)
{
	for (enum code rc = E_OK; (int)rc < CODES; rc++) {
		const char *values[] = {
		    protocols[protocol], c->name, code_name(rc)};
		uint64_t n = atomic_load(&c->of[protocol].by_code[rc]);

		if (refusals ? rc != E_OK && (n > 0 || is_usual(rc))
			     : rc == E_OK)
			exposition_sample(
			    out, name, (struct labels){labels, values}, n);
	}
}

void request_metrics_write(
    struct buf *out, enum metric m, const char *name, const char *labels)
{
	size_t n = atomic_load(&clusters_n);

	for (size_t p = 0; p < REQUEST_PROTOCOLS; p++) {
		bool used = false;

		for (size_t i = 0; i < n; i++) {
			if (!atomic_load(&clusters[i].of[p].used))
				continue;
			used = true;
			if (m != M_issuance_duration)
				write_counts(out, m == M_refusals, name, labels,
				    &clusters[i], p);
		}
		if (used && m == M_issuance_duration)
			exposition_histogram(out, name,
			    (struct labels){labels, &protocols[p]},
			    &durations[p]);
	}
}
