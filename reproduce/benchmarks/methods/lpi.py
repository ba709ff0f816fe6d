"""`lpi_gd` against exact accelerated descent and L-BFGS, on generalised linear models."""

from __future__ import annotations

from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np
from measure import Array, alternate, digits, ms, ratio, table
from scipy import optimize, special
from sklearn.datasets import load_breast_cancer, load_sample_image
from statsmodels import datasets

from reproduce.methods import LpiResult, lpi_gd

ACCURACY = 1e-6


@dataclass
class Regression:
    """Logistic or Poisson regression of the last column on the others and an intercept."""

    data: Array
    is_poisson: bool = False
    quadrature: int = 1
    """The Gauss–Hermite points that average the loss over standard normal noise in the prediction."""

    def __post_init__(self) -> None:
        self.noise, weights = special.roots_hermitenorm(self.quadrature)
        self.weights, self.start = weights / weights.sum(), np.zeros(self.data.shape[1])

    def gradient(self, rows: Array, theta: Array) -> Array:
        features = np.column_stack([np.ones(len(rows)), rows[:, :-1]])
        z = (features @ theta)[:, None] + self.noise
        mean = (np.exp(z) if self.is_poisson else special.expit(z)) @ self.weights
        return (mean - rows[:, -1])[:, None] * features

    def loss(self, rows: Array, theta: Array) -> Array:
        z = (theta[0] + rows[:, :-1] @ theta[1:])[:, None] + self.noise
        return ((np.exp(z) if self.is_poisson else np.logaddexp(0, z)) - rows[:, -1:] * z) @ self.weights

    def chunks(self) -> list[Array]:
        """Splits the rows as `lpi_gd` does, so that the baselines also work in the cache."""
        return np.split(self.data, range(4096, len(self.data), 4096))

    def mean_gradient(self, theta: Array) -> Array:
        return np.sum([np.ones(len(rows)) @ self.gradient(rows, theta) for rows in self.chunks()], 0) / len(self.data)

    def mean_loss(self, theta: Array) -> float:
        return sum(self.loss(rows, theta).sum() for rows in self.chunks()) / len(self.data)

    def lpi(self) -> LpiResult:
        return lpi_gd(self.data, self.gradient, self.start, accuracy=ACCURACY, vectorised=True)

    def exact_descent(self) -> int:
        """Returns the passes of the same descent without a grid. One row that stands for all leaves it no choice."""
        return lpi_gd([0], lambda _, theta: self.mean_gradient(theta), self.start, accuracy=ACCURACY).evaluations

    def lbfgs(self) -> tuple[int, float]:
        """Returns the passes until L-BFGS first reaches the accuracy, and the minimum."""
        losses = []

        def evaluate(theta: Array) -> tuple[float, Array]:
            losses.append(self.mean_loss(theta))
            return losses[-1], self.mean_gradient(theta)

        options = {"ftol": 1e-11, "gtol": 0}
        minimum = optimize.minimize(evaluate, self.start, jac=True, method="L-BFGS-B", options=options).fun
        return 1 + int(np.argmax(np.array(losses) <= minimum + ACCURACY)), minimum


def logistic(count: int, features: int, quadrature: int = 1) -> Regression:
    rng = np.random.default_rng(0)
    x = rng.normal(size=(count, features))
    y = rng.random(count) < special.expit(0.3 + x @ [1, -0.7, 0.5][:features])
    return Regression(np.column_stack([x, y]), quadrature=quadrature)


def boxes(count: int, noise: float) -> Regression:
    """Predicts whether a box is heavy from its length, width and height, which differ little but for `noise`."""
    rng = np.random.default_rng(0)
    size = rng.normal(5.7, 1.1, count)
    sides = size[:, None] * [1, 1, 0.6] + rng.normal(0, noise, (count, 3))
    return Regression(np.column_stack([sides, rng.random(count) < special.expit(5 * (size - 6.4))]))


def tumours(copies: int) -> Regression:
    """Predicts a diagnosis from a tumour's mean radius, in noisy copies of the rows."""
    X, y = load_breast_cancer(return_X_y=True)
    radii = np.random.default_rng(0).normal(np.tile(X[:, 0], copies), 0.1)
    return Regression(np.column_stack([radii, np.tile(y, copies)]))


def problems() -> Iterator[tuple[str, Regression]]:
    for features in (1, 2, 3):
        yield f"Gaussian features: {features}", logistic(100_000, features)
    for noise, correlation in [(0.18, 0.97), (0.03, 0.999)]:
        yield f"Three raw columns, correlation {correlation}", boxes(5000, noise)
    visits, affairs = datasets.randhie.load_pandas().data, datasets.fair.load_pandas().data
    pixels = load_sample_image("china.jpg").reshape(-1, 3).astype(float)
    yield "`randhie`, Poisson", Regression(visits[["disea", "mdvis"]].to_numpy(float), is_poisson=True)
    yield "`fair`", Regression(np.column_stack([affairs["age"], affairs["yrs_married"], affairs["affairs"] > 0]))
    yield "`breast_cancer`, repeated", tumours(1000)
    yield "`china.jpg`", Regression(np.column_stack([pixels[:, 0], pixels[:, 2] > 127]))


def compare(name: str, problem: Regression) -> list[str]:
    (seconds, result), (pass_seconds, _) = alternate(problem.lpi, lambda: problem.mean_gradient(problem.start + 0.01))
    (passes, minimum), exact_passes = problem.lbfgs(), problem.exact_descent()
    count, excess = len(problem.data), problem.mean_loss(result.solution) - minimum
    if excess > ACCURACY:
        raise SystemExit(f"{name}: the excess loss is {excess:.1e}")
    return [
        *(name, f"{count:,}", digits(1e6 * pass_seconds / count), str(result.nodes_per_axis or "none")),
        f"{digits(result.evaluations / count)} / {exact_passes} / {passes}",
        *(ms(seconds), ratio(seconds, exact_passes * pass_seconds), ratio(seconds, passes * pass_seconds)),
    ]


def tables() -> dict[str, str]:
    header = [
        "Rows",
        "µs per gradient",
        "Grid",
        "Passes: ours / exact / L-BFGS",
        "Ours, ms",
        "Ours ÷ exact",
        "Ours ÷ L-BFGS",
    ]
    costs = ((f"{points}", logistic(count, 1, points)) for count in (10_000, 100_000) for points in (1, 4, 16, 64))
    return {
        "lpi": table(["Data", *header], (compare(*problem) for problem in problems())),
        "lpi_costs": table(["Quadrature points", *header], (compare(*problem) for problem in costs)),
    }
