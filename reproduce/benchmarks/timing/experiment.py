"""The worker of the timing benchmark."""

from __future__ import annotations

import functools

import numpy as np
from algorithms import SOLVERS, Problem

import worker


@functools.cache
def load(samples: int, features: int, seed: int) -> tuple[Problem, float]:
    problem = Problem.draw(samples, features, seed)
    return problem, problem.minimum()


def solvers(cell: worker.Cell, method: str, samples: int, features: int, seed: int, steps: int) -> None:
    """Runs one of the solvers that benchopt runs too."""
    problem, minimum = load(samples, features, seed)
    iterates = SOLVERS[method](problem)
    for step in range(1, steps + 1):
        with cell.timed():
            w = next(iterates)
        cell.at(step, gap=problem.loss(w) - minimum)


def planted(cell: worker.Cell, method: str, samples: int, features: int, seed: int, steps: int) -> None:
    """Runs gradient descent, in which `slower` does a fifth more work and `evaluated` evaluates a hundred times."""
    problem, minimum = load(samples, features, seed)
    gradients = 6 if method == "slower" else 5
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
