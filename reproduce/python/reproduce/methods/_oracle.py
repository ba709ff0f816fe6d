"""The user's gradient, averaged over rows or grid nodes, with a count of its evaluations."""

from __future__ import annotations

import math
from dataclasses import dataclass
from functools import partial
from typing import Any, Callable

import numpy as np

from .._program import InputError
from ._checks import Array, finite_array, real_array
from ._interpolation import weighted_nodes
from ._rules import Gradient

MAX_COLUMNS = 4
CHUNK_ROWS = 4096


class BudgetSpent(Exception):
    """The next gradient would exceed the budget."""


@dataclass(frozen=True, eq=False)
class Points:
    """Weighted rows of the data, or weighted nodes of a grid."""

    rows: Array
    weights: Array

    @classmethod
    def equal(cls, rows: Array) -> Points:
        """Gives each row the same weight."""
        return cls(rows, np.full(len(rows), 1 / len(rows)))

    def __len__(self) -> int:
        return len(self.weights)


class Oracle:
    """A dataset and its per-sample gradient."""

    def __init__(
        self, data: Any, gradient: Callable[[Array, Array], Any], vectorised: bool, degree: int, mean_labels: bool
    ) -> None:
        rows = finite_array("data", data)
        if rows.ndim not in (1, 2) or rows[0].size > MAX_COLUMNS:
            raise InputError(f"data has shape {rows.shape}; expected rows of 1 to {MAX_COLUMNS} columns")
        # These are the columns that the grid covers.
        self.data, self.columns, self.degree = Points.equal(rows), rows[0].size - bool(mean_labels), degree
        if self.columns == 0:
            raise InputError("mean_labels needs a column of features before the label")
        by_column = np.ascontiguousarray(rows.reshape(len(rows), -1).T[: self.columns])
        self.range = by_column.min(axis=1), by_column.max(axis=1)
        self.gradient = gradient if vectorised else partial(_row_by_row, gradient)
        self.evaluations = 0
        self.report: Callable[[int], None] = lambda count: None
        """Receives the number of gradients after each chunk."""

    def sample(self, count: int) -> Points:
        """Returns a fixed random sample of the rows."""
        indices = np.random.default_rng(0).choice(len(self.data), min(count, len(self.data)), replace=False)
        return Points.equal(self.data.rows[indices])

    def grid(self, per_axis: int, points: Points) -> Points:
        """Returns the nodes that replace some rows, on a grid that spans all the data."""
        rows = points.rows.reshape(len(points), -1)
        labels = rows[:, -1] if rows.shape[1] > self.columns else None
        nodes, weights = weighted_nodes(rows[:, : self.columns], per_axis, self.degree, *self.range, labels)
        return Points(nodes.reshape(-1, *points.rows.shape[1:]), weights)

    def mean(self, points: Points, theta: Array, *, is_trial: bool = False) -> Array:
        """Returns the weighted mean gradient. Only in a trial, of a step or of a grid, may it be NaN or infinite."""
        total = np.zeros(len(theta))
        for start in range(0, len(points), CHUNK_ROWS):
            rows = points.rows[start : start + CHUNK_ROWS]
            self.evaluations += len(rows)
            try:
                terms = self.gradient(rows.copy(), theta.copy())
            except (ArithmeticError, ValueError) as error:
                # `math` raises these where NumPy returns NaN or infinity.
                if not is_trial or isinstance(error, InputError):
                    raise
                return np.full(len(theta), math.nan)
            self.report(len(rows))
            terms = real_array("the gradient", terms, (len(rows), len(theta)))
            total += points.weights[start : start + CHUNK_ROWS] @ terms
            if not is_trial and not np.isfinite(total).all():
                point = rows[np.isfinite(terms).all(axis=1).argmin()]
                is_row = (self.data.rows == point).reshape(len(self.data), -1).all(axis=1).any()
                hint = "" if is_row else "; grid nodes lie up to an eighth of the range beyond the data"
                raise InputError(f"the gradient is NaN or infinite at the point {point}{hint}")
        return total

    def trial(self, points: Points, limit: float = math.inf) -> Gradient:
        """Returns the gradient for a descent. It raises `BudgetSpent` rather than exceed `limit` evaluations in all."""

        def gradient(theta: Array) -> Array:
            if self.evaluations + len(points) > limit:
                raise BudgetSpent
            return self.mean(points, theta, is_trial=True)

        return gradient


def _row_by_row(gradient: Callable[[Array, Array], Any], rows: Array, theta: Array) -> Array:
    gradients = np.empty((len(rows), len(theta)))
    for i, row in enumerate(rows):
        gradients[i] = real_array("the gradient", gradient(row, theta.copy()), theta.shape)
    return gradients
