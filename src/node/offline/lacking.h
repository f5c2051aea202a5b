/* lacking.h -- What a published CRL lacks.  For the node loop. */
#ifndef QUORATE_NODE_OFFLINE_LACKING_H
#define QUORATE_NODE_OFFLINE_LACKING_H

#include "ca/model/crl_rows.h"

struct ca_crl;
struct node;

/* The unexpired certificates that the log or the journal revokes, and that this
 * node's edition of c does not list.  Free out->v, also after an error. */
enum code lacking_rows(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e) MUST_CHECK;
/* The same for the log's edition, and for a cluster that may have none.  For
 * the latter, *out must start as {0}. */
enum code lacking_in_log(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e) MUST_CHECK;
enum code lacking_if_unpublished(const struct node *n, const struct ca_crl *c,
    struct crl_rows *out, struct err *e) MUST_CHECK;

#endif
