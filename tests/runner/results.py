"""Reads what a job printed: cmocka's lines, or lines that begin with "ok ", "not ok " or
"skip " and the reason."""

import re
from dataclasses import dataclass, field
from fnmatch import fnmatchcase

PASSED = re.compile(r"ok |\[       OK \]")
FAILED = re.compile(r"not ok |\[  FAILED  \] \w+$")
CMOCKA_SKIP = re.compile(r"\[  SKIPPED \] (\w+)$")
# A child process can end with a report while its test passes.
SANITIZER = re.compile(r":\d+:\d+: runtime error: |(ERROR|WARNING): [A-Za-z]+Sanitizer: ")
# Bash goes on after this, and the check that was meant has not run.
NO_COMMAND = re.compile(r"[^# ]+: line \d+: .*: command not found$")


@dataclass
class Result:
    passed: int = 0
    failures: list = field(default_factory=list)
    skips: list = field(default_factory=list)

    def add(self, other):
        self.passed += other.passed
        self.failures += other.failures
        self.skips += other.skips

    def __str__(self):
        skipped = f", {len(self.skips)} skipped" if self.skips else ""
        return f"{self.passed} passed, {len(self.failures)} failed{skipped}"


def read(name, lines):
    result = Result()
    for i, line in enumerate(lines):
        if PASSED.match(line):
            result.passed += 1
        elif FAILED.match(line):
            why = [said[4:] for said in lines[i + 1 : i + 4] if said.startswith("#   ")]
            result.failures.append(" | ".join([f"{name}: {line}", *why])[:300])
        elif line.startswith("skip "):
            result.skips.append(line[5:])
        elif skip := CMOCKA_SKIP.match(line):
            # cmocka names each twice.
            text = f"{name.rpartition('/tests/')[2]} {skip[1]}"
            if text not in result.skips:
                result.skips.append(text)
        if SANITIZER.search(line):
            result.failures.append(f"not ok {name} has a sanitizer report: {line}"[:300])
        if NO_COMMAND.match(line):
            result.failures.append(f"not ok {name} runs a command that does not exist: {line}")
    return result


def unlisted(skips, stage, path):
    """The skips for which that file has no row with the stage and a reason."""
    with open(path) as f:
        rows = [[cell.strip() for cell in line.split("|")] for line in f if line[0] != "#"]
    patterns = [row[1] for row in rows if len(row) == 3 and stage in row[0].split() and row[2]]
    return [skip for skip in skips if not any(fnmatchcase(skip, p) for p in patterns)]


def excerpt(lines):
    """What stands around the first failure, or else the end."""
    for i, line in enumerate(lines):
        if FAILED.match(line) or SANITIZER.search(line):
            return lines[max(0, i - 5) : i + 60]
    return lines[-60:]
