#include "base/fs.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdlib.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define UNFINISHED ".unfinished-"

static enum code io_error(struct err *e, const char *doing, const char *path)
{
	int saved = errno;

	return err_set(e,
	    saved == ENOENT   ? E_NOTFOUND
	    : saved == ENOSPC ? E_EXHAUSTED
	    : saved == EEXIST ? E_EXISTS
	    : saved == EACCES ? E_DENIED
			      : E_IO,
	    "%s %s: %s%s", doing, path, strerror(saved),
	    saved == ENOSPC ? "; free some disk space" : "");
}

/* Is the last part of path that exists a link to nothing? */
static bool dangles(const char *path, char link[PATH_MAX])
{
	struct stat st;

	snprintf(link, PATH_MAX, "%s", path);
	while (lstat(link, &st) != 0) {
		char *slash = strrchr(link, '/');

		if (slash == NULL)
			return false;
		*slash = '\0';
	}
	return S_ISLNK(st.st_mode) && stat(link, &st) != 0;
}

enum code fs_error(struct err *e, const char *doing, const char *path)
{
	char link[PATH_MAX];
	int saved = errno;

	if (saved == ENOENT && dangles(path, link))
		return err_set(e, E_IO,
		    "%s %s: %s is a broken symbolic link; restore its target, "
		    "or remove it",
		    doing, path, strcmp(link, path) == 0 ? "it" : link);
	errno = saved;
	return io_error(e, doing, path);
}

enum code fs_find(const char *path, struct err *e)
{
	struct err why = {0};
	struct stat st;

	if (stat(path, &st) == 0)
		return E_OK;
	if (errno == ENOTDIR ||
	    fs_error(&why, "cannot access", path) == E_NOTFOUND)
		return E_NOTFOUND;
	return err_set(e, why.code, "%s", why.text);
}

bool fs_is_absent(const char *path)
{
	int saved = errno;
	bool absent = fs_find(path, NULL) == E_NOTFOUND;

	errno = saved;
	return absent;
}

enum code fs_list(const char *dir, fs_visit *visit, void *arg, struct err *e)
{
	char path[PATH_MAX];
	enum code rc = E_OK;
	DIR *d = opendir(dir);

	if (d == NULL)
		return errno == ENOENT && fs_is_absent(dir)
			   ? E_OK
			   : fs_error(e, "cannot list", dir);
	while (rc == E_OK) {
		const struct dirent *one;

		errno = 0;
		if ((one = readdir(d)) == NULL) {
			if (errno != 0)
				rc = io_error(e, "cannot list", dir);
			break;
		}
		if (strcmp(one->d_name, ".") != 0 &&
		    strcmp(one->d_name, "..") != 0 &&
		    (rc = fs_join(path, sizeof(path), dir, one->d_name, e)) ==
			E_OK)
			rc =
			    visit(arg, (struct fs_entry){path, one->d_name}, e);
	}
	closedir(d);
	return rc;
}

enum code fs_move(const char *from, const char *to, struct err *e)
{
	if (rename(from, to) != 0)
		return err_set(e, E_IO, "cannot move %s to %s: %s", from, to,
		    strerror(errno));
	return fs_sync_parent(to, e);
}

enum code fs_read(const char *path, size_t max, struct buf *out, struct err *e)
{
	enum code rc = E_OK;
	size_t total = 0;
	struct stat st;
	ssize_t n;
	int fd = open(path, O_RDONLY | O_CLOEXEC);

	if (fd < 0)
		return fs_error(e, "cannot open", path);
	if (fstat(fd, &st) == 0 && S_ISREG(st.st_mode) &&
	    (uint64_t)st.st_size > max)
		total = max + 1;
	while (total <= max) {
		if (!buf_reserve(out, 4096)) {
			rc = err_nomem(e);
			break;
		}
		n = read(fd, out->p + out->len, 4096);
		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0) {
			rc = io_error(e, "cannot read", path);
			break;
		}
		if (n == 0)
			break;
		out->len += (size_t)n;
		total += (size_t)n;
	}
	if (total > max)
		rc = err_set(
		    e, E_INVAL, "%s is larger than %zu bytes", path, max);
	close(fd);
	return rc;
}

static enum code write_all(
    int fd, struct span data, const char *path, struct err *e)
{
	while (data.len > 0) {
		ssize_t n = write(fd, data.p, data.len);

		if (n < 0 && errno == EINTR)
			continue;
		if (n < 0)
			return io_error(e, "cannot write", path);
		data.p += n;
		data.len -= (size_t)n;
	}
	if (fsync(fd) != 0)
		return io_error(e, "cannot sync", path);
	return E_OK;
}

enum code fs_sync_parent(const char *path, struct err *e)
{
	char dir[PATH_MAX];
	const char *slash = strrchr(path, '/');
	int fd, rc;

	if (slash == NULL)
		snprintf(dir, sizeof(dir), ".");
	else
		snprintf(dir, sizeof(dir), "%.*s",
		    slash == path ? 1 : (int)(slash - path), path);
	fd = open(dir, O_RDONLY | O_DIRECTORY | O_CLOEXEC);
	if (fd < 0)
		return io_error(e, "cannot open", dir);
	rc = fsync(fd);
	if (rc != 0)
		io_error(e, "cannot sync", dir);
	close(fd);
	return rc == 0 ? E_OK : E_IO;
}

/* Write a temporary file beside path, then put it in place with move(). */
static enum code place(const char *path, struct span data, mode_t mode,
    int (*move)(const char *, const char *), struct err *e)
{
	char tmp[PATH_MAX];
	enum code rc;
	int fd;

	if (snprintf(tmp, sizeof(tmp), "%s" UNFINISHED "XXXXXX", path) >=
	    (int)sizeof(tmp))
		return err_set(e, E_INVAL, "path is too long: %s", path);
	fd = mkostemp(tmp, O_CLOEXEC);
	if (fd < 0)
		return io_error(e, "cannot create", tmp);
	rc = write_all(fd, data, tmp, e);
	if (rc == E_OK && fchmod(fd, mode) != 0)
		rc = io_error(e, "cannot set the mode of", tmp);
	close(fd);
	if (rc == E_OK && move(tmp, path) != 0)
		rc = io_error(e, "cannot create", path);
	if (rc != E_OK || move == link)
		unlink(tmp);
	return rc == E_OK ? fs_sync_parent(path, e) : rc;
}

enum code fs_write(
    const char *path, struct span data, mode_t mode, struct err *e)
{
	return place(path, data, mode, rename, e);
}

enum code fs_create(
    const char *path, struct span data, mode_t mode, struct err *e)
{
	return place(path, data, mode, link, e);
}

void fs_sweep(const char *dir)
{
	DIR *d = opendir(dir);
	const struct dirent *one;

	if (d == NULL)
		return;
	while ((one = readdir(d)) != NULL)
		if (strstr(one->d_name, UNFINISHED) != NULL)
			(void)unlinkat(dirfd(d), one->d_name, 0);
	closedir(d);
}

enum code fs_mkdirs(const char *path, mode_t mode, struct err *e)
{
	char part[PATH_MAX];
	size_t len = strlen(path);

	if (len == 0 || len >= sizeof(part))
		return err_set(e, E_INVAL, "not a usable path: \"%s\"", path);
	memcpy(part, path, len + 1);
	for (size_t i = 1; i <= len; i++) {
		if (part[i] != '/' && part[i] != '\0')
			continue;
		part[i] = '\0';
		if (mkdir(part, mode) != 0 && errno != EEXIST)
			return io_error(e, "cannot create directory", part);
		if (i < len)
			part[i] = '/';
	}
	return E_OK;
}

enum code fs_join(
    char *out, size_t size, const char *dir, const char *name, struct err *e)
{
	if (snprintf(out, size, "%s/%s", dir, name) >= (int)size)
		return err_set(
		    e, E_INVAL, "path is too long: %s/%s", dir, name);
	return E_OK;
}

void fs_reserve_stdio(void)
{
	for (int fd = STDIN_FILENO; fd <= STDERR_FILENO; fd++)
		if (fcntl(fd, F_GETFD) < 0)
			(void)open(
			    "/dev/null", fd == STDIN_FILENO ? O_WRONLY : O_RDONLY);
}
