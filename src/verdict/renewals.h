/* renewals.h -- The workloads whose certificates have not expired, but whose
 * cluster gets them no new ones since it was changed or has lost its node.
 * Certificates may be noted in any order, and more than once.  Not
 * thread-safe. */
#ifndef QUORATE_VERDICT_RENEWALS_H
#define QUORATE_VERDICT_RENEWALS_H

#include "base/err.h"
#include "base/scope.h"
#include "verdict/refusals.h"

struct renewals;

/* It takes a reference.  NULL: out of memory. */
struct renewals *renewals_new(json_t *refusals);
void renewals_free(struct renewals *r); /* NULL is fine */
CLEANUP_FOR(struct renewals, renewals_free)

/* It ignores the certificates of clusters that refusals_clusters() lacks.
 * Errors: E_NOMEM. */
enum code renewals_note(
    struct renewals *r, const struct mesh_cert *cert, struct err *e) MUST_CHECK;
/* Has that cluster lost namespaces, and was no workload of those noted? */
bool renewals_lack_narrowed(const struct renewals *r, const char *cluster);
/* Appends the rows of `unrenewed` (docs/reference/http-api.md).
 * Errors: E_NOMEM. */
enum code renewals_add_rows(
    const struct renewals *r, json_t *rows, struct err *e) MUST_CHECK;
/* How many workloads of such rows are refused for certain.  A row about tokens
 * may only mean that the certificate that disproves it was not read. */
size_t renewals_refused(const json_t *rows);

#endif
