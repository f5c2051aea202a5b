/* control_chars.h -- Characters that must not reach a reader as they are.
 * Pure. */
#ifndef QUORATE_BASE_CONTROL_CHARS_H
#define QUORATE_BASE_CONTROL_CHARS_H

#include "base/buf.h"

/* If the UTF-8 text begins with a control character, or with one that reorders
 * text, appends its bytes as \xNN and returns how many they are; else 0. */
size_t control_escape(struct buf *out, struct span text);

#endif
