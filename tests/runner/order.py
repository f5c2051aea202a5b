"""Orders lanes for a run that may not have time for all of them."""

import subprocess

RECENT_COMMITS = 30


def git(*arguments):
    return subprocess.run(["git", *arguments], check=True, capture_output=True, text=True).stdout


def by_priority(lanes):
    """Lanes that recent commits touch come first.  Within each of the two groups the order
    rotates with the number of commits, so that no lane is always last."""
    changed = git("log", f"-{RECENT_COMMITS}", "--format=", "--name-only").split("\n")
    commits = int(git("rev-list", "--count", "HEAD"))

    def is_touched(lane):
        return any(f"{file}/".startswith(f"{path}/") for file in changed for path in lane.paths)

    def rotated(group):
        turn = commits % len(group) if group else 0
        return group[turn:] + group[:turn]

    touched = [lane for lane in lanes if is_touched(lane)]
    return rotated(touched) + rotated([lane for lane in lanes if lane not in touched])
