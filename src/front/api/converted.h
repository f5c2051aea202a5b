/* converted.h -- Unexpired certificates that quorate-convert imported, which
 * scripts written for 0.x look for among the issued ones. */
#ifndef QUORATE_FRONT_CONVERTED_H
#define QUORATE_FRONT_CONVERTED_H

#include "front/api/search.h"

/* False: the trust domain has none, so a search need not read its imports. */
bool converted_may_exist(const struct ca_view *v);
bool converted_is_current(const struct inventory_item *cert, uint64_t now_s);
/* Gives an IMPORTED with a record the members that a CERT has for it. */
void converted_add_members(json_t *o, const struct inventory_item *cert);
/* Leaves *out NULL if there is none. */
enum code converted_show(const struct ca *ca, const struct ca_view *v,
    struct span serial, json_t **out, struct err *e) MUST_CHECK;

#endif
