/* prefilled.h -- Makes a first node whose log holds more than Genesis, and its
 * operator's folder.  Both appear at prefilled_end, or not at all.  The caller
 * signs the entries and fills the operator's folder. */
#ifndef QUORATE_DATADIR_PREFILLED_H
#define QUORATE_DATADIR_PREFILLED_H

#include "datadir/datadir.h"

struct prefilled;

/* Makes the node's keys.  Borrows its arguments.  Free *out also after an
 * error.  E_EXISTS: one of the two is there and not empty. */
enum code prefilled_begin(struct prefilled **out, const char *data_dir,
    const char *admin_dir, const struct config *c, struct span root_cert,
    struct err *e) MUST_CHECK;
/* Node 1 as Genesis registers it, and its issuers' keys; both borrow. */
const struct ca_issuer_keys *prefilled_node(
    const struct prefilled *p, struct ca_node *out);
/* Where the operator's folder is until prefilled_end. */
const char *prefilled_admin(const struct prefilled *p);
/* The index that the next entry gets. */
uint64_t prefilled_next(const struct prefilled *p);
/* Appends a committed entry.  The first is Genesis, of the newest level. */
enum code prefilled_append(
    struct prefilled *p, struct span entry, struct err *e) MUST_CHECK;
enum code prefilled_end(struct prefilled *p, struct err *e) MUST_CHECK;
/* Removes whatever prefilled_end has not moved into place.  NULL is fine. */
void prefilled_free(struct prefilled *p);

#endif
