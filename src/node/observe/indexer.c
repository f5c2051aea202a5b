/* indexer.c -- Summarizes one block in each read transaction, so that it holds
 * no old pages and stops at once. */
#include "node/observe/indexer.h"

#include <stdlib.h>

#include "base/log_event.h"
#include "base/thread.h"
#include "front/api/search_index.h"
#include "node/core/node.h"
#include "node/raft/reads.h"
#include "store/summary.h"

#define RETRY_MS 60000

struct indexer {
	struct node *node;
	pthread_t thread;
	platform_semaphore wake;
	atomic_bool stop;
};

static enum code add_block(struct node *n, struct err *e)
{
	struct ca *ca;
	void *token;
	enum code rc = reads_begin(n, 0, &ca, &token, e);

	if (rc != E_OK)
		return rc;
	rc = search_index_add(n->search_index, ca, e);
	reads_end(n, token);
	return rc;
}

static void *indexer_main(void *arg)
{
	struct indexer *x = arg;
	bool failing = false;

	while (!atomic_load(&x->stop)) {
		struct err e = {0};
		enum code rc = add_block(x->node, &e);
		bool failed = rc != E_OK && rc != E_NOTFOUND;

		if (failed && !failing)
			log_event(EV_search_not_indexed, "why=\"%s\"", e.text);
		failing = failed;
		if (rc != E_OK)
			thread_pause(&x->wake, RETRY_MS);
	}
	return NULL;
}

static void start(struct node *n)
{
	struct indexer *x = calloc(1, sizeof(*x));
	struct err e = {0};

	if (x == NULL)
		return;
	x->node = n;
	platform_semaphore_init(&x->wake);
	if (thread_start(&x->thread, indexer_main, x, &e) == E_OK) {
		n->indexer = x;
		return;
	}
	log_event(EV_search_not_indexed, "why=\"%s\"", e.text);
	platform_semaphore_destroy(&x->wake);
	free(x);
}

/* The background data check reads the disk first. */
void indexer_run(struct node *n)
{
	uint64_t full =
	    (store_durable_applied(n->store) + 1) / SEARCH_BLOCK_LEN;

	if (full == n->indexed_blocks || store_unchecked_bytes(n->store) > 0)
		return;
	n->indexed_blocks = full;
	if (n->indexer == NULL)
		start(n);
	else
		platform_semaphore_post(&n->indexer->wake);
}

void indexer_stop(struct node *n)
{
	struct indexer *x = n->indexer;

	if (x == NULL)
		return;
	atomic_store(&x->stop, true);
	platform_semaphore_post(&x->wake);
	pthread_join(x->thread, NULL);
	platform_semaphore_destroy(&x->wake);
	free(x);
	n->indexer = NULL;
}
