/* backup_dir.c -- Names backups, and deletes the old ones. */
#include "cli/recovery/backup_dir.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

#include "base/fs.h"
#include "cli/recovery/snapshot_save.h"

#define DIGITS_2 "[0-9][0-9]"
#define DIGITS_6 DIGITS_2 DIGITS_2 DIGITS_2
#define WHOLE DIGITS_6 DIGITS_2 "T" DIGITS_6 "Z.snapshot"
#define PARTIAL WHOLE SNAPSHOT_PARTIAL "??????"

static bool is_named(
    const struct backup_dir *d, const char *name, const char *pattern)
{
	size_t len = strlen(d->prefix);

	return strncmp(name, d->prefix, len) == 0 &&
	       fnmatch(pattern, name + len, 0) == 0;
}

static int by_name(const struct dirent **a, const struct dirent **b)
{
	return strcmp((*a)->d_name, (*b)->d_name);
}

/* Delete the files of that pattern but for the last `spare` by name, and
 * d->file, which a clock that was set back may have named before them. */
static enum code delete_files(const struct backup_dir *d, const char *pattern,
    size_t spare, size_t *deleted, struct err *e)
{
	const char *own = strrchr(d->file, '/') + 1;
	struct dirent **all;
	enum code rc = E_OK;
	int n = scandir(d->path, &all, NULL, by_name);

	*deleted = 0;
	if (n < 0)
		return err_set(
		    e, E_IO, "listing %s: %s", d->path, strerror(errno));
	while (n-- > 0) {
		const char *name = all[n]->d_name;
		bool ours =
		    is_named(d, name, pattern) && strcmp(name, own) != 0;

		if (ours && spare > 0)
			spare--;
		else if (ours && unlinkat(d->fd, name, 0) == 0)
			++*deleted;
		else if (ours && errno != ENOENT)
			rc = err_set(e, E_IO, "deleting %s/%s: %s", d->path,
			    name, strerror(errno));
		free(all[n]);
	}
	free((void *)all);
	return rc;
}

static enum code name_file(struct backup_dir *d, struct span trust_domain,
    uint64_t now_s, struct err *e)
{
	const size_t most = sizeof(d->prefix) - 2;
	const time_t now = (time_t)now_s;
	char stamp[32], name[256];
	struct tm utc;

	snprintf(d->prefix, sizeof(d->prefix), "%.*s-",
	    (int)(trust_domain.len < most ? trust_domain.len : most),
	    (const char *)trust_domain.p);
	if (strchr(d->prefix, '/') != NULL)
		return err_set(e, E_INVAL,
		    "the file trust-domain of the operator directory has a "
		    "slash, so it names no trust domain: correct it");
	if (gmtime_r(&now, &utc) == NULL ||
	    strftime(stamp, sizeof(stamp), "%Y%m%dT%H%M%SZ", &utc) == 0)
		return err_set(e, E_INVAL, "this machine's clock is not set");
	snprintf(name, sizeof(name), "%s%s.snapshot", d->prefix, stamp);
	return fs_join(d->file, sizeof(d->file), d->path, name, e);
}

enum code backup_dir_open(struct backup_dir *d, const char *path,
    struct span trust_domain, uint64_t now_s, struct err *e)
{
	size_t deleted;
	enum code rc;

	*d = (struct backup_dir){.path = path};
	d->fd = open(path, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (d->fd < 0)
		return err_set(e, errno == ENOENT ? E_NOTFOUND : E_IO,
		    "%s: %s; with --keep, give an existing directory", path,
		    strerror(errno));
	/* Some network file systems cannot lock a directory. */
	if (flock(d->fd, LOCK_EX | LOCK_NB) != 0 && errno == EWOULDBLOCK)
		return err_set(e, E_CONFLICT,
		    "another backup is being saved in %s: wait for it", path);
	rc = name_file(d, trust_domain, now_s, e);
	return rc == E_OK ? delete_files(d, PARTIAL, 0, &deleted, e) : rc;
}

enum code backup_dir_keep(
    const struct backup_dir *d, size_t keep, size_t *deleted, struct err *e)
{
	return delete_files(d, WHOLE, keep - 1, deleted, e);
}

void backup_dir_close(struct backup_dir *d)
{
	if (d->fd >= 0)
		close(d->fd);
	d->fd = -1;
}
