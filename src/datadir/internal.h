/* internal.h -- what the sources of datadir.h share: files, staged
 * folders, a node's fresh keys. */
#ifndef QUORATE_DATADIR_INTERNAL_H
#define QUORATE_DATADIR_INTERNAL_H

#include <limits.h>

#include "datadir/datadir.h"
#include "datadir/stage.h"
#include "pki/pki.h"
#include "signer/signer.h"

#define DATADIR_FILE_MAX (1024 * 1024)

struct node_keys {
	uint8_t mesh_secret[32], mesh_public[CA_MESH_KEY_LEN];
	uint8_t log_key[CA_LOG_KEY_LEN];
	struct ca_issuer_keys issuers;
	EVP_PKEY *api;
	struct buf api_spki;
	char signer_dir[PATH_MAX];
};

/* E_NOTFOUND unless a node's log is in that folder: the store would make one.
 */
enum code datadir_need_log(const char *folder, struct err *e) MUST_CHECK;
/* Make all keys of a node of c's trust domain, under this root. */
/* hsm_owner: as in signer_keys_former, for an heir; otherwise NULL. */
enum code datadir_keys_make(struct node_keys *k, const char *dir,
    const struct config *c, const uint8_t root_sha256[SHA256_LEN],
    const uint8_t *hsm_owner, struct err *e) MUST_CHECK;
void datadir_keys_free(struct node_keys *k);
/* As it is registered, without its id; borrows from both. */
void datadir_node_of(
    const struct node_keys *k, const struct config *c, struct ca_node *out);

enum code datadir_config_put(
    const struct config *c, const char *dir, struct err *e) MUST_CHECK;
/* The log of a trust domain that has one node: Genesis, then the change that
 * adds it. */
enum code datadir_log_begin(const char *dir, const struct config *c,
    struct span genesis, uint32_t level, struct err *e) MUST_CHECK;
enum code datadir_id_put(
    uint64_t id, const char *dir, struct err *e) MUST_CHECK;
/* Keeps nodes out until this descriptor is closed.  -1 with EWOULDBLOCK: one
 * runs. */
int datadir_lock(const char *dir);

#endif
