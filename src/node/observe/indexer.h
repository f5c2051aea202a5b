/* indexer.h -- The thread that keeps the search index up to date.  A search is
 * correct without it, only slower.  For the node loop. */
#ifndef QUORATE_NODE_OBSERVE_INDEXER_H
#define QUORATE_NODE_OBSERVE_INDEXER_H

struct node;

/* In each turn: starts or wakes the thread when a block of the log is full. */
void indexer_run(struct node *n);
/* Before the store closes.  It may be called again. */
void indexer_stop(struct node *n);

#endif
