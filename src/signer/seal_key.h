/* seal_key.h -- The key that encrypts keys.sealed: where it is, and how it is
 * changed (ADR 96).  dir is always the signer's folder.
 *
 * The key is dir/seal.key, or else the external file that dir/seal.path names,
 * or else systemd's credential. */
#ifndef QUORATE_SIGNER_SEAL_KEY_H
#define QUORATE_SIGNER_SEAL_KEY_H

#include "ca/model/restorable.h"
#include "signer/signer.h"

#define SIGNER_SEAL_PATH "seal.path"
#define SIGNER_SEAL_LEN 32
#define SIGNER_SEAL_FILE_MAX 256

/* An external file has the 32 bytes, or them in hex or base64, and perhaps a
 * line ending.  E_CORRUPT for anything else, such as a password. */
enum code seal_key_parse(
    uint8_t key[SIGNER_SEAL_LEN], struct span file, struct err *e) MUST_CHECK;

/* Before signer_keys_create, which then uses that file and writes no key. */
enum code seal_key_set_path(
    const char *dir, const char *file, struct err *e) MUST_CHECK;
/* E_NOTFOUND: the folder names no external file. */
enum code seal_key_get_path(
    const char *dir, char path[PATH_MAX], struct err *e) MUST_CHECK;
bool seal_key_is_on_volume(const char *dir);

/* Makes `file` the seal key; if only `previous` is given, a new seal.key.
 * Either may be "".  After an error or a crash, the same call goes on.  Nothing
 * is written unless a key opens keys.sealed.  Callers exclude each other. */
enum code seal_key_change(const char *dir, const char *file,
    const char *previous, bool *changed, struct err *e) MUST_CHECK;

/* The key for the node process's own key files.  It follows from the seed, so
 * it outlasts a change of the seal key, and opens nothing of the signer's. */
enum code signer_node_files_key(
    const char *dir, uint8_t key[SIGNER_SEAL_LEN], struct err *e) MUST_CHECK;

/* ---- Between seal_key.c and keys.c ---- */

enum code seal_key_read(
    uint8_t key[SIGNER_SEAL_LEN], const char *dir, struct err *e) MUST_CHECK;
/* For a new folder.  E_EXISTS rather than overwrite. */
enum code seal_key_first(
    uint8_t key[SIGNER_SEAL_LEN], const char *dir, struct err *e) MUST_CHECK;
/* Opens keys.sealed and, unless `to` is NULL, replaces it atomically. */
enum code keys_reseal(const char *dir, const uint8_t from[SIGNER_SEAL_LEN],
    const uint8_t *to, struct err *e) MUST_CHECK;

#endif
