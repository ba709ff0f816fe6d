"""A logistic regression with four NumPy solvers and one of scikit-learn's, which benchopt and our worker both run."""

from __future__ import annotations

import warnings
from collections.abc import Callable, Iterator
from dataclasses import dataclass

import numpy as np
from numpy.typing import NDArray
from sklearn.exceptions import ConvergenceWarning
from sklearn.linear_model import LogisticRegression

Array = NDArray[np.float64]

PENALTY = 0.01
MEMORY = 10


@dataclass
class Problem:
    """The mean logistic loss with a ridge penalty. Each row is a sample times its label."""

    rows: Array

    @classmethod
    def draw(cls, samples: int, features: int, seed: int) -> Problem:
        """Draws correlated Gaussian features and noisy labels."""
        rng = np.random.default_rng(seed)
        mixing = np.eye(features) + rng.standard_normal((features, features)) / np.sqrt(features)
        x = rng.standard_normal((samples, features)) @ mixing
        labels = np.sign(x @ rng.standard_normal(features) / np.sqrt(features) + rng.standard_normal(samples))
        return cls(x * labels[:, None])

    def loss(self, w: Array) -> float:
        return float(np.logaddexp(0, -(self.rows @ w)).mean() + PENALTY / 2 * w @ w)

    def errors(self, w: Array) -> Array:
        return 1 / (1 + np.exp(self.rows @ w))

    def gradient(self, w: Array) -> Array:
        return PENALTY * w - self.errors(w) @ self.rows / len(self.rows)

    def smoothness(self) -> float:
        return float(np.linalg.eigvalsh(self.rows.T @ self.rows)[-1] / (4 * len(self.rows)) + PENALTY)

    def zero(self) -> Array:
        return np.zeros(self.rows.shape[1])

    def minimum(self) -> float:
        iterates = newton(self)
        return min(self.loss(next(iterates)) for _ in range(12))


def gradient_descent(problem: Problem) -> Iterator[Array]:
    w, step = problem.zero(), 1 / problem.smoothness()
    while True:
        w = w - step * problem.gradient(w)
        yield w


def nesterov(problem: Problem) -> Iterator[Array]:
    w, query, smoothness = problem.zero(), problem.zero(), problem.smoothness()
    root = np.sqrt(smoothness / PENALTY)
    while True:
        w, previous = query - problem.gradient(query) / smoothness, w
        query = w + (root - 1) / (root + 1) * (w - previous)
        yield w


def lbfgs(problem: Problem) -> Iterator[Array]:
    w = problem.zero()
    gradient = problem.gradient(w)
    pairs: list[tuple[Array, Array]] = []
    while True:
        direction, weights = gradient, []
        for s, y in reversed(pairs):
            weights.append(s @ direction / (s @ y))
            direction = direction - weights[-1] * y
        if pairs:
            s, y = pairs[-1]
            direction = direction * (s @ y) / (y @ y)
        for (s, y), weight in zip(pairs, reversed(weights)):
            direction = direction + (weight - y @ direction / (s @ y)) * s

        w, previous = w - direction, gradient
        gradient = problem.gradient(w)
        pairs = [*pairs, (-direction, gradient - previous)][-MEMORY:]
        yield w


def newton(problem: Problem) -> Iterator[Array]:
    w, rows = problem.zero(), problem.rows
    while True:
        errors = problem.errors(w)
        hessian = (rows.T * (errors * (1 - errors))) @ rows / len(rows) + PENALTY * np.eye(len(w))
        w = w - np.linalg.solve(hessian, problem.gradient(w))
        yield w


def restarted(problem: Problem, max_iter: int) -> Array:
    """Returns the result of scikit-learn's L-BFGS, which has no callback."""
    labels = np.resize([1.0, -1.0], len(problem.rows))
    model = LogisticRegression(C=1 / (PENALTY * len(labels)), fit_intercept=False, tol=0, max_iter=max_iter)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore", ConvergenceWarning)
        return model.fit(problem.rows * labels[:, None], labels).coef_[0]


SOLVERS: dict[str, Callable[[Problem], Iterator[Array]]] = {
    "gd": gradient_descent,
    "nesterov": nesterov,
    "lbfgs": lbfgs,
    "newton": newton,
}
