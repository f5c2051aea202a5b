"""One history's folder, addresses, clocks and commands, and the violations that it has found."""

import http.client
import json
import os
import select
import shlex
import shutil
import ssl
import struct
import subprocess
import tempfile
import time
from dataclasses import dataclass
from pathlib import Path

from . import kms, known
from .installations import INSTALLATIONS
from .model import BEFORE_1_2, Model
from .verifiers import Verifiers
from .violation import HistoryEnds, Violation
from .web import Web

# Over TLS this client only fetches.  `quorate` and Go verify the nodes, by the moved clock.
UNVERIFIED = ssl._create_unverified_context
# Nothing here loses power, so the files need no disk.  A container's /dev/shm may be too small.
IN_MEMORY = os.path.isdir("/dev/shm") and shutil.disk_usage("/dev/shm").free > 2**30
SCRATCH = os.environ.get("TMPDIR") or ("/dev/shm" if IN_MEMORY else None)


@dataclass
class Result:
    status: int
    out: str
    err: str

    @property
    def text(self):
        return " ".join((self.out + self.err).split())

    def json(self):
        return json.loads(self.out)


@dataclass
class Response:
    status: int  # 0 without an answer
    body: bytes
    headers: object = None

    @property
    def text(self):
        return self.body.decode(errors="replace")

    def json(self):
        return json.loads(self.body)


class World:
    def __init__(self, config, options):
        self.config, self.options, self.tools = config, options, options.tools
        self.folder = Path(tempfile.mkdtemp(prefix="quorate-lifecycle-", dir=SCRATCH))
        self.model = Model(config, options.level_max)
        self.transcript = []
        self.outputs = []  # (command, Result) of this step's commands
        self.previews = []  # that are still to be judged
        self.steps = []  # so far, the current one included
        self.found = []  # (Violation, its known.Failure or None, number of the step)
        self.excused = set()
        self.changes = 0  # of a clock, and commands that may change keys, members or operators
        self.memo = {}  # for clients and checks
        self.tls, self.links = {}, {}
        self.release = None  # of the `quorate` command
        self.web = Web(INSTALLATIONS[config["installation"]].networks())
        self.corporation = self.partner = None
        self.env = {
            "PATH": os.environ["PATH"],
            "HOME": str(self.folder),
            "LD_PRELOAD": str(self.tools / "skew.so"),
            "SKEW_FILE": str(self.folder / "clock"),
            "SOFTHSM2_CONF": str(self.folder / "softhsm.conf"),
            "QUORATE_PIN_FILE": str(self.folder / "pin"),
            "QUORATE_KMS_PROGRAM": str(kms.PROGRAM),
            "QUORATE_IDENTITY": str(self.folder / "admin"),
        }
        if "LD_LIBRARY_PATH" in os.environ:
            self.env["LD_LIBRARY_PATH"] = os.environ["LD_LIBRARY_PATH"]
        # kubectl and Helm, which cannot do without a dead proxy, ignore ALL_PROXY.
        proxies = {"working": self.web.url, "dead": f"{self.web.address}:1"}
        self.proxy = self.env["ALL_PROXY"] = proxies.get(config["proxy"], "")
        self.set_clock("clock", 0)
        self.verifiers = Verifiers(self)
        self.installation = INSTALLATIONS[config["installation"]](self)

    def close(self):
        for link in self.links.values():
            link.close()
        self.installation.close()
        self.verifiers.close()
        self.web.close()
        if self.partner:
            self.partner.close()
        if self.options.keep:
            self.note(f"the files are in {self.folder}")
        else:
            shutil.rmtree(self.folder)

    def note(self, text):
        self.transcript.append(f"    # {text}")

    def set_clock(self, file, ahead_s):
        """For tests/e2e/skew.c, which has mapped the file."""
        self.changes += 1
        fd = os.open(self.folder / file, os.O_WRONLY | os.O_CREAT)
        os.write(fd, struct.pack("<qq", ahead_s * 10**6, self.model.ahead_s * 10**6))
        os.close(fd)

    # ---- Commands and requests

    def runs_before_1_2(self):
        return self.release in BEFORE_1_2 or any(n.before_1_2 for n in self.model.nodes)

    def program(self, name, release=None):
        return self.options.programs[release] / name

    def run(self, *words, stdin=b"", timeout_s=180, env=None):
        words = [str(word) for word in words]
        try:
            done = subprocess.run(
                words, cwd=self.folder, env=self.env | (env or {}), input=stdin,
                capture_output=True, timeout=timeout_s,
            )  # fmt: skip
        except subprocess.TimeoutExpired:
            return Result(-1, "", f"no result within {timeout_s} s")
        return Result(done.returncode, done.stdout.decode("latin-1"), done.stderr.decode("latin-1"))

    def tool(self, *words, stdin=b""):
        """The output of a program that is not under test."""
        result = self.run(*words, stdin=stdin)
        if result.status != 0:
            raise RuntimeError(f"{words}: {result.text}")
        return result.out

    def ask(self, *words, **how):
        """Runs `quorate` for a check, which leaves no line in the transcript."""
        shortcuts = self.options.fast and {
            "LD_PRELOAD": f"{self.tools}/skew.so {self.tools}/shortcuts.so",
            "VERDICTS_FILE": str(self.folder / "verdicts"),
            "GLIBC_TUNABLES": "glibc.malloc.hugetlb=1:glibc.malloc.top_pad=2097152",
        }
        return self.run(self.program("quorate", self.release), *words, env=shortcuts, **how)

    def quorate(self, *words):
        result = self.ask(*words)
        self.outputs.append((words[0], result))
        self.changes += words[0] not in ("revoke", "audit", "sign", "log")
        self.transcript.append("    quorate " + shlex.join(str(word) for word in words))
        if result.status != 0:
            self.note(f"exit status {result.status}: {result.text[-600:]}")
        return result

    def connect(self, node, port, client):
        if port != 8444:
            return http.client.HTTPConnection(node.address, port, timeout=20)
        if client not in self.tls:
            self.tls[client] = UNVERIFIED(certfile=client)
        return http.client.HTTPSConnection(node.address, port, timeout=20, context=self.tls[client])

    def link(self, node, port, client):
        """A connection is kept for a few seconds, because TLS handshakes are a large cost."""
        key = (node, port, client)
        state = (node.address, node.starts, self.model.ahead_s, time.monotonic() // 4)
        link = self.links.get(key)
        closed = link and link.sock and select.select([link.sock], [], [], 0)[0]
        if link and (closed or link.state != state):
            link = link.close()
        if not link:
            link = self.links[key] = self.connect(node, port, client)
            link.state = state
        return link

    def http(self, node, port, path, body=None, headers=None, client=None, method=None):
        link = self.link(node, port, client)
        if isinstance(body, dict):
            body, headers = json.dumps(body), {"Content-Type": "application/json"} | (headers or {})
        try:
            link.request(method or ("GET" if body is None else "POST"), path, body, headers or {})
            answer = link.getresponse()
            return Response(answer.status, answer.read(), answer.headers)
        except (OSError, http.client.HTTPException) as error:
            link.close()
            return Response(0, f"no answer: {error}".encode())

    def monitor(self, node, path, body=None):
        """A request as an auditor.  It is much cheaper than a command, so waits poll with it."""
        return self.http(node, 8444, path, body, client=self.folder / "monitor.pem")

    # ---- Violations

    def record(self, violation):
        """Returns if the history can go on."""
        failure = known.match(self, violation)
        self.found.append((violation, failure, len(self.steps)))
        self.note(f"{'known' if failure else 'VIOLATED'} {violation}")
        if violation.subject is not None:
            self.excused.add((violation.invariant, violation.subject))
        if failure.ends_history if failure else not self.options.keep_going:
            raise HistoryEnds

    def eventually(self, check, *arguments, **named):
        """Repeats a check until it yields no violation, and records those that last."""
        began = time.monotonic()
        while True:
            found = check(self, *arguments, **named)
            left = [v for v in found if (v.invariant, v.subject) not in self.excused]
            if not left:
                return
            waited_s = time.monotonic() - began
            exited = list(self.installation.exited())
            if exited:
                raise exited[0]
            rows = [known.match(self, v) for v in left]
            if waited_s > self.options.deadline_s or all(r and waited_s > r.after_s for r in rows):
                for violation in sorted(left, key=lambda v: known.match(self, v) is not None):
                    self.record(violation)
                if any(v.subject is None and not known.match(self, v) for v in left):
                    raise HistoryEnds
                return
            time.sleep(min(1, 0.15 + waited_s / 4))

    def wait_for(self, invariant, what, condition):
        def check(_):
            if not condition():
                yield Violation(invariant, f"waited in vain until {what}")

        self.eventually(check)
