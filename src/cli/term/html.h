/* html.h -- Writes HTML in which all text is escaped.  Everything appends, and
 * a failure shows in buf_check(out). */
#ifndef QUORATE_CLI_HTML_H
#define QUORATE_CLI_HTML_H

#include "cli/term/output.h"

/* UTF-8; control characters become \xNN. */
void html_text(struct buf *out, struct span text);
/* An element with that text.  tag is a constant, and may have attributes. */
void html_element(struct buf *out, const char *tag, const char *fmt, ...)
    PRINTF_LIKE(3, 4);
/* A block of text whose line feeds stay. */
void html_pre(struct buf *out, const char *id, struct span text);
/* A table of rows, or a paragraph with `none` if there are no rows.  Of a
 * column's look, AS_TIME and AS_NAME (fixed width, but whole) count. */
void html_table(struct buf *out, const json_t *rows,
    const struct column *columns, const char *none);

#endif
