/* recovery_key.h -- The X25519 key that opens the recovery copies of shared
 * issuers' keys (ADR 73).
 *
 * It is derived from a root key that is a file, so there is nothing more to
 * keep.  A root key in an HSM can only sign; then it is random, and sealed in a
 * file beside root.key. */
#ifndef QUORATE_DATADIR_RECOVERY_KEY_H
#define QUORATE_DATADIR_RECOVERY_KEY_H

#include <jansson.h>

#include "pki/pki.h"

#define RECOVERY_NAME_SIZE 32
#define RECOVERY_FILE_LEN 158 /* what pki_seal makes of one */

/* Wipe it after use. */
struct recovery_key {
	uint8_t public[CA_BOX_KEY_LEN], secret[CA_BOX_KEY_LEN];
};

/* False: the root's private key is not in this process. */
bool recovery_key_derive(struct recovery_key *out, const EVP_PKEY *root);

/* Each key has its own file, because earlier backups need earlier keys.
 * id: its ID, or its public key. */
void recovery_key_name(char out[RECOVERY_NAME_SIZE], const uint8_t *id);
enum code recovery_key_create(struct recovery_key *out, const char *dir,
    struct span passphrase, struct err *e) MUST_CHECK;
/* E_DENIED: wrong passphrase, or an altered file. */
enum code recovery_key_unseal(struct recovery_key *out, struct span file,
    struct span passphrase, struct err *e) MUST_CHECK;

/* Encrypts the issuer's key for n, from the first of the copies that has it.
 * copies: as json_recovery_copies. */
enum code recovery_key_rewrap(uint8_t sealed[CA_SEALED_LEN],
    const struct recovery_key *k, const json_t *copies,
    const struct ca_issuer *is, const struct ca_custody *c,
    const struct ca_node *n, struct err *e) MUST_CHECK;

#endif
