/* env.c -- an LMDB environment: opened with what must hold, closed by whoever
 * lets go last, its errors in an operator's words. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/platform.h"
#include "store/internal.h"
#include "store/ranges.h"

#define MAX_READERS 512
/* LMDB's lock file has 64 bytes for each reader, and 128 for its header. */
#define LOCK_FILE_BYTES ((off_t)MAX_READERS * 64 + 128)

static const struct fault {
	int rc;
	enum code code;
	const char *next; /* what to do */
} faults[] = {
    {ENOMEM, E_NOMEM, "free some memory and start again"},
    {EACCES, E_DENIED, "make the user that runs quorated its owner"},
    {EPERM, E_DENIED, "make the user that runs quorated its owner"},
    {EROFS, E_DENIED, "mount its file system read-write"},
    {ENOSPC, E_EXHAUSTED, "free some disk space and start again"},
    {EDQUOT, E_EXHAUSTED, "raise the disk quota and start again"},
    {MDB_MAP_FULL, E_EXHAUSTED, "raise store.map_size and start again"},
    {MDB_READERS_FULL, E_EXHAUSTED, "too many readers at once; try again"},
    {MDB_TXN_FULL, E_EXHAUSTED, "the transaction is too large"},
    {MDB_INVALID, E_CORRUPT, "data.mdb is not a database; " STORE_REPLACE},
    {MDB_CORRUPTED, E_CORRUPT, "data.mdb is damaged; " STORE_REPLACE},
    {MDB_PAGE_NOTFOUND, E_CORRUPT, "data.mdb is damaged; " STORE_REPLACE},
    {MDB_INCOMPATIBLE, E_CORRUPT,
	"data.mdb has an incompatible format; " STORE_REPLACE},
    {MDB_VERSION_MISMATCH, E_UNSUPPORTED,
	"it was written by another LMDB version; use that version"},
};

enum code env_fail(const struct env *v, int rc, const char *what, struct err *e)
{
	for (size_t i = 0; i < sizeof(faults) / sizeof(faults[0]); i++) {
		if (faults[i].rc != rc)
			continue;
		if (faults[i].code == E_CORRUPT)
			atomic_store(v->damaged, true);
		return err_set(e, faults[i].code, "%s %s: %s (%s)", what,
		    v->path, mdb_strerror(rc), faults[i].next);
	}
	/* LMDB reports a short write, as on a full disk, as EIO. */
	return err_set(e, E_IO,
	    "%s %s: %s (check the disk and its free space, then start again)",
	    what, v->path, mdb_strerror(rc));
}

enum code env_sync_dir(const char *path, struct err *e)
{
	int fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	enum code rc = E_OK;

	if (fd < 0 || fsync(fd) != 0)
		rc = err_set(e, E_IO, "syncing %s: %s", path, strerror(errno));
	if (fd >= 0)
		close(fd);
	return rc;
}

enum code env_begin(
    const struct env *v, unsigned flags, MDB_txn **out, struct err *e)
{
	int rc = mdb_txn_begin(v->mdb, NULL, flags, out);

	if (rc == 0)
		return E_OK;
	*out = NULL;
	return env_fail(v, rc, "beginning a transaction on", e);
}

enum code env_commit(const struct env *v, MDB_txn **txn, struct err *e)
{
	pthread_mutex_t *committing = (pthread_mutex_t *)&v->committing;
	int rc;

	pthread_mutex_lock(committing);
	rc = mdb_txn_commit(*txn);
	pthread_mutex_unlock(committing);
	*txn = NULL;
	if (rc == 0)
		ranges_commit(v);
	else
		ranges_rollback(v, 0);
	return rc == 0 ? E_OK : env_fail(v, rc, "writing", e);
}

/* Pages that were freed before they were ever written may lie past the end of
 * the file.  Make it whole: then a file that was cut short is MDB_CORRUPTED
 * where it would be a SIGBUS. */
static int fill(MDB_env *mdb)
{
	MDB_envinfo info;
	MDB_stat st;
	struct stat file;
	int fd, rc;
	off_t want;

	if ((rc = mdb_env_info(mdb, &info)) != 0 ||
	    (rc = mdb_env_stat(mdb, &st)) != 0 ||
	    (rc = mdb_env_get_fd(mdb, &fd)) != 0)
		return rc;
	want = (off_t)(info.me_last_pgno + 1) * (off_t)st.ms_psize;
	if (fstat(fd, &file) != 0 ||
	    (file.st_size < want && ftruncate(fd, want) != 0))
		return errno;
	return 0;
}

/* read_only: a damaged raft/, of which only the named rows are read. */
static enum code open_tables(
    struct env *v, enum env_kind kind, bool read_only, struct err *e)
{
	unsigned make = read_only ? 0 : MDB_CREATE;
	unsigned keys = kind == ENV_RAFT ? MDB_INTEGERKEY : 0;
	MDB_txn *txn;
	int lrc;
	enum code rc = env_begin(v, read_only ? MDB_RDONLY : 0, &txn, e);

	if (rc != E_OK)
		return rc;
	lrc = mdb_dbi_open(txn, NULL, 0, &v->tables);
	if (lrc == 0)
		lrc = mdb_dbi_open(txn, "meta", make, &v->meta);
	if (lrc == 0 && !read_only)
		lrc = mdb_dbi_open(txn, "rows", make | keys, &v->rows);
	rc = lrc == 0 ? format_check(v, txn, kind, e)
		      : env_fail(v, lrc, "opening the tables of", e);
	if (rc == E_OK && kind == ENV_STATE && !read_only)
		rc = ranges_open(v, txn, e);
	if (rc == E_OK) /* the tables' handles last */
		rc = env_commit(v, &txn, e);
	mdb_txn_abort(txn);
	return rc;
}

/* LMDB maps a sparse lock file, so a full disk would show as SIGBUS.  A file
 * that has blocks already is no reason to refuse a start.  LMDB reports other
 * errors. */
static int allocate_lock_file(const char *dir)
{
	char path[PATH_MAX];
	struct stat file;
	int fd, rc;

	if (fs_join(path, sizeof(path), dir, "lock.mdb", NULL) != E_OK ||
	    (fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600)) < 0)
		return 0;
	rc = platform_allocate(fd, LOCK_FILE_BYTES) == 0 ? 0 : errno;
	if (fstat(fd, &file) == 0 && file.st_blocks > 0)
		rc = 0;
	close(fd);
	return rc == ENOSPC || rc == EDQUOT ? rc : 0;
}

static enum code open_files(
    struct env *v, uint64_t map_size, unsigned flags, struct err *e)
{
	int dead, rc;

	if ((rc = mdb_env_create(&v->mdb)) != 0) {
		v->mdb = NULL;
		return env_fail(v, rc, "opening", e);
	}
	if ((rc = mdb_env_set_mapsize(v->mdb, map_size)) != 0 ||
	    (rc = mdb_env_set_maxreaders(v->mdb, MAX_READERS)) != 0 ||
	    (rc = mdb_env_set_maxdbs(v->mdb, 2)) != 0 ||
	    (rc = allocate_lock_file(v->path)) != 0 ||
	    (rc = mdb_env_open(v->mdb, v->path, flags | MDB_NOTLS, 0600)) !=
		0 ||
	    (rc = (flags & MDB_RDONLY) != 0 ? 0 : fill(v->mdb)) != 0 ||
	    (rc = mdb_reader_check(v->mdb, &dead)) != 0)
		return env_fail(v, rc, "opening", e);
	return E_OK;
}

enum code env_open(struct env **out, struct store *s, const char *name,
    enum env_kind kind, unsigned flags, struct err *e)
{
	struct env *v = calloc(1, sizeof(*v));
	enum code rc;

	*out = NULL;
	if (v != NULL)
		pthread_mutex_init(&v->committing, NULL);
	if (v == NULL || (v->path = store_path(s, name)) == NULL) {
		rc = err_nomem(e);
		goto out;
	}
	v->refs = 1;
	v->damaged = &s->damaged;
	if ((rc = fs_mkdirs(v->path, 0700, e)) != E_OK ||
	    (rc = open_files(v, s->map_size, flags, e)) != E_OK ||
	    (rc = open_tables(v, kind, (flags & MDB_RDONLY) != 0, e)) != E_OK ||
	    (rc = env_sync_dir(v->path, e)) != E_OK ||
	    (rc = env_sync_dir(s->dir, e)) != E_OK)
		goto out;
	*out = v;
	v = NULL;
out:
	env_close(v);
	return rc;
}

void env_close(struct env *v)
{
	if (v == NULL)
		return;
	if (v->mdb != NULL)
		mdb_env_close(v->mdb);
	ranges_free(v->ranges);
	free((void *)v->taken.bits);
	pthread_mutex_destroy(&v->committing);
	free(v->path);
	free(v);
}

struct env *env_ref(struct store *s, struct env *v)
{
	pthread_mutex_lock(&s->lock);
	v->refs++;
	pthread_mutex_unlock(&s->lock);
	return v;
}

void env_unref(struct store *s, struct env *v)
{
	bool last;

	if (v == NULL)
		return;
	pthread_mutex_lock(&s->lock);
	last = --v->refs == 0;
	pthread_mutex_unlock(&s->lock);
	if (last)
		env_close(v);
}
