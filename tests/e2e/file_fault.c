/* Preloaded, it fails calls on paths that end with FAULT_PATH with FAULT_ERRNO,
 * fails readdir if FAULT_LIST is set, and ends the process right after its
 * FAULT_CRASH-th rename of a path with FAULT_MOVED in it. */
#undef _FORTIFY_SOURCE
#include <dirent.h>
#include <dlfcn.h>
#include <errno.h>
#include <fcntl.h>
#include <stdarg.h>
#include <stdbool.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define CRASHED 99

static int number(const char *name)
{
	const char *text = getenv(name);

	return text != NULL ? (int)strtol(text, NULL, 10) : 0;
}

static bool fails(const char *path)
{
	const char *end = getenv("FAULT_PATH");

	if (end == NULL || strlen(path) < strlen(end) ||
	    strcmp(path + strlen(path) - strlen(end), end) != 0)
		return false;
	errno = number("FAULT_ERRNO");
	return true;
}

int stat(const char *file, struct stat *buf)
{
	return fails(file) ? -1 : fstatat(AT_FDCWD, file, buf, 0);
}

int access(const char *name, int type)
{
	return fails(name) ? -1 : faccessat(AT_FDCWD, name, type, 0);
}

int open(const char *file, int oflag, ...)
{
	va_list ap;
	mode_t mode;

	va_start(ap, oflag);
	mode = (oflag & O_CREAT) != 0 ? va_arg(ap, mode_t) : 0;
	va_end(ap);
	return fails(file) ? -1 : openat(AT_FDCWD, file, oflag, mode);
}

struct dirent *readdir(DIR *dirp)
{
	struct dirent *(*next)(DIR *);

	*(void **)&next = dlsym(RTLD_NEXT, "readdir");
	if (getenv("FAULT_LIST") == NULL)
		return next(dirp);
	errno = EIO;
	return NULL;
}

int rename(const char *old, const char *new)
{
	static int count;
	const char *part = getenv("FAULT_MOVED");
	int rc = renameat(AT_FDCWD, old, AT_FDCWD, new);

	if (rc == 0 && part != NULL &&
	    (strstr(old, part) != NULL || strstr(new, part) != NULL) &&
	    ++count == number("FAULT_CRASH"))
		_exit(CRASHED);
	return rc;
}
