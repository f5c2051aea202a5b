#include "cli/term/near.h"

#include <stdint.h>
#include <stdio.h>
#include <string.h>

static size_t least(size_t a, size_t b)
{
	return a < b ? a : b;
}

/* The restricted Damerau-Levenshtein distance, by rows: row[i % 3][k] is that
 * of the first i letters of a from the first k of b. */
size_t near_letters(const char *a, const char *b)
{
	size_t n = strlen(a), m = strlen(b), row[3][NEAR_WORD_MAX + 1];

	if (n > NEAR_WORD_MAX || m > NEAR_WORD_MAX)
		return SIZE_MAX;
	for (size_t i = 0; i <= n; i++) {
		size_t *now = row[i % 3], *last = row[(i + 2) % 3];

		now[0] = i;
		for (size_t k = 1; k <= m; k++) {
			if (i == 0) {
				now[k] = k;
				continue;
			}
			now[k] = least(least(last[k], now[k - 1]) + 1,
			    last[k - 1] + (a[i - 1] != b[k - 1]));
			if (i > 1 && k > 1 && a[i - 1] == b[k - 2] &&
			    a[i - 2] == b[k - 1])
				now[k] =
				    least(now[k], row[(i + 1) % 3][k - 2] + 1);
		}
	}
	return row[n % 3][m];
}

/* One letter in three may be wrong; or it is only begun. */
void near_try(struct near *n, const char *one)
{
	size_t len = strlen(n->word);
	size_t off = near_letters(n->word, one);

	if (len > 1 && strncmp(n->word, one, len) == 0)
		off = 1;
	if (off > (len + 1) / 3 || (n->best != NULL && off >= n->off))
		return;
	n->best = one;
	n->off = off;
}

void near_try_span(struct near *n, struct span one)
{
	char text[sizeof(n->copy)];

	if (!span_copy(text, sizeof(text), one))
		return;
	near_try(n, text);
	if (n->best == text)
		n->best = memcpy(n->copy, text, sizeof(text));
}

const char *near_hint(const struct near *n, char out[NEAR_SIZE])
{
	out[0] = '\0';
	if (n->best != NULL)
		snprintf(out, NEAR_SIZE, ": did you mean %.60s?", n->best);
	return out;
}
