/* sample_visit.h -- Visits one field: makes its value up, or prints it if
 * s->told is set. */
#ifndef QUORATE_TESTS_SAMPLE_VISIT_H
#define QUORATE_TESTS_SAMPLE_VISIT_H

#include <inttypes.h>

#include "base/text.h"
#include "sample.h"

static inline void tell(struct sample *s, const void *p, size_t len)
{
	buf_printf(s->told, "[%zu] ", len);
	if (buf_reserve(s->told, 2 * len + 1)) {
		hex_encode((char *)s->told->p + s->told->len, p, len);
		s->told->len += 2 * len;
	}
	buf_add_str(s->told, "\n");
}

/* Any number: the value made up is one of n from `from` on. */
#define NUM(field, made)                                                       \
	do {                                                                   \
		if (s->told != NULL)                                           \
			buf_printf(                                            \
			    s->told, "%" PRIu64 "\n", (uint64_t)(field));      \
		else                                                           \
			(field) = (__typeof__(field))(made);                   \
	} while (0)
#define U64(field) NUM(field, sample_u64(s))
#define FLAG(field) NUM(field, sample_coin(s))
#define ONE_OF(field, from, n) NUM(field, (from) + sample_below(s, n))
#define COUNT(field, max) NUM(field, sample_length(s, max))

static inline void raw(struct sample *s, uint8_t *p, size_t len)
{
	if (s->told != NULL)
		tell(s, p, len);
	else
		sample_fill(s, p, len);
}

static inline void bytes(struct sample *s, struct span *v, size_t max)
{
	if (s->told != NULL)
		tell(s, v->p, v->len);
	else
		*v = sample_bytes(s, max);
}

static inline void name(struct sample *s, struct span *v, size_t max)
{
	if (s->told != NULL)
		tell(s, v->p, v->len);
	else
		*v = sample_name(s, max);
}

static inline void fixed(struct sample *s, struct span *v, size_t len)
{
	uint8_t *p;

	if (s->told != NULL) {
		tell(s, v->p, v->len);
		return;
	}
	p = sample_get(s, len, 1);
	sample_fill(s, p, len);
	*v = span_of(p, len);
}

/* The n structs of a list: new ones, or those that it has. */
static inline void *many(
    struct sample *s, const void *had, size_t n, size_t size)
{
	return s->told != NULL ? (void *)(uintptr_t)had
			       : sample_get(s, n, size);
}

/* Whether something is there that may be missing. */
static inline bool there(struct sample *s, const void *had)
{
	bool is = had != NULL;

	FLAG(is);
	return is;
}

static inline void names(
    struct sample *s, struct span *v, size_t *n, size_t max)
{
	COUNT(*n, CA_LIST_MAX);
	for (size_t i = 0; i < *n; i++)
		name(s, &v[i], max);
}

/* Parts of both entries and peer messages. */

static inline void head(struct sample *s, struct ca_head *h)
{
	U64(h->index);
	U64(h->tree_size);
	U64(h->time_ms);
	U64(h->term);
	U64(h->mark);
	raw(s, h->root, SHA256_LEN);
	raw(s, h->state_digest, SHA256_LEN);
	raw(s, h->chain, SHA256_LEN);
}

static inline void version(struct sample *s, struct span *v)
{
	static const char *const some[] = {
	    "", "1.1.0", "2.0.0~rc1+b2", "1.1.0-dev.aaaaaaaaaaaaaaaaaaaaa"};

	if (s->told != NULL)
		tell(s, v->p, v->len);
	else
		*v = span_str(some[sample_below(s, 4)]);
}

static inline void confirmation(struct sample *s, struct ca_confirmation *c)
{
	U64(c->node);
	U64(c->time_ms);
	U64(c->level);
	bytes(s, &c->sig, CA_SIG_MAX);
}

/* Defines sample_WHAT and tell_WHAT. */
#define BOTH(what, type)                                                       \
	void sample_##what(struct sample *s, struct type *out)                 \
	{                                                                      \
		memset(out, 0, sizeof(*out));                                  \
		what(s, out);                                                  \
	}                                                                      \
	void tell_##what(struct buf *b, const struct type *v)                  \
	{                                                                      \
		what(                                                          \
		    &(struct sample){.told = b}, (struct type *)(uintptr_t)v); \
	}

#endif
