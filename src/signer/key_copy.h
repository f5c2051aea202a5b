/* key_copy.h -- The copy of a node's issuer keys that the other nodes hold, and
 * that its heir opens with the same seal key (ADR 108).
 *
 * Format: "QKEYCPY1", one byte that is 1 if the keys are in an HSM, their owner
 * there, the seal key's ID, a nonce, and XChaCha20-Poly1305 of the issuer seed
 * with the bytes before the nonce as associated data.  Then come the sealed
 * files of the RSA keys, each after its length in two bytes.  The log key is
 * not in it.
 *
 * Limits: KEY_COPY_FILES_MAX files of up to KEY_COPY_FILE_MAX bytes. */
#ifndef QUORATE_SIGNER_KEY_COPY_H
#define QUORATE_SIGNER_KEY_COPY_H

#include "signer/seal_key.h"

#define KEY_COPY_SEED_LEN 32
#define KEY_COPY_HEAD_LEN                                                      \
	(8 + 1 + HSM_OWNER_LEN + SEAL_KEY_ID_LEN + 24 + KEY_COPY_SEED_LEN + 16)
#define KEY_COPY_FILES_MAX 192
#define KEY_COPY_FILE_MAX 4096
#define KEY_COPY_MAX                                                           \
	(KEY_COPY_HEAD_LEN +                                                   \
	    KEY_COPY_FILES_MAX * ((size_t)KEY_COPY_FILE_MAX + 2))

/* In the signer's folder while it is an heir's that lacks the copy. */
#define SIGNER_AWAITS_KEYS "awaits-keys"

/* It reveals nothing of the key. */
void seal_key_id(
    uint8_t out[SEAL_KEY_ID_LEN], const uint8_t key[SIGNER_SEAL_LEN]);

/* What anybody can read of a copy.  E_CORRUPT: these bytes are none. */
enum code key_copy_read(
    struct key_source *out, struct span copy, struct err *e) MUST_CHECK;
/* Appends those of the earlier copy's RSA files that *copy lacks, while there
 * is room.  key_copy_read has accepted both.  The caller checks the buffer. */
void key_copy_keep_files(struct buf *copy, struct span earlier);

/* ---- The signer ---- */

void key_copy_begin(uint8_t out[KEY_COPY_HEAD_LEN],
    const uint8_t seed[KEY_COPY_SEED_LEN], bool in_hsm,
    const uint8_t hsm_owner[HSM_OWNER_LEN],
    const uint8_t seal_key[SIGNER_SEAL_LEN]);
bool key_copy_add_file(struct buf *copy, struct span file);
/* E_DENIED: it is under another seal key.  *files is for key_copy_next_file. */
enum code key_copy_open(uint8_t seed[KEY_COPY_SEED_LEN], struct span *files,
    struct span copy, const uint8_t seal_key[SIGNER_SEAL_LEN],
    struct err *e) MUST_CHECK;
/* False at the end. */
bool key_copy_next_file(struct span *files, struct span *file);

/* Appends the signer's copy; nothing if its seal key is on the volume.
 * E_DENIED unless the policy that it was fed has key_copies. */
enum code signer_key_copy(
    struct signer *s, struct buf *out, struct err *e) MUST_CHECK;
/* As signer_keys_first with a token, for an heir: it generates none, and offers
 * those that the HSM has for that owner. */
enum code signer_keys_former(const char *dir, const char *token,
    const uint8_t hsm_owner[HSM_OWNER_LEN],
    const uint8_t mesh_key[CA_MESH_KEY_LEN], struct ca_issuer_keys *out,
    struct err *e) MUST_CHECK;
/* Makes the copy's issuer keys those of that folder, whose signer does not run.
 * After an error or a crash, the same call goes on. */
enum code signer_keys_inherit(
    const char *dir, struct span copy, struct err *e) MUST_CHECK;

#endif
