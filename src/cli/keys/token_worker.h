/* token_worker.h -- The process that loads a PKCS#11 module for a node.  It is
 * replaced after any failure (token_keys.c). */
#ifndef QUORATE_CLI_TOKEN_WORKER_H
#define QUORATE_CLI_TOKEN_WORKER_H

#include <stdatomic.h>

#include "cli/keys/pin_guard.h"
#include "pki/far_key.h"

/* What outlives a worker, in memory that it shares with its supervisor.  The
 * worker writes only while it owes an answer. */
struct token_memory {
	char uri[FAR_URI_MAX];
	struct far_start start;
	struct pin_guard pin;
	bool listed; /* the node's own keys; their points then never change */
	bool tagged; /* their IDs begin with start.owner */
	atomic_uchar watched;         /* the key that tests the HSM */
	atomic_uint_fast64_t step_ms; /* when the current step began */
	struct token_key {
		bool known; /* it has a point */
		bool open;  /* in the current worker */
		uint8_t point[FAR_POINT_LEN];
		uint8_t id[FAR_SHARED_ID_LEN]; /* of a shared issuer's */
	} keys[UINT8_MAX + 1];
};

/* Opens the HSM, answers on fd how that went, and then answers each question
 * until fd closes.  E_UNAVAILABLE in an answer: it needs to be replaced.
 * Any other failure to sign is that key's alone. */
void token_worker_run(struct token_memory *m, int fd);
/* The same for a node that is being created: without that first answer, and it
 * generates the keys. */
void token_worker_create(struct token_memory *m, int fd);

/* The answer that names a key, from memory. */
struct far_answer token_worker_point(const struct token_key *k);

#endif
