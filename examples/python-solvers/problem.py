"""The Lasso: minimise f(x) = ‖Ax − b‖²/(2n) + λ‖x‖₁."""

from __future__ import annotations

import functools
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray
from scipy import sparse
from sklearn.linear_model import Lasso
from sklearn.preprocessing import normalize, scale

Array = NDArray[np.float64]
# A NumPy array or a `scipy.sparse.csc_array`.
Matrix = Any

# The duality gap must prove the minimum to this accuracy.
CERTIFIED = 1e-10


@dataclass
class Problem:
    """The n × d matrix A, the response b and the penalty λ. A is stored by columns, and is sparse if the data are."""

    A: Matrix
    b: Array
    lam: float

    @classmethod
    def standardised(cls, features: Matrix, response: Array, penalty: float) -> Problem:
        """Standardises the data, so that f(0) = 1/2. `penalty` is a fraction of the smallest λ whose solution is 0."""
        b = scale(response)
        if sparse.issparse(features):
            # Centring would fill the matrix, so its columns are only scaled.
            A = sparse.csc_array(normalize(features, axis=0) * np.sqrt(len(b)))
            # scikit-learn's solvers need indices of 32 bits.
            A.indices, A.indptr = A.indices.astype(np.int32), A.indptr.astype(np.int32)
        else:
            A = np.asfortranarray(scale(features))
        return cls(A, b, penalty * float(np.abs(A.T @ b).max()) / len(b))

    def copy(self) -> Problem:
        """Returns a copy that a solver may overwrite."""
        return Problem(self.A.copy() if sparse.issparse(self.A) else self.A.copy("F"), self.b.copy(), self.lam)

    def value(self, x: Array) -> float:
        """Returns f(x)."""
        residual = self.A @ x - self.b
        return float(residual @ residual / (2 * len(self.b)) + self.lam * np.abs(x).sum())

    def lower_bound(self, x: Array) -> float:
        """Returns the dual objective at the rescaled residual of x, which is at most the minimum."""
        dual = self.b - self.A @ x
        dual /= max(1.0, float(np.abs(self.A.T @ dual).max()) / (len(self.b) * self.lam))
        return float(np.mean(dual * (self.b - dual / 2)))

    def minimum(self) -> float:
        """Returns a lower bound within `CERTIFIED` of f*, so that no suboptimality is understated."""
        x = Lasso(self.lam, fit_intercept=False, tol=CERTIFIED / 2, max_iter=1_000_000).fit(self.A, self.b).coef_
        bound = self.lower_bound(x)
        gap = self.value(x) - bound
        if not gap <= CERTIFIED:
            raise ValueError(f"the minimum is certified only to {gap:.0e}; choose a larger `penalty`")
        return bound


def synthetic(n: int, d: int, seed: int) -> tuple[Array, Array]:
    """Returns Gaussian features, and a noisy response that depends on 20 of them."""
    rng = np.random.default_rng(seed)
    features = rng.standard_normal((n, d))
    return features, features[:, :20] @ rng.uniform(size=20) + rng.normal(scale=0.5, size=n)


@functools.lru_cache(maxsize=2)
def tiny(is_sparse: bool) -> Problem:
    """Returns a small problem with the same types as a real one."""
    features, response = synthetic(30, 60, seed=0)
    return Problem.standardised(sparse.csr_array(features) if is_sparse else features, response, 0.01)


def load(data: str, penalty: float, seed: int) -> tuple[Problem, float]:
    """Returns a problem and its minimum. Only synthetic data depend on the seed."""
    return solved(data, penalty, seed if data == "synthetic" else 0)


@functools.lru_cache(maxsize=32)
def solved(data: str, penalty: float, seed: int) -> tuple[Problem, float]:
    """Builds a problem once. The cache hides nothing, because no solver's time includes this."""
    if not penalty > 0:
        raise ValueError("`penalty` must be positive")
    if data.startswith("file:"):
        # Only files need polars, which takes a while to import.
        from datafiles import read

        features, response = read(data.removeprefix("file:"))
    elif data == "synthetic":
        features, response = synthetic(200, 500, seed)
    else:
        raise ValueError(f"`data` must be `synthetic` or `file:PATH`, not `{data}`")
    problem = Problem.standardised(features, response, penalty)
    return problem, problem.minimum()
