/* token_keys.h -- Keeps the log's copy of the service-account signing keys
 * current. */
#ifndef QUORATE_NODE_KUBE_TOKEN_KEYS_H
#define QUORATE_NODE_KUBE_TOKEN_KEYS_H

#include <pthread.h>
#include <semaphore.h>

#include "base/buf.h"

struct auth_unlogged;
struct node;

struct token_keys {
	pthread_mutex_t lock;
	struct jwks *newest; /* as the API server last said; under lock */
	struct buf text;     /* of newest; under lock */
	uint64_t edition;    /* counts its changes; under lock */
	char unread[180];    /* why its last answer was useless; under lock */
	/* The node loop's: */
	bool asked; /* the log is to take them */
	uint64_t retry_ms;
	unsigned failures; /* of those commands, in a row */
	char refused[180]; /* why the last one failed */
	char alarm[320];   /* empty: there is none */
};
/* From src/kube; ctx is the node.  Empty: the API server serves none. */
void token_keys_heard(void *ctx, struct span jwks);
/* Has the log's copy replaced if it differs, and sets the alarm. */
void token_keys_check(struct node *n);
/* Of front_ops: offline, the log cannot take new keys, so they count without
 * it. */
uint64_t token_keys_unlogged(void *ctx, struct auth_unlogged *out);
void token_keys_close(struct node *n);

#endif
