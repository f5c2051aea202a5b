/* chunked.h -- Decodes a chunked body (RFC 9112 §7.1) as it arrives.  Pure.
 * In a request, lines must end in CRLF, because a proxy in front of us might
 * take a bare LF differently.  Extensions and trailers are skipped. */
#ifndef QUORATE_HTTP_CHUNKED_H
#define QUORATE_HTTP_CHUNKED_H

#include "base/buf.h"

/* Of sizes, extensions and trailers: so many bytes, and so many more for each
 * byte of the body, which is enough for chunks of one byte. */
#define CHUNKED_FRAMING_MAX 4096
#define CHUNKED_FRAMING_EACH 8
#define CHUNKED_FRAMING_LENIENT 65536 /* in place of CHUNKED_FRAMING_MAX */

enum chunked_stage {
	CHUNKED_SIZE,
	CHUNKED_EXTENSION,
	CHUNKED_DATA,
	CHUNKED_DATA_END,
	CHUNKED_TRAILER,
	CHUNKED_DONE
};

/* All but `max` and `lenient` is zero at first. */
struct chunked {
	size_t max; /* bytes of the body */
	/* For a response: a bare LF ends a line, empty lines between chunks are
	 * skipped, and blanks may surround a size. */
	bool lenient;
	enum chunked_stage stage;
	size_t size;    /* of this chunk; in CHUNKED_DATA, what is left of it */
	size_t line;    /* bytes of this line so far */
	size_t framing; /* bytes of all lines so far */
	bool after_cr;
};

/* Takes bytes from the front of *in, up to the end of the body, and appends
 * their data to body.
 * Errors: E_EXHAUSTED if the body would exceed max; E_INVAL if it is malformed.
 */
enum code chunked_feed(struct chunked *c, struct span *in, struct buf *body,
    struct err *e) MUST_CHECK;

#endif
