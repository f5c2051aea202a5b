/* changes.h -- how clusters, policy and profiles of two views differ. */
#ifndef QUORATE_CLI_CHANGES_H
#define QUORATE_CLI_CHANGES_H

#include "json/json.h"

/* Appends a sentence for each difference to lines.  E_NOMEM. */
enum code changes_add(json_t *lines, const struct ca_view *was,
    const struct ca_view *is, struct err *e) MUST_CHECK;
/* The same for one object at a time.  changes_close follows either way. */
struct changes {
	json_t *was, *is;
};
enum code changes_open(struct changes *c, const struct ca_view *was,
    const struct ca_view *is, struct err *e) MUST_CHECK;
/* The sentences for what that command sets.  NULL: out of memory. */
json_t *changes_of(const struct changes *c, const struct ca_admin *command);
void changes_close(struct changes *c);

/* Is it other than no, 0 or empty? */
bool changes_is_set(const json_t *v);
/* Appends a blank, and so many seconds as an option takes them. */
void changes_duration(struct buf *out, long long s);
void changes_print(FILE *f, const json_t *lines);
/* False: changes_print() would name no change. */
bool changes_are_shown(const json_t *lines);
/* The same without the lines that say only that an object is new or removed. */
void changes_print_values(FILE *f, const json_t *lines);
/* "SUBJECT is changed." and the values.  lines NULL: they are not known. */
void changes_print_made(FILE *f, const char *subject, const json_t *lines);

#endif
