"""Drives the paper's dual active-set solver, for argmin ‖w‖ subject to `rows @ w` ≥ 1."""

from __future__ import annotations

import numpy as np

from .._program import InputError
from ._checks import Array
from ._extension import kernels
from ._progress import show_progress
from ._signed_rows import SignedRows, without_empty_columns

MAX_SPARSE_BASIS_ENTRIES = 2**27


class RoundingError(Exception):
    """Rounding errors prevent an answer."""


def dual_active_set(rows: SignedRows) -> tuple[Array, Array] | None:
    """Returns w and the indices of its support, or `None` if 0 is in the rows' convex hull."""
    max_support, dimension = rows.matrix.shape
    used: Array | slice = slice(None)
    if rows.is_sparse:
        # The solver keeps a dense vector for each support vector.
        matrix, used = without_empty_columns(rows.matrix)
        rows, max_support = SignedRows(matrix), MAX_SPARSE_BASIS_ENTRIES // max(matrix.shape[1], 1)

    solver = kernels.ActiveSet(rows.arrays)
    with show_progress("max_margin", "pivots") as progress:
        while (outcome := solver.advance(rows.arrays, max_support)) is None:
            progress.advance(solver.steps - progress.count)
    if outcome == "inseparable":
        return None
    if outcome == "rounding":
        raise RoundingError
    if outcome == "too large":
        raise InputError(
            f"these sparse data are ill-conditioned and need more than {max_support:,} support vectors, the limit for "
            f"{rows.matrix.shape[1]:,} columns; scale the columns of X, or use fewer rows"
        )
    w = np.zeros(dimension)
    w[used] = solver.weights()
    return w, np.array(sorted(solver.support()))
