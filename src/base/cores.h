/* cores.h -- How many threads this process can keep busy: the CPUs that it may
 * run on, or fewer if its cgroup has a CPU limit. */
#ifndef QUORATE_BASE_CORES_H
#define QUORATE_BASE_CORES_H

/* At least 1.  The first call reads /proc and /sys, so it comes before the
 * process is confined.  Any thread. */
unsigned cores_usable(void);

/* For tests: the lowest limit, in whole cores and rounded up, of the cgroups
 * that the file `membership` names below `top`.  0: there is none. */
unsigned cores_limit(const char *membership, const char *top);

#endif
