"""Chooses LPI-GD's grid within a budget.

A pilot descent on a few rows locates the solution roughly, and shows how many gradients exact descent needs. That is
the budget. At the pilot's solution, a larger sample shows each grid's interpolation error. Only a grid that passes
this probe gets its weights from all rows, and a descent.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass

import numpy as np

from .._program import InputError
from ._checks import Array
from ._descent import Descent, Path, TooManySteps
from ._oracle import BudgetSpent, Oracle, Points
from ._rules import Gradient

MAX_NODES = 10**7
PROBE_ROWS = 1024
MAX_JUMP = 3
# A descent on a faithful grid takes about as many steps as the pilot.
MAX_STEP_RATIO = 10
NOT_CONVERGED = (
    "gradient descent did not converge: the loss must be smooth and strongly convex; check the gradient's sign and any "
    "constants that you passed, standardise the data, or add a ridge penalty"
)


@dataclass(frozen=True, eq=False)
class Solution:
    """A descent and the points that it used. `per_axis` is `None` for the data themselves."""

    path: Path
    points: Points
    per_axis: int | None
    excess_loss: float


def on_the_data(oracle: Oracle, descent: Descent) -> Solution:
    """Descends with exact gradients."""
    path = descent.minimise(oracle.trial(oracle.data), oracle.mean(oracle.data, descent.start))
    if path is None:
        raise InputError(NOT_CONVERGED)
    return Solution(path, oracle.data, None, path.excess_loss)


def on_fixed_grid(oracle: Oracle, descent: Descent, per_axis: int, verify: bool) -> Solution:
    """Descends on one grid, whatever its error."""
    grid = oracle.grid(per_axis, oracle.data)
    path = descent.minimise(oracle.trial(grid), oracle.mean(grid, descent.start))
    if path is None:
        raise InputError(f"{NOT_CONVERGED}; a coarse grid can also make it non-convex, so try without nodes_per_axis")
    return Solution(path, grid, per_axis, _excess_loss(oracle, path, per_axis, verify))


def search_grids(oracle: Oracle, descent: Descent, accuracy: float, verify: bool) -> Solution | str:
    """Returns the solution on the coarsest grid that reaches `accuracy`, or the reason why there is none."""
    count = len(oracle.data)
    too_coarse = f"no grid that is much smaller than the {count:,} rows reaches this accuracy"
    if count < 8 * (oracle.degree + 2):
        return too_coarse
    path = _pilot(oracle, descent)
    if path is None:
        return "descent does not converge on a sample of the rows"
    gradients = path.gradients
    # Two more passes pay for the probes and the verification if descent is very short.
    budget = (gradients + 2) * count
    probe, theta = oracle.sample(min(PROBE_ROWS, count)), path.history[-1]
    exact = oracle.mean(probe, theta, is_trial=True)
    reason, smallest = too_coarse, 0.0
    try:
        for per_axis in _sizes(oracle):
            if per_axis < smallest:
                continue
            nodes = oracle.grid(per_axis, probe)
            if len(nodes) > count / 2:
                break
            error = oracle.trial(nodes, budget)(theta) - exact
            reason = too_coarse if np.isfinite(error).all() else "the gradient is NaN or infinite beyond the data"
            if not (ratio := path.curvature.excess_loss(error) / descent.accuracy) <= 1:
                # Skip the grids that fail even if the error falls faster than its order, degree + 1, promises.
                smallest = per_axis * min(ratio ** (0.5 / (oracle.degree + 3)), MAX_JUMP)
                continue
            grid = nodes if len(probe) == count else oracle.grid(per_axis, oracle.data)
            if len(grid) >= count:
                break
            gradient = oracle.trial(grid, min(budget, oracle.evaluations + MAX_STEP_RATIO * gradients * len(grid)))
            found = _try(descent, gradient, gradient(descent.start))
            if found is not None and (excess := _excess_loss(oracle, found, per_axis, verify)) <= accuracy:
                return Solution(found, grid, per_axis, excess)
    except BudgetSpent:
        return "the grids were about to cost more than exact descent"
    return reason


def _pilot(oracle: Oracle, descent: Descent) -> Path | None:
    """Descends on a sample of the rows."""
    count = len(oracle.data)
    size = min(max(32 * 2**oracle.columns, 4 * len(descent.start)), count // 8)
    # A small sample can miss a rare class, and then has no strongly convex loss.
    while size <= count // 8:
        sample = oracle.sample(size)
        path = _try(descent, oracle.trial(sample), oracle.mean(sample, descent.start))
        if path is not None:
            return path
        size *= 8
    return None


def _try(descent: Descent, gradient: Gradient, first: Array) -> Path | None:
    """Like `descent.minimise`, but an exhausted budget or step limit is only a failure."""
    try:
        return descent.minimise(gradient, first)
    except (BudgetSpent, TooManySteps):
        return None


def _sizes(oracle: Oracle) -> Iterator[int]:
    per_axis = oracle.degree + 2
    # Clustered or discrete data leave most nodes without weight.
    while per_axis**oracle.columns <= min(MAX_NODES, 100 * len(oracle.data)):
        yield per_axis
        per_axis = _finer(per_axis)


def _finer(per_axis: int) -> int:
    return math.ceil(1.5 * per_axis)


def _excess_loss(oracle: Oracle, path: Path, per_axis: int, verify: bool) -> float:
    """Measures a solution's excess loss on the data or, without `verify`, on a finer grid if that is smaller."""
    points = oracle.data
    if not verify and _finer(per_axis) ** oracle.columns <= MAX_NODES:
        points = min(points, oracle.grid(_finer(per_axis), points), key=len)
    g = oracle.mean(points, path.history[-1], is_trial=points is not oracle.data)
    return path.curvature.excess_loss(g) if np.isfinite(g).all() else math.inf
