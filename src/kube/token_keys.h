/* token_keys.h -- with which keys the API server signs service accounts'
 * tokens: asked for regularly, and when a token has an unknown key.  Belongs to
 * the thread of its api. */
#ifndef QUORATE_KUBE_TOKEN_KEYS_H
#define QUORATE_KUBE_TOKEN_KEYS_H

#include "kube/api.h"

/* Limits the reads that tokens with unknown keys cause: anyone can send one. */
struct token_keys_demand {
	uint64_t (*misses)(void); /* counts those tokens; may be NULL */
	uint64_t seen, next_ms;
};
/* True: read the keys now.  A token that comes too early counts later. */
bool token_keys_demanded(struct token_keys_demand *d, uint64_t now_ms);

struct token_keys_source {
	/* Set by its owner: */
	struct api *api;
	/* jwks is empty when the API server does not serve one. */
	void (*heard)(void *arg, struct span jwks);
	void *arg;
	struct token_keys_demand demand;
	/* Its own: */
	bool asked;
	uint64_t next_ms;
	unsigned failures; /* in a row */
	bool told;         /* of those failures */
};

/* To be called a few times a second. */
void token_keys_tick(struct token_keys_source *s, uint64_t now_ms);

#endif
