/* against_file.h -- Compares the trust domain that an approval request would
 * leave with quorate.yaml: for `sign -f`, and before `apply` submits one. */
#ifndef QUORATE_CLI_APPROVAL_AGAINST_FILE_H
#define QUORATE_CLI_APPROVAL_AGAINST_FILE_H

#include "cli/approval/request.h"
#include "cli/domain/compare.h"

/* Sets d to the differences after the request.  E_DENIED: it has a command that
 * no file asks for, or one that the nodes would refuse. */
enum code against_file_compare(struct differences *d,
    const struct domain_file *f, const struct request *r, struct session *s,
    enum wanted_reading reading, struct err *e) MUST_CHECK;
/* Are the nodes that it admits those that wait in the file's clusters?
 * E_DENIED: one is not.  Other errors: a cluster cannot be read. */
enum code against_file_check_nodes(const struct domain_file *f,
    const struct request *r, const struct cli_args *a,
    struct err *e) MUST_CHECK;

/* Its last part, if that only lifts the block of one of the file's nodes, as
 * `apply --readmit` does; or NULL. */
const struct ca_revoke *against_file_lift(
    const struct domain_file *f, const struct request *r);
/* Does it admit a node in that cluster? */
bool against_file_admits(const struct request *r, const struct domain_node *n);
/* Does it remove or reset something, so that only --prune submits it?  now and
 * after: the differences without that option. */
bool against_file_prunes(const struct request *r, const struct differences *now,
    const struct differences *after);
/* Has it no room for another node?  The next request then has the rest. */
bool against_file_is_full(const struct request *r);

/* Both, for a signer.  E_DENIED, after a list on a->err, if anything differs.
 * Otherwise it appends sentences to `verdict`, also appends those that say what
 * it could not compare to the array `uncompared`, and sets *prunes. */
enum code against_file_judge(struct domain_file *f, const struct request *r,
    struct session *s, struct buf *verdict, json_t *uncompared, bool *prunes,
    struct err *e) MUST_CHECK;

#endif
