"""One command in a process group of its own, with its output in a file."""

import os
import signal
import subprocess
import time

LIMIT_S = 900
IDLE_LIMIT_S = 2 * 3600
# A node's signer ends after the node.
LEFTOVER_WAIT_S = 5
IDLE = ["nice", "-n", "19", "chrt", "--idle", "0", "ionice", "-t", "-c", "idle"]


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

    def start(self, log):
        idle = self.slots == "idle"
        self.log = log
        self.began = time.monotonic()
        # `timeout` makes the process group, and passes signals on to all of it.
        limit = ["timeout", "-k", "30", str(IDLE_LIMIT_S if idle else LIMIT_S)]
        tied = ["setpriv", "--pdeathsig", "TERM"]
        with open(log, "wb") as out:
            self.process = subprocess.Popen(
                [*(IDLE if idle else []), *tied, *limit, "bash", "-c", self.command],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=subprocess.STDOUT,
            )

    def has_ended(self):
        """True once the command has exited and nothing of its group runs any more."""
        if self.status is None:
            pid, status, usage = os.wait4(self.process.pid, os.WNOHANG)
            if pid == 0:
                return False
            self.status = self.process.returncode = os.waitstatus_to_exitcode(status)
            self.ended = time.monotonic()
            self.cpu_s = usage.ru_utime + usage.ru_stime
        # Zombies do not count: not every init process collects them.
        group = ["pgrep", "-a", "-r", "D,R,S,T", "-g", str(self.process.pid)]
        self.leftovers = subprocess.run(group, capture_output=True, text=True).stdout.strip()
        if self.leftovers and time.monotonic() - self.ended < LEFTOVER_WAIT_S:
            return False
        if self.leftovers:
            os.killpg(self.process.pid, signal.SIGKILL)
        return True

    def stop(self):
        if self.status is None:
            os.kill(self.process.pid, signal.SIGTERM)

    def lines(self):
        with open(self.log, errors="replace", newline="\n") as f:
            return f.read().rstrip("\n").split("\n")
