/* unicode.h -- Compares and measures UTF-8 text as a reader sees it.  Pure.
 * Results depend on utf8proc's version of Unicode, so no apply rule and nothing
 * that is stored may use them. */
#ifndef QUORATE_BASE_UNICODE_H
#define QUORATE_BASE_UNICODE_H

#include "base/buf.h"

/* Bytes.  Ordering a word's combining marks takes quadratic time. */
#define UNICODE_WORD_MAX 512

/* Appends the text prepared for comparison, after RFC 4518: case folded, in
 * NFKC, without ignorable characters, and with one space between words.  In a
 * word that is too long or not UTF-8, only ASCII letters are folded. */
void unicode_fold(struct buf *out, struct span text);
/* In folded text, replaces typographic quotes and dashes, and the Turkish forms
 * of i, with ASCII.  For searches only: RFC 4518 keeps them apart. */
void unicode_loosen(struct buf *folded);
/* Appends the text with each valid "xn--" label of up to 63 bytes decoded. */
void unicode_decode_labels(struct buf *out, struct span text);
/* Whether it is a control, a line break, or an invisible character such as
 * those that change the direction of text. */
bool unicode_is_control(uint32_t c);
/* The columns that it takes on a terminal. */
size_t unicode_width(struct span text);

#endif
