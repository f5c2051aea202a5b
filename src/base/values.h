/* values.h -- Reads durations, times, sizes and serials in the spellings that
 * people and other tools use (docs/reference/input.md).  Blanks around a value
 * are ignored.  A text of more than VALUE_TEXT_MAX bytes is never a value. */
#ifndef QUORATE_BASE_VALUES_H
#define QUORATE_BASE_VALUES_H

#include "base/buf.h"

#define VALUE_TEXT_MAX 256

/* Whether it has a control character other than a tab or a line end, with which
 * it could rewrite a terminal's display. */
bool value_has_control(struct span text);

/* Go's durations, with d for 24 hours: 1h30m, 1.5h, 7d.  A bare number is of
 * seconds.  False for a negative one, or a fraction of a millisecond. */
bool duration_read(struct span text, uint64_t *out_ms) MUST_CHECK;

/* RFC 3339, also with a space for the T and without seconds or a time; Go's
 * time.String; OpenSSL's "Jan 31 08:00:00 2026 GMT".  Without a zone it is UTC.
 * False for a day that does not exist, or one outside the years 1970 to 9999.
 */
bool time_read(struct span text, uint64_t *out_ms) MUST_CHECK;

/* A Kubernetes quantity of whole bytes, with an optional B: 256Mi, 1.5 GiB,
 * 100M, 1e9. */
bool size_read(struct span text, uint64_t *out) MUST_CHECK;

/* YAML 1.1's booleans, as Kubernetes reads them: true, yes, on, y and so on. */
bool boolean_read(struct span text, bool *out) MUST_CHECK;

/* The digits of a serial, key identifier or fingerprint, in lower case and with
 * a NUL.  They may be grouped by colons, dashes or spaces, and follow 0x or a
 * label such as "sha256:" or "serial=".  Returns how many; 0: it is no such
 * text, or they do not fit. */
size_t hex_spelled(char *out, size_t size, struct span text);
/* The same, of exactly len bytes, at most 64. */
bool hex_spelled_bytes(uint8_t *out, size_t len, struct span text) MUST_CHECK;

/* For a list of any length: A,B or ["A", "B"].  It drops the brackets, except
 * those of [::1], and of [], since an empty list can mean "all". */
struct span value_list(struct span text);
/* Takes the next item that is not empty off what value_list() returned. */
bool value_list_next(struct span *list, struct span *item);

/* E_INVAL, with the spelling to use, for a URL that only a browser would take.
 * name: the option's. */
enum code url_spelling_check(
    const char *name, struct span text, struct err *e) MUST_CHECK;

#endif
