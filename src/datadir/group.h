/* group.h -- Undoes what Kubernetes' fsGroup does to the modes of key files. */
#ifndef QUORATE_DATADIR_GROUP_H
#define QUORATE_DATADIR_GROUP_H

/* Takes the group's access from our own files below dir, if the group is this
 * process's alone.  What it cannot change, whoever reads the file reports. */
void datadir_take_from_group(const char *dir);

#endif
