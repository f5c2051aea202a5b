/* refusals.h -- Which unexpired certificates proxies refuse, and which clusters
 * may be unable to renew theirs, according to a status of any release.  Pure;
 * any thread. */
#ifndef QUORATE_VERDICT_REFUSALS_H
#define QUORATE_VERDICT_REFUSALS_H

#include <jansson.h>

#include "base/buf.h"

/* An unexpired certificate of an Istio workload.  Everything is borrowed. */
struct mesh_cert {
	struct span cluster, uri;
	struct span pod;     /* or its virtual machine; may be empty */
	struct span ztunnel; /* the pod that holds it in ambient mode */
	const char *issuer;  /* the key ID, in hexadecimal */
	uint64_t issued_ms, until_s;
	bool revoked;
	/* Its node accepted a token, by rules that a quorum had confirmed. */
	bool by_token;
};

/* All that the functions below need of that status, which may be NULL.  Equal
 * results give equal answers.  NULL: out of memory. */
json_t *refusals_of(const json_t *status);
/* Then no certificate needs to be read. */
bool refusals_are_none(const json_t *refusals);

/* {KEY-ID: true} of the issuers that are revoked or suspended. */
json_t *refusals_issuers(const json_t *refusals);
bool refusals_suspend(const json_t *refusals, const char *issuer);
/* A step of a root rotation was forced, so any issuer's certificate can be
 * refused. */
bool refusals_are_of_any_issuer(const json_t *refusals);
/* {NAME: its row of changed_clusters} of those that may renew nothing. */
json_t *refusals_clusters(const json_t *refusals);

/* Its issuer is revoked, or its root was dropped. */
bool refused_as_untrusted(const json_t *refusals, const struct mesh_cert *c);
bool refused_for_its_root(const json_t *refusals, const struct mesh_cert *c);
/* Not in a suspended cluster, whose pods are meant to be refused. */
bool refused_as_suspended(const json_t *refusals, const struct mesh_cert *c);
/* One of those, or its pod lacks a root that took over early. */
bool refused_until_renewed(const json_t *refusals, const struct mesh_cert *c);
/* No restart helps the pods of such a cluster. */
bool refused_with_its_cluster(
    const json_t *refusals, const struct mesh_cert *c);

/* NAMESPACE/ACCOUNT of a SPIFFE ID.  NULL: out of memory. */
json_t *workload_name(const char *uri);

#endif
