/* sample_draw.c -- Seeded random values, and the memory that samples live in.
 */
#include "sample.h"

#include <stdlib.h>

struct sample_block {
	struct sample_block *next;
	_Alignas(16) uint8_t data[];
};

void sample_init(struct sample *s, uint64_t seed)
{
	*s = (struct sample){.state = seed};
}

void sample_free(struct sample *s)
{
	struct sample_block *next;

	for (struct sample_block *b = s->blocks; b != NULL; b = next) {
		next = b->next;
		free(b);
	}
	s->blocks = NULL;
}

/* SplitMix64: any seed will do. */
static uint64_t next(struct sample *s)
{
	uint64_t z = s->state += 0x9e3779b97f4a7c15;

	z = (z ^ (z >> 30)) * 0xbf58476d1ce4e5b9;
	z = (z ^ (z >> 27)) * 0x94d049bb133111eb;
	return z ^ (z >> 31);
}

uint64_t sample_u64(struct sample *s)
{
	unsigned bits = (unsigned)(next(s) % 65);

	return bits == 0 ? 0 : next(s) >> (64 - bits);
}

size_t sample_below(struct sample *s, size_t n)
{
	return (size_t)(next(s) % n);
}

bool sample_coin(struct sample *s)
{
	return (next(s) & 1) != 0;
}

void *sample_get(struct sample *s, size_t n, size_t size)
{
	struct sample_block *b = calloc(1, sizeof(*b) + n * size + 1);

	if (b == NULL)
		abort();
	b->next = s->blocks;
	s->blocks = b;
	return b->data;
}

void sample_fill(struct sample *s, uint8_t *out, size_t len)
{
	for (size_t i = 0; i < len; i++)
		out[i] = (uint8_t)next(s);
}

/* Short more often than long, sometimes as long as it may be. */
size_t sample_length(struct sample *s, size_t max)
{
	switch (sample_below(s, 8)) {
	case 0: return 0;
	case 1: return max;
	case 2: return sample_below(s, max + 1);
	default: return sample_below(s, (max < 20 ? max : 20) + 1);
	}
}

struct span sample_bytes(struct sample *s, size_t max)
{
	size_t len = sample_length(s, max);
	uint8_t *p = sample_get(s, len, 1);

	sample_fill(s, p, len);
	return span_of(p, len);
}

struct span sample_name(struct sample *s, size_t max)
{
	size_t len = sample_length(s, max);
	uint8_t *p = sample_get(s, len, 1);

	for (size_t i = 0; i < len; i++)
		p[i] = (uint8_t)(1 + sample_below(s, 255));
	return span_of(p, len);
}
