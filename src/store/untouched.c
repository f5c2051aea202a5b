/* untouched.c -- One read transaction on an environment that is opened without
 * its lock file. */
#include "store/untouched.h"

#include <limits.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#include "base/fs.h"
#include "store/internal.h"

struct untouched {
	char path[PATH_MAX];
	MDB_env *env;
	MDB_txn *txn;
	MDB_dbi meta, rows;
};

static enum code failed(const struct untouched *u, int lrc, struct err *e)
{
	return err_set(e, lrc > 0 ? E_IO : E_CORRUPT, "cannot read %s: %s",
	    u->path, mdb_strerror(lrc));
}

static int begin(struct untouched *u, const char *dir)
{
	int lrc = mdb_env_create(&u->env);

	if (lrc == 0)
		lrc = mdb_env_set_maxdbs(u->env, 2);
	/* LMDB raises this to the size of the data; the writer's was 1 TiB. */
	if (lrc == 0)
		lrc = mdb_env_set_mapsize(u->env, 1U << 20);
	if (lrc == 0)
		lrc = mdb_env_open(u->env, dir, MDB_RDONLY | MDB_NOLOCK, 0);
	if (lrc == 0)
		lrc = mdb_txn_begin(u->env, NULL, MDB_RDONLY, &u->txn);
	if (lrc == 0)
		lrc = mdb_dbi_open(u->txn, "meta", 0, &u->meta);
	return lrc == 0 ? mdb_dbi_open(u->txn, "rows", 0, &u->rows) : lrc;
}

enum code untouched_open(struct untouched **out, const char *dir, struct err *e)
{
	struct untouched *u = calloc(1, sizeof(*u));
	bool meta_whole;
	enum code rc;
	int lrc;

	*out = NULL;
	if (u == NULL)
		return err_nomem(e);
	rc = fs_join(u->path, sizeof(u->path), dir, "data.mdb", e);
	if (rc == E_OK)
		rc = pages_check(u->path, &meta_whole, e);
	if (rc == E_OK && fs_is_absent(u->path))
		rc = err_set(e, E_NOTFOUND, "%s does not exist", u->path);
	if (rc == E_OK && (lrc = begin(u, dir)) != 0)
		rc = failed(u, lrc, e);
	if (rc == E_OK)
		*out = u;
	else
		untouched_close(u);
	return rc;
}

void untouched_close(struct untouched *u)
{
	if (u == NULL)
		return;
	mdb_txn_abort(u->txn);
	mdb_env_close(u->env);
	free(u);
}

enum code untouched_meta(
    struct untouched *u, const char *name, struct span *val, struct err *e)
{
	MDB_val key = {strlen(name), (void *)name}, data = {0};
	int lrc = mdb_get(u->txn, u->meta, &key, &data);

	*val = span_of(data.mv_data, data.mv_size);
	if (lrc == MDB_NOTFOUND)
		return err_set(
		    e, E_NOTFOUND, "%s has no row \"%s\"", u->path, name);
	return lrc == 0 ? E_OK : failed(u, lrc, e);
}

enum code untouched_each(struct untouched *u, struct span from,
    untouched_fn *fn, void *arg, struct err *e)
{
	MDB_val key = {from.len, (void *)from.p}, data;
	MDB_cursor_op op = from.len > 0 ? MDB_SET_RANGE : MDB_FIRST;
	MDB_cursor *cursor;
	enum code rc = E_OK;
	int lrc = mdb_cursor_open(u->txn, u->rows, &cursor);

	if (lrc != 0)
		return failed(u, lrc, e);
	while (rc == E_OK &&
	       (lrc = mdb_cursor_get(cursor, &key, &data, op)) == 0) {
		rc = fn(arg, span_of(key.mv_data, key.mv_size),
		    span_of(data.mv_data, data.mv_size), e);
		op = MDB_NEXT;
	}
	mdb_cursor_close(cursor);
	if (lrc != 0 && lrc != MDB_NOTFOUND)
		return failed(u, lrc, e);
	return rc == E_NOTFOUND ? E_OK : rc;
}
