/* buf.h -- a borrowed span of bytes, and an owned growable buffer.
 * A failed append leaves the buffer unchanged and marks it `failed`; writers
 * may append many times and look once at the end (buf_check). */
#ifndef QUORATE_BASE_BUF_H
#define QUORATE_BASE_BUF_H

#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

#include "base/err.h"

/* Borrowed bytes: whoever hands one out says how long it lives. */
struct span {
	const uint8_t *p;
	size_t len;
};

struct buf {
	uint8_t *p;
	size_t len, cap;
	bool failed; /* an append ran out of memory */
};

#define SPAN_EMPTY ((struct span){NULL, 0})
/* For "%.*s". */
#define SPAN_ARG(s) (int)(s).len, (s).p == NULL ? "" : (const char *)(s).p

static inline struct span span_of(const void *p, size_t len)
{
	return (struct span){p, len};
}

struct span span_str(const char *s); /* without the NUL */
bool span_eq(struct span a, struct span b);
bool span_eq_str(struct span a, const char *s);
/* A NUL-terminated copy to free(); NULL if memory is short or a NUL is in it */
char *span_dup_str(struct span s);
/* The same into out; false, and "", if it does not fit or a NUL is in it. */
bool span_copy(char *out, size_t size, struct span s);
/* Take that text off the front of s; false: s does not begin so. */
bool span_skip(struct span *s, const char *prefix);
/* Take the first line off s, without its LF.  False: no LF is left. */
bool span_line(struct span *s, struct span *line);

void buf_init(struct buf *b);
void buf_free(struct buf *b);  /* NULL-safe; leaves it initialised */
void buf_clear(struct buf *b); /* keeps the memory */

static inline struct span buf_span(const struct buf *b)
{
	return (struct span){b->p, b->len};
}

bool buf_reserve(struct buf *b, size_t more);
bool buf_add(struct buf *b, const void *p, size_t len);
bool buf_add_span(struct buf *b, struct span s);
bool buf_add_str(struct buf *b, const char *s);
bool buf_add_u8(struct buf *b, uint8_t v);
bool buf_add_u16be(struct buf *b, uint16_t v);
bool buf_add_u32be(struct buf *b, uint32_t v);
bool buf_add_u64be(struct buf *b, uint64_t v);
bool buf_printf(struct buf *b, const char *fmt, ...) PRINTF_LIKE(2, 3);
/* E_NOMEM if any append since buf_init or buf_clear failed. */
enum code buf_check(const struct buf *b, struct err *e) MUST_CHECK;

/* A bounds-checked reader.  A read past the end yields zeroes and sets
 * `bad`; look once at the end. */
struct reader {
	const uint8_t *p;
	size_t left;
	bool bad;
};

static inline void reader_init(struct reader *r, struct span s)
{
	*r = (struct reader){s.p, s.len, false};
}

/* Borrowed. */
static inline struct span read_span(struct reader *r, size_t len)
{
	struct span s = {r->p, len};

	if (r->bad || len > r->left) {
		r->bad = true;
		return SPAN_EMPTY;
	}
	if (len > 0)
		r->p += len;
	r->left -= len;
	return s;
}

static inline uint8_t read_u8(struct reader *r)
{
	struct span s = read_span(r, 1);

	return r->bad ? 0 : s.p[0];
}

uint16_t read_u16be(struct reader *r);
uint32_t read_u32be(struct reader *r);
uint64_t read_u64be(struct reader *r);
bool read_bytes(struct reader *r, void *out, size_t len);

void put_u32be(uint8_t *p, uint32_t v);
void put_u64be(uint8_t *p, uint64_t v);
uint32_t get_u32be(const uint8_t *p);
uint64_t get_u64be(const uint8_t *p);

#endif
