/* response.h -- Reads an HTTP/1.x response (RFC 9112) as it arrives, for every
 * client in quorate (ADR 112).  Pure, and linear in the input.  No error quotes
 * the response.
 *
 * Unlike the server's parser it is lenient, because it passes nothing on to a
 * second reader.  Where the end of a response is in doubt, `keep` is false. */
#ifndef QUORATE_HTTP_RESPONSE_H
#define QUORATE_HTTP_RESPONSE_H

#include "http/message/chunked.h"

/* Bytes of the status lines and headers, with those of interim responses. */
#define RESPONSE_HEAD_MAX ((size_t)300 * 1024)
#define RESPONSE_INTERIM_MAX 100 /* 1xx responses before the final one */

enum response_to { RESPONSE_TO_GET, RESPONSE_TO_POST, RESPONSE_TO_CONNECT };

enum response_stage {
	RESPONSE_STATUS,
	RESPONSE_HEADERS,
	RESPONSE_SIZED, /* from here on, the final head is complete */
	RESPONSE_CHUNKS,
	RESPONSE_UNTIL_CLOSE,
	RESPONSE_DONE
};

/* All but `to` and `body_max` is zero at first. */
struct response {
	enum response_to to;
	size_t body_max; /* bytes; less than SIZE_MAX / 16 */
	enum response_stage stage;
	int status; /* of the latest status line */
	bool keep;  /* once done: the connection can take another request */
	struct buf body; /* so far */
	/* private */
	struct buf line, headers;
	size_t head_len, body_left;
	unsigned interims;
	bool old; /* HTTP/1.0 */
	struct chunked chunks;
};

void response_free(struct response *r);

/* Takes bytes from the front of *in, up to the end of the response.  After an
 * error r may still be read, but not fed.
 * Errors: E_INVAL if it is malformed; E_EXHAUSTED at a limit; E_NOMEM. */
enum code response_feed(
    struct response *r, struct span *in, struct err *e) MUST_CHECK;
/* The server has closed the connection in order.  Is the response complete? */
bool response_end(struct response *r);

bool response_has_head(const struct response *r);
/* The value of the first header of that name, unfolded, or empty.  It is
 * borrowed from r.  Trailers are not searched. */
struct span response_header(const struct response *r, const char *name);
/* The Location of a 3xx response; otherwise empty. */
struct span response_redirect(const struct response *r);

#endif
