/* shared_keys.h -- The keys of shared issuers, inside the signer (ADR 73).
 *
 * Each follows from 32 secret bytes.  One signer derives those from its own
 * seed; the others get them in libsodium's sealed boxes, through the log.  A
 * box is addressed to the X25519 form of the recipient's log key, which
 * operators signed when they approved that node. */
#ifndef QUORATE_SIGNER_SHARED_KEYS_H
#define QUORATE_SIGNER_SHARED_KEYS_H

#include "signer/internal.h"

struct shared_keys;

/* Before seccomp.  seed: of the keys that this signer makes; it is copied.
 * NULL: memory is short. */
struct shared_keys *shared_keys_new(const uint8_t seed[SEED_LEN]);
void shared_keys_free(struct shared_keys *s); /* NULL is fine */
/* NULL: it has not been opened. */
struct issuer_key *shared_keys_find(struct shared_keys *s, struct span spki);

/* As keys_next, but one key, of kind P-256 or P-384. */
enum code shared_keys_next(struct signer_keys *k, uint32_t kind,
    const struct ca_view *v, const uint8_t mesh_key[CA_MESH_KEY_LEN],
    struct ca_issuer_keys *out, struct err *e) MUST_CHECK;
/* As signer_open_share.  v: the replay's. */
enum code shared_keys_open(struct signer_keys *k, const struct ca_view *v,
    const struct ca_share *s, uint64_t now_s, struct err *e) MUST_CHECK;
/* As signer_seal_share; s->from is this signer's node. */
enum code shared_keys_seal(struct signer_keys *k, const struct ca_view *v,
    struct ca_share *s, uint64_t now_s, struct err *e) MUST_CHECK;

#endif
