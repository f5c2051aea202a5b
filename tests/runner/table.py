"""Reads tests/lanes.txt: needs, lanes and their rows."""

import os
import subprocess
from dataclasses import dataclass, field


class TableError(Exception):
    pass


@dataclass
class Need:
    name: str
    needs: list
    command: str


@dataclass
class Row:
    lane: str
    stage: str
    slots: str
    needs: list
    kind: str
    text: str
    scripts: list = field(default_factory=list)


@dataclass
class Lane:
    name: str
    paths: list
    extra: bool
    rows: list = field(default_factory=list)


def words(text):
    """What bash makes of the text.  A pattern that matches nothing stays, and fails as a job."""
    shell = ["bash", "-O", "extglob", "-c", f"printf '%s\\n' {text}"]
    return subprocess.run(shell, check=True, capture_output=True, text=True).stdout.split()


def is_sourced(path):
    """A file that other scripts source has neither a #! line nor an executable bit."""
    try:
        with open(path, "rb") as f:
            return f.read(2) != b"#!" and not os.access(path, os.X_OK)
    except FileNotFoundError:
        return False


class Table:
    def __init__(self, path):
        self.path = path
        self.needs = {}
        self.lanes = {}
        self.taken = set()
        with open(path) as f:
            text = f.read().replace("\n\t", " ")
        for line in text.splitlines():
            if line.strip() and not line.startswith("#"):
                try:
                    self.add(line)
                except ValueError as why:
                    raise TableError(f"{path}: {why}: {line}") from None

    def add(self, line):
        kind, _, rest = line.partition(" ")
        if kind == "need":
            name, needs, command = cells(rest, 3)
            self.needs[name] = Need(name, self.known(needs), command)
        elif kind in ("lane", "extra"):
            name, paths = cells(rest, 2)
            if name in self.lanes:
                raise ValueError("there is such a lane already")
            self.lanes[name] = Lane(name, paths.split(), kind == "extra")
        else:
            self.add_row(*cells(line, 4))

    def add_row(self, stage, slots, needs, jobs):
        if not self.lanes:
            raise ValueError("this row is in no lane")
        if slots not in ("all", "low") and not slots.isdigit():
            raise ValueError("slots are a number, all or low")
        lane = list(self.lanes.values())[-1]
        kind, _, text = jobs.partition(" ")
        if kind not in ("scripts", "programs", "run"):
            raise ValueError("jobs begin with scripts, programs or run")
        row = Row(lane.name, stage, slots, self.known(needs), kind, text)
        if kind == "scripts":
            for script in words(text):
                if script not in self.taken and not is_sourced(script):
                    self.taken.add(script)
                    row.scripts.append(script)
            if not row.scripts:
                raise ValueError("no script is left for this row")
        lane.rows.append(row)

    def known(self, needs):
        for name in needs.split():
            if name not in self.needs:
                raise ValueError(f"the need {name} is not defined above")
        return needs.split()

    def select(self, names):
        """The rows of those lanes and stages; without a name, of every lane."""
        rows = [row for lane in self.lanes.values() for row in lane.rows]
        if not names:
            return [row for row in rows if not self.lanes[row.lane].extra]
        chosen = []
        for name in names:
            found = [row for row in rows if name in (row.lane, row.stage)]
            if not found:
                raise TableError(
                    f'There is no lane and no stage "{name}". The lanes are: '
                    f"{' '.join(self.lanes)}. {os.path.relpath(self.path)} has their stages."
                )
            chosen += [row for row in found if row not in chosen]
        return chosen


def cells(text, n):
    found = [cell.strip() for cell in text.split("|", n - 1)]
    if len(found) != n:
        raise ValueError(f"this row needs {n} cells")
    return found
