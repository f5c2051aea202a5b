"""Runs the unit tests against each mutant, and compares the survivors with survivors.txt.

usage: run.py FOLDER SURVIVORS --sources FILE... --programs PROGRAM...
              [--only PATH...] [--fresh] [--excluded] [--budget SECONDS]

FOLDER has the copies that generate.py made, and the test programs, built from them, as
tests/unit/MODULE/test_NAME.  ../README.md describes the method.
"""

import argparse
import array
import hashlib
import json
import os
import re
import resource
import subprocess
import sys
import tempfile
import threading
import time
from collections import Counter, defaultdict
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import cache, cached_property
from pathlib import Path

import report

MEMORY_MAX_KB = 4 << 20
TRACE_WAIT_S = 600
WAITING_MAX = 8
CORE = threading.Lock()
# A mutant of the signer's client may call kill(-1), or leave children behind.  The shell is
# process 1 there, to which signals have other rules.
ISOLATED = [
    "unshare", *(["--map-current-user"] if os.getuid() else []), "--pid", "--fork", "--kill-child",
    "--mount-proc", "sh", "-c",
    f'ulimit -c 0 && ulimit -v {MEMORY_MAX_KB} && ulimit -t "$0" && "$@"; exit $?',
]  # fmt: skip


@cache
def digest(path):
    return hashlib.sha256(Path(path).read_bytes()).hexdigest()[:12]


@dataclass
class Outcome:
    passed: bool
    wall_s: float


def ends_within(process, seconds):
    try:
        process.communicate(timeout=seconds)
    except subprocess.TimeoutExpired:
        return False
    return True


def execute(command, variables, cpu_s, wall_s, busy_s):
    """One test computes at a time.  After busy_s it is taken to be waiting, and the next starts."""
    with tempfile.TemporaryDirectory(prefix="mutant-") as scratch:
        Path(scratch, "tests").symlink_to(Path("tests").resolve())  # for their data
        with CORE:
            began = time.monotonic()
            process = subprocess.Popen(
                [*ISOLATED, str(cpu_s), Path(command[0]).resolve(), *command[1:]], cwd=scratch,
                env={**os.environ, **variables, "TMPDIR": scratch}, start_new_session=True,
                stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
            )  # fmt: skip
            ended = ends_within(process, busy_s)
        if not ended and not ends_within(process, wall_s):
            process.kill()
            process.communicate()
        return Outcome(process.returncode == 0, time.monotonic() - began)


def children_cpu_s():
    return sum(resource.getrusage(resource.RUSAGE_CHILDREN)[:2])


@dataclass
class Test:
    program: str
    source: str
    claim: str
    cpu_s: float = 0
    wall_s: float = 0

    @property
    def name(self):
        return f"{self.source} {self.claim}"

    @property
    def cost_s(self):
        return max(self.cpu_s, self.wall_s / 4)

    @cached_property
    def order(self):
        """Cheapest first; of those that cost about the same, the one that was edited last."""
        return int(self.cost_s / 0.05), -os.path.getmtime(self.source)

    def trace(self):
        """Runs it unmutated.  Returns its times, and the mutants that would change a value.

        The latter are None if it passes only after the other tests of its program."""
        with tempfile.NamedTemporaryFile() as file:
            command, before_s = [self.program, self.claim], children_cpu_s()
            outcome = execute(command, {"MUTANT_TRACE": file.name}, *[TRACE_WAIT_S] * 3)
            ids = array.array("Q", file.read())
        if not outcome.passed and self.claim == "*":
            sys.exit(f"FAIL without a mutant: {self.program}")
        found = [f"{i:016x}" for i in ids if i] if outcome.passed else None
        return children_cpu_s() - before_s, outcome.wall_s, found

    def run(self, mutant):
        """Load does not change CPU time, so an endless loop ends at a tight limit."""
        cpu_s, wall_s = int(3 + 10 * self.cpu_s), 10 + 5 * self.wall_s
        command, busy_s = [self.program, self.claim], 0.5 + 3 * self.cpu_s
        return execute(command, {"MUTANT": mutant}, cpu_s, wall_s, busy_s)

    def kills(self, mutant):
        """It must fail twice.  After a slow failure, it must pass unmutated in between."""
        first = self.run(mutant)
        if first.passed:
            return False
        if first.wall_s > 1 and not self.run("0").passed:
            sys.exit(f"FAIL without a mutant; is the machine overloaded? {self.name}")
        return not self.run(mutant).passed


class Cache:
    """A verdict holds until the mutant's file or the test's file changes."""

    def __init__(self, path, fresh):
        self.path, self.saved = path, time.monotonic()
        kept = json.loads(path.read_text()) if path.exists() else {}
        self.killers = kept.get("killers", {})  # only a hint at what to try first
        self.traces = {} if fresh else kept.get("traces", {})
        self.verdicts = {} if fresh else kept.get("verdicts", {})

    def save(self, every_s=0):
        if time.monotonic() - self.saved < every_s:
            return
        kept = {"killers": self.killers, "traces": self.traces, "verdicts": self.verdicts}
        self.path.with_suffix(".new").write_text(json.dumps(kept))
        self.path.with_suffix(".new").replace(self.path)
        self.saved = time.monotonic()


def trace_of(test, known, kept):
    """A trace is repeated when the test's file changes, or a file in which it reached mutants."""
    had = kept.traces.get(test.name)
    if had is None or any(not Path(f).exists() or digest(f) != d for f, d in had["files"].items()):
        cpu_s, wall_s, ids = test.trace()
        reached = {test.source} | {known[i]["file"] for i in ids or [] if i in known}
        had = {"cpu_s": cpu_s, "wall_s": wall_s, "ids": ids}
        had["files"] = {f: digest(f) for f in reached}
        kept.traces[test.name] = had
        kept.save(every_s=20)
    test.cpu_s, test.wall_s = had["cpu_s"], had["wall_s"]
    return had["ids"]


def tests_by_mutant(folder, programs, known, kept):
    found = defaultdict(list)
    for program in programs:
        source = f"{Path(program).relative_to(folder)}.c"
        claims = re.findall(r"^TEST\(\s*(\w+)\)", Path(source).read_text(), re.M)
        tests = [Test(program, source, claim) for claim in claims]
        if not tests or any(trace_of(test, known, kept) is None for test in tests):
            tests.append(Test(program, source, "*"))
        for test in tests:
            for mutant in trace_of(test, known, kept) or []:
                found[mutant].append(test)
    return found


def is_killed(mutant, tests, kept, budget_s):
    def key(test):
        return f"{digest(mutant['file'])} {digest(test.source)} {test.claim}"

    had = kept.verdicts.get(mutant["id"], {})
    verdicts = {key(test): had[key(test)] for test in tests if key(test) in had}
    kept.verdicts[mutant["id"]] = verdicts
    if any(verdicts.values()):
        return True
    hint = kept.killers.get(mutant["id"])
    for test in sorted(tests, key=lambda t: (t.name != hint, t.order)):
        if key(test) in verdicts or budget_s <= 0:
            continue
        budget_s -= test.cost_s
        verdicts[key(test)] = test.kills(mutant["id"])
        if verdicts[key(test)]:
            kept.killers[mutant["id"]] = test.name
            return True
    return False


def judge(mutants, tests, kept, budget_s):
    pool = ThreadPoolExecutor(WAITING_MAX)
    try:
        verdicts = pool.map(lambda m: is_killed(m, tests[m["id"]], kept, budget_s), mutants)
        for mutant, killed in zip(mutants, verdicts, strict=True):
            mutant.update(tests=len(tests[mutant["id"]]), killed=killed)
            kept.save(every_s=20)
    finally:
        pool.shutdown(cancel_futures=True)


def arguments():
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("folder", type=Path)
    parser.add_argument("survivors", type=Path)
    parser.add_argument("--sources", nargs="+", required=True)
    parser.add_argument("--programs", nargs="+", required=True)
    parser.add_argument("--only", nargs="*", default=[])
    parser.add_argument("--fresh", action="store_true")
    parser.add_argument("--excluded", action="store_true")
    parser.add_argument("--budget", type=float, default=float("inf"))
    return parser.parse_args()


def main():
    args = arguments()
    if subprocess.run([*ISOLATED, "1", "true"]).returncode != 0:
        sys.exit("The mutants run in PID namespaces, which unshare cannot create here.")
    os.nice(10)
    every = [m for f in args.sources for m in json.loads((args.folder / f"{f}.json").read_text())]
    files = [f for f in args.sources if f.startswith(tuple(args.only) or "")]
    if not files:
        sys.exit(f"files.txt has no file that begins with {' or '.join(args.only)}")
    chosen = [m for m in every if m["file"] in files]
    mutants = [m for m in chosen if bool(m["excluded"]) == args.excluded]
    kept = Cache(args.folder / "cache.json", args.fresh)
    try:
        tests = tests_by_mutant(args.folder, args.programs, {m["id"]: m for m in every}, kept)
        judge(mutants, tests, kept, args.budget)
    finally:
        kept.save()
    if args.excluded:
        report.show_excluded(mutants)
        return 0
    for rule, count in Counter(m["excluded"] for m in chosen if m["excluded"]).most_common():
        print(f"excluded as {rule}: {count}")
    rows = report.read_rows(args.survivors)
    if args.only:
        rows = {key: reason for key, reason in rows.items() if key[0] in files}
    return 0 if report.show(mutants, rows, whole=not args.only) else 1


if __name__ == "__main__":
    sys.exit(main())
