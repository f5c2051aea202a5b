/* pending.c -- The marker of an unfinished init, and the files that end it. */
#include "datadir/pending.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <string.h>

#include "base/fs.h"

static bool is_file(const struct dirent *row)
{
	return strcmp(row->d_name, ".") != 0 && strcmp(row->d_name, "..") != 0;
}

static size_t count_files(const char *dir)
{
	DIR *d = opendir(dir);
	size_t n = 0;

	if (d == NULL)
		return 0;
	for (const struct dirent *row; (row = readdir(d)) != NULL;)
		n += is_file(row) ? 1 : 0;
	closedir(d);
	return n;
}

/* Only a command that a running node answered writes trust.json. */
bool pending_is(const char *admin_dir)
{
	size_t first = (size_t)datadir_has(admin_dir, "root.key") +
		       (size_t)datadir_has(admin_dir, DATADIR_INIT_OPTIONS);

	return !datadir_has(admin_dir, "trust.json") &&
	       (datadir_has(admin_dir, DATADIR_PENDING) ||
		   (first > 0 && count_files(admin_dir) == first));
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
    const char *from_dir, const char *to_dir, const char *name, struct err *e)
{
	char from[PATH_MAX], to[PATH_MAX];
	enum code rc = fs_join(from, sizeof(from), from_dir, name, e);

	if (rc == E_OK)
		rc = fs_join(to, sizeof(to), to_dir, name, e);
	if (rc == E_OK && rename(from, to) != 0 && errno != ENOTEMPTY)
		return err_set(e, E_IO, "cannot move %s to %s: %s", from, to,
		    strerror(errno));
	return rc == E_OK ? fs_sync_parent(to, e) : rc;
}

enum code pending_fill(const char *staged, const char *admin_dir, struct err *e)
{
	DIR *d = opendir(staged);
	enum code rc;

	if (d == NULL)
		return err_set(
		    e, E_IO, "cannot read %s: %s", staged, strerror(errno));
	rc = pending_mark(admin_dir, e);
	for (const struct dirent *row;
	     rc == E_OK && (row = readdir(d)) != NULL;)
		if (is_file(row) && strcmp(row->d_name, DATADIR_FOUNDING) != 0)
			rc = move(staged, admin_dir, row->d_name, e);
	closedir(d);
	return rc == E_OK && datadir_has(staged, DATADIR_FOUNDING)
		   ? move(staged, admin_dir, DATADIR_FOUNDING, e)
		   : rc;
}

static bool same_root(const char *admin_dir, const char *data_dir)
{
	struct buf ours = {0}, its = {0};
	bool same = datadir_get(admin_dir, "root.pem", &ours, NULL) == E_OK &&
		    datadir_get(data_dir, DATADIR_ROOT, &its, NULL) == E_OK &&
		    span_eq(buf_span(&ours), buf_span(&its));

	buf_free(&ours);
	buf_free(&its);
	return same;
}

/* If it stays, the next init refuses the directories that exist. */
void pending_settle(const char *admin_dir, const char *data_dir)
{
	if (datadir_has(admin_dir, DATADIR_PENDING) &&
	    (data_dir != NULL ? same_root(admin_dir, data_dir)
			      : datadir_has(admin_dir, DATADIR_FOUNDING)))
		(void)!datadir_drop(admin_dir, DATADIR_PENDING, NULL);
}
