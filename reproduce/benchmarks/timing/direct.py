"""Times the solvers of `new --python --solvers` without the harness: `direct.py SEED PENALTY`, in the starter's folder.

It prints each solver's median wall-clock seconds to the first checkpoint that meets the starter's target, as JSON.
"""

from __future__ import annotations

import contextlib
import functools
import itertools
import json
import statistics
import sys
import timeit
from collections.abc import Callable

from problem import Array, Problem, load
from solvers import ITERATIVE, RESTARTED

LEVEL = 1e-6
CHECKPOINTS = sorted({round(10 ** (index / 20)) for index in range(74)})
REPEATS = 31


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


def main() -> None:
    problem, minimum = load("synthetic", float(sys.argv[2]), int(sys.argv[1]))
    runs: dict[str, Callable[[], Array]] = {}
    for method in [*ITERATIVE, *RESTARTED]:
        steps = next(k for k in CHECKPOINTS if problem.value(solve(method, problem, k)) - minimum <= LEVEL)
        runs[method] = functools.partial(solve, method, problem, steps)
    rounds = [{method: timeit.timeit(run, number=1) for method, run in runs.items()} for _ in range(REPEATS)]
    print(json.dumps({method: statistics.median(times[method] for times in rounds) for method in runs}))


if __name__ == "__main__":
    main()
