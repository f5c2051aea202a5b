"""A history: a configuration and steps.  As text, each is a line of NAME=VALUE words."""

import random
from dataclasses import dataclass

from . import factors, known
from .procedures import PROCEDURES


@dataclass
class Step:
    name: str
    inputs: dict

    def __str__(self):
        return " ".join([self.name, *(f"{key}={value}" for key, value in self.inputs.items())])

    @classmethod
    def parse(cls, line):
        name, *words = line.split()
        if name not in PROCEDURES and name != "configuration":
            raise ValueError(f"there is no procedure {name}")
        return cls(name, dict(word.split("=", 1) for word in words))


@dataclass
class History:
    """One that is written down.  A step that does not apply when its turn comes is left out."""

    name: str
    config: dict
    steps: list

    def __str__(self):
        return "".join(f"{line}\n" for line in [Step("configuration", self.config), *self.steps])

    @classmethod
    def load(cls, path):
        lines = [line for line in path.read_text().splitlines() if line and line[0] != "#"]
        config, *steps = [Step.parse(line) for line in lines]
        return cls(path.name, factors.simplest() | config.inputs, steps)

    def unfold(self, model):
        for step in self.steps:
            choices = PROCEDURES[step.name].choices(model)
            if choices is not None:
                inputs = {key: step.inputs.get(key, values[0]) for key, values in choices.items()}
                if all(value in choices[key] for key, value in inputs.items()):
                    yield Step(step.name, inputs)


class Seed:
    """One that a seed chooses, step by step from those that the model allows.

    Each seed favours a few procedures, so that different seeds go deep in different places."""

    def __init__(self, seed, length, fixed):
        self.name, self.seed, self.length = f"seed {seed}", seed, length
        rng = random.Random(seed)
        self.config = factors.configuration(rng, fixed)
        self.weights = {
            name: p.weight * rng.choice([0.3, 1, 1, 4]) * p.fits(self.config)
            for name, p in PROCEDURES.items()
        }
        self.careful = rng.random() < 0.8  # avoids the known failures that end a history

    def draw(self, rng, model):
        choices = {name: p.choices(model) for name, p in PROCEDURES.items()}
        names = [name for name in choices if choices[name] is not None]
        while True:
            (name,) = rng.choices(names, [self.weights[name] for name in names])
            step = Step(name, {key: rng.choice(values) for key, values in choices[name].items()})
            if not (self.careful and known.invites_failure(model, step)):
                return step

    def unfold(self, model):
        rng = random.Random(f"steps of {self.seed}")
        for _ in range(self.length):
            yield self.draw(rng, model)
