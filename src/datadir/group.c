#include "datadir/group.h"

#include <ftw.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

#define GROUPS_MAX 256

static bool is_member(gid_t group)
{
	gid_t groups[GROUPS_MAX];

	for (int i = getgroups(GROUPS_MAX, groups); i > 0; i--)
		if (groups[i - 1] == group)
			return true;
	return false;
}

/* On OpenShift a pod's primary group is 0, and its fsGroup is supplementary.
 * Outside a pod, a supplementary group is likely to have other members. */
static bool is_own_group(gid_t group)
{
	return group == getegid() ||
	       (getenv("KUBERNETES_SERVICE_HOST") != NULL && is_member(group));
}

/* Kubernetes gives a volume's files to a group of the pod alone, and lets it
 * read them: then nobody else had their keys. */
static int take_from_group(
    const char *path, const struct stat *st, int flag, struct FTW *ftw)
{
	(void)ftw;
	if ((flag == FTW_F || flag == FTW_D) && st->st_uid == geteuid() &&
	    is_own_group(st->st_gid) && (st->st_mode & 070) != 0)
		(void)chmod(path, st->st_mode & 07707);
	return 0;
}

void datadir_take_from_group(const char *dir)
{
	(void)nftw(dir, take_from_group, 16, FTW_PHYS);
}
