/* percent.h -- Percent-decoding (RFC 3986 §2.1) of untrusted text.
 *
 * An escape is "%" and two hexadecimal digits in either case.  It is decoded
 * once, so "%2541" becomes "%41".  A "+" is not a space, and the result is not
 * checked for UTF-8 or control characters.  Input of any length takes linear
 * time and no allocation, and the result is never longer.  Pure. */
#ifndef QUORATE_BASE_PERCENT_H
#define QUORATE_BASE_PERCENT_H

#include "base/buf.h"

/* Decodes text into a string, cut to size - 1 bytes; size is at least 1.  A
 * malformed escape stays as it is, and so does "%00", which would end the
 * string.  out may be text.p. */
void percent_decode_text(char *out, size_t size, struct span text);

/* Decodes a string in place.  *out gets the result, which may contain NULs and
 * is followed by one.  False if a "%" begins no escape; text is then partly
 * decoded and *out is unchanged. */
bool percent_decode_strict(char *text, struct span *out) MUST_CHECK;

#endif
