/* certfile_scan.h -- What the parts of the certfile reader share. */
#ifndef QUORATE_PKI_CERTFILE_SCAN_H
#define QUORATE_PKI_CERTFILE_SCAN_H

#include "pki/certfile.h"

/* One file that is being read. */
struct certfile_scan {
	struct certfile *f;
	size_t first;  /* the index of its first item */
	uint32_t line; /* of the current PEM block; 0 outside PEM */
	bool decoded;  /* lines count in the text that base64 gave */
	struct err *e;
};

/* ---- certfile.c ---- */

/* E_INVAL, with the file's name and the current line before the text. */
enum code certfile_fail(const struct certfile_scan *s, const char *fmt, ...)
    PRINTF_LIKE(2, 3);
/* `der` lies in a buffer that the certfile owns. */
enum code certfile_add(struct certfile_scan *s, enum certfile_kind kind,
    struct span der) MUST_CHECK;
/* An empty buffer that the certfile owns, with room for `size` bytes.  The
 * pointer is valid until the next call; the bytes stay where they are as long
 * as they fit.  NULL if memory is short. */
struct buf *certfile_own(struct certfile *f, size_t size);

/* ---- certfile_der.c ---- */

/* Whether the bytes are meant to be DER, damaged or not. */
bool certfile_is_der(struct span in);
/* Adds the items of one or more DER values. */
enum code certfile_scan_der(struct certfile_scan *s, struct span in) MUST_CHECK;
/* The same for OpenSSL's TRUSTED CERTIFICATE. */
enum code certfile_scan_trusted(
    struct certfile_scan *s, struct span in) MUST_CHECK;

/* ---- certfile_text.c ---- */

/* Adds the items of all PEM blocks in decoded text; there may be none. */
enum code certfile_scan_pem(
    struct certfile_scan *s, struct span text) MUST_CHECK;
/* Appends the bytes of base64 text to `out`, which has room for text.len.
 * False if it is not base64; `*bad` is then the offset of the fault.  If
 * memory is short, `out` is marked as failed. */
bool certfile_base64(struct buf *out, struct span text, size_t *bad);

#endif
