/* backup_dir.h -- A directory of backups, each named by its trust domain and
 * its time: corp.example-20260131T020000Z.snapshot.  No file of another name is
 * touched. */
#ifndef QUORATE_CLI_BACKUP_DIR_H
#define QUORATE_CLI_BACKUP_DIR_H

#include <limits.h>

#include "base/buf.h"

struct backup_dir {
	const char *path;    /* borrowed */
	int fd;              /* holds the lock */
	char prefix[202];    /* of the names */
	char file[PATH_MAX]; /* the backup to save now */
};

/* Lock the directory, which must exist, and delete the partial files of runs
 * that were killed.  E_CONFLICT: another backup is being saved there.  Call
 * backup_dir_close whatever it returns. */
enum code backup_dir_open(struct backup_dir *d, const char *path,
    struct span trust_domain, uint64_t now_s, struct err *e) MUST_CHECK;
/* Once d->file is saved: delete all but it and the newest keep - 1 others. */
enum code backup_dir_keep(const struct backup_dir *d, size_t keep,
    size_t *deleted, struct err *e) MUST_CHECK;
void backup_dir_close(struct backup_dir *d);

#endif
