/* heirs.h -- A node that `member restore` admitted is the heir of the lost one,
 * and has its issuers (ADR 108).  A node and its heirs form a line. */
#ifndef QUORATE_CA_MODEL_HEIRS_H
#define QUORATE_CA_MODEL_HEIRS_H

#include "ca/ca.h"

/* The last and the first node of that node's line; itself if it has none. */
uint64_t ca_last_heir(const struct ca_view *v, uint64_t node);
uint64_t ca_first_of_line(const struct ca_view *v, uint64_t node);

/* The last completeness statement of a node whose issuers have moved on. */
struct ca_lost_statement {
	uint64_t node;
	uint64_t index; /* at which that CRL was frozen; 0: it made none */
	uint64_t time_ms;
};
#define LOST_STATEMENT_LEN 24
/* Zeroes if it has no heir, or all that it can have signed has long expired. */
struct ca_lost_statement ca_lost_statement(
    const struct ca_view *v, uint64_t node);
void lost_statement_write(struct buf *out, struct ca_lost_statement s);

/* The node that a command admits or changes, and the one that it removes.  NULL
 * and 0: none. */
const struct ca_node *ca_admitted_by(const struct ca_admin *c);
/* The cluster in which the key lies that the command trusts; or empty. */
struct span ca_key_cluster_of(const struct ca_admin *c);
uint64_t ca_removed_by(const struct ca_admin *c);

#endif
