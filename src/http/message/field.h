/* field.h -- Takes apart the lines and values of HTTP headers (RFC 9110 §5).
 * Pure. */
#ifndef QUORATE_HTTP_FIELD_H
#define QUORATE_HTTP_FIELD_H

#include "base/buf.h"

/* Up to the first of that byte, which is taken too; the rest stays in s. */
struct span field_cut(struct span *s, char at);
/* Without the spaces and tabs at both ends. */
struct span field_trim(struct span s);
/* Whether a list with commas (§5.6.1) has that word, in whatever case. */
bool field_lists(struct span list, const char *word);

#endif
