/* journal_copy.c -- Finds the journal file, and walks its records. */
#include "datadir/recovery/journal_copy.h"

#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>

#include "base/fs.h"
#include "datadir/datadir.h"
#include "store/journal_record.h"

static enum code find_file(const char *path, char out[PATH_MAX], struct err *e)
{
	struct stat st;
	bool is_dir;

	if (stat(path, &st) != 0)
		return fs_error(e, "cannot read", path);
	is_dir = S_ISDIR(st.st_mode);

	if (snprintf(out, PATH_MAX, "%s%s", path,
		is_dir ? "/" DATADIR_JOURNAL : "") >= PATH_MAX)
		return err_set(e, E_INVAL, "the path is too long");
	if (stat(out, &st) == 0)
		return S_ISREG(st.st_mode)
			   ? E_OK
			   : err_set(e, E_INVAL,
				 "%s is not a regular file: save the "
				 "journal to one first",
				 out);
	if (is_dir && fs_is_absent(out))
		return err_set(e, E_NOTFOUND,
		    "there is no %s: if this is the node's data directory, "
		    "it has nothing to submit",
		    out);
	return fs_error(e, "cannot read", out);
}

enum code journal_copy_walk(const char *path, journal_copy_fn *fn, void *arg,
    bool *damaged, struct err *e)
{
	char file[PATH_MAX];
	struct journal *j;
	enum code rc;

	if ((rc = find_file(path, file, e)) != E_OK ||
	    (rc = journal_open_copy(&j, file, e)) != E_OK)
		return rc;
	*damaged = journal_is_damaged(j);
	if (journal_count(j) == 0)
		rc = err_set(e, E_NOTFOUND,
		    "%s has no journal record: give the node's data "
		    "directory, or its " DATADIR_JOURNAL,
		    file);
	for (size_t at = 0; rc == E_OK && at < journal_count(j); at++) {
		struct journaled *r;

		if ((rc = journaled_read(j, at, &r, e)) == E_OK) {
			rc = fn(arg, &r->entry, r->raw, e);
		} else if (rc == E_CORRUPT) {
			*damaged = true;
			rc = E_OK;
		}
		journaled_free(r);
	}
	journal_close(j);
	return rc;
}
