/* pending.c -- The marker of an unfinished init, and the files that end it. */
#include "datadir/pending.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/fs.h"
#include "datadir/stage.h"

static enum code count(void *n, struct fs_entry f, struct err *e)
{
	(void)e;
	*(size_t *)n += stage_is_content(f.name) ? 1 : 0;
	return E_OK;
}

/* init overwrites a pending directory, so a file that may exist is no sign. */
static bool surely_has(const char *dir, const char *name)
{
	return datadir_find(dir, name, NULL) == E_OK;
}

/* Only a command that a running node answered writes trust.json. */
bool pending_is(const char *admin_dir)
{
	size_t first = (size_t)surely_has(admin_dir, "root.key") +
		       (size_t)surely_has(admin_dir, DATADIR_INIT_OPTIONS);
	size_t all = 0;

	return !datadir_has(admin_dir, "trust.json") &&
	       (surely_has(admin_dir, DATADIR_PENDING) ||
		   (first > 0 &&
		       fs_list(admin_dir, count, &all, NULL) == E_OK &&
		       all == first));
}

enum code pending_mark(const char *dir, struct err *e)
{
	return datadir_put(dir, DATADIR_PENDING,
	    span_str("root.key waits for its CA certificate. Finish with "
		     "quorate init --chain FILE --crl FILE.\n"),
	    0644, e);
}

/* A subdirectory that has files stays; the staged ones are empty. */
static enum code move(
    const char *from, const char *to_dir, const char *name, struct err *e)
{
	char to[PATH_MAX];
	enum code rc = fs_join(to, sizeof(to), to_dir, name, e);

	if (rc == E_OK && rename(from, to) != 0 && errno != ENOTEMPTY)
		return err_set(e, E_IO, "cannot move %s to %s: %s", from, to,
		    strerror(errno));
	return rc == E_OK ? fs_sync_parent(to, e) : rc;
}

static enum code move_early(void *to_dir, struct fs_entry f, struct err *e)
{
	return strcmp(f.name, DATADIR_FOUNDING) != 0
		   ? move(f.path, to_dir, f.name, e)
		   : E_OK;
}

enum code pending_fill(const char *staged, const char *admin_dir, struct err *e)
{
	char last[PATH_MAX];
	enum code rc = fs_join(last, sizeof(last), staged, DATADIR_FOUNDING, e);

	if (rc == E_OK)
		rc = pending_mark(admin_dir, e);
	if (rc == E_OK)
		rc = fs_list(staged, move_early, (void *)admin_dir, e);
	return rc == E_OK && !fs_is_absent(last)
		   ? move(last, admin_dir, DATADIR_FOUNDING, e)
		   : rc;
}

static bool same_root(const char *admin_dir, const char *data_dir)
{
	struct buf ours = {0}, its = {0};
	bool same = stage_settle(data_dir, NULL) == E_OK &&
		    datadir_get(admin_dir, "root.pem", &ours, NULL) == E_OK &&
		    datadir_get(data_dir, DATADIR_ROOT, &its, NULL) == E_OK &&
		    span_eq(buf_span(&ours), buf_span(&its));

	buf_free(&ours);
	buf_free(&its);
	return same;
}

/* If it stays, the next init refuses the directories that exist. */
void pending_settle(const char *admin_dir, const char *data_dir)
{
	if (surely_has(admin_dir, DATADIR_PENDING) &&
	    (data_dir != NULL ? same_root(admin_dir, data_dir)
			      : surely_has(admin_dir, DATADIR_FOUNDING)))
		(void)!datadir_drop(admin_dir, DATADIR_PENDING, NULL);
}
