/* old_dir.c -- Finds, locks and reads the two LMDB environments of an old node.
 * Format 1 has them at the top of the directory, and format 3 in node/. */
#include "convert/old_dir.h"

#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <sys/file.h>
#include <unistd.h>

#include "base/crc32c.h"
#include "base/fs.h"
#include "store/untouched.h"

#define CRC_LEN 4
#define KEY_MAX 64      /* of those that are looked up */
#define RAFT_TYPE_AT 12 /* in a row of the Raft log */
#define RAFT_DATA_AT 45
#define FIRST_CURRENT_FORMAT 6
#define FORMAT_TAG 0x08 /* protobuf: field 1, a varint */
#define GENESIS_MAX (2U << 20)

enum code old_dir_damaged(
    const struct old_dir *d, struct err *e, const char *fmt, ...)
{
	char text[sizeof(e->text)];
	va_list ap;

	va_start(ap, fmt);
	vsnprintf(text, sizeof(text), fmt, ap);
	va_end(ap);
	return err_set(e, E_CORRUPT,
	    "%s is damaged: %s. Convert another node's directory, or a "
	    "backup",
	    d->path, text);
}

/* ---- Rows ---- */

/* Takes the CRC-32C of key and value off the front of val. */
static bool take_crc(struct span key, struct span *val)
{
	struct span stored = *val;

	if (stored.len < CRC_LEN)
		return false;
	*val = span_of(stored.p + CRC_LEN, stored.len - CRC_LEN);
	return get_u32be(stored.p) ==
	       crc32c(crc32c(0, key.p, key.len), val->p, val->len);
}

struct walk {
	const struct old_dir *d;
	struct span prefix; /* with the table */
	old_row_fn *fn;
	void *arg;
};

static enum code take_row(
    void *arg, struct span key, struct span val, struct err *e)
{
	const struct walk *w = arg;

	if (!take_crc(key, &val))
		return old_dir_damaged(w->d, e,
		    "a row of table %u has a wrong checksum", w->prefix.p[0]);
	if (key.len < w->prefix.len ||
	    memcmp(key.p, w->prefix.p, w->prefix.len) != 0)
		return E_NOTFOUND;
	return w->fn(w->arg, span_of(key.p + 1, key.len - 1), val, e);
}

enum code old_dir_each(const struct old_dir *d, enum old_table t,
    struct span prefix, old_row_fn *fn, void *arg, struct err *e)
{
	uint8_t from[1 + KEY_MAX] = {(uint8_t)t};
	struct walk w = {d, span_of(from, 1 + prefix.len), fn, arg};

	if (prefix.len > KEY_MAX)
		return err_set(e, E_INTERNAL, "a key is too long");
	if (prefix.len > 0)
		memcpy(from + 1, prefix.p, prefix.len);
	return untouched_each(d->state, w.prefix, take_row, &w, e);
}

struct wanted {
	struct span key, row;
};

static enum code take_first(
    void *arg, struct span key, struct span row, struct err *e)
{
	struct wanted *w = arg;

	(void)e;
	if (span_eq(key, w->key))
		w->row = row;
	return E_NOTFOUND;
}

enum code old_dir_get(const struct old_dir *d, enum old_table t,
    struct span key, struct span *row, struct err *e)
{
	struct wanted w = {.key = key};
	enum code rc = old_dir_each(d, t, key, take_first, &w, e);

	*row = w.row;
	return rc;
}

static enum code get_meta(
    const struct old_dir *d, const char *name, struct span *row, struct err *e)
{
	enum code rc = old_dir_get(d, OLD_META, span_str(name), row, e);

	return rc == E_OK && row->len == 0
		   ? old_dir_damaged(d, e, "its state has no \"%s\"", name)
		   : rc;
}

/* A named row of an environment, of at least that length. */
static enum code get_named(const struct old_dir *d, struct untouched *env,
    const char *name, size_t len, struct span *row, struct err *e)
{
	if (untouched_meta(env, name, row, NULL) != E_OK ||
	    !take_crc(span_str(name), row) || row->len < len)
		return old_dir_damaged(
		    d, e, "its row \"%s\" is missing or malformed", name);
	return E_OK;
}

/* ---- Opening ---- */

static enum code open_env(const struct old_dir *d, const char *store,
    const char *name, struct untouched **out, struct err *e)
{
	char dir[PATH_MAX];
	enum code rc = fs_join(dir, sizeof(dir), store, name, e);

	if (rc == E_OK)
		rc = untouched_open(out, dir, e);
	return rc == E_CORRUPT || rc == E_NOTFOUND
		   ? old_dir_damaged(d, e, "%s", e->text)
		   : rc;
}

static enum code find_store(
    struct old_dir *d, char store[PATH_MAX], struct err *e)
{
	static const char *const places[] = {".", "node"};
	char lock[PATH_MAX];
	enum code rc = E_OK;

	for (size_t i = 0; rc == E_OK && d->lock_fd < 0 && i < 2; i++) {
		if ((rc = fs_join(store, PATH_MAX, d->path, places[i], e)) !=
			E_OK ||
		    (rc = fs_join(lock, PATH_MAX, store, "store.lock", e)) !=
			E_OK)
			break;
		d->lock_fd = open(lock, O_RDONLY | O_CLOEXEC);
		if (d->lock_fd < 0 && errno != ENOENT && errno != ENOTDIR)
			rc = err_set(e, E_IO, "cannot open %s: %s", lock,
			    strerror(errno));
	}
	if (rc == E_OK && d->lock_fd < 0)
		return err_set(e, E_NOTFOUND,
		    "%s is not a node's data directory: it has neither "
		    "store.lock nor node/store.lock",
		    d->path);
	if (rc == E_OK && flock(d->lock_fd, LOCK_SH | LOCK_NB) != 0 &&
	    errno == EWOULDBLOCK)
		return err_set(e, E_CONFLICT,
		    "a node is running in %s; stop every old node first",
		    d->path);
	return rc;
}

/* Genesis begins with its format, in every release.  The state cannot say: it
 * is empty until the node first runs. */
static enum code refuse_current(
    const struct old_dir *d, const char *store, struct err *e)
{
	struct buf genesis = {0};
	char path[PATH_MAX];
	bool current =
	    fs_join(path, sizeof(path), store, "genesis.bin", NULL) == E_OK &&
	    fs_read(path, GENESIS_MAX, &genesis, NULL) == E_OK &&
	    genesis.len > 1 && genesis.p[0] == FORMAT_TAG &&
	    genesis.p[1] >= FIRST_CURRENT_FORMAT;

	buf_free(&genesis);
	return current ? err_set(e, E_UNSUPPORTED,
			     "%s is from quorate 1.0 or later, and needs no "
			     "conversion: run quorated on it",
			     d->path)
		       : E_OK;
}

static enum code read_scalars(struct old_dir *d, struct err *e)
{
	struct span row;
	enum code rc = old_dir_get(d, OLD_META, span_str("scalars"), &row, e);

	if (rc != E_OK)
		return rc;
	if (row.len == 0)
		return err_set(e, E_CONFLICT,
		    "the node of %s has applied nothing; run it once with its "
		    "own release, or convert another node's directory",
		    d->path);
	if (row.p[0] != 1 && row.p[0] != 3)
		return err_set(e, E_UNSUPPORTED,
		    "%s has format %u, which no release wrote; only formats 1 "
		    "and 3 can be converted",
		    d->path, row.p[0]);
	if (!old_scalars_read(row, &d->scalars))
		return old_dir_damaged(d, e, "its scalars are malformed");
	if ((rc = get_meta(d, "trust-domain", &d->trust_domain, e)) != E_OK ||
	    (rc = get_meta(d, "root-cert", &d->root_cert, e)) != E_OK)
		return rc;
	return get_meta(d, "root-crl", &d->root_crl, e);
}

/* A leader's empty entries and changes of membership carry nothing over. */
static enum code count_unapplied(
    void *arg, struct span key, struct span val, struct err *e)
{
	struct old_dir *d = arg;

	(void)key;
	(void)e;
	d->unapplied += val.len > RAFT_DATA_AT && val.p[RAFT_TYPE_AT] == 0;
	return E_OK;
}

static enum code read_raft(struct old_dir *d, const char *store, struct err *e)
{
	struct untouched *raft = NULL;
	struct span row;
	uint64_t from;
	enum code rc = get_named(d, d->state, "applied", 8, &row, e);

	if (rc != E_OK)
		return rc;
	from = get_u64be(row.p) + 1; /* keys have the machine's byte order */
	if ((rc = open_env(d, store, "raft", &raft, e)) == E_OK &&
	    (rc = get_named(d, raft, "identity", SHA256_LEN + 8, &row, e)) ==
		E_OK) {
		d->node_id = get_u64be(row.p + SHA256_LEN);
		rc = untouched_each(
		    raft, span_of(&from, sizeof(from)), count_unapplied, d, e);
	}
	if (rc == E_OK &&
	    (untouched_meta(raft, "install", &row, NULL) == E_OK ||
		untouched_meta(raft, "repair", &row, NULL) == E_OK))
		rc = err_set(e, E_CONFLICT,
		    "the node of %s was still catching up with its peers; "
		    "convert another node's directory",
		    d->path);
	untouched_close(raft);
	return rc;
}

enum code old_dir_open(struct old_dir *d, const char *path, struct err *e)
{
	char store[PATH_MAX];
	enum code rc;

	*d = (struct old_dir){.path = path, .lock_fd = -1};
	if ((rc = find_store(d, store, e)) != E_OK ||
	    (rc = refuse_current(d, store, e)) != E_OK ||
	    (rc = open_env(d, store, "state", &d->state, e)) != E_OK ||
	    (rc = read_scalars(d, e)) != E_OK || (rc = old_check(d, e)) != E_OK)
		return rc;
	return read_raft(d, store, e);
}

void old_dir_close(struct old_dir *d)
{
	untouched_close(d->state);
	if (d->lock_fd >= 0)
		close(d->lock_fd);
}
