"""The solvers. To add one, write its function here, and add a line to `cases` in paper.toml."""

from __future__ import annotations

import math
from collections.abc import Callable

import numpy as np
from problem import Array, Problem
from scipy.optimize import Bounds, minimize
from scipy.sparse.linalg import LinearOperator, eigsh
from sklearn.linear_model import Lasso

Report = Callable[[Array], None]
# A solver receives the problem, `report` or `max_iter`, its hyperparameters and, if it has that argument, a `seed`.
Iterative = Callable[..., None]
Restarted = Callable[..., Array]

ITERATIVE: dict[str, Iterative] = {}
RESTARTED: dict[str, Restarted] = {}


def iterative(solver: Iterative) -> Iterative:
    """Registers a solver that passes each iterate to `report`, which ends the run by an exception."""
    ITERATIVE[solver.__name__.replace("_", "-")] = solver
    return solver


def restarted(solver: Restarted) -> Restarted:
    """Registers a solver that starts afresh in each call, and returns its result after `max_iter` iterations."""
    RESTARTED[solver.__name__.replace("_", "-")] = solver
    return solver


def proximal_step(problem: Problem) -> Callable[[Array], Array]:
    """Returns the proximal gradient step with step size 1/L. Computing L is part of the solver's time."""
    A, At, b = problem.A, problem.A.T, problem.b
    d = A.shape[1]
    gram = LinearOperator((d, d), lambda v: At @ (A @ v), dtype=float)
    [largest] = eigsh(gram, k=1, v0=np.cos(np.arange(d)), tol=1e-3, return_eigenvectors=False)
    # Lanczos' method may draw random numbers, on which these digits do not depend.
    largest = float(f"{1.01 * largest:.2e}")
    threshold = problem.lam * len(b) / largest

    def step(x: Array) -> Array:
        z: Array = x - At @ (A @ x - b) / largest
        z -= z.clip(-threshold, threshold)
        return z

    return step


@iterative
def ista(problem: Problem, report: Report) -> None:
    step, x = proximal_step(problem), np.zeros(problem.A.shape[1])
    while True:
        x = step(x)
        report(x)


@iterative
def fista(problem: Problem, report: Report) -> None:
    step, x = proximal_step(problem), np.zeros(problem.A.shape[1])
    y, t = x, 1.0
    while True:
        x, previous = step(y), x
        t, previous_t = (1 + math.sqrt(1 + 4 * t * t)) / 2, t
        y = x + (previous_t - 1) / t * (x - previous)
        report(x)


@iterative
def inertial_ista(problem: Problem, report: Report, momentum: float) -> None:
    """FISTA with a constant momentum, which paper.toml tunes."""
    step, x = proximal_step(problem), np.zeros(problem.A.shape[1])
    y = x
    while True:
        x, previous = step(y), x
        y = x + momentum * (x - previous)
        report(x)


@iterative
def lbfgsb(problem: Problem, report: Report) -> None:
    """SciPy's L-BFGS-B on x = u − v with u, v ≥ 0, which makes the problem smooth."""
    A, At, b, lam = problem.A, problem.A.T, problem.b, problem.lam
    n, d = A.shape

    def objective(z: Array) -> tuple[float, Array]:
        residual = A @ (z[:d] - z[d:]) - b
        gradient = At @ residual / n
        return residual @ residual / (2 * n) + lam * z.sum(), np.concatenate([lam + gradient, lam - gradient])

    minimize(
        objective,
        np.zeros(2 * d),
        jac=True,
        method="L-BFGS-B",
        bounds=Bounds(0, np.inf),
        callback=lambda z: report(z[:d] - z[d:]),
        options={"ftol": 0, "gtol": 0, "maxiter": 10**9, "maxfun": 10**9},
    )


@restarted
def coordinate_descent(problem: Problem, max_iter: int) -> Array:
    """scikit-learn's `Lasso`, which has no callback."""
    x: Array = Lasso(problem.lam, fit_intercept=False, tol=0, max_iter=max_iter).fit(problem.A, problem.b).coef_
    return x
