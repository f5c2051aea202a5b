/* fields.h -- Reads the keys of a YAML mapping by a table. */
#ifndef QUORATE_CLI_DOMAIN_FIELDS_H
#define QUORATE_CLI_DOMAIN_FIELDS_H

#include "yamltree/tree.h"

/* At most one pointer is set.  With none, the key is only allowed. */
struct field {
	const char *key;
	const char **text; /* one line; an empty one counts as left out */
	bool *flag;
	const struct yaml_value **list; /* of such texts */
	const struct yaml_value **map;
};

/* v may be NULL or empty.  fields ends with a NULL key.  E_INVAL, and *line is
 * that of the fault. */
enum code fields_take(const struct yaml_value *v, const struct field *fields,
    size_t *line, struct err *e) MUST_CHECK;

#endif
