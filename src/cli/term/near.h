/* near.h -- what somebody meant whose word is misspelt: "did you mean". */
#ifndef QUORATE_CLI_NEAR_H
#define QUORATE_CLI_NEAR_H

#include <stddef.h>

#include "base/buf.h"

#define NEAR_WORD_MAX 60

/* Begin with the word, then try each that there is. */
struct near {
	const char *word;
	const char *best; /* borrowed; NULL: none is like it */
	size_t off;       /* by so many letters */
	char copy[NEAR_WORD_MAX + 1]; /* for a best that was a span */
};
void near_try(struct near *n, const char *one);
void near_try_span(struct near *n, struct span one);

/* Letters left out, added, exchanged, or swapped with the next: so many make
 * one word of the other.  Words of more than 60 are far from any. */
size_t near_letters(const char *a, const char *b);

/* ": did you mean X?", or "" where there is none; the text is n's. */
#define NEAR_SIZE 100
const char *near_hint(const struct near *n, char out[NEAR_SIZE]);

#endif
