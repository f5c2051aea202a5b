/* shared_keys.h -- The keys of shared issuers, inside the signer (ADR 73).
 *
 * Each follows from 32 secret bytes, or is the key in the HSM that they name.
 * One signer draws those at random, or at level 7 derives them from its seed.
 * The others get them in libsodium's sealed boxes, through the log.  A box is
 * addressed to the recipient's wrapping key (ca/apply/custody.h), or else to
 * the X25519 form of its log key. */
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

/* As keys_next, but one key, of kind P-256 or P-384.  From level 8 on each
 * call makes a new one and a new wrapping key, and keeps neither. */
enum code shared_keys_next(struct signer_keys *k, uint32_t kind,
    const struct ca_view *v, const uint8_t mesh_key[CA_MESH_KEY_LEN],
    struct ca_issuer_keys *out, struct err *e) MUST_CHECK;
/* As signer_open_share.  v: the replay's. */
enum code shared_keys_open(struct signer_keys *k, const struct ca_view *v,
    const struct ca_share *s, const uint8_t kept[CA_SEALED_LEN], uint64_t now_s,
    struct err *e) MUST_CHECK;
/* As signer_seal_share; s->from is this signer's node. */
enum code shared_keys_seal(struct signer_keys *k, const struct ca_view *v,
    struct ca_share *s, uint64_t now_s, struct err *e) MUST_CHECK;

#endif
