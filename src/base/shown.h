/* shown.h -- Somebody else's bytes in a message, and a message in a buffer
 * that may be too small for it. */
#ifndef QUORATE_BASE_SHOWN_H
#define QUORATE_BASE_SHOWN_H

#include <stdarg.h>

#include "base/buf.h"

#define TEXT_SHOWN_MAX 84

/* Printable ASCII, with \xNN for any other byte and for a double quote.  What
 * does not fit ends in "...".  Returns out. */
const char *text_shown(char out[TEXT_SHOWN_MAX], struct span s);

/* Stands for what text_fit() has left out. */
#define TEXT_GAP " [...] "

/* As snprintf, for a message.  One that does not fit loses its middle, because
 * it begins with the fault and ends with the next step.  Words are left out
 * whole, so that no part of a URL or name passes for all of it; only a first
 * word may be cut.  False: it did not fit. */
bool text_fit(char *out, size_t size, const char *fmt, ...) PRINTF_LIKE(3, 4);
bool text_vfit(char *out, size_t size, const char *fmt, va_list ap)
    PRINTF_LIKE(3, 0);

#endif
