"""Makes a failing history shorter and simpler, for as long as it fails in the same way."""

import re
from dataclasses import replace

from . import factors
from .play import play


def symptom(outcome):
    """The first violation without its names and numbers."""
    if not outcome.failures:
        return None
    invariant, text, _ = outcome.failures[0]
    text = re.sub(r"\(.*?\)|\[.*?\]|\S*\d\S*|\b(east|west|south|north|witness)\b", "", text)
    return invariant, text.split()[:10]


def without_steps(history, size):
    """From the end, so that a cut which succeeds does not move the remaining ones."""
    return [(max(1, end - size), end) for end in range(len(history.steps) - 1, 1, -size)]


def shrink(outcome, options, say):
    best, wanted = outcome, symptom(outcome)

    def attempt(**change):
        nonlocal best
        result = play(replace(best.history, **change), options)
        if symptom(result) == wanted:
            best = result
            say(f"{len(best.history.steps)} steps still fail")

    size = len(best.history.steps)
    while size > 1:
        size = (size + 1) // 2 if size < 8 else size // 3
        for start, end in without_steps(best.history, size):
            if end < len(best.history.steps):
                attempt(steps=best.history.steps[:start] + best.history.steps[end:])
    for name, value in factors.simplest().items():
        config = best.history.config | {name: value}
        if config != best.history.config and factors.possible(config):
            attempt(config=config)
    return best
