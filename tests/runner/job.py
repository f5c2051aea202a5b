"""One command in a process group of its own, with its output in a file."""

import contextlib
import os
import pathlib
import signal
import subprocess
import time

TEST_LIMIT_S = 900  # of one script or unit test program
COMMAND_LIMIT_S = 2 * 3600  # of a build, or a command that runs a whole suite
# A node's signer ends after the node.
LEFTOVER_WAIT_S = 5
# Not the lowest priority, at which any other load on the machine would stop a build.
LOW = ["nice", "-n", "10"]


class Job:
    def __init__(self, name, command, slots, needs, row=None):
        self.name = name
        self.command = command
        self.slots = slots
        self.needs = needs
        self.row = row  # None: a need
        self.process = None
        self.status = None
        self.leftovers = ""
        # A variable that also marks the processes that leave the group.
        self.mark = f"TEST_JOB_{os.getpid()}_{id(self)}"

    def start(self, log):
        self.log = log
        self.began = time.monotonic()
        limit_s = TEST_LIMIT_S if self.row and self.row.kind != "run" else COMMAND_LIMIT_S
        priority = LOW if self.slots == "low" else []
        # `timeout` makes the process group, and passes signals on to all of it.
        limit = ["setpriv", "--pdeathsig", "TERM", "timeout", "-k", "30", str(limit_s)]
        with open(log, "wb") as out:
            self.process = subprocess.Popen(
                [*priority, *limit, "bash", "-c", self.command],
                env=os.environ | {self.mark: "yes"},
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
            )

    def has_exited(self):
        if self.status is None:
            pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
            if pid != 0:
                self.status = self.process.returncode = os.waitstatus_to_exitcode(status)
                self.ended = time.monotonic()
                self.cpu_s = usage.ru_utime + usage.ru_stime
        return self.status is not None

    def has_ended(self):
        """True once the command has exited and nothing that it started runs any more."""
        if not self.has_exited():
            return False
        # Zombies do not count: not every init process collects them.
        group = ["pgrep", "-a", "-r", "D,R,S,T", "-g", str(self.process.pid)]
        self.leftovers = subprocess.run(group, capture_output=True, text=True).stdout.strip()
        if self.leftovers and time.monotonic() - self.ended < LEFTOVER_WAIT_S:
            return False
        self.kill_the_rest()
        return True

    def kill_the_rest(self):
        if self.leftovers:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(self.process.pid, signal.SIGKILL)
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with contextlib.suppress(OSError):
                if f"{self.mark}=".encode() in pathlib.Path(f"/proc/{pid}/environ").read_bytes():
                    os.kill(int(pid), signal.SIGKILL)

    def stop(self):
        os.kill(self.process.pid, signal.SIGTERM)

    def lines(self):
        with open(self.log, errors="replace", newline="\n") as f:
            return f.read().rstrip("\n").split("\n")
