/* pool.h -- The memory behind the structs that Kubernetes objects are read
 * into.  Their texts and lists borrow from a pool, which frees all at once.
 *
 * If memory runs out, a text is "", a list lacks a row, and `failed` is set.
 * The owner checks that before it decides anything.  One thread at a time. */
#ifndef QUORATE_CLI_KUBE_POOL_H
#define QUORATE_CLI_KUBE_POOL_H

#include <jansson.h>

#include "base/buf.h"
#include "base/scope.h"

struct kube_pool {
	struct kube_block *blocks;
	json_t *held;
	bool failed;
};

/* A list is a struct with the rows `v` and their number `n`, like this one. */
struct kube_texts {
	const char **v;
	size_t n;
};

/* Declares a list of what a cluster has.  Unless `read` is set, the cluster did
 * not say, and the list is empty. */
#define KUBE_LIST(name, type)                                                  \
	struct name {                                                          \
		type *v;                                                       \
		size_t n;                                                      \
		bool read;                                                     \
	}

#define KUBE_EACH(row, list)                                                   \
	for (const __typeof__(*(list).v) *row = (list).v;                      \
	     row != NULL && row < (list).v + (list).n; row++)

/* The rows may move.  The list must be empty, or have grown only this way. */
#define KUBE_APPEND(pool, list, row)                                           \
	do {                                                                   \
		void *room = kube_pool_room(                                   \
		    pool, (list).v, (list).n, sizeof(__typeof__(*(list).v)));  \
                                                                               \
		if (room != NULL) {                                            \
			(list).v = room;                                       \
			(list).v[(list).n] = (row);                            \
			(list).n++;                                            \
		}                                                              \
	} while (0)

/* NULL: out of memory. */
void *kube_pool_alloc(struct kube_pool *p, size_t size);
/* Returns the n rows with room for one more, or NULL. */
void *kube_pool_room(struct kube_pool *p, void *rows, size_t n, size_t size);
const char *kube_pool_printf(struct kube_pool *p, const char *format, ...)
    PRINTF_LIKE(2, 3);
/* Takes over the value, which may be NULL, and returns it. */
json_t *kube_pool_hold(struct kube_pool *p, json_t *value);
void kube_pool_free(struct kube_pool *p);

bool kube_texts_have(struct kube_texts list, const char *text);

#endif
