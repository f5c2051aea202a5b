/* stranded.h -- The pods whose newest certificate is of a revoked or suspended
 * issuer or of a root that was dropped early, or that lack a root which took
 * over early. Their agents do not know that, so they fail until they restart or
 * renew. */
#ifndef QUORATE_CLI_STRANDED_H
#define QUORATE_CLI_STRANDED_H

#include "cli/answers/cert_row.h"
#include "cli/session/session.h"

/* A row of the lists below, which are JSON because commands print them.  The
 * texts borrow from the list. */
struct stranded_pod {
	const char *cluster, *workload, *ns, *pod, *until, *ztunnel;
	bool lacks_root; /* its own certificate is still trusted */
	bool suspended;
	/* Its workload has had as many new pods in that cluster since, so this
	 * one is probably gone. */
	bool replaced;
	/* What its cluster says of the pod that holds the certificate, which in
	 * ambient mode is the ztunnel.  Only stranded_if() asks. */
	struct yes_no runs;
};
struct stranded_pod stranded_pod_at(const json_t *rows, size_t i);

/* Sets *out to a list, which is the session's.
 * Errors: E_EXHAUSTED if it found none, but could not read all. */
enum code stranded_find(struct session *s, const struct node_status *status,
    json_t **out, struct err *e) MUST_CHECK;
/* Also those whose certificate is revoked itself, for a caller that knows which
 * pods run.  In the log, a thief's certificates look like theirs.
 * Errors: E_EXHAUSTED if it could not read all; *out has those that it found.
 */
enum code stranded_find_with_revoked(struct session *s,
    const struct node_status *status, json_t **out, struct err *e) MUST_CHECK;

/* The same as the member `cut_off` of a status, which is the caller's. */
enum stranded_count {
	STRANDED_EXACTLY,
	STRANDED_AT_LEAST, /* it could not read all certificates */
	STRANDED_ROUGHLY,  /* nor all renewals of the pods that it lists */
};
enum code stranded_cut_off(struct session *s, const struct node_status *status,
    json_t **out, enum stranded_count *count, struct err *e) MUST_CHECK;

/* The same for a change that is only planned, after which peers would refuse
 * the certificates that pass the test.  It asks each cluster whose context the
 * operator directory remembers which of the pods run. */
struct stranded_forecast {
	/* Both are the session's.  pods also has those that are gone. */
	json_t *pods;
	json_t *not_asked; /* {CLUSTER: why} */
	bool partial;      /* it could not read all certificates */
};
typedef bool stranded_test(const void *arg, const struct cert_row *cert);
enum code stranded_if(struct session *s, stranded_test *test, const void *arg,
    struct stranded_forecast *out, struct err *e) MUST_CHECK;
/* A line for each cluster in not_asked, which may be NULL. */
void stranded_tell_not_asked(FILE *f, json_t *not_asked);

/* [{cluster, workload, pod, until, ztunnel}...] of the pods that probably run
 * with a certificate of a removed node, which works but which no CRL can list.
 * The caller's; JSON null if the log cannot be read. */
json_t *stranded_unrevocable(
    struct session *s, const struct node_status *status);

void stranded_print(FILE *f, const json_t *rows);

/* Has a forced root rotation dropped the root of that certificate? */
bool stranded_root_is_gone(
    const struct node_status *status, const struct cert_row *row);

#endif
