#include "http/message/response.h"

#include <string.h>

#include "base/text.h"
#include "http/message/field.h"

#define VERSION "HTTP/1."

void response_free(struct response *r)
{
	buf_free(&r->body);
	buf_free(&r->line);
	buf_free(&r->headers);
}

bool response_has_head(const struct response *r)
{
	return r->stage > RESPONSE_HEADERS;
}

/* ---- Headers, which are kept unfolded, each behind an LF ---- */

/* Takes the lines up to the next header of that name off *rest. */
static bool next_header(struct span *rest, const char *name, struct span *value)
{
	while (rest->len > 0) {
		struct span line = field_cut(rest, '\n');

		if (text_is(field_cut(&line, ':'), name)) {
			*value = field_trim(line);
			return true;
		}
	}
	return false;
}

struct span response_header(const struct response *r, const char *name)
{
	struct span rest = buf_span(&r->headers), value = SPAN_EMPTY;

	next_header(&rest, name, &value);
	return value;
}

struct span response_redirect(const struct response *r)
{
	return r->status / 100 == 3 ? response_header(r, "location")
				    : SPAN_EMPTY;
}

static bool lists(const struct response *r, const char *name, const char *word)
{
	struct span rest = buf_span(&r->headers), value;

	while (next_header(&rest, name, &value))
		if (field_lists(value, word))
			return true;
	return false;
}

/* A fold becomes a space (§5.2), and so do CR and NUL (RFC 9110 §5.5). */
static enum code add_header(struct response *r, struct span line, struct err *e)
{
	struct buf *all = &r->headers;
	bool folded = line.p[0] == ' ' || line.p[0] == '\t';

	buf_add_u8(all, folded ? ' ' : '\n');
	line = field_trim(line);
	for (size_t i = 0; i < line.len; i++)
		buf_add_u8(
		    all, line.p[i] == '\r' || line.p[i] == 0 ? ' ' : line.p[i]);
	return buf_check(all, e);
}

/* ---- Where the body ends (§6.3) ---- */

static enum code too_long(const struct response *r, struct err *e)
{
	return err_set(e, E_EXHAUSTED,
	    "the response is too long: the limit is %zu bytes", r->body_max);
}

/* It may be repeated, if each is the same.  E_NOTFOUND: there is none. */
static enum code read_length(const struct response *r, uint64_t *out)
{
	struct span rest = buf_span(&r->headers), list;
	enum code rc = E_NOTFOUND;

	while (next_header(&rest, "content-length", &list))
		do {
			struct span digits = field_trim(field_cut(&list, ','));
			uint64_t n;

			span_skip(&digits, "+");
			if (!decimal_read(digits, &n) ||
			    (rc == E_OK && n != *out))
				return E_INVAL;
			*out = n;
			rc = E_OK;
		} while (list.len > 0);
	return rc;
}

/* A server that gives no length, but says that the connection stays open, may
 * never close it.  Only a download is worth the wait. */
static void expect_close(struct response *r)
{
	bool stays = response_header(r, "connection").len > 0 &&
		     !lists(r, "connection", "close");
	bool download = r->to == RESPONSE_TO_GET && r->status == 200;

	r->keep = false;
	r->stage = stays && !download ? RESPONSE_DONE : RESPONSE_UNTIL_CLOSE;
}

static enum code expect_body(struct response *r, struct err *e)
{
	uint64_t len = 0;
	enum code rc = read_length(r, &len);

	if (response_header(r, "transfer-encoding").len > 0) /* §6.1 */
		r->keep = r->keep && !r->old && rc == E_NOTFOUND;
	if (lists(r, "transfer-encoding", "chunked")) {
		r->chunks =
		    (struct chunked){.max = r->body_max, .lenient = true};
		r->stage = RESPONSE_CHUNKS;
	} else if (rc == E_NOTFOUND) {
		expect_close(r);
	} else if (rc != E_OK) {
		return err_set(e, E_INVAL,
		    "the response has an invalid Content-Length, or two that "
		    "differ");
	} else {
		r->body_left = (size_t)len;
		r->stage = len > 0 ? RESPONSE_SIZED : RESPONSE_DONE;
		return len <= r->body_max ? E_OK : too_long(r, e);
	}
	return E_OK;
}

/* ---- The head ---- */

/* RFC 9110 §15.2.  No request asks for an upgrade. */
static enum code skip_interim(struct response *r, struct err *e)
{
	if (r->status == 101)
		return err_set(e, E_INVAL,
		    "the server switches to another protocol (HTTP 101)");
	if (++r->interims > RESPONSE_INTERIM_MAX)
		return err_set(e, E_EXHAUSTED,
		    "the server sent more than %d interim responses",
		    RESPONSE_INTERIM_MAX);
	buf_clear(&r->headers);
	r->stage = RESPONSE_STATUS;
	return E_OK;
}

static enum code end_head(struct response *r, struct err *e)
{
	if (r->status < 200)
		return skip_interim(r, e);
	r->keep = !lists(r, "connection", "close") && /* §9.3 */
		  (!r->old || lists(r, "connection", "keep-alive"));
	if (r->to != RESPONSE_TO_CONNECT && r->status != 204 &&
	    r->status != 304)
		return expect_body(r, e);
	r->stage = RESPONSE_DONE;
	return E_OK;
}

static enum code not_http(struct err *e)
{
	return err_set(e, E_INVAL, "the response is not HTTP");
}

/* §4.  The reason phrase may be missing. */
static enum code take_status(
    struct response *r, struct span line, struct err *e)
{
	struct span minor;
	uint64_t n;

	if (!span_skip(&line, VERSION))
		return not_http(e);
	minor = field_cut(&line, ' ');
	line = field_trim(line);
	if (minor.len != 1 || !decimal_read(minor, &n))
		return not_http(e);
	r->old = n == 0;
	if (line.len < 3 || (line.len > 3 && line.p[3] > ' ') ||
	    !decimal_read(span_of(line.p, 3), &n) || n < 100)
		return not_http(e);
	r->status = (int)n;
	r->stage = RESPONSE_HEADERS;
	return E_OK;
}

/* The CR is optional, and empty lines may precede the status line (§2.2). */
static enum code end_line(struct response *r, struct err *e)
{
	struct span line = buf_span(&r->line);

	line.len -= line.len > 0 && line.p[line.len - 1] == '\r';
	if (r->stage == RESPONSE_STATUS)
		return line.len > 0 ? take_status(r, line, e) : E_OK;
	return line.len > 0 ? add_header(r, line, e) : end_head(r, e);
}

/* So that a server of another protocol is not waited for. */
static bool may_begin_status(const struct buf *line, uint8_t next)
{
	return line->len >= strlen(VERSION) ||
	       next == (uint8_t)VERSION[line->len] ||
	       (line->len == 0 && next == '\r');
}

static enum code take_head(struct response *r, uint8_t b, struct err *e)
{
	enum code rc;

	if (++r->head_len > RESPONSE_HEAD_MAX)
		return err_set(e, E_EXHAUSTED,
		    "the response's headers are too long: the limit is %zu "
		    "bytes",
		    RESPONSE_HEAD_MAX);
	if (b == '\n') {
		rc = end_line(r, e);
		buf_clear(&r->line);
		return rc;
	}
	if (r->stage == RESPONSE_STATUS && !may_begin_status(&r->line, b))
		return not_http(e);
	return buf_add_u8(&r->line, b) ? E_OK : err_nomem(e);
}

/* ---- The body ---- */

static enum code take_chunks(struct response *r, struct span *in, struct err *e)
{
	enum code rc = chunked_feed(&r->chunks, in, &r->body, e);

	if (rc == E_OK && r->chunks.stage == CHUNKED_DONE)
		r->stage = RESPONSE_DONE;
	return rc == E_EXHAUSTED ? too_long(r, e) : rc;
}

static enum code take_body(struct response *r, struct span *in, struct err *e)
{
	bool sized = r->stage == RESPONSE_SIZED;
	size_t n = sized && r->body_left < in->len ? r->body_left : in->len;

	if (n > r->body_max - r->body.len)
		return too_long(r, e);
	if (!buf_add(&r->body, in->p, n))
		return err_nomem(e);
	*in = span_of(in->p + n, in->len - n);
	if (sized && (r->body_left -= n) == 0)
		r->stage = RESPONSE_DONE;
	return E_OK;
}

enum code response_feed(struct response *r, struct span *in, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && in->len > 0 && r->stage != RESPONSE_DONE)
		if (r->stage == RESPONSE_CHUNKS) {
			rc = take_chunks(r, in, e);
		} else if (response_has_head(r)) {
			rc = take_body(r, in, e);
		} else {
			rc = take_head(r, in->p[0], e);
			*in = span_of(in->p + 1, in->len - 1);
		}
	return rc;
}

bool response_end(struct response *r)
{
	if (r->stage == RESPONSE_UNTIL_CLOSE)
		r->stage = RESPONSE_DONE;
	return r->stage == RESPONSE_DONE;
}
