#include "datadir/heir.h"

#include <sodium.h>

#include "base/fs.h"
#include "signer/key_copy.h"

/* A compromised node process cannot write there. */
#define MARK DATADIR_SIGNER "/" SIGNER_AWAITS_KEYS

enum code heir_mark(const char *dir, const struct config *c,
    struct key_source *out, struct err *e)
{
	uint8_t key[SIGNER_SEAL_LEN];
	char signer[PATH_MAX];
	enum code rc = fs_join(signer, sizeof(signer), dir, DATADIR_SIGNER, e);

	if (rc == E_OK && seal_key_is_on_volume(signer))
		return err_set(e, E_INVAL,
		    "a restored node needs the lost node's seal key: set "
		    "seal_key.file, or the chart's sealKey, as that node had "
		    "it");
	if (rc != E_OK || (rc = seal_key_read(key, signer, e)) != E_OK)
		return rc;
	seal_key_id(out->seal_key_id, key);
	sodium_memzero(key, sizeof(key));
	out->in_hsm = c->issuer_key[0] != '\0';
	return datadir_put(dir, MARK, SPAN_EMPTY, 0600, e);
}

bool heir_awaits_keys(const char *dir)
{
	return datadir_has(dir, MARK);
}

static enum code unbox(
    struct buf *out, const struct datadir *p, struct span boxed, struct err *e)
{
	if (!buf_reserve(out, boxed.len + 1))
		return err_nomem(e);
	if (crypto_box_seal_open(out->p, boxed.p, boxed.len, p->mesh_public,
		p->mesh_secret) != 0)
		return err_set(e, E_CORRUPT,
		    "the key copy was not encrypted for this node");
	out->len = boxed.len - crypto_box_SEALBYTES;
	return E_OK;
}

/* If the mark came back after a crash, the node would wait for a copy that the
 * others have replaced with its own. */
static enum code drop_mark(const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, MARK, e);

	if (rc == E_OK)
		rc = datadir_drop(dir, MARK, e);
	return rc == E_OK ? fs_sync_parent(path, e) : rc;
}

enum code heir_inherit(
    const struct datadir *p, const char *dir, struct span boxed, struct err *e)
{
	char signer[PATH_MAX];
	struct buf copy = {0};
	enum code rc = fs_join(signer, sizeof(signer), dir, DATADIR_SIGNER, e);

	if (rc == E_OK && (rc = unbox(&copy, p, boxed, e)) == E_OK)
		rc = signer_keys_inherit(signer, buf_span(&copy), e);
	buf_free(&copy);
	return rc == E_OK ? drop_mark(dir, e) : rc;
}

enum code heir_seal_key_id(
    uint8_t out[SEAL_KEY_ID_LEN], struct span file, struct err *e)
{
	uint8_t key[SIGNER_SEAL_LEN];
	enum code rc = seal_key_parse(key, file, e);

	if (rc == E_OK)
		seal_key_id(out, key);
	sodium_memzero(key, sizeof(key));
	return rc;
}
