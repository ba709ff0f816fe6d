"""The Lasso: minimise f(x) = ‖Ax − b‖²/(2n) + λ‖x‖₁."""

from __future__ import annotations

import functools
from dataclasses import dataclass
from pathlib import Path

import numpy as np
from numpy.typing import NDArray
from sklearn.datasets import make_regression
from sklearn.linear_model import Lasso
from sklearn.preprocessing import scale

Array = NDArray[np.float64]

# The duality gap must prove the minimum to this accuracy.
CERTIFIED = 1e-10


@dataclass
class Problem:
    """The n × d matrix A, the response b and the penalty λ."""

    A: Array
    b: Array
    lam: float

    @classmethod
    def standardised(cls, features: Array, response: Array, penalty: float) -> Problem:
        """Standardises the data, so that f(0) = 1/2. `penalty` is a fraction of the smallest λ whose solution is 0."""
        A, b = np.asfortranarray(scale(features)), scale(response)
        return cls(A, b, penalty * float(np.abs(A.T @ b).max()) / len(b))

    def value(self, x: Array) -> float:
        """Returns f(x)."""
        return float(np.mean((self.A @ x - self.b) ** 2) / 2 + self.lam * np.abs(x).sum())

    def lower_bound(self, x: Array) -> float:
        """Returns the dual objective at the rescaled residual of x, which is at most the minimum."""
        dual = self.b - self.A @ x
        dual /= max(1.0, float(np.abs(self.A.T @ dual).max()) / (len(self.b) * self.lam))
        return float(np.mean(dual * (self.b - dual / 2)))

    def minimum(self) -> float:
        """Returns f*, certified by the duality gap."""
        x = Lasso(self.lam, fit_intercept=False, tol=CERTIFIED / 100, max_iter=1_000_000).fit(self.A, self.b).coef_
        gap = self.value(x) - self.lower_bound(x)
        if not gap <= CERTIFIED:
            raise ValueError(f"the minimum is certified only to {gap:.0e}; choose a larger `penalty`")
        return self.value(x)


def read_table(path: str) -> tuple[Array, Array]:
    """Returns the features and the response of a CSV file that has a header, and the response in its last column."""
    header, *rows = Path(path).read_text(encoding="utf-8-sig").splitlines() or [""]
    expected = "expected a header line, then rows of comma-separated numbers with the response last"
    if np.isfinite(np.genfromtxt([header or "-"], delimiter=",")).all() or len(rows) < 2:
        raise ValueError(f"{path}: {expected}")
    try:
        table = np.loadtxt(rows, delimiter=",", ndmin=2)
    except ValueError as error:
        raise ValueError(f"{path}: {expected}; {error}") from error
    if table.shape[1] < 2 or not np.isfinite(table).all() or np.ptp(table[:, -1]) == 0:
        raise ValueError(f"{path}: expected finite numbers, at least one feature and a response that varies")
    return table[:, :-1], table[:, -1]


@functools.lru_cache(maxsize=8)
def load(data: str, penalty: float, seed: int) -> tuple[Problem, float]:
    """Returns a problem and its minimum. The cache hides nothing, because no solver's time includes this."""
    if not penalty > 0:
        raise ValueError("`penalty` must be positive")
    if data.startswith("file:"):
        features, response = read_table(data.removeprefix("file:"))
    elif data == "synthetic":
        # A cell's seeds have 53 bits, and scikit-learn accepts 32.
        features, response = make_regression(200, 500, n_informative=20, noise=50, random_state=seed % 2**32)
    else:
        raise ValueError(f"`data` must be `synthetic` or `file:PATH`, not `{data}`")
    problem = Problem.standardised(features, response, penalty)
    return problem, problem.minimum()
