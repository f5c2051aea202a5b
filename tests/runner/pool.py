"""Runs the jobs of some rows, as many at once as the machine has room for, and reports them."""

import collections
import os
import pathlib
import re
import shlex
import time

from . import results
from .job import Job
from .machine import Machine
from .table import words

POLL_S = 0.05
FAILURES_REPEATED = 12


class Pool:
    def __init__(self, table, rows, logs, skips):
        self.table = table
        self.rows = rows
        self.logs = logs
        self.skips = skips  # the file that lists the accepted ones; None accepts any
        self.machine = Machine()
        self.waiting = []
        self.running = []
        self.ended = []
        self.left_out = []
        self.log_names = collections.Counter()
        self.interrupted = False
        self.met = {}  # need -> whether it succeeded
        self.stages = collections.defaultdict(results.Result)
        self.total = results.Result()
        for row in rows:
            self.queue_needs(row.needs)
            self.waiting += jobs_of(row)

    def queue_needs(self, names):
        for need in (self.table.needs[name] for name in names):
            if not any(job.row is None and job.name == need.name for job in self.waiting):
                self.queue_needs(need.needs)
                self.waiting.append(Job(need.name, need.command, "low", need.needs))

    def run(self, until):
        """At the Unix time `until`, if there is one, all that has not ended is left out."""
        try:
            while (self.waiting or self.running) and not self.interrupted:
                if until is not None and time.time() >= until:
                    break
                self.start_jobs()
                time.sleep(POLL_S)
                for job in [job for job in self.running if job.has_ended()]:
                    self.running.remove(job)
                    self.judge(job)
        finally:
            self.stop_jobs()

    def start_jobs(self):
        busy_cores = self.machine.busy_cores()
        full = set()  # so that no job overtakes one that waits for room
        for job in list(self.waiting):
            low = job.slots == "low"
            if low in full or any(name not in self.met for name in job.needs):
                continue
            if not all(self.met[name] for name in job.needs):
                self.waiting.remove(job)
                self.leave_out(job)
            elif job.command is None:
                at = self.waiting.index(job)
                self.waiting[at : at + 1] = self.programs_of(job.row)
                return
            elif self.machine.has_room(job, self.running, busy_cores):
                self.waiting.remove(job)
                job.start(self.log_of(job))
                self.running.append(job)
            else:
                full.add(low)

    def programs_of(self, row):
        path = pathlib.Path(words(row.text)[0])
        programs = path.read_text().split() if path.exists() else []
        if not programs:
            self.total.failures.append(f"not ok {row.text} lists no program")
        return [Job(p, shlex.quote(p), row.slots, row.needs, row) for p in programs]

    def log_of(self, job):
        folder = os.path.join(self.logs, job.row.stage if job.row else "needs")
        os.makedirs(folder, exist_ok=True)
        name = re.sub(r"[^\w.]+", "-", job.name.rpartition("tests/")[2]).strip("-")
        if job.row and job.row.kind == "run":
            name = re.sub(r"[^\w.]+", "-", job.name).strip("-")[:100]
        self.log_names[folder, name] += 1
        nth = self.log_names[folder, name]
        return os.path.join(folder, f"{name}~{nth}.log" if nth > 1 else f"{name}.log")

    def leave_out(self, job):
        if job.row:
            self.left_out.append(job)
        else:
            self.met[job.name] = False

    def stop_jobs(self):
        """A check that has failed so far counts; what a job says about being stopped does not."""
        stopped = [job for job in self.running if not job.has_exited()]
        for job in stopped:
            if job.row:
                so_far = results.read(job.name, job.lines())
                self.total.failures += so_far.failures
                self.total.failures += [f"not ok {it}" for it in self.unlisted_skips(job, so_far)]
            job.stop()
        for job in self.running:
            while not job.has_ended():
                time.sleep(POLL_S)
            if job not in stopped:
                self.judge(job)
        for job in stopped + self.waiting:
            self.leave_out(job)

    # ---- Reports ----

    def judge(self, job):
        lines = job.lines()
        result = results.read(job.name, lines) if job.row else results.Result()
        faults = self.faults_of(job, result)
        result.failures += [f"not ok {fault}" for fault in faults]
        self.ended.append(job)
        self.total.add(result)
        if result.failures:
            say(f"---- {job.name}: exit status {job.status}; from {job.log}:")
            say(*results.excerpt(lines), *(f"not ok {fault}" for fault in faults), "----")
        if job.row:
            self.stages[job.row.lane, job.row.stage].add(result)
            self.report_progress(job.row)
        else:
            self.met[job.name] = not result.failures
            outcome = "failed" if result.failures else "built"
            say(f"{'need':<11} {job.name:<15} {outcome}  ({span([job])})")

    def faults_of(self, job, result):
        """Failures that no job reports about itself."""
        faults = []
        if job.status == 124:
            faults.append(f"{job.name} ran into its time limit")
        elif job.status != 0 and not result.failures:
            faults.append(f"{job.name} exited with {job.status}")
        if job.row is None:
            return faults
        if job.status == 0 and result == results.Result():
            faults.append(f"{job.name} reported no result")
        if job.leftovers:
            faults.append(f"{job.name} leaves running: {job.leftovers}")
        return faults + self.unlisted_skips(job, result)

    def unlisted_skips(self, job, result):
        skips = results.unlisted(result.skips, job.row.stage, self.skips) if self.skips else []
        return [f"a skip that {self.skips} does not list: {skip}" for skip in skips]

    def report_progress(self, row):
        to_come = {j.row.stage for j in of_lane(self.waiting + self.running, row.lane)}
        ended = of_lane(self.ended, row.lane)
        if row.stage not in to_come:
            result = self.stages[row.lane, row.stage]
            took = span([job for job in ended if job.row.stage == row.stage])
            say(f"{row.lane:<11} {row.stage:<15} {result}  ({took})")
            say(*(f"skip {skip}" for skip in result.skips))
        if not to_come and len({job.row.stage for job in ended}) > 1:
            say(f"{row.lane:<11} {'':<15} has ended  ({span(ended)})")

    def report(self):
        with open(os.path.join(self.logs, "times"), "a") as f:
            for job in self.ended:
                print(f"{job.ended - job.began:7.1f} s {job.cpu_s:7.1f} s CPU  {job.name}", file=f)
        for lane in dict.fromkeys(job.row.lane for job in self.left_out):
            names = " ".join(job.name for job in of_lane(self.left_out, lane))
            what = f"of lane {lane}: {names}" if of_lane(self.ended, lane) else f"lane {lane}"
            say(f"left out: {what}")
        say(*list(dict.fromkeys(self.total.failures))[:FAILURES_REPEATED], self.total)


def jobs_of(row):
    """A job without a command stands for programs that are not listed yet."""
    if row.kind == "scripts":
        return [Job(s, shlex.quote(s), row.slots, row.needs, row) for s in row.scripts]
    return [Job(row.text, row.text if row.kind == "run" else None, row.slots, row.needs, row)]


def of_lane(jobs, lane):
    return [job for job in jobs if job.row and job.row.lane == lane]


def span(jobs):
    return f"{max(job.ended for job in jobs) - min(job.began for job in jobs):.0f} s"


def say(*lines):
    for line in lines:
        print(line, flush=True)
