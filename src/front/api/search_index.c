/* search_index.c -- A ring of block summaries: a new block takes the slot of
 * the one SEARCH_INDEX_BLOCKS before it. */
#include "front/api/search_index.h"

#include <pthread.h>
#include <stdlib.h>

struct slot {
	uint64_t number;
	struct search_block block;
};

struct search_index {
	/* Held by a search, and to change a slot.  The thread that adds reads
	 * without it. */
	pthread_mutex_t lock;
	struct slot *slots[SEARCH_INDEX_BLOCKS];
	/* The adding thread's: all blocks in [done, end) have a summary. */
	uint64_t done, end;
};

struct search_index *search_index_new(void)
{
	struct search_index *x = calloc(1, sizeof(*x));

	if (x != NULL)
		pthread_mutex_init(&x->lock, NULL);
	return x;
}

void search_index_free(struct search_index *x)
{
	if (x == NULL)
		return;
	for (size_t i = 0; i < SEARCH_INDEX_BLOCKS; i++)
		free(x->slots[i]);
	pthread_mutex_destroy(&x->lock);
	free(x);
}

static const struct search_block *block_of(const void *index, uint64_t number)
{
	const struct search_index *x = index;
	const struct slot *s = x->slots[number % SEARCH_INDEX_BLOCKS];

	return s != NULL && s->number == number ? &s->block : NULL;
}

static enum code add_block(
    struct search_index *x, const struct ca *ca, uint64_t number, struct err *e)
{
	struct slot **at = &x->slots[number % SEARCH_INDEX_BLOCKS];
	struct slot *made = malloc(sizeof(*made)), *unused = made;
	enum code rc;

	if (made == NULL)
		return err_nomem(e);
	if ((rc = search_block_read(&made->block, ca, number, e)) == E_OK) {
		made->number = number;
		pthread_mutex_lock(&x->lock);
		unused = *at;
		*at = made;
		pthread_mutex_unlock(&x->lock);
	}
	free(unused);
	return rc;
}

enum code search_index_add(
    struct search_index *x, const struct ca *ca, struct err *e)
{
	uint64_t first, end;

	search_blocks_range(ca, &first, &end);
	if (end > first + SEARCH_INDEX_BLOCKS)
		first = end - SEARCH_INDEX_BLOCKS;
	if (end != x->end)
		x->done = x->end = end;
	while (x->done > first && block_of(x, x->done - 1) != NULL)
		x->done--;
	return x->done > first ? add_block(x, ca, x->done - 1, e) : E_NOTFOUND;
}

enum code search_index_run(
    struct search_index *x, struct search_walk *w, struct err *e)
{
	enum code rc;

	if (x == NULL)
		return search_run(w, e);
	w->block = block_of;
	w->blocks = x;
	pthread_mutex_lock(&x->lock);
	rc = search_run(w, e);
	pthread_mutex_unlock(&x->lock);
	return rc;
}
