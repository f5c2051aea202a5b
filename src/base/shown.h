/* shown.h -- Somebody else's bytes in a message. */
#ifndef QUORATE_BASE_SHOWN_H
#define QUORATE_BASE_SHOWN_H

#include "base/buf.h"

#define TEXT_SHOWN_MAX 84

/* Printable ASCII, with \xNN for any other byte and for a double quote.  What
 * does not fit ends in "...".  Returns out. */
const char *text_shown(char out[TEXT_SHOWN_MAX], struct span s);

#endif
