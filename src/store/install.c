/* install.c -- the receiver's side of a snapshot: a fresh environment beside
 * the live one, then a swap that a crash may interrupt anywhere.
 *
 *   1. state.new is complete and synced
 *   2. one transaction on raft/: the log begins behind the snapshot, and the
 *      row META_INSTALL says that state.new is the state from now on
 *   3. state -> state.old, state.new -> state
 *   4. META_INSTALL goes, then state.old
 *
 * Before 2 the old state holds and a start drops state.new; from 2 on a start
 * carries on where it was interrupted.
 *
 * A peer's rows are put one by one and not taken as a file: LMDB trusts its
 * pages.  Nothing of it is acknowledged before 2, so it is synced at the end
 * and not with each transaction.  Millions of rows keep a disk busy for
 * seconds, and a node loop that waited for them would miss heartbeats: a thread
 * may fill state.new and sync it, and the loop does the swap. */
#include <stdlib.h>
#include <sys/stat.h>

#include "store/internal.h"
#include "store/ranges.h"

#define LIVE "state"
#define FRESH "state.new"
#define OLD "state.old"
/* After so much a transaction is committed.  It keeps every page in memory that
 * it touched, and each row may touch one of its own, of 4 KB. */
#define COMMIT_BYTES (8U << 20)
#define COMMIT_PUTS 4096

/* Step 3, from wherever it stands. */
static enum code swap_folders(const struct store *s, struct err *e)
{
	bool fresh = false, live = false;
	enum code rc;

	if ((rc = folder_exists(s, FRESH, &fresh, e)) != E_OK || !fresh)
		return rc;
	if ((rc = folder_exists(s, LIVE, &live, e)) != E_OK)
		return rc;
	if (live && ((rc = folder_remove(s, OLD, e)) != E_OK ||
			(rc = folder_rename(s, LIVE, OLD, e)) != E_OK))
		return rc;
	return folder_rename(s, FRESH, LIVE, e);
}

/* ---- After a crash ---- */

static enum code waiting(
    const struct store *s, struct applied *out, struct err *e)
{
	MDB_txn *txn;
	enum code rc = env_begin(s->raft, MDB_RDONLY, &txn, e);

	if (rc != E_OK)
		return rc;
	rc = applied_get(s->raft, txn, META_INSTALL, out, e);
	mdb_txn_abort(txn);
	return rc;
}

enum code install_recover(struct store *s, struct err *e)
{
	struct applied a;
	enum code rc = waiting(s, &a, e);

	if (rc != E_OK)
		return rc;
	return a.index != 0 ? swap_folders(s, e) : folder_remove(s, FRESH, e);
}

/* Step 4. */
static enum code settle(struct store *s, struct err *e)
{
	enum code rc = meta_del(s->raft, META_INSTALL, e);

	return rc == E_OK ? folder_remove(s, OLD, e) : rc;
}

enum code install_settle(struct store *s, struct err *e)
{
	struct applied a;
	enum code rc = waiting(s, &a, e);

	if (rc != E_OK)
		return rc;
	if (a.index == 0)
		return folder_remove(s, OLD, e);
	if (a.index != s->durable.index)
		return err_set(e, E_CORRUPT,
		    "%s: a snapshot of entry %llu was being installed, but "
		    "state/ is at %llu: remove this node and join a new one",
		    s->dir, (unsigned long long)a.index,
		    (unsigned long long)s->durable.index);
	return settle(s, e);
}

/* ---- Filling ---- */

static enum code fresh_txn(struct install *in, struct err *e)
{
	return in->txn != NULL ? E_OK : env_begin(in->env, 0, &in->txn, e);
}

static enum code fresh_commit(struct install *in, struct err *e)
{
	in->dirty = in->puts = 0;
	return in->txn == NULL ? E_OK : env_commit(in->env, &in->txn, e);
}

static enum code put_now(
    void *db, enum ca_table t, struct span key, struct span val, struct err *e)
{
	struct store *s = db;
	struct install *in = s->install;
	enum code rc = fresh_txn(in, e);

	if (rc == E_OK)
		rc = rows_put(in->env, in->txn, &in->scratch, t, key, val, e);
	in->dirty += key.len + val.len;
	in->puts++;
	if (rc == E_OK &&
	    (in->dirty >= COMMIT_BYTES || in->puts >= COMMIT_PUTS))
		rc = fresh_commit(in, e);
	return rc;
}

static enum code put_soon(void *owner, enum ca_table t, struct span key,
    struct span val, struct err *e)
{
	struct store *s = owner;

	return bulk_takes(t, key.len, val.len)
		   ? bulk_add(&s->install->bulk, t, key, val, e)
		   : put_now(s, t, key, val, e);
}

/* Rows that still wait come first, if they are of that table. */
static enum code find_fresh(
    void *owner, enum ca_table t, bool write, struct place *out, struct err *e)
{
	struct install *in = ((struct store *)owner)->install;
	enum code rc = bulk_takes(t, 0, 0) ? bulk_flush(&in->bulk, e) : E_OK;

	(void)write;
	if (rc == E_OK)
		rc = fresh_txn(in, e);
	*out = (struct place){in->env, in->txn, &in->scratch};
	return rc;
}

enum code store_install_begin(struct store *s, struct err *e)
{
	struct install *in;
	enum code rc;

	store_install_abort(s);
	if ((rc = folder_remove(s, FRESH, e)) != E_OK)
		return rc;
	if ((in = calloc(1, sizeof(*in))) == NULL)
		return err_nomem(e);
	/* Nothing here is acknowledged before install_finish syncs it. */
	rc = env_open(&in->env, s, FRESH, ENV_STATE, MDB_NOSYNC, e);
	if (rc != E_OK) {
		free(in);
		return rc;
	}
	in->bulk.put = put_now;
	in->bulk.ctx = s;
	s->install = in;
	return E_OK;
}

static enum code none_begun(struct err *e)
{
	return err_set(e, E_INTERNAL, "no snapshot is being installed");
}

static struct ca_db fresh_db(struct store *s)
{
	s->fresh = (struct tables){find_fresh, put_soon, s};
	return tables_db(&s->fresh);
}

enum code store_install_db(struct store *s, struct ca_db *out, struct err *e)
{
	if (s->install == NULL)
		return none_begun(e);
	*out = fresh_db(s);
	return E_OK;
}

/* By its path, because s->install belongs to the thread that fills it. */
uint64_t store_install_bytes(const struct store *s)
{
	char *path = store_path(s, FRESH "/data.mdb");
	struct stat st;
	bool found = path != NULL && stat(path, &st) == 0;

	free(path);
	return found ? (uint64_t)st.st_size : 0;
}

enum code store_install_rest(struct store *s, struct err *e)
{
	return s->install == NULL ? E_OK : fresh_commit(s->install, e);
}

enum code store_install_sync(struct store *s, struct err *e)
{
	struct install *in = s->install;
	enum code rc = in == NULL ? none_begun(e) : bulk_flush(&in->bulk, e);
	int lrc;

	if (rc == E_OK)
		rc = fresh_commit(in, e);
	if (rc == E_OK && (lrc = mdb_env_sync(in->env->mdb, 1)) != 0)
		rc = env_fail(in->env, lrc, "syncing", e);
	return rc;
}

static enum code clear_table(struct ca_db db, enum ca_table t, struct err *e)
{
	struct span key, val;
	enum code rc;

	while ((rc = db.ops->seek(
		    db.ctx, t, SPAN_EMPTY, false, &key, &val, e)) == E_OK) {
		if ((rc = db.ops->del(db.ctx, t, key, e)) != E_OK)
			return rc;
	}
	return rc == E_NOTFOUND ? E_OK : rc;
}

enum code store_install_clear_small(struct store *s, struct err *e)
{
	enum code rc = E_OK;
	struct ca_db db;

	if (s->install == NULL)
		return none_begun(e);
	db = fresh_db(s);
	for (size_t i = 0; i < all_tables_n && rc == E_OK; i++) {
		if (table_class(all_tables[i]) == CA_TABLE_SMALL)
			rc = clear_table(db, all_tables[i], e);
	}
	return rc;
}

/* ---- The swap ---- */

/* Step 1. */
static enum code seal_fresh(
    struct store *s, const struct raft_snapshot *meta, struct err *e)
{
	struct install *in = s->install;
	const struct applied a = {
	    .index = meta->index, .term = meta->term, .conf = meta->conf_state};
	enum code rc = bulk_flush(&in->bulk, e);

	if (rc == E_OK)
		rc = fresh_txn(in, e);
	if (rc == E_OK && s->bound)
		rc = identity_put(in->env, in->txn, &s->identity, e);
	if (rc == E_OK)
		rc = applied_put(in->env, in->txn, META_APPLIED, &a, e);
	if (rc == E_OK)
		rc = store_install_sync(s, e);
	if (rc == E_OK)
		rc = env_sync_dir(in->env->path, e);
	if (rc == E_OK)
		rc = env_sync_dir(s->dir, e);
	return rc;
}

static void install_free(struct store *s)
{
	bulk_free(&s->install->bulk);
	buf_free(&s->install->scratch);
	mdb_txn_abort(s->install->txn);
	env_close(s->install->env);
	free(s->install);
	s->install = NULL;
}

static void replace_state(struct store *s, struct env *fresh)
{
	struct env *old = s->state;

	pthread_mutex_lock(&s->lock);
	s->state = fresh;
	pthread_mutex_unlock(&s->lock);
	env_unref(s, old);
}

enum code store_install_finish(struct store *s,
    const struct raft_snapshot *meta, const struct raft_hard_state *hs,
    struct err *e)
{
	struct ranges *ranges;
	struct env *fresh;
	enum code rc;

	if (s->install == NULL)
		return none_begun(e);
	if (meta->index <= s->applied.index)
		return err_set(e, E_CONFLICT,
		    "a snapshot of entry %llu, and %llu is applied already",
		    (unsigned long long)meta->index,
		    (unsigned long long)s->applied.index);
	if ((rc = seal_fresh(s, meta, e)) != E_OK)
		return err_wrap(e, rc, "installing a snapshot");
	ranges = s->install->env->ranges; /* the same rows, opened again */
	s->install->env->ranges = NULL;
	install_free(s);
	state_drop(s);
	if ((rc = log_restart(s, meta, hs, e)) != E_OK ||
	    (rc = swap_folders(s, e)) != E_OK ||
	    (rc = env_open(&fresh, s, LIVE, ENV_STATE, 0, e)) != E_OK) {
		ranges_free(ranges);
		return err_wrap(e, rc, "installing a snapshot");
	}
	ranges_free(fresh->ranges);
	fresh->ranges = ranges;
	replace_state(s, fresh);
	if ((rc = state_load(s, e)) != E_OK ||
	    (rc = install_settle(s, e)) != E_OK)
		return err_wrap(e, rc, "installing a snapshot");
	summary_save(s);
	return E_OK;
}

void store_install_abort(struct store *s)
{
	struct err ignored;

	if (s->install == NULL)
		return;
	install_free(s);
	/* What stays behind is removed by the next begin, or open. */
	if (folder_remove(s, FRESH, &ignored) != E_OK)
		return;
}
