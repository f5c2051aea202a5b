/* file.c -- audit.file.  It is opened for each write, so others may move or
 * delete it at any time. */
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#include "audit/audit.h"
#include "base/fs.h"

#define READER_MS 1000 /* that standard output is waited for */

static enum code failed(const char *path, struct err *e)
{
	return err_set(e, E_IO, "%s: %s", path, strerror(errno));
}

static bool put(int fd, struct span s)
{
	while (s.len > 0) {
		ssize_t n = write(fd, s.p, s.len);

		if (n < 0)
			return false;
		s = span_of(s.p + n, s.len - (size_t)n);
	}
	return true;
}

/* A pipe with room takes PIPE_BUF bytes without waiting, and in one piece. */
static enum code put_out(struct span lines, struct err *e)
{
	static bool torn; /* the last line has no end */
	struct pollfd out = {.fd = STDOUT_FILENO, .events = POLLOUT};

	for (bool mend = torn; lines.len > 0; mend = false) {
		size_t n = lines.len < PIPE_BUF ? lines.len : PIPE_BUF;
		const uint8_t *end = memrchr(lines.p, '\n', n);

		if (end != NULL)
			n = (size_t)(end - lines.p) + 1;
		if (poll(&out, 1, READER_MS) != 1)
			return err_set(e, E_IO,
			    "standard output is blocked: nothing is reading "
			    "it");
		if (!put(out.fd, mend ? span_str("\n") : span_of(lines.p, n)))
			return failed("standard output", e);
		torn = !mend && end == NULL;
		if (!mend)
			lines = span_of(lines.p + n, lines.len - n);
	}
	return E_OK;
}

/* Only up to the first number that is free: so one that fails halfway, again
 * and again, costs no older file. */
static enum code rotate(const struct audit_file *f, struct err *e)
{
	char from[PATH_MAX + 12], to[PATH_MAX + 12];
	unsigned n = 0;

	do
		snprintf(to, sizeof(to), "%s.%u", f->path, ++n);
	while (n < f->kept && !fs_is_absent(to));
	while (--n > 0) {
		snprintf(from, sizeof(from), "%s.%u", f->path, n);
		if (rename(from, to) != 0)
			return failed(to, e);
		memcpy(to, from, sizeof(to));
	}
	return rename(f->path, to) == 0 ? E_OK : failed(to, e);
}

/* A crash may have left half a line. */
static bool end_line(int fd, off_t size)
{
	char last = '\n';

	return (size == 0 || pread(fd, &last, 1, size - 1) >= 0) &&
	       (last == '\n' || put(fd, span_str("\n")));
}

static enum code append(
    int fd, const char *path, struct span lines, struct err *e)
{
	off_t size = lseek(fd, 0, SEEK_END);
	enum code rc;

	if (size < 0)
		return failed(path, e);
	if (end_line(fd, size) && put(fd, lines) && fdatasync(fd) == 0)
		return size == 0 ? fs_sync_parent(path, e) : E_OK;
	rc = failed(path, e);
	return ftruncate(fd, size) == 0
		   ? rc
		   : err_wrap(e, rc, "a partial write remains in the file");
}

enum code audit_file_add(
    const struct audit_file *f, struct span lines, struct err *e)
{
	struct stat st;
	enum code rc;
	int fd;

	if (strcmp(f->path, "-") == 0)
		return put_out(lines, e);
	if (stat(f->path, &st) == 0 && S_ISREG(st.st_mode) && st.st_size > 0 &&
	    (uint64_t)st.st_size + lines.len > f->size_max &&
	    (rc = rotate(f, e)) != E_OK)
		return rc;
	fd = open(f->path, O_RDWR | O_APPEND | O_CREAT | O_CLOEXEC, 0640);
	if (fd < 0)
		return failed(f->path, e);
	rc = append(fd, f->path, lines, e);
	close(fd);
	return rc;
}
