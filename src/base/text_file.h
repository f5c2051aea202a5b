/* text_file.h -- Decodes text files as editors and shells save them.
 * Linear in the input.  Reentrant. */
#ifndef QUORATE_BASE_TEXT_FILE_H
#define QUORATE_BASE_TEXT_FILE_H

#include "base/buf.h"

/* Appends `in` to `out` as UTF-8 with LF line ends and no byte order marks.
 * The input is UTF-8 or UTF-16, and may change between the two, as it does
 * after `cat` or PowerShell's `>>`.  CRLF and CR become LF.  Other 8-bit bytes
 * pass unchanged.  `out` grows at most once, before it is written, so a secret
 * leaves no copy behind.
 * Errors: E_INVAL for binary data, UTF-32 and broken UTF-16; the message starts
 * with "NAME:LINE: ". */
enum code text_decode(struct buf *out, const char *name, struct span in,
    struct err *e) MUST_CHECK;

/* Reads and decodes a file of at most `max` bytes.  Errors: those of fs_read()
 * and text_decode(). */
enum code text_file_read(
    const char *path, size_t max, struct buf *out, struct err *e) MUST_CHECK;

/* The text without the white space at both ends. */
struct span text_trim(struct span s);

#endif
