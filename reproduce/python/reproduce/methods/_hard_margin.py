"""The hard-margin SVM through the origin: argmin ‖w‖ subject to `rows @ w` ≥ 1."""

from __future__ import annotations

from typing import NamedTuple

import numpy as np

from .._program import InputError
from ._active_set import RoundingError, dual_active_set
from ._checks import Array, require, warn
from ._extension import kernels
from ._progress import show_progress
from ._signed_rows import MAX_SMALL_SIDE, SignedRows
from ._sparse_newton import SUSPECTS, augmented_lagrangian, has_contradiction

MAX_PIVOTS = 30
# Coordinate descent gives way to Newton steps unless it gains a digit in this many passes over all rows, on average.
PASSES_PER_DIGIT = 120
MAX_DIGITS = 10
# The dense solver needs seconds for more rows and columns than this.
MAX_QUICK_SIDE = 1000


class Separator(NamedTuple):
    """The SVM's weights, and the indices of its support vectors."""

    weights: Array
    support: Array


def separate(rows: SignedRows, intercept: bool) -> Separator:
    """Solves the SVM, or says why it cannot. With `intercept`, the last column holds the labels' signs."""
    with np.errstate(all="ignore"):
        try:
            if separator := _solve(rows):
                return separator
        except RoundingError:
            pass
        # Separability does not depend on the columns' scales, but rounding errors do.
        try:
            is_separable = _solve(_standardise(rows, intercept)) is not None
        except RoundingError:
            raise InputError(
                "rounding errors hide whether the classes are linearly separable; "
                "centre the columns of X and remove nearly collinear ones"
            ) from None
    if is_separable:
        raise InputError("the classes are separable, but rounding errors hide the margin; standardise the columns of X")
    remedy = "; add features or remove the overlap" if intercept else " through the origin; try intercept=True"
    raise InputError(f"the classes are not linearly separable{remedy}")


def _standardise(rows: SignedRows, intercept: bool) -> SignedRows:
    if intercept and not rows.is_sparse:
        signs = rows.matrix[:, -1:]
        # Subtracting a row, unlike the mean, leaves a constant column exactly zero.
        origin = np.append(signs[0] * rows.matrix[0, :-1], 0)
        rows = SignedRows(rows.matrix - signs * origin)
    scales = rows.column_scales()
    factors = 1 / np.where(scales > 0, scales, 1)
    if rows.is_sparse:
        return SignedRows(rows.matrix @ require("scipy.sparse", "a sparse X").diags(factors))
    return SignedRows(rows.matrix * factors)


def _solve(rows: SignedRows) -> Separator | None:
    """Returns the solution, or `None` if there is none."""
    if rows.is_sparse and min(rows.matrix.shape) > MAX_SMALL_SIDE:
        if separator := _coordinate_descent(rows):
            return separator
        with show_progress("max_margin", "Newton steps") as progress:
            estimate = augmented_lagrangian(rows, progress)
        if estimate is None:
            return None
        if estimate.is_optimal:
            return Separator(estimate.weights, np.flatnonzero(estimate.multipliers))
        if min(rows.matrix.shape) > MAX_QUICK_SIDE:
            warn(
                "the classes overlap or their margin is tiny, so max_margin continues with a dense solver, which can "
                "take minutes; add features, remove mislabelled rows or scale the columns of X"
            )
    if rows.is_wide and rows.gram is not None:
        multipliers, is_optimal = _block_pivoting(rows, rows.gram)
        if is_optimal:
            return Separator(rows.matrix.T @ multipliers, np.flatnonzero(multipliers))
        if len(multipliers) > 4 * SUSPECTS and has_contradiction(rows, multipliers):
            return None
    solution = dual_active_set(rows)
    return None if solution is None else Separator(*solution)


def _coordinate_descent(rows: SignedRows) -> Separator | None:
    """Returns the solution if the paper's coordinate descent finds it soon, as it does for most texts."""
    solver, digits = kernels.CoordinateDescent(rows.arrays), 1
    with show_progress("max_margin", "passes") as progress:
        while not solver.advance(rows.arrays, digits * PASSES_PER_DIGIT):
            progress.advance(solver.passes - progress.count)
            if solver.passes >= digits * PASSES_PER_DIGIT:
                if digits > MAX_DIGITS or not solver.violation() < 10.0 ** (1 - digits):
                    return None
                digits += 1
    return Separator(solver.weights(), np.flatnonzero(solver.multipliers()))


def _block_pivoting(rows: SignedRows, gram: Array) -> tuple[Array, bool]:
    """Returns multipliers λ for w = Σ λᵢ rowᵢ, and whether they meet the optimality conditions.

    Each iteration puts a guessed support on the margin, and then exchanges all rows that violate a condition. That
    suits wide data, most of whose rows are support vectors, but it can cycle, and it squares the condition number.
    """
    count = rows.matrix.shape[0]
    multipliers, residual, support = np.zeros(count), np.ones(count), np.ones(count, dtype=bool)
    wrong, refinements = ~support, 0
    for _ in range(MAX_PIVOTS):
        if wrong.any():
            multipliers, residual, support = np.zeros(count), np.ones(count), support ^ wrong
        step, is_solved = _solve_gram(gram[support][:, support], residual[support])
        multipliers[support] += step
        residual = 1 - rows.matrix @ (rows.matrix.T @ multipliers)
        wrong = np.where(support, multipliers < 0, residual > 1e-9)
        if not wrong.any() and np.abs(residual[support]).max() <= 1e-9:
            return multipliers, True
        refinements += not wrong.any()
        if not is_solved or refinements > 3:
            break
    return multipliers, False


def _solve_gram(gram: Array, target: Array) -> tuple[Array, bool]:
    """Solves `gram` x = `target`, overwriting `gram`. Returns x, and whether to trust it."""
    # The ridge admits duplicate rows; the caller's refinement removes its bias.
    np.fill_diagonal(gram, gram.diagonal() * (1 + 1e-13))
    try:
        x = np.linalg.solve(gram, target)
    except np.linalg.LinAlgError:
        return (gram.diagonal() == 0).astype(float), False
    return x, bool(np.isfinite(x).all())
