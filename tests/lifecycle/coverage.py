"""Which pairs of (procedure, factor value) and (procedure, later procedure) have run."""

import fcntl
import json
import random

from .factors import FACTORS
from .history import Seed
from .procedures import PROCEDURES

CANDIDATES = 60


def value_pairs():
    return {
        (name, f"{factor}={value}")
        for name, p in PROCEDURES.items()
        for factor, values in FACTORS.items()
        for value in values
        if value in p.only.get(factor, values)
    }


def order_pairs():
    return {(first, later) for first in PROCEDURES for later in PROCEDURES if later != "init"}


class Coverage:
    """Kept in a file, which several runs may share."""

    def __init__(self, path):
        self.path = path
        self.add(None)

    def add(self, outcome):
        with self.path.open("a+") as file:
            fcntl.flock(file, fcntl.LOCK_EX)
            file.seek(0)
            saved = json.loads(file.read() or '{"steps": 0, "pairs": []}')
            self.steps, self.pairs = saved["steps"], {tuple(pair) for pair in saved["pairs"]}
            for i, name in enumerate(outcome.done if outcome else ()):
                self.steps += 1
                self.pairs |= {(name, f"{k}={v}") for k, v in outcome.history.config.items()}
                self.pairs |= {(name, later) for later in outcome.done[i + 1 :]}
            file.truncate(0)
            json.dump({"steps": self.steps, "pairs": sorted(self.pairs)}, file)

    def missing(self):
        return sorted(value_pairs() - self.pairs), sorted(order_pairs() - self.pairs)

    def next_seed(self, length, fixed):
        """Of some random seeds, the one that favours most of what has not run.

        Coverage chooses only the seed, so the seed alone still replays the history."""
        values, orders = self.missing()

        def promise(seed):
            has = {f"{k}={v}" for k, v in seed.config.items()}
            share = {name: w / PROCEDURES[name].weight for name, w in seed.weights.items()}
            score = sum(share[name] for name, value in values if value in has)
            return score + sum(min(share[a], share[b]) for a, b in orders) / 10

        numbers = random.SystemRandom().sample(range(10**9), CANDIDATES)
        return max((Seed(n, length, fixed) for n in numbers), key=promise)

    def summary(self):
        values, orders = (
            f"{len(pairs & self.pairs)} of {len(pairs)}" for pairs in (value_pairs(), order_pairs())
        )
        return (
            f"all runs: {self.steps} steps, {values} pairs of (procedure, factor value),"
            f" {orders} pairs of (procedure, later procedure)"
        )
