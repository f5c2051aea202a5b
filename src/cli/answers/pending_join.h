/* pending_join.h -- The nodes that wait for their approval, from GET /v1/join.
 * It takes any JSON.  Texts borrow from that, and are never NULL.  Nothing here
 * is verified: join_request_read() does that with the join token. */
#ifndef QUORATE_CLI_ANSWERS_PENDING_JOIN_H
#define QUORATE_CLI_ANSWERS_PENDING_JOIN_H

#include <jansson.h>

struct pending_join {
	const char *cluster;
	const char *mesh_key, *token, *mac; /* hex */
	const char *body;                   /* base64 */
};

struct pending_join pending_join_of(const json_t *row);
/* Appends the rows of a node's answer whose peer key the array lacks. */
void pending_join_merge(json_t *rows, const json_t *answer);

#endif
