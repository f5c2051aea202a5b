"""Carries out one history on real nodes, with every check after every step."""

import time
import traceback
from dataclasses import dataclass

from .history import History, Step
from .invariants import check_all
from .procedures import PROCEDURES
from .violation import HistoryEnds, Violation
from .world import World


@dataclass
class Outcome:
    history: History  # the steps that were begun
    done: list  # the names of those that were completed and checked
    failures: list  # (invariant, text, number of the step)
    known: list  # (name in known.py, number of the step)
    transcript: list
    seconds: float


def take(w, step):
    w.steps.append(step)
    w.outputs.clear()
    w.transcript.append(f"{len(w.steps)}. {step}")
    began = time.monotonic()
    PROCEDURES[step.name].run(w, **step.inputs)
    check_all(w)
    if w.options.verbose:
        w.note(f"{time.monotonic() - began:.1f} s")


def take_all(w, source, done):
    try:
        for step in source.unfold(w.model):
            take(w, step)
            done.append(step.name)
            if time.time() > w.options.end_time:
                break
        if w.steps[-1].name != "restart-all":
            take(w, Step("restart-all", {"how": "stop"}))  # L3, whatever the steps were
            done.append("restart-all")
    except Violation as violation:
        w.record(violation)


def play(source, options):
    began, done = time.monotonic(), []
    w = World(source.config, options)
    try:
        take_all(w, source, done)
    except HistoryEnds:
        pass
    except Exception:
        w.found.append((Violation("test", traceback.format_exc()), None, len(w.steps)))
    finally:
        failures = [(v.invariant, v.text, step) for v, known, step in w.found if not known]
        for node in w.model.nodes if failures else ():
            w.transcript += [f"log of {node.name}:", *w.installation.log(node, 12)]
        w.close()
    known = list({k.name: step for _, k, step in reversed(w.found) if k}.items())
    history = History(source.name, source.config, w.steps)
    return Outcome(history, done, failures, known, w.transcript, time.monotonic() - began)
