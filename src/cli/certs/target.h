/* target.h -- What a revocation or a lift is about, in words. */
#ifndef QUORATE_CLI_TARGET_H
#define QUORATE_CLI_TARGET_H

#include "cli/session/session.h"

/* The namespace and cluster of a selection or of such a block.  For a machine,
 * its name stands in place of the namespace. */
struct ca_select target_scope(const struct ca_revoke *r);
/* Appends "shop/cart", "namespace shop in cluster remote" and the like, as
 * printable text. */
void target_name(struct buf *out, const struct ca_revoke *r);
/* The same, to begin a sentence. */
void target_print(FILE *f, const struct ca_revoke *r);
/* Appends the words with which `quorate revoke` names a block. */
void target_options(struct buf *out, const struct ca_revoke *block);
/* Appends the `quorate revoke` that repeats a revocation or a lift: one for
 * each issuer of a selection. */
void target_command(struct buf *out, const struct ca_admin *c);
/* Says that nothing matches it, and names the workload or namespace with an
 * unexpired certificate that the operator may have meant. */
void target_tell_unknown(FILE *f, struct session *s, const struct ca_revoke *r);
/* Only the question, if a workload has a name like that SPIFFE ID. */
void target_tell_nearest(FILE *f, struct session *s, struct span identity);

#endif
