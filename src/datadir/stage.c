#include "datadir/stage.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <sys/stat.h>
#include <unistd.h>

#include "base/fs.h"
#include "base/platform.h"
#include "datadir/datadir.h"

#define LOST_AND_FOUND "lost+found"
#define NEW "new-"
/* While one of these exists, its change is committed and not finished. */
#define ARRIVING STAGE_INSIDE "arriving"
#define LEAVING STAGE_INSIDE "leaving"

/* ---- Names ---- */

static enum code trim(char out[PATH_MAX], const char *dir, struct err *e)
{
	size_t len = strlen(dir);

	while (len > 1 && dir[len - 1] == '/')
		len--;
	(void)snprintf(out, PATH_MAX, "%.*s", (int)len, dir);
	return len < PATH_MAX - 100
		   ? E_OK
		   : err_set(e, E_INVAL, "path is too long: %.100s...", dir);
}

/* Is dir, which is trimmed, a directory that rename() cannot replace? */
static bool is_fixed(const char *dir)
{
	const char *slash = strrchr(dir, '/');
	char parent[PATH_MAX];
	struct stat st;

	if (stat(dir, &st) != 0 || !S_ISDIR(st.st_mode))
		return false;
	return (lstat(dir, &st) == 0 && S_ISLNK(st.st_mode)) ||
	       strcmp(slash != NULL ? slash + 1 : dir, ".") == 0 ||
	       datadir_find(dir, LOST_AND_FOUND, NULL) == E_OK ||
	       platform_is_mount_point(dir) ||
	       fs_join(parent, sizeof(parent), dir, "..", NULL) != E_OK ||
	       access(parent, R_OK | W_OK) != 0;
}

enum code stage_name(
    char out[PATH_MAX], const char *dir, const char *suffix, struct err *e)
{
	enum code rc = trim(out, dir, e);
	size_t len = strlen(out);

	if (rc == E_OK)
		(void)snprintf(out + len, PATH_MAX - len, "%s%s",
		    is_fixed(out) ? "/" STAGE_INSIDE : ".", suffix);
	else
		out[0] = '\0';
	return rc;
}

static bool begins(const char *name, const char *with)
{
	return strncmp(name, with, strlen(with)) == 0;
}

bool stage_is_content(const char *name)
{
	static const char *const storage[] = {
	    LOST_AND_FOUND, ".snapshot", ".snapshots", ".zfs", ".trashcan"};

	for (size_t i = 0; i < sizeof(storage) / sizeof(*storage); i++)
		if (strcmp(name, storage[i]) == 0)
			return false;
	return !begins(name, STAGE_INSIDE);
}

/* ---- Changes inside a directory ---- */

/* Closing *fd unlocks.  A file system without locks goes without. */
static enum code lock(const char *dir, int *fd, struct err *e)
{
	*fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (*fd < 0)
		return fs_error(e, "cannot open", dir);
	(void)flock(*fd, LOCK_EX);
	return E_OK;
}

static enum code move_content(void *to_dir, struct fs_entry f, struct err *e)
{
	char to[PATH_MAX];
	enum code rc = fs_join(to, sizeof(to), to_dir, f.name, e);

	return rc == E_OK && stage_is_content(f.name) ? fs_move(f.path, to, e)
						      : rc;
}

/* An interrupted command's stage has keys that nothing will use. */
static enum code drop_stale(void *arg, struct fs_entry f, struct err *e)
{
	(void)arg;
	(void)e;
	if (begins(f.name, STAGE_INSIDE NEW))
		datadir_remove(f.path);
	return E_OK;
}

static enum code arrive(const char *dir, struct err *e)
{
	char from[PATH_MAX];
	enum code rc = fs_join(from, sizeof(from), dir, ARRIVING, e);

	if (rc != E_OK || (rc = fs_find(from, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	if ((rc = fs_list(from, move_content, (void *)dir, e)) != E_OK ||
	    (rc = fs_list(dir, drop_stale, NULL, e)) != E_OK)
		return rc;
	return rmdir(from) == 0 ? fs_sync_parent(from, e)
				: fs_error(e, "cannot remove", from);
}

static enum code leave(const char *dir, struct err *e)
{
	char to[PATH_MAX], aside[PATH_MAX];
	enum code rc = fs_join(to, sizeof(to), dir, LEAVING, e);

	if (rc != E_OK || (rc = fs_find(to, e)) != E_OK)
		return rc == E_NOTFOUND ? E_OK : rc;
	rc = fs_join(aside, sizeof(aside), dir, STAGE_INSIDE STAGE_REMOVED, e);
	if (rc == E_OK)
		rc = fs_list(dir, move_content, to, e);
	return rc == E_OK ? fs_move(to, aside, e) : rc;
}

enum code stage_settle(const char *dir, struct err *e)
{
	enum code rc;
	int fd;

	if (!datadir_has(dir, ARRIVING) && !datadir_has(dir, LEAVING))
		return E_OK;
	if ((rc = lock(dir, &fd, e)) != E_OK)
		return rc;
	if ((rc = arrive(dir, e)) == E_OK)
		rc = leave(dir, e);
	(void)close(fd);
	return rc;
}

/* ---- Creating ---- */

static enum code not_free(const char *path, struct err *e)
{
	if (datadir_check_format(path, e) != E_OK)
		return E_UNSUPPORTED;
	return err_set(e, E_EXISTS,
	    "%s already exists and is not empty; nothing was changed: choose "
	    "another directory, or %s it if it is no longer needed",
	    path, platform_is_mount_point(path) ? "empty" : "remove");
}

static enum code refuse_content(void *dir, struct fs_entry f, struct err *e)
{
	if (!stage_is_content(f.name) && strcmp(f.name, ARRIVING) != 0)
		return E_OK;
	/* It may be one that the storage system does not let go. */
	if (f.name[0] == '.' && platform_is_mount_point(dir))
		return err_set(e, E_EXISTS,
		    "%s already exists and is not empty: it has %s; nothing "
		    "was changed: choose another directory, such as one below "
		    "it",
		    (const char *)dir, f.name);
	return not_free(dir, e);
}

enum code datadir_must_be_free(const char *path, struct err *e)
{
	struct stat st;
	enum code rc;

	if (stat(path, &st) == 0 ? !S_ISDIR(st.st_mode) : errno == ENOTDIR)
		return not_free(path, e);
	rc = stage_settle(path, e);
	return rc == E_OK ? fs_list(path, refuse_content, (void *)path, e) : rc;
}

/* rename() takes an empty directory's place and refuses any other. */
static enum code commit(
    const char *staged, const char *to, bool *committed, struct err *e)
{
	*committed = rename(staged, to) == 0;
	if (*committed)
		return fs_sync_parent(to, e);
	if (errno == ENOTEMPTY || errno == EEXIST || errno == ENOTDIR)
		return not_free(to, e);
	return err_set(
	    e, E_IO, "cannot move %s to %s: %s", staged, to, strerror(errno));
}

static enum code place_inside(
    const char *staged, const char *dir, bool *committed, struct err *e)
{
	char to[PATH_MAX];
	int fd;
	enum code rc = fs_join(to, sizeof(to), dir, ARRIVING, e);

	if (rc != E_OK || (rc = lock(dir, &fd, e)) != E_OK)
		return rc;
	rc = fs_list(dir, refuse_content, (void *)dir, e);
	if (rc == E_OK) {
		/* A volume may belong to root.  Keys have their own modes. */
		(void)fchmod(fd, 0700);
		rc = commit(staged, to, committed, e);
	}
	if (rc == E_OK)
		rc = arrive(dir, e);
	(void)close(fd);
	return rc;
}

static enum code place(
    const char *staged, const char *dir, bool *committed, struct err *e)
{
	char to[PATH_MAX];
	enum code rc = trim(to, dir, e);

	if (rc != E_OK)
		return rc;
	return staged[strlen(to)] == '/'
		   ? place_inside(staged, to, committed, e)
		   : commit(staged, to, committed, e);
}

enum code stage_place(const char *staged, const char *dir, struct err *e)
{
	return place(staged, dir, &(bool){false}, e);
}

enum code datadir_stage_begin(
    char tmp[PATH_MAX], const char *path, const char *sub, struct err *e)
{
	char inner[PATH_MAX];
	enum code rc = stage_name(tmp, path, NEW "XXXXXX", e);
	char *slash = strrchr(tmp, '/');

	if (slash != NULL && slash != tmp) {
		*slash = '\0';
		rc = fs_mkdirs(tmp, 0700, e);
		*slash = '/';
	}
	if (rc == E_OK && mkdtemp(tmp) == NULL)
		rc = err_set(e, E_IO, "cannot create directory %s: %s", tmp,
		    strerror(errno));
	if (rc != E_OK) {
		tmp[0] = '\0';
		return rc;
	}
	rc = fs_join(inner, sizeof(inner), tmp, sub, e);
	return rc == E_OK ? fs_mkdirs(inner, 0700, e) : rc;
}

enum code datadir_stage_end(char tmp[PATH_MAX], const char *path, struct err *e)
{
	bool committed = false;
	enum code rc = place(tmp, path, &committed, e);

	if (committed)
		tmp[0] = '\0';
	if (committed && rc != E_OK)
		stage_undo(path);
	return rc;
}

/* ---- Taking away ---- */

static enum code drop_content(void *arg, struct fs_entry f, struct err *e)
{
	(void)arg;
	(void)e;
	if (stage_is_content(f.name) || strcmp(f.name, ARRIVING) == 0)
		datadir_remove(f.path);
	return E_OK;
}

void stage_undo(const char *dir)
{
	if (fs_list(dir, drop_content, NULL, NULL) == E_OK)
		(void)rmdir(dir);
}

enum code stage_set_aside(const char *dir, struct err *e)
{
	char from[PATH_MAX], to[PATH_MAX];
	enum code rc = trim(from, dir, e);

	if (rc != E_OK || (rc = stage_name(to, dir, STAGE_REMOVED, e)) != E_OK)
		return rc;
	if (to[strlen(from)] != '/')
		return fs_move(from, to, e);
	if ((rc = fs_join(to, sizeof(to), from, LEAVING, e)) != E_OK ||
	    (rc = fs_mkdirs(to, 0700, e)) != E_OK ||
	    (rc = fs_sync_parent(to, e)) != E_OK)
		return rc;
	return stage_settle(from, e);
}
