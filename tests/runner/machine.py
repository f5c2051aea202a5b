"""Decides whether the machine has room for one more job.

Most scripts wait more than they compute, but their nodes must get the CPU when they ask for it.
So a job starts only while jobs of normal priority leave CPU time unused.  Builds and other
long computations run at low priority, and take what is left."""

import collections
import os
import time

SLOTS_PER_CORE = 4
BUSY_MAX = 0.7  # of all cores
WINDOW_S = 2.0
# What a job is assumed to use until it has run for a whole window.
NEW_JOB_CORES = 0.5


class Machine:
    def __init__(self):
        self.cpus = {f"cpu{n}" for n in os.sched_getaffinity(0)}
        self.cores = len(self.cpus)
        self.slots = int(os.environ.get("SLOTS") or SLOTS_PER_CORE * self.cores)
        self.samples = collections.deque()

    def busy_cores(self):
        """Those that processes of normal priority have used in the last window."""
        now = time.monotonic()
        with open("/proc/stat") as f:
            rows = [line.split() for line in f if line.split(" ", 1)[0] in self.cpus]
        # User and steal time, and system time in the share that is not niced processes'.
        user, nice, system, steal = (sum(int(row[i]) for row in rows) for i in (1, 2, 3, 8))
        self.samples.append((now, user, nice, system, steal))
        while len(self.samples) > 2 and now - self.samples[1][0] >= WINDOW_S:
            self.samples.popleft()
        first, last = self.samples[0], self.samples[-1]
        seconds, user, nice, system, steal = (b - a for a, b in zip(first, last, strict=True))
        ticks = user + steal + system * user / max(user + nice, 1)
        return ticks / os.sysconf("SC_CLK_TCK") / seconds if seconds else 0

    def slots_of(self, job):
        return self.slots if job.slots == "all" else min(int(job.slots), self.slots)

    def has_room(self, job, running, busy_cores):
        if job.slots == "low":
            return sum(other.slots == "low" for other in running) < self.cores
        others = [other for other in running if other.slots != "low"]
        if sum(map(self.slots_of, [job, *others])) > self.slots:
            return False
        if len(others) < self.cores:
            return True
        new = sum(time.monotonic() - other.began < WINDOW_S for other in others)
        return busy_cores + new * NEW_JOB_CORES < BUSY_MAX * self.cores
