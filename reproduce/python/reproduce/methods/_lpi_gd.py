"""Gradient descent with local polynomial interpolation in the data (LPI-GD), plain and accelerated."""

from __future__ import annotations

from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any, Callable, Literal

import numpy as np

from .._program import InputError, StrPath
from ._checks import Array, check_integer, check_positive, finite_array, warn
from ._descent import Descent
from ._grid_search import MAX_NODES, Solution, on_fixed_grid, on_the_data, search_grids
from ._oracle import Oracle
from ._plots import plot_history
from ._progress import show_progress
from ._rules import ACCELERATIONS, Rule, plain

if TYPE_CHECKING:
    from matplotlib.figure import Figure

MAX_DEGREE = 9


@dataclass(frozen=True, eq=False)
class LpiResult:
    """The solution of LPI-GD, its grid and its cost."""

    solution: Array
    excess_loss: float
    """‖∇F‖²/(2μ) at the solution: a bound if `convexity` was given and `verify` is set, and otherwise an estimate."""
    history: Array = field(repr=False)
    """The start, and the iterate after each step. Steps on abandoned grids are left out."""
    nodes_per_axis: int | None
    """The size of the grid; `None` if the data were used instead."""
    nodes: Array = field(repr=False)
    weights: Array = field(repr=False)
    """The weights with which `nodes` replace the data. They sum to 1; some may be negative."""
    evaluations: int
    """All per-sample gradients, including those that chose the grid and verified the solution."""
    saving: float
    """The per-sample gradients that the same descent would need on all rows, divided by `evaluations`."""

    def plot(self, path: StrPath | None = None) -> Figure:
        """Draws `history` against the steps, and saves the figure if a path is given."""
        return plot_history(np.arange(len(self.history)), "step", self.history, path)


def lpi_gd(
    data: Any,
    gradient: Callable[[Array, Array], Any],
    start: Any,
    *,
    accuracy: float = 1e-6,
    accelerated: bool | Literal["nesterov", "catalyst", "similar-triangles"] = True,
    smoothness: float | None = None,
    convexity: float | None = None,
    degree: int = 3,
    nodes_per_axis: int | None = None,
    mean_labels: bool = False,
    verify: bool = True,
    vectorised: bool = False,
) -> LpiResult:
    """Minimises a strongly convex mean loss F, evaluating its gradient on a grid instead of on every row.

    Args:
        data: One row per sample, of one to four columns including any label. A vector is one number per sample.
        gradient: `gradient(row, theta)` returns the gradient in θ of one sample's loss. It must be smooth in the
            row, up to an eighth of each column's range beyond the data.
        start: The initial θ.
        accuracy: The excess loss to reach. If no grid reaches it at less cost than the data, they are used instead.
        accelerated: The acceleration: `True` for Nesterov's momentum, `False` for none, or "catalyst" or
            "similar-triangles".
        smoothness: The smoothness L of F; by default estimated from the Hessian.
        convexity: The strong convexity μ of F; by default estimated from the Hessian. If both constants are
            estimated and L/μ exceeds 2, the Hessian also preconditions the steps. Pass either to prevent that.
        degree: The degree of the local polynomials, at most 9.
        nodes_per_axis: A fixed grid, which is not refined.
        mean_labels: Whether the grid leaves out the last column, and each node gets a weighted mean of it. This is our
            variant. It needs a gradient that is linear in that column, also outside the column's range.
        verify: Whether to check the solution with one pass over the data, rather than only on a finer grid.
        vectorised: Whether `gradient` takes many rows and returns one gradient per row, which is much faster.
    """
    check_positive(accuracy=accuracy, smoothness=smoothness, convexity=convexity)
    if smoothness is not None and convexity is not None and convexity > smoothness:
        raise InputError(f"convexity ({convexity}) cannot exceed smoothness ({smoothness})")
    check_integer(0, degree=degree)
    if degree > MAX_DEGREE:
        raise InputError(f"degree must be at most {MAX_DEGREE}, found {degree}")
    check_integer(degree + 2, nodes_per_axis=nodes_per_axis)
    oracle = Oracle(data, gradient, vectorised, degree, mean_labels)
    if nodes_per_axis is not None and int(nodes_per_axis) ** oracle.columns > MAX_NODES:
        raise InputError(
            f"{nodes_per_axis} nodes on each of {oracle.columns} axes exceed the limit of {MAX_NODES:,} nodes"
        )
    start = finite_array("start", start, (None,)).copy()
    # Half of the permitted gradient norm is left for the interpolation error.
    descent = Descent(_rule(accelerated), start, smoothness, convexity, accuracy / 4)

    with np.errstate(all="ignore"), show_progress("lpi_gd", "gradients") as progress:
        oracle.report = progress.advance
        if nodes_per_axis is not None:
            found: Solution | str = on_fixed_grid(oracle, descent, int(nodes_per_axis), verify)
        else:
            found = search_grids(oracle, descent, accuracy, verify)
        solution = on_the_data(oracle, descent) if isinstance(found, str) else found

    history, points = np.array(solution.path.history), solution.points
    exact_cost = solution.path.gradients * len(oracle.data)
    if solution.excess_loss > accuracy:
        warn(f"the excess loss may be as large as {solution.excess_loss:.1e}; raise or omit nodes_per_axis")
    if isinstance(found, str):
        warn(f"LPI-GD saves nothing here: {found}, so it used exact gradients")
    elif oracle.evaluations >= exact_cost:
        cause = f"it evaluated {oracle.evaluations:,} gradients, and exact descent needs about {exact_cost:,}"
        warn(f"LPI-GD saves nothing here: {cause}")
    return LpiResult(
        solution=history[-1].copy(),
        excess_loss=solution.excess_loss,
        history=history,
        nodes_per_axis=solution.per_axis,
        nodes=points.rows,
        weights=points.weights,
        evaluations=oracle.evaluations,
        saving=exact_cost / oracle.evaluations,
    )


def _rule(accelerated: bool | str) -> Rule:
    if not isinstance(accelerated, str):
        return ACCELERATIONS["nesterov"] if accelerated else plain
    if accelerated not in ACCELERATIONS:
        names = ", ".join(map(repr, ACCELERATIONS))
        raise InputError(f"accelerated must be True, False or one of {names}, found {accelerated!r}")
    return ACCELERATIONS[accelerated]
