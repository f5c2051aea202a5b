/* text.h -- hexadecimal, base64 and base64url (RFC 4648). */
#ifndef QUORATE_BASE_TEXT_H
#define QUORATE_BASE_TEXT_H

#include "base/buf.h"

/* out holds 2 * len + 1 bytes; lower case, NUL-terminated. */
void hex_encode(char *out, const uint8_t *p, size_t len);
/* Decode exactly len bytes from a string of 2 * len digits, either case. */
enum code hex_decode(
    uint8_t *out, size_t len, const char *s, struct err *e) MUST_CHECK;

enum base64_kind { BASE64_STD, BASE64_URL /* no padding, RFC 7515 */ };
bool base64_encode(struct buf *out, struct span in, enum base64_kind kind);
/* Appends to out.  White space is skipped for BASE64_STD only. */
enum code base64_decode(struct buf *out, struct span in, enum base64_kind kind,
    struct err *e) MUST_CHECK;
/* BASE64_STD of so many bytes, and nothing else.  Takes no memory. */
bool base64_exactly(uint8_t *out, size_t len, struct span in) MUST_CHECK;

/* The length of the UTF-8 character that s starts with, which goes to *c.
 * 0: s is empty or starts with none (RFC 3629 §3). */
size_t utf8_read(struct span s, uint32_t *c);

/* Digits, and nothing else; less than 10^18. */
bool decimal_read(struct span s, uint64_t *out) MUST_CHECK;
/* Not empty, and printable ASCII without a space. */
bool text_is_word(struct span s);
bool text_is(struct span s, const char *word); /* in whatever case */
void text_lower(uint8_t *p, size_t len);       /* A to Z only, in any locale */
void time_text_s(char out[32], uint64_t unix_s); /* RFC 3339, UTC */
/* As sentences have it: "2027-01-03 06:38 UTC".  Returns out. */
const char *time_said(char out[32], uint64_t unix_s);

#endif
