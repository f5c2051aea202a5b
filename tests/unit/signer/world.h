/* A trust domain to test signers with: root, operators, a sealed blob, and the
 * log entries that operators would have signed. */
#ifndef TESTS_SIGNER_WORLD_H
#define TESTS_SIGNER_WORLD_H

#include "../test.h"
#include "signer/internal.h"

#define TD "mesh.example"
#define OPERATORS 3

/* seccomp and the sanitizers' runtimes do not go together. */
#ifdef QUORATE_SANITIZED
#define SANITIZED true
#else
#define SANITIZED false
#endif

struct world {
	char dir[SCRATCH_MAX], keys[256],
	    seal[256];               /* the signer's folder and files */
	struct signer_anchor anchor; /* TD and root */
	uint8_t own_log_key[CA_LOG_KEY_LEN];
	struct ca_issuer_keys issuers; /* its first */
	uint64_t now_s;
	EVP_PKEY *root_key, *op[OPERATORS], *other;
	struct buf root, crl, issuer;
	uint8_t log_key[3][32], log_secret[3][64]; /* of nodes; not 1's */
	struct buf op_spki[OPERATORS];
	struct buf api_spki[4]; /* of nodes 1, 2, 3, and of nobody */
	struct buf other_spki;  /* another signer's issuer key */
	struct buf genesis;     /* entry 1 */
	/* what was taken so far: the next envelope is signed against it */
	struct ca_replay *trust;
	uint64_t index;
};

void world_open(struct world *w);
void world_trust(struct world *w); /* nothing was taken yet */
void world_close(struct world *w);
/* Genesis as world_open signed it, to be changed and signed again. */
void world_genesis(const struct world *w, struct ca_genesis *g);
void world_sign_genesis(const struct world *w, const struct ca_genesis *g,
    EVP_PKEY *key, struct buf *entry);
/* The same for a trust domain and a root of somebody's own, who knows of this
 * signer what everybody knows: its public keys. */
void world_forge_genesis(
    const struct world *w, const char *td, bool own_root, struct buf *entry);
/* The next entry, as the log would have it; and that it was taken. */
struct ca_trust_entry world_next(const struct world *w, struct span raw);
void world_took(struct world *w, struct span raw);
/* An entry with one envelope. */
struct envelope {
	const char *td;        /* NULL: TD */
	uint64_t expires_ms;   /* 0: in an hour */
	uint64_t time_ms;      /* of the entry; 0: now */
	EVP_PKEY *signers[4];  /* the first NULL ends them */
	bool broken_signature; /* of the last signer */
	const struct ca_admin *commands;
	size_t n;
};
void world_envelope(
    const struct world *w, const struct envelope *env, struct buf *entry);
/* Commands */
struct ca_admin world_set_node(const struct world *w, uint64_t id);
struct ca_admin world_remove_node(uint64_t id);
struct ca_admin world_set_policy(uint64_t ttl_max_s, uint32_t signatures);
struct ca_admin world_set_operator(
    const struct world *w, size_t op, uint32_t roles, bool removed);
struct ca_admin world_add_issuer(struct span cert, uint64_t node);

/* A head of what was taken so far, signed by each node whose bit is set. */
struct ca_signed_head world_head(
    const struct world *w, uint64_t index, uint64_t time_ms, unsigned nodes);
/* Node 1, alone, has signed one just now. */
void world_show_head(const struct world *w, struct signer *s);

/* A leaf for a workload, with a key of its own. */
/* Of the i-th key. */
struct span world_issuer_spki(const struct world *w, size_t i);
EVP_PKEY *world_issuer_key(
    const struct world *w, struct signer_keys *k, size_t i);
struct ca_issue world_leaf(const struct world *w, const char *uri);
/* The certificate of an answer, checked by OpenSSL against the issuer. */
void world_check_leaf(const struct world *w, const struct ca_issue *i);

#endif
