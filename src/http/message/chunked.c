/* chunked.c -- See chunked.h. */
#include "http/message/chunked.h"

#include "base/text.h"

static enum code malformed(const struct chunked *c, struct err *e)
{
	return err_set(e, E_INVAL, "the chunked %s body is malformed",
	    c->lenient ? "response" : "request");
}

static enum code end_line(struct chunked *c, struct err *e)
{
	bool is_empty = c->line == 0;

	c->line = 0;
	c->after_cr = false;
	if (c->stage == CHUNKED_TRAILER) {
		c->stage = is_empty ? CHUNKED_DONE : CHUNKED_TRAILER;
		return E_OK;
	}
	if (c->lenient && is_empty && c->stage == CHUNKED_SIZE)
		return E_OK;
	if (is_empty != (c->stage == CHUNKED_DATA_END))
		return malformed(c, e);
	c->stage = is_empty      ? CHUNKED_SIZE
		   : c->size > 0 ? CHUNKED_DATA
				 : CHUNKED_TRAILER;
	return E_OK;
}

/* room: what the body may still take. */
static enum code take_size(
    struct chunked *c, uint8_t b, size_t room, struct err *e)
{
	bool blank = c->lenient && (b == ' ' || b == '\t');
	uint8_t digit;

	if (blank && c->line == 1) {
		c->line = 0;
		return E_OK;
	}
	if ((b == ';' || blank) && c->line > 1) {
		c->stage = CHUNKED_EXTENSION;
		return E_OK;
	}
	if (hex_decode(&digit, 1, (const char[]){'0', (char)b, '\0'}, NULL) !=
	    E_OK)
		return malformed(c, e);
	c->size = c->size * 16 + digit;
	return c->size <= room
		   ? E_OK
		   : err_set(e, E_EXHAUSTED,
			 "the request body must not exceed %zu bytes", c->max);
}

static enum code take_framing(
    struct chunked *c, uint8_t b, size_t body_len, struct err *e)
{
	size_t most =
	    c->lenient ? CHUNKED_FRAMING_LENIENT : CHUNKED_FRAMING_MAX;

	if (++c->framing > most + CHUNKED_FRAMING_EACH * body_len)
		return err_set(e, E_INVAL,
		    "the chunk extensions or trailers are too long");
	if (c->after_cr || (c->lenient && b == '\n'))
		return b == '\n' ? end_line(c, e) : malformed(c, e);
	if (b == '\r') {
		c->after_cr = true;
		return E_OK;
	}
	if ((b < ' ' && b != '\t') || b == 0x7f || c->stage == CHUNKED_DATA_END)
		return malformed(c, e);
	c->line++;
	return c->stage == CHUNKED_SIZE ? take_size(c, b, c->max - body_len, e)
					: E_OK;
}

enum code chunked_feed(
    struct chunked *c, struct span *in, struct buf *body, struct err *e)
{
	enum code rc = E_OK;

	while (rc == E_OK && in->len > 0 && c->stage != CHUNKED_DONE) {
		size_t n = 1;

		if (c->stage == CHUNKED_DATA) {
			n = in->len < c->size ? in->len : c->size;
			rc = buf_add(body, in->p, n) ? E_OK : err_nomem(e);
			if ((c->size -= n) == 0)
				c->stage = CHUNKED_DATA_END;
		} else {
			rc = take_framing(c, in->p[0], body->len, e);
		}
		*in = span_of(in->p + n, in->len - n);
	}
	return rc;
}
