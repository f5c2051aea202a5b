/* csv.h -- Lists as CSV (RFC 4180) in UTF-8, safe to open in a spreadsheet. The
 * one writer for `-o csv` and the web console.  Any thread. */
#ifndef QUORATE_JSON_CSV_H
#define QUORATE_JSON_CSV_H

#include <jansson.h>

#include "base/buf.h"

struct csv_column {
	const char *title;
	/* Members of a row, with spaces between them; "a.b" is b of the object
	 * a.  The cell has the first that is not empty, or with CSV_ALL each.
	 */
	const char *members;
	enum { CSV_FIRST, CSV_ALL, CSV_SERIAL } kind;
};

/* Each ends with a NULL title.  csv_certs takes issued and imported ones. */
extern const struct csv_column csv_certs[], csv_acts[];

/* These append; a failure shows in buf_check(out).  The header begins with a
 * byte order mark, without which Excel does not read UTF-8. */
void csv_add_header(struct buf *out, const struct csv_column *columns);
void csv_add_row(
    struct buf *out, const json_t *row, const struct csv_column *columns);
/* One cell of text, which is UTF-8. */
void csv_add_cell(struct buf *out, struct span text);

#endif
