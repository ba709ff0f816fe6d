"""Times the solvers of `new --python --solvers` without the harness: `direct.py SEED PENALTY MOMENTUM`.

In the starter's folder, it prints as JSON each solver's median wall-clock seconds to the first checkpoint that meets
the target.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import statistics
import sys
import timeit
import warnings
from collections.abc import Callable

from problem import Array, Problem, load
from sklearn.exceptions import ConvergenceWarning
from solvers import ITERATIVE, RESTARTED

LEVEL = 1e-6
CHECKPOINTS = sorted({round(10 ** (index / 20)) for index in range(74)})
REPEATS = 7


class Done(Exception):
    """Ends a solver's loop."""


def solve(method: str, problem: Problem, steps: int) -> Array:
    """Returns a solver's iterate after some steps, which it takes without any evaluation."""
    if method in RESTARTED:
        return RESTARTED[method](problem, steps)
    counter, last = itertools.count(1), []

    def report(x: Array) -> None:
        if next(counter) == steps:
            last.append(x)
            raise Done

    with contextlib.suppress(Done):
        ITERATIVE[method](problem, report)
    return last[0]


def time_warm(run: Callable[[], Array]) -> float:
    """Returns the seconds of a second call, because the previous solver has displaced this one from the CPU's caches."""
    return timeit.repeat(run, number=1, repeat=2)[-1]


def main() -> None:
    # The starter does not print these either.
    warnings.simplefilter("ignore", ConvergenceWarning)
    problem, minimum = load("synthetic", float(sys.argv[2]), int(sys.argv[1]))
    runs: dict[str, Callable[[], Array]] = {}
    ITERATIVE["inertial-ista"] = functools.partial(ITERATIVE["inertial-ista"], momentum=float(sys.argv[3]))
    for method in [*ITERATIVE, *RESTARTED]:
        steps = next(k for k in CHECKPOINTS if problem.value(solve(method, problem, k)) - minimum <= LEVEL)
        runs[method] = functools.partial(solve, method, problem, steps)
    rounds = [{method: time_warm(run) for method, run in runs.items()} for _ in range(REPEATS)]
    print(json.dumps({method: statistics.median(times[method] for times in rounds) for method in runs}))


if __name__ == "__main__":
    main()
