"""Gradient descent with local polynomial interpolation in the data (LPI-GD), plain and accelerated."""

from __future__ import annotations

import math
import warnings
from collections.abc import Iterator
from dataclasses import dataclass, field
from functools import lru_cache, partial
from typing import Any, Callable

import numpy as np

from .._program import InputError
from ._checks import Array, check_integer, check_positive, finite_array, real_array
from ._descent import Descent
from ._interpolation import weighted_nodes

MAX_COLUMNS = 4
MAX_DEGREE = 5
MAX_NODES = 10**7
CHUNK_ROWS = 4096
# Negative weights can make the loss non-convex on a coarse grid, so one failure is not yet the caller's error.
MAX_FAILED_GRIDS = 3


@dataclass(frozen=True, eq=False)
class LpiResult:
    """The solution of LPI-GD, its grid and its cost."""

    solution: Array
    excess_loss: float
    """‖∇F‖²/(2μ) at the solution: a bound if `convexity` was given and `verify` is set, and otherwise an estimate."""
    history: Array = field(repr=False)
    """The start, and the iterate after each step."""
    nodes_per_axis: int | None
    """The size of the last grid; `None` if the data were used instead."""
    nodes: Array = field(repr=False)
    weights: Array = field(repr=False)
    """The weights with which `nodes` replace the data. They sum to 1; some may be negative."""
    evaluations: int
    """All per-sample gradients, including those that chose the grid and verified the solution."""
    saving: float
    """The per-sample gradients of as many exact steps, divided by `evaluations`."""


def lpi_gd(
    data: Any,
    gradient: Callable[[Array, Array], Any],
    start: Any,
    *,
    accuracy: float = 1e-6,
    accelerated: bool = True,
    smoothness: float | None = None,
    convexity: float | None = None,
    degree: int = 3,
    nodes_per_axis: int | None = None,
    verify: bool = True,
    vectorised: bool = False,
) -> LpiResult:
    """Minimises a strongly convex mean loss F, evaluating its gradient on a grid instead of on every row.

    Args:
        data: One row per sample, of one to four columns including any label. A vector is one number per sample.
        gradient: `gradient(row, theta)` returns the gradient in θ of one sample's loss. It must be smooth in the
            row, up to an eighth of each column's range beyond the data.
        start: The initial θ.
        accuracy: The excess loss to reach. The grid is refined until it suffices.
        accelerated: Whether to use Nesterov's momentum.
        smoothness: The smoothness L of F; by default estimated from the Hessian.
        convexity: The strong convexity μ of F; by default estimated from the Hessian.
        degree: The degree of the local polynomials, at most 5.
        nodes_per_axis: A fixed grid, which is not refined.
        verify: Whether to check the solution with one pass over the data, rather than only on a finer grid.
        vectorised: Whether `gradient` takes many rows and returns one gradient per row, which is much faster.
    """
    check_positive(accuracy=accuracy, smoothness=smoothness, convexity=convexity)
    if smoothness is not None and convexity is not None and convexity > smoothness:
        raise InputError(f"convexity ({convexity}) cannot exceed smoothness ({smoothness})")
    oracle = _Oracle(data, gradient if vectorised else partial(_row_by_row, gradient), degree)
    start = finite_array("start", start, (None,)).copy()
    descent = Descent(start, smoothness, convexity, accelerated)

    failures = 0
    for size, finer in oracle.grid_sizes(nodes_per_axis):
        oracle.mean(size, descent.theta)  # Reports a non-finite gradient before it looks like divergence.
        # Half of the permitted gradient norm is left for the interpolation error.
        mu = descent.minimise(partial(oracle.mean, size, may_diverge=True), accuracy / 4)
        if mu is None:
            failures += 1
            if failures < MAX_FAILED_GRIDS and size not in (None, nodes_per_axis):
                continue
            raise InputError(
                "gradient descent did not converge: the loss must be smooth and strongly convex; check the gradient's "
                "sign and any constants that you passed, standardise the data, or add a ridge penalty"
            )
        excess = oracle.excess_loss(finer, descent.theta, mu)
        if verify and finer is not None and (excess <= accuracy or nodes_per_axis):
            excess = oracle.excess_loss(None, descent.theta, mu)
        if excess <= accuracy:
            break
    else:
        warnings.warn(f"the excess loss may be as large as {excess:.1e}; raise or omit nodes_per_axis", stacklevel=2)

    exact_cost = (len(descent.history) + 1) * len(oracle.data)
    if size is None:
        cause = f"no grid smaller than the {len(oracle.data):,} rows suffices, so the last steps used exact gradients"
        warnings.warn(f"LPI-GD saves nothing per step at this accuracy: {cause}", stacklevel=2)
    elif oracle.evaluations >= exact_cost:
        cause = f"it evaluated {oracle.evaluations:,} gradients, and exact descent needs about {exact_cost:,}"
        warnings.warn(f"LPI-GD saves nothing here: {cause}", stacklevel=2)
    history, saving = np.array([start, *descent.history]), exact_cost / oracle.evaluations
    return LpiResult(descent.theta, excess, history, size, *oracle.grid(size), oracle.evaluations, saving)


def _row_by_row(gradient: Callable[[Array, Array], Any], rows: Array, theta: Array) -> Array:
    gradients = np.empty((len(rows), len(theta)))
    for i, row in enumerate(rows):
        gradients[i] = real_array("the gradient", gradient(row, theta.copy()), theta.shape)
    return gradients


class _Oracle:
    """The mean gradient on grids of any size per axis. The size `None` stands for the data themselves."""

    def __init__(self, data: Any, gradient: Callable[[Array, Array], Any], degree: int) -> None:
        self.data, self.gradient, self.degree = finite_array("data", data), gradient, degree
        if self.data.ndim not in (1, 2) or self.data[0].size > MAX_COLUMNS:
            raise InputError(f"data has shape {self.data.shape}; expected rows of 1 to {MAX_COLUMNS} columns")
        check_integer(0, degree=degree)
        if degree > MAX_DEGREE:
            raise InputError(f"degree must be at most {MAX_DEGREE}, found {degree}")
        self.grid = lru_cache(maxsize=None)(self._grid)
        self.evaluations = 0

    def grid_sizes(self, fixed: int | None) -> Iterator[tuple[int | None, int | None]]:
        """Yields each size to try, with the next size, which checks its result."""
        check_integer(self.degree + 2, nodes_per_axis=fixed)
        columns = self.data[0].size
        if fixed is not None and int(fixed) ** columns > MAX_NODES:
            raise InputError(f"{fixed} nodes on each of {columns} axes exceed the limit of {MAX_NODES:,} nodes")

        def if_smaller(size: int) -> int | None:
            # Clustered or discrete data leave most nodes without weight.
            fits = size**columns <= min(MAX_NODES, 100 * len(self.data))
            return size if fits and len(self.grid(size)[1]) < len(self.data) else None

        size = fixed or if_smaller(self.degree + 2)
        while size is not None:
            finer = if_smaller(math.ceil(1.5 * size))
            yield size, finer
            if fixed:
                return
            size = finer
        yield None, None

    def _grid(self, size: int | None) -> tuple[Array, Array]:
        if size is None:
            return self.data, np.full(len(self.data), 1 / len(self.data))
        nodes, weights = weighted_nodes(self.data.reshape(len(self.data), -1), size, self.degree)
        return nodes.reshape(-1, *self.data.shape[1:]), weights

    def mean(self, size: int | None, theta: Array, *, may_diverge: bool = False) -> Array:
        nodes, weights = self.grid(size)
        total = np.zeros(len(theta))
        with np.errstate(all="ignore"):
            for start in range(0, len(nodes), CHUNK_ROWS):
                rows = nodes[start : start + CHUNK_ROWS]
                terms = real_array("the gradient", self.gradient(rows.copy(), theta.copy()), (len(rows), len(theta)))
                total += weights[start : start + CHUNK_ROWS] @ terms
                if not may_diverge and not np.isfinite(total).all():
                    point = rows[np.isfinite(terms).all(axis=1).argmin()]
                    hint = "" if size is None else "; grid nodes lie up to an eighth of the range beyond the data"
                    raise InputError(f"the gradient is NaN or infinite at the point {point}{hint}")
        self.evaluations += len(nodes)
        return total

    def excess_loss(self, size: int | None, theta: Array, convexity: float) -> float:
        g = self.mean(size, theta)
        return float(g @ g) / (2 * convexity)
