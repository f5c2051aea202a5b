/* cut_off.h -- The pods whose newest certificate is refused.  Their agents do
 * not know that, so they fail until they restart or renew.  Certificates may be
 * noted in any order, and more than once.  Not thread-safe. */
#ifndef QUORATE_VERDICT_CUT_OFF_H
#define QUORATE_VERDICT_CUT_OFF_H

#include "base/err.h"
#include "base/scope.h"
#include "verdict/refusals.h"

/* Twice what Kubernetes supports in one cluster. */
#define CUT_OFF_PODS_MAX 300000

struct cut_off;

/* It takes a reference.  NULL: out of memory. */
struct cut_off *cut_off_new(json_t *refusals);
void cut_off_free(struct cut_off *c); /* NULL is fine */
CLEANUP_FOR(struct cut_off, cut_off_free)

/* A certificate replaces the earlier ones of its holder, which as a rule is its
 * pod.  Errors: E_NOMEM, also at CUT_OFF_PODS_MAX. */
enum code cut_off_note(struct cut_off *c, const struct mesh_cert *cert,
    struct span holder, bool refused, struct err *e) MUST_CHECK;

/* The workloads of which a certificate was noted, each in its cluster. */
size_t cut_off_workloads(const struct cut_off *c);
bool cut_off_has_workload(
    const struct cut_off *c, const struct mesh_cert *cert);
/* Their SPIFFE IDs, in an array.  NULL: out of memory. */
json_t *cut_off_identities(const struct cut_off *c);

/* A row for each pod, also for those that seem to be replaced; and the member
 * `cut_off` of a status, with about `listed` rows in each list.  See
 * docs/reference/http-api.md.  NULL: out of memory. */
json_t *cut_off_rows(const struct cut_off *c);
json_t *cut_off_json(const struct cut_off *c, size_t listed);

#endif
