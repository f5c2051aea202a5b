"""Runs several histories at once, and prints what they found."""

import itertools
import math
import os
import resource
import shutil
import subprocess
import time
from collections import Counter
from concurrent.futures import FIRST_COMPLETED, ProcessPoolExecutor, wait
from pathlib import Path

from . import slow_lane
from .coverage import Coverage
from .factors import FACTORS
from .history import History, Seed
from .known import KNOWN
from .model import LEVELS, NEWEST_LEVEL
from .play import play
from .shrink import shrink

HERE = Path(__file__).resolve().parent


def say(text):
    print(text, flush=True)


def build_tools(options):
    """Each takes its place whole, because another run may be using it."""
    cc = [*os.environ.get("CC", "cc").split(), "-D_GNU_SOURCE", "-O2", "-shared", "-fPIC"]
    for name, source, words in [
        ("skew.so", HERE.parent / "e2e/skew.c", cc),
        ("cut.so", HERE.parent / "e2e/cut.c", cc),
        ("shortcuts.so", HERE / "shortcuts.c", cc),
        ("lifecycle-verify", HERE / "verify.go", ["go", "build"]),
    ]:
        tool, fresh = options.tools / name, options.tools / f"{name}.{os.getpid()}"
        if not tool.exists() or tool.stat().st_mtime < source.stat().st_mtime:
            subprocess.run([*words, "-o", fresh, source], check=True)
            fresh.replace(tool)


def find_programs(options, origins):
    """{release: its folder}, where None is the build under test."""
    programs = {None: (options.programs or options.build / "bin").resolve()}
    for release in origins - {"new"}:
        folder = subprocess.check_output([HERE.parent / "releases/build.sh", release], text=True)
        programs[release] = Path(folder.strip()) / "build/bin"
    return programs


def level_max(programs):
    """The highest feature level of the build under test, which may be a past release."""
    words = subprocess.check_output([programs / "quorated", "--version"], text=True).split()
    return LEVELS.get(words[1], NEWEST_LEVEL)


def play_and_shrink(source, options):
    outcome = play(source, options)
    if outcome.failures and options.shrink:
        options.end_time = math.inf
        return outcome, shrink(outcome, options, lambda text: say(f"# {source.name}: {text}"))
    return outcome, outcome


def report(outcome, options):
    history = outcome.history
    about = f"{history.name}: {len(outcome.done)} steps in {outcome.seconds:.0f} s"
    about += "".join(f"; known at step {step}: {name}" for name, step in outcome.known)
    lines = [f"{'not ok' if outcome.failures else 'ok'} {about}"]
    details = [f"step {step} violates {rule}: {text}" for rule, text, step in outcome.failures]
    if outcome.failures or outcome.known:
        file = options.tools / history.name.replace(" ", "-")
        file.write_text(str(history))
        file.with_name(file.name + ".log").write_text("\n".join(outcome.transcript) + "\n")
    if outcome.failures:
        slow = " --slow" * options.slow
        details.append(f"to replay: tests/lifecycle/run {os.path.relpath(file)}{slow} [--shrink]")
    if outcome.failures or options.verbose:
        details += [str(history).splitlines()[0], *outcome.transcript]
    say("\n".join(lines + [f"#   {line}" for text in details for line in text.splitlines()]))


def run_all(sources, options, coverage):
    """Yields each outcome."""
    with ProcessPoolExecutor(options.jobs) as pool:
        running = set()
        while True:
            if time.time() < options.end_time:
                for source in itertools.islice(sources, options.jobs - len(running)):
                    running.add(pool.submit(play_and_shrink, source, options))
            if not running:
                return
            finished, running = wait(running, return_when=FIRST_COMPLETED)
            for future in finished:
                outcome, shortest = future.result()
                coverage.add(outcome)
                report(shortest, options)
                yield outcome


def summarize(outcomes, coverage):
    steps = sum(len(o.done) for o in outcomes)
    used = resource.getrusage(resource.RUSAGE_CHILDREN)
    cpu_s = used.ru_utime + used.ru_stime
    say(f"# {len(outcomes)} histories, {steps} steps, {cpu_s:.0f} s of CPU time")
    say(f"# {coverage.summary()}")
    seen = Counter(name for o in outcomes for name, _ in o.known)
    for failure in KNOWN:
        if seen[failure.name]:
            say(f"# known, in {seen[failure.name]}: {failure.name}: {failure.what}")


def main(options):
    options.tools = options.build.resolve() / "lifecycle"
    options.tools.mkdir(parents=True, exist_ok=True)
    coverage = Coverage(options.coverage or options.tools / "coverage.json")
    if options.missing:
        say("\n".join([*map(" ".join, itertools.chain(*coverage.missing())), coverage.summary()]))
        return 0
    if not shutil.which("go"):
        say("skip lifecycle: needs Go")
        return 0
    fixed = {"installation": "chart"} if options.slow else {}
    fixed |= dict(word.split("=", 1) for word in options.fixed)
    for factor, value in fixed.items():
        if value not in FACTORS.get(factor, ()):
            raise SystemExit(f"tests/lifecycle/factors.py has no {factor}={value}")
    given = [History.load(path) for path in options.files]
    given += [Seed(seed, options.steps, fixed) for seed in options.seed]
    configs = [source.config for source in given] or [fixed]
    if why := slow_lane.prepare(options, any(c.get("installation") == "chart" for c in configs)):
        say(f"skip lifecycle: {why}")
        return 0
    build_tools(options)
    origins = {source.config["origin"] for source in given} or set(FACTORS["origin"])
    options.programs = find_programs(options, origins)
    options.level_max = level_max(options.programs[None])
    options.end_time = time.time() + 60 * (options.minutes or (math.inf if given else 5))
    new_seeds = (coverage.next_seed(options.steps, fixed) for _ in itertools.count())
    outcomes = list(run_all(iter(given) if given else new_seeds, options, coverage))
    summarize(outcomes, coverage)
    return int(any(o.failures for o in outcomes))
