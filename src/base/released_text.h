/* released_text.h -- Kinds and fields for the errors and alarms of nodes of 1.0
 * to 1.3, which send only a message.  Their words are a frozen format, and this
 * is the only code that reads them.  Pure functions; any thread. */
#ifndef QUORATE_BASE_RELEASED_TEXT_H
#define QUORATE_BASE_RELEASED_TEXT_H

#include "base/buf.h"

/* The enum err_kind of an error that has no `kind`. */
unsigned released_error_kinds(const char *why);
/* The `merge_key` of an alarm that has none, as a part of its message.  It is
 * empty for an alarm about the node itself. */
struct span released_alarm_merge_key(const char *message);
/* Does this alarm of 1.0 say that the node leaves its mesh to another CA? */
bool released_alarm_is_other_ca(const char *message);

#endif
