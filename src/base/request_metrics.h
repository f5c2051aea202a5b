/* request_metrics.h -- Counts and times certificate requests by protocol,
 * cluster and reason for refusal.
 *
 * Any thread.  Only the first request of a cluster takes a lock, and nothing
 * allocates. */
#ifndef QUORATE_BASE_REQUEST_METRICS_H
#define QUORATE_BASE_REQUEST_METRICS_H

#include "base/metrics.h"
#include "base/protocols.def"

#define X(symbol, ...) REQUEST_##symbol,
enum request_protocol {
	REQUEST_ISTIO,
	REQUEST_ZTUNNEL, /* Istio's protocol, on behalf of a pod */
	REQUEST_POD_CERTIFICATE,
	PROTOCOLS(X, PROTOCOL_SKIP) REQUEST_PROTOCOLS
};
#undef X

/* Further clusters share the label value REQUEST_OTHER_CLUSTERS, which is not
 * a valid name. */
#define REQUEST_CLUSTERS_MAX 64
#define REQUEST_OTHER_CLUSTERS "(other)"

/* cluster is "" or a name from the log or node.yaml, never text that a client
 * sent.  With E_OK, the time since started_us (clock_mono_us) is recorded. */
void request_count(enum request_protocol p, const char *cluster, enum code rc,
    uint64_t started_us);
/* Exports these series as 0 from now on, so that rate() sees their first
 * request. */
void request_expect(enum request_protocol p, const char *cluster);

/* For metrics.c: the samples of one of the table's BY_REQUEST rows. */
void request_metrics_write(
    struct buf *out, enum metric m, const char *name, const char *labels);

#endif
