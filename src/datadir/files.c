#include "datadir/internal.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <libgen.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "datadir/sealed.h"
#include "signer/key_copy.h"
#include "signer/seal_key.h"

/* ---- Folders ---- */

enum code datadir_put(const char *dir, const char *name, struct span data,
    mode_t mode, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	return rc == E_OK ? fs_write(path, data, mode, e) : rc;
}

enum code datadir_get(
    const char *dir, const char *name, struct buf *out, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	return rc == E_OK ? fs_read(path, DATADIR_FILE_MAX, out, e) : rc;
}

enum code datadir_find(const char *dir, const char *name, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	return rc == E_OK ? fs_find(path, e) : rc;
}

bool datadir_has(const char *dir, const char *name)
{
	return datadir_find(dir, name, NULL) != E_NOTFOUND;
}

enum code datadir_drop(const char *dir, const char *name, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, name, e);

	if (rc != E_OK || unlink(path) == 0 || errno == ENOENT)
		return rc;
	return err_set(e, E_IO, "cannot remove %s: %s", path, strerror(errno));
}

static int remove_one(
    const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)st;
	(void)flag;
	(void)ftw;
	return remove(path);
}

void datadir_remove(const char *path)
{
	if (path[0] != '\0')
		nftw(path, remove_one, 16, FTW_DEPTH | FTW_PHYS);
}

/* The descriptor that has the lock, or -1.  The store's own lock does not do: a
 * node that waits for approval has no store yet. */
static int lock_node(const char *dir, int how)
{
	char path[PATH_MAX];
	int fd;

	if (fs_join(path, sizeof(path), dir, DATADIR_NODE, NULL) != E_OK)
		return -1;
	fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd >= 0 && flock(fd, how) != 0) {
		close(fd);
		return -1;
	}
	return fd;
}

int datadir_hold(const char *dir)
{
	return lock_node(dir, LOCK_SH);
}

int datadir_lock(const char *dir)
{
	return lock_node(dir, LOCK_EX | LOCK_NB);
}

bool datadir_remove_unused(const char *dir)
{
	int fd = datadir_lock(dir);

	if (fd < 0)
		return false;
	stage_undo(dir);
	close(fd);
	return true;
}

/* ---- A node's keys ---- */

void datadir_keys_free(struct node_keys *k)
{
	sodium_memzero(k->mesh_secret, sizeof(k->mesh_secret));
	EVP_PKEY_free(k->api);
	buf_free(&k->api_spki);
}

static enum code keys_mesh(struct node_keys *k, const char *dir, struct err *e)
{
	random_bytes(k->mesh_secret, sizeof(k->mesh_secret));
	if (crypto_scalarmult_base(k->mesh_public, k->mesh_secret) != 0)
		return err_set(e, E_INTERNAL, "cannot derive the peer key");
	return sealed_put(dir, DATADIR_MESH_KEY,
	    span_of(k->mesh_secret, sizeof(k->mesh_secret)), e);
}

static enum code keys_api(struct node_keys *k, const char *dir, struct err *e)
{
	struct buf pem;
	enum code rc;

	buf_init(&pem);
	rc = pki_key_new(CA_KEY_P256, &k->api, e);
	if (rc == E_OK)
		rc = pki_key_spki(&k->api_spki, k->api, e);
	if (rc == E_OK)
		rc = pki_key_to_pem(&pem, k->api, e);
	if (rc == E_OK)
		rc = sealed_put(dir, DATADIR_API_KEY, buf_span(&pem), e);
	pki_wipe(&pem);
	return rc;
}

enum code datadir_keys_make(struct node_keys *k, const char *dir,
    const struct config *c, const uint8_t root_sha256[SHA256_LEN],
    const uint8_t *hsm_owner, struct err *e)
{
	struct signer_anchor anchor;
	enum code rc;

	*k = (struct node_keys){0};
	sha256_of(anchor.trust_domain, span_str(c->trust_domain));
	memcpy(anchor.root, root_sha256, SHA256_LEN);
	rc = fs_join(k->signer_dir, PATH_MAX, dir, DATADIR_SIGNER, e);
	if (rc == E_OK && c->seal_key_file[0] != '\0')
		rc = seal_key_set_path(k->signer_dir, c->seal_key_file, e);
	if (rc == E_OK)
		rc = signer_keys_create(k->signer_dir, &anchor, k->log_key, e);
	if (rc == E_OK)
		rc = keys_mesh(k, dir, e);
	if (rc == E_OK && hsm_owner != NULL)
		rc = signer_keys_former(k->signer_dir, c->issuer_key, hsm_owner,
		    k->mesh_public, &k->issuers, e);
	else if (rc == E_OK)
		rc = signer_keys_first(k->signer_dir, c->issuer_key,
		    k->mesh_public, &k->issuers, e);
	return rc == E_OK ? keys_api(k, dir, e) : rc;
}

void datadir_node_of(
    const struct node_keys *k, const struct config *c, struct ca_node *out)
{
	*out = (struct ca_node){.cluster = span_str(c->cluster),
	    .mesh_address = span_str(c->mesh_address),
	    .api_port = c->port_https,
	    .api_spki = buf_span(&k->api_spki),
	    .has_issuer = c->role != ROLE_WITNESS};
	memcpy(out->mesh_key, k->mesh_public, sizeof(out->mesh_key));
	memcpy(out->log_key, k->log_key, sizeof(out->log_key));
	for (size_t i = 0; i < c->api_addresses.n; i++)
		out->api_addresses[out->api_addresses_n++] =
		    span_str(c->api_addresses.v[i]);
}

/* ---- node.yaml, and the id ---- */

enum code datadir_need_log(const char *folder, struct err *e)
{
	char log[PATH_MAX];
	enum code rc = fs_join(log, sizeof(log), folder, "raft/data.mdb", e);

	if (rc == E_OK)
		rc = datadir_check_format(folder, e);
	if (rc != E_OK || (rc = fs_find(log, e)) != E_NOTFOUND)
		return rc;
	/* Format 1 has no DIR/node, which is what folder usually is. */
	snprintf(log, sizeof(log), "%s", folder);
	rc = datadir_check_format(dirname(log), e);
	return rc != E_OK ? rc
			  : err_set(e, E_NOTFOUND,
				"%s does not contain a node's log", folder);
}

enum code datadir_id_put(uint64_t id, const char *dir, struct err *e)
{
	char text[32];

	snprintf(text, sizeof(text), "%llu\n", (unsigned long long)id);
	return datadir_put(dir, DATADIR_ID, span_str(text), 0644, e);
}

enum code datadir_config_put(
    const struct config *c, const char *dir, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = fs_join(path, sizeof(path), dir, DATADIR_CONFIG, e);

	return rc == E_OK ? config_save(c, path, e) : rc;
}
