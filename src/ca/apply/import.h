/* import.h -- Applies imports, and registers the issuers of an earlier log. */
#ifndef QUORATE_CA_APPLY_IMPORT_H
#define QUORATE_CA_APPLY_IMPORT_H

#include "ca/internal.h"

admin_fn import_authorize, import_former_issuer;
/* batch: the entry's, which is also a part of raw. */
enum code apply_import(struct ca *ca, struct span batch, struct span raw,
    struct record_row *row, struct ca_result *out, struct err *e) MUST_CHECK;

/* admin.c: counts a record that is never pruned, so that none can be hidden. */
enum code count_act(struct ca *ca, struct err *e) MUST_CHECK;

#endif
