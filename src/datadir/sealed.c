/* An encrypted key file is MAGIC, a nonce, and XChaCha20-Poly1305 of the plain
 * file with MAGIC as associated data. */
#include "datadir/sealed.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

#include <sodium.h>

#include "base/clock.h"
#include "base/fs.h"
#include "base/log_event.h"
#include "datadir/group.h"
#include "datadir/internal.h"
#include "datadir/stage.h"
#include "signer/seal_key.h"

#define MAGIC "QNODEKY1"
#define MAGIC_LEN (sizeof(MAGIC) - 1)
#define NONCE_LEN crypto_aead_xchacha20poly1305_ietf_NPUBBYTES
#define HEAD_LEN (MAGIC_LEN + NONCE_LEN)
#define ADDED_LEN (HEAD_LEN + crypto_aead_xchacha20poly1305_ietf_ABYTES)

/* ---- One key file ---- */

static enum code learn(struct datadir_seal *s, const char *dir, struct err *e)
{
	char signer[PATH_MAX];
	enum code rc = fs_join(signer, sizeof(signer), dir, DATADIR_SIGNER, e);

	if (rc != E_OK || s->known)
		return rc;
	rc = signer_node_files_key(signer, s->files_key, e);
	s->known = rc == E_OK;
	/* To callers, E_NOTFOUND means that there is no node. */
	return rc == E_NOTFOUND ? err_wrap(e, E_DENIED, "%s", dir) : rc;
}

static bool is_encrypted(struct span file)
{
	return file.len >= ADDED_LEN && memcmp(file.p, MAGIC, MAGIC_LEN) == 0;
}

static enum code encrypt_key(struct datadir_seal *s, const char *dir,
    struct span key, struct buf *out, struct err *e)
{
	enum code rc = learn(s, dir, e);

	if (rc != E_OK)
		return rc;
	if (!buf_add_str(out, MAGIC) || !buf_reserve(out, key.len + ADDED_LEN))
		return err_nomem(e);
	random_bytes(out->p + MAGIC_LEN, NONCE_LEN);
	crypto_aead_xchacha20poly1305_ietf_encrypt(out->p + HEAD_LEN, NULL,
	    key.p, key.len, out->p, MAGIC_LEN, NULL, out->p + MAGIC_LEN,
	    s->files_key);
	out->len = key.len + ADDED_LEN;
	return E_OK;
}

static enum code decrypt_key(struct datadir_seal *s, const char *dir,
    const char *name, struct span file, struct buf *out, struct err *e)
{
	enum code rc = learn(s, dir, e);

	if (rc != E_OK)
		return rc;
	if (!buf_reserve(out, file.len))
		return err_nomem(e);
	if (crypto_aead_xchacha20poly1305_ietf_decrypt(out->p + out->len, NULL,
		NULL, file.p + HEAD_LEN, file.len - HEAD_LEN, file.p, MAGIC_LEN,
		file.p + MAGIC_LEN, s->files_key) != 0)
		return err_set(e, E_CORRUPT,
		    "%s/%s is damaged, or another node's: put back a copy, or "
		    "replace the node",
		    dir, name);
	out->len += file.len - ADDED_LEN;
	return E_OK;
}

static enum code put_encrypted(struct datadir_seal *s, const char *dir,
    const char *name, struct span key, struct err *e)
{
	struct buf file = {0};
	enum code rc = encrypt_key(s, dir, key, &file, e);

	if (rc == E_OK)
		rc = datadir_put(dir, name, buf_span(&file), 0600, e);
	buf_free(&file);
	return rc;
}

enum code sealed_put(
    const char *dir, const char *name, struct span key, struct err *e)
{
	struct datadir_seal s = {0};
	enum code rc =
	    datadir_find(dir, DATADIR_SIGNER "/" SIGNER_SEAL_PATH, e);

	if (rc == E_OK)
		rc = put_encrypted(&s, dir, name, key, e);
	else if (rc == E_NOTFOUND)
		rc = datadir_put(dir, name, key, 0600, e);

	sodium_memzero(&s, sizeof(s));
	return rc;
}

enum code sealed_get(struct datadir_seal *seal, const char *dir,
    const char *name, struct buf *out, struct err *e)
{
	struct buf file = {0};
	enum code rc = datadir_get_private(dir, name, &file, e);

	if (rc == E_OK && is_encrypted(buf_span(&file)))
		rc = decrypt_key(seal, dir, name, buf_span(&file), out, e);
	else if (rc == E_OK && !buf_add_span(out, buf_span(&file)))
		rc = err_nomem(e);
	pki_wipe(&file);
	return rc;
}

enum code sealed_check(const char *dir, struct err *e)
{
	struct datadir_seal s = {0};
	enum code rc = datadir_has(dir, DATADIR_SIGNER "/" SIGNER_SEAL_PATH)
			   ? learn(&s, dir, e)
			   : E_OK;

	sodium_memzero(&s, sizeof(s));
	return rc;
}

/* ---- One data directory ---- */

struct update {
	const char *dir;
	const struct config *config;
	bool encrypts, changed;
	struct datadir_seal seal;
};

typedef enum code visit_fn(struct update *u, const char *name, struct err *e);

struct folders {
	struct update *u;
	const char *prefix;
	visit_fn *visit;
};

static enum code visit_folder(void *arg, struct fs_entry f, struct err *e)
{
	const struct folders *all = arg;
	struct stat st;

	if (strncmp(f.name, all->prefix, strlen(all->prefix)) != 0)
		return E_OK;
	if (lstat(f.path, &st) != 0)
		return errno == ENOENT ? E_OK
				       : fs_error(e, "cannot access", f.path);
	return S_ISDIR(st.st_mode) ? all->visit(all->u, f.name, e) : E_OK;
}

/* Visits the subdirectories whose names begin with prefix, but no links. */
static enum code each_folder(struct update *u, const char *in,
    const char *prefix, visit_fn *visit, struct err *e)
{
	return fs_list(
	    in, visit_folder, &(struct folders){u, prefix, visit}, e);
}

/* A compromised node process may have written the file, so it is not parsed. */
static enum code update_file(
    struct update *u, const char *folder, const char *base, struct err *e)
{
	char name[PATH_MAX];
	struct buf file = {0}, key = {0};
	enum code rc = fs_join(name, sizeof(name), folder, base, e);

	if (rc != E_OK || !datadir_has(u->dir, name))
		return rc;
	rc = datadir_get_private(u->dir, name, &file, e);
	if (rc == E_OK && is_encrypted(buf_span(&file)) != u->encrypts) {
		u->changed = true;
		if (u->encrypts)
			rc = put_encrypted(
			    &u->seal, u->dir, name, buf_span(&file), e);
		else if ((rc = decrypt_key(&u->seal, u->dir, name,
			      buf_span(&file), &key, e)) == E_OK)
			rc = datadir_put(u->dir, name, buf_span(&key), 0600, e);
	}
	pki_wipe(&file);
	pki_wipe(&key);
	return rc;
}

static enum code update_files(
    struct update *u, const char *folder, struct err *e)
{
	enum code rc = update_file(u, folder, "mesh.key", e);

	return rc == E_OK ? update_file(u, folder, "api.key", e) : rc;
}

static enum code update_dir(struct update *u, struct err *e)
{
	char signer[PATH_MAX];
	enum code rc =
	    fs_join(signer, sizeof(signer), u->dir, DATADIR_SIGNER, e);

	u->encrypts = u->config->seal_key_file[0] != '\0';
	if (rc != E_OK ||
	    (rc = seal_key_change(signer, u->config->seal_key_file,
		 u->config->seal_key_previous_file, &u->changed, e)) != E_OK)
		return rc;
	u->seal.external = !seal_key_is_on_volume(signer);
	if (u->encrypts)
		fs_sweep(signer); /* the node loop sweeps DIR/node */
	if ((rc = update_files(u, DATADIR_NODE, e)) != E_OK || !u->encrypts)
		return rc;
	/* `recover --from` leaves links to the same keys in node.replaced. */
	rc = each_folder(u, u->dir, DATADIR_NODE ".", update_files, e);
	return rc == E_OK ? learn(&u->seal, u->dir, e) : rc;
}

/* ---- Former nodes on the same volume ---- */

/* One whose seal key is lost exposes nothing, and none may stop this node. */
static enum code update_former(
    struct update *parent, const char *name, struct err *e)
{
	char dir[PATH_MAX];
	struct update u = {.dir = dir, .config = parent->config};
	struct err why = {0};
	enum code rc = fs_join(dir, sizeof(dir), parent->dir, name, e);

	if (rc != E_OK)
		return rc;
	datadir_take_from_group(dir);
	if (update_dir(&u, &why) != E_OK &&
	    (u.seal.external ||
		datadir_has(dir, DATADIR_SIGNER "/" SIGNER_SEAL_KEY)))
		log_event(
		    EV_keys_exposed, "dir=\"%s\" why=\"%s\"", dir, why.text);
	sodium_memzero(&u, sizeof(u));
	return E_OK;
}

/* real: the data directory, as realpath gives it.  It is overwritten. */
static void update_all_former(char *real, const struct config *c)
{
	static const char *const suffixes[] = {"removed", "restore-", "new-"};
	char prefix[PATH_MAX], *slash = strrchr(real, '/');
	struct update parent = {.dir = slash == real ? "/" : real, .config = c};

	(void)each_folder(&(struct update){.dir = real, .config = c}, real,
	    STAGE_INSIDE, update_former, NULL);
	*slash = '\0';
	for (size_t i = 0; i < sizeof(suffixes) / sizeof(*suffixes); i++) {
		(void)snprintf(
		    prefix, sizeof(prefix), "%s.%s", slash + 1, suffixes[i]);
		(void)each_folder(
		    &parent, parent.dir, prefix, update_former, NULL);
	}
}

/* ---- The whole ---- */

/* Above all it must not be seal.key by another name, which is removed. */
static enum code check_outside(
    const char *real, const char *file, struct err *e)
{
	char path[PATH_MAX];
	struct stat own, given;
	size_t len = strlen(real);
	bool inside = realpath(file, path) != NULL &&
		      strncmp(path, real, len) == 0 && path[len] == '/';

	if (!inside &&
	    (fs_join(path, sizeof(path), real,
		 DATADIR_SIGNER "/" SIGNER_SEAL_KEY, NULL) != E_OK ||
		lstat(path, &own) != 0 || stat(file, &given) != 0 ||
		own.st_dev != given.st_dev || own.st_ino != given.st_ino))
		return E_OK;
	return err_set(e, E_INVAL,
	    "seal_key.file %s is in the data directory; nothing was changed: "
	    "keep it on another volume",
	    file);
}

enum code sealed_update(const char *dir, const struct config *c,
    struct datadir_seal *out, struct err *e)
{
	struct update u = {.dir = dir, .config = c};
	char real[PATH_MAX];
	enum code rc;
	int lock;

	if (realpath(dir, real) == NULL)
		return err_set(e, E_IO, "%s: %s", dir, strerror(errno));
	if ((rc = check_outside(real, c->seal_key_file, e)) != E_OK)
		return rc;
	/* Two starts at once must not each write a seal.key of their own. */
	if ((lock = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC)) < 0)
		return err_set(e, E_IO, "%s: %s", dir, strerror(errno));
	if (c->seal_key_file[0] != '\0' || c->seal_key_previous_file[0] != '\0')
		(void)flock(lock, LOCK_EX);
	if ((rc = update_dir(&u, e)) == E_OK && u.encrypts)
		update_all_former(real, c);
	if (rc == E_OK && u.changed)
		log_event(EV_seal_key_changed, "file=\"%s\"",
		    u.encrypts        ? c->seal_key_file
		    : u.seal.external ? "quorate.seal"
				      : DATADIR_SIGNER "/" SIGNER_SEAL_KEY);
	(void)close(lock);
	*out = u.seal;
	sodium_memzero(&u, sizeof(u));
	return rc;
}

struct outcome {
	enum code rc;
	struct err why;
	struct datadir_seal seal;
};

static _Noreturn void update_in_child(
    const char *dir, const struct config *c, struct outcome *o)
{
	(void)setrlimit(RLIMIT_CORE, &(struct rlimit){0});
	/* A write past RLIMIT_FSIZE is an error like a full disk. */
	(void)signal(SIGXFSZ, SIG_IGN);
	o->rc = sealed_update(dir, c, &o->seal, &o->why);
	_exit(0);
}

enum code sealed_update_apart(const char *dir, const struct config *c,
    struct datadir_seal *out, struct err *e)
{
	struct outcome *o = mmap(NULL, sizeof(*o), PROT_READ | PROT_WRITE,
	    MAP_SHARED | MAP_ANONYMOUS, -1, 0);
	enum code rc;
	pid_t pid;

	if (o == MAP_FAILED)
		return err_nomem(e);
	o->rc = err_set(&o->why, E_IO,
	    "the process that reads the seal key was killed; start the node "
	    "again");
	if ((pid = fork()) == 0)
		update_in_child(dir, c, o);
	if (pid < 0)
		(void)err_set(&o->why, E_IO, "cannot start a process: %s",
		    strerror(errno));
	while (pid > 0 && waitpid(pid, NULL, 0) < 0 && errno == EINTR)
		continue;
	*out = o->seal;
	rc = o->rc == E_OK ? E_OK : err_set(e, o->rc, "%s", o->why.text);
	(void)munmap(o, sizeof(*o));
	return rc;
}
