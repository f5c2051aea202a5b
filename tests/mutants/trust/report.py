"""Prints the scores, and compares the survivors with their list."""

import sys
from collections import Counter
from pathlib import PurePath

REQUIRED_PERCENT = 95
REASONS = ("equivalent", "redundant", "unreachable", "fault", "script", "untested")


def read_rows(path):
    """{(file, function, change): reason}; the list's first lines describe its format."""
    rows, file, key = {}, None, None
    for number, line in enumerate(path.read_text().splitlines(), 1):
        if not line or line.startswith("#"):
            continue
        if line.startswith("["):
            file = line.strip("[]")
        elif not line.startswith("\t"):
            key = (file, *line.split(": ", 1))
            if key in rows:
                sys.exit(f"{path}:{number}: this mutant is listed twice")
            rows[key] = None
        elif line.strip().split(":")[0] in REASONS:
            rows.update({k: line.strip() for k, reason in rows.items() if reason is None})
        else:
            sys.exit(f"{path}:{number}: a reason begins with one of {', '.join(REASONS)}")
    if None in rows.values():
        sys.exit(f"{path}: the last row has no reason")
    return rows


def key_of(mutant):
    return mutant["file"], mutant["function"], mutant["change"]


def module_of(mutant):
    return "/".join(PurePath(mutant["file"]).parent.parts[1:]).removesuffix("/foreign")


def score(name, mutants):
    killed = sum(m["killed"] for m in mutants)
    permille = 1000 * killed // len(mutants) if mutants else 1000
    print(f"{name:12} {killed:5} of {len(mutants):5} killed  {permille / 10:5.1f}%")
    return permille / 10


def describe(m):
    why = f"tests that pass with it: {m['tests']}" if m["tests"] else "no test reaches it"
    return f"{m['file']}:{m['line']} {m['function']}: {m['change']}  ({why}; MUTANT={m['id']})"


def show_excluded(mutants):
    """For a review of the rules: a survivor here may be a guard that a rule hides."""
    for m in mutants:
        if not m["killed"]:
            print(f"{m['excluded']}: {describe(m)}")
    for rule in sorted({m["excluded"] for m in mutants}):
        score(rule, [m for m in mutants if m["excluded"] == rule])


def show(mutants, rows, whole):
    """Is all well?  The required score applies to the whole, and not to a few files."""
    survivors = {key_of(m): m for m in mutants if not m["killed"]}
    unlisted = [m for key, m in survivors.items() if key not in rows]
    stale = [key for key in rows if key not in survivors]
    for m in unlisted:
        print(f"FAIL survivor {describe(m)}")
    for file, *mutant in stale:
        print(f"FAIL stale row, killed or gone: {file} {': '.join(mutant)}")
    reasons = Counter(rows[key].split(":")[0] for key in survivors if key in rows)
    for reason, count in reasons.most_common():
        print(f"listed as {reason}: {count}")
    for module in sorted({module_of(m) for m in mutants}):
        score(module, [m for m in mutants if module_of(m) == module])
    low = score("total", mutants) < REQUIRED_PERCENT and whole
    if low:
        print(f"FAIL fewer than {REQUIRED_PERCENT}% are killed")
    return not (unlisted or stale or low)
