/* related.h -- Which trust changes alter the meaning of commands that were
 * signed before them.  A pure function; any thread. */
#ifndef QUORATE_CA_RELATED_H
#define QUORATE_CA_RELATED_H

#include "ca/ca.h"

/* What the applied trust entry `since` changed that the commands of `request`
 * depend on, such as "the same profile"; NULL: nothing.  v: the current view.
 */
const char *related_change(const struct ca_view *v,
    const struct ca_envelope *request, const struct ca_entry *since);

#endif
