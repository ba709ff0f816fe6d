"""The worker of the timing benchmark."""

from __future__ import annotations

import functools

import numpy as np
from algorithms import SOLVERS, Problem, restarted

import worker


@functools.cache
def load(samples: int, features: int, seed: int) -> tuple[Problem, float]:
    problem = Problem.draw(samples, features, seed)
    return problem, problem.minimum()


def solvers(cell: worker.Cell, method: str, samples: int, features: int, seed: int, steps: int) -> None:
    """Runs one of the solvers that benchopt runs too."""
    problem, minimum = load(samples, features, seed)
    if method == "restarted":
        for step in cell.checkpoints:
            with cell.timed(restart=True):
                w = restarted(problem, step)
            cell.at(step, gap=problem.loss(w) - minimum)
        return

    iterates = SOLVERS[method](problem)
    for step in range(1, steps + 1):
        with cell.timed():
            w = next(iterates)
        cell.at(step, gap=problem.loss(w) - minimum)


def planted(cell: worker.Cell, method: str, samples: int, features: int, seed: int, steps: int) -> None:
    """Runs gradient descent. `slower` does a fifth more work, `light` a fifth less, and `evaluated` evaluates often."""
    problem, minimum = load(samples, features, seed)
    gradients = {"slower": 6, "light": 4}.get(method, 5)
    evaluations = 100 if method == "evaluated" else 1
    w = problem.zero()
    for step in range(1, steps + 1):
        with cell.timed():
            for _ in range(gradients):
                update = w - 0.2 * problem.gradient(w)
            w = update
        loss = np.min([problem.loss(w) for _ in range(evaluations)])
        cell.at(step, gap=loss - minimum)


if __name__ == "__main__":
    worker.serve(solvers, planted)
