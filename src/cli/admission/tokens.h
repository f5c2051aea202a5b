/* tokens.h -- the secrets of join tokens, as the operator's folder keeps them:
 * ADMIN/tokens/<SHA-256 of auth, hex>.json, mode 0600. */
#ifndef QUORATE_CLI_TOKENS_H
#define QUORATE_CLI_TOKENS_H

#include "cli/session/session.h"
#include "client/join.h"

/* What the log holds of a token: SHA-256 of its join_auth. */
void tokens_id(uint8_t id[SHA256_LEN], const struct join_token *t);
/* waits: NULL, or the purpose for which tokens_waiting is to find it. */
enum code tokens_keep(struct session *s, const struct join_token *t,
    uint64_t expires_ms, const char *waits, struct err *e) MUST_CHECK;
/* Unexpired tokens of t->cluster that were kept for that purpose, until `wants`
 * takes one, or the first if that is NULL.
 *  Then t has its secret.  E_NOTFOUND: there is none; other errors
 * are those of `wants`, which returns E_NOTFOUND to pass one over. */
typedef enum code tokens_wants(
    struct session *s, const struct join_token *t, struct err *e);
enum code tokens_waiting(struct session *s, const char *purpose,
    tokens_wants *wants, struct join_token *t, uint64_t *expires_ms,
    struct err *e) MUST_CHECK;
/* A node has asked with that token, so tokens_waiting no longer finds it for
 * `token create`. */
void tokens_used(struct session *s, const uint8_t id[SHA256_LEN]);
#define TOKENS_FOR_CHART "chart"
/* The same of a token that somebody else made: the file has its text. */
enum code tokens_take(
    struct session *s, const char *file, struct err *e) MUST_CHECK;
void tokens_drop(struct session *s, const struct join_token *t);
/* Remove those that expired a day ago: a join may still wait for approval. */
void tokens_prune(struct session *s);
/* The secret whose hash is id, and the cluster it was made for.  E_NOTFOUND:
 * not made with this folder. */
enum code tokens_find(struct session *s, const uint8_t id[SHA256_LEN],
    uint8_t secret[JOIN_SECRET_LEN], char cluster[64],
    struct err *e) MUST_CHECK;

#endif
