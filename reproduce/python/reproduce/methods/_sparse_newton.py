"""An augmented Lagrangian method for argmin ‖w‖ subject to `rows @ w` ≥ 1, for large sparse matrices.

With multipliers λ and a penalty σ, it minimises ‖w‖²/2 + ‖max(0, λ + σ (1 − A w))‖²/(2σ) by Newton steps, and then
replaces λ by the vector inside the second norm. The Hessian is I + σ AᵀA over the rows with a positive entry there. It
stays positive definite when rows depend on each other, as those of short texts do, so conjugate gradients can solve it.
"""

from __future__ import annotations

import math
from typing import Any, NamedTuple

import numpy as np

from ._active_set import RoundingError, dual_active_set
from ._checks import Array
from ._progress import Progress
from ._signed_rows import SignedRows, without_empty_columns

MAX_NEWTON_STEPS = 400
MAX_CG_STEPS = 1000
# A penalty that grows faster changes the support so much that Newton's steps become short.
PENALTY_GROWTH = 3
USUAL_PENALTY, MAX_PENALTY = 1e4, 1e8
# A Newton step may leave this multiple of the multipliers' change in the gradient.
INEXACTNESS = 4
SUSPECTS = 100


class Estimate(NamedTuple):
    """The last weights and multipliers, and whether they meet the optimality conditions."""

    weights: Array
    multipliers: Array
    is_optimal: bool


def augmented_lagrangian(rows: SignedRows, progress: Progress) -> Estimate | None:
    """Returns the best estimate, or `None` if some rows contradict each other."""
    if not rows.matrix.getnnz(axis=1).all():
        return None
    # The matrices below share arrays with this one, so SciPy must have no reason to sort them in place.
    rows.matrix.sum_duplicates()
    matrix, columns = without_empty_columns(rows.matrix)
    # A column of much larger numbers, such as a text's length, would hide the others' gradient.
    scales = SignedRows(matrix).column_scales()
    factors = np.minimum(1, 10 * np.median(scales) / scales)
    matrix = _with_entries(matrix, matrix.data * factors[matrix.indices])
    norms = np.sqrt(_with_entries(matrix, matrix.data**2) @ np.ones(len(columns)))
    matrix = _with_entries(matrix, matrix.data / np.repeat(norms, np.diff(matrix.indptr)))

    # The rows now have unit length, and w = `factors` * u.
    transposed, ridge, targets = matrix.T, factors**2, 1 / norms
    u, multipliers, slack = np.zeros(len(columns)), np.zeros(len(norms)), targets
    penalty, last_error, updates, may_update, is_optimal = 1.0, math.inf, 0, False, False
    for _ in range(MAX_NEWTON_STEPS):
        progress.advance()
        shifted = multipliers + penalty * slack
        proposed = np.maximum(shifted, 0)
        g, change = ridge * u - transposed @ proposed, proposed - multipliers
        size, error = math.sqrt(g @ g), np.abs(change * norms).max() / penalty
        negligible = 1e-9 * (ridge @ u**2) / (math.sqrt(u @ u) or 1)
        if (is_optimal := error <= 1e-9 and size <= negligible) or not math.isfinite(size):
            multipliers = proposed
            break
        tolerance = max(INEXACTNESS * math.sqrt(change @ change / penalty), negligible)
        if may_update and size <= tolerance and error > 1e-9:
            multipliers, slack, updates, may_update = proposed, targets - matrix @ u, updates + 1, False
            # While a row stays misclassified, the multipliers of contradictory rows outgrow all others.
            if error >= 1 and updates in (6, 9, 12, 15) and has_contradiction(rows, multipliers):
                return None
            if penalty < USUAL_PENALTY or error > last_error / 5:
                penalty = min(PENALTY_GROWTH * penalty, MAX_PENALTY)
            last_error = error
            continue
        residual = max(0.01 * size, min(tolerance, size) / 2) if error > 1e-9 else negligible / 2
        step = _newton_step(matrix[shifted > 0], ridge, penalty, g, residual)
        gains = matrix @ step
        length = _line_search(shifted, gains, penalty, (ridge * u) @ step, ridge @ step**2, g @ step)
        u, slack, may_update = u + length * step, slack - length * gains, True

    weights = np.zeros(rows.matrix.shape[1])
    weights[columns] = factors * u
    return Estimate(weights, multipliers / norms, is_optimal)


def has_contradiction(rows: SignedRows, multipliers: Array) -> bool:
    """Returns whether the rows with the largest multipliers are inseparable, such as duplicates with both labels."""
    suspects = np.argsort(-np.abs(multipliers))[:SUSPECTS]
    try:
        return dual_active_set(SignedRows(rows.matrix[suspects])) is None
    except RoundingError:
        return False


def _newton_step(support: Any, ridge: Array, penalty: float, g: Array, tolerance: float) -> Array:
    """Solves (diag(`ridge`) + σ AᵀA) x = −g by conjugate gradients, for the rows A of the support."""
    step = -g / ridge
    support, columns = without_empty_columns(support)
    transposed, ridge, residual = support.T, ridge[columns], -g[columns]
    x, direction, squares = np.zeros(len(columns)), residual.copy(), residual @ residual
    for _ in range(MAX_CG_STEPS):
        if not squares > tolerance**2:
            break
        product = transposed @ (penalty * (support @ direction))
        product += ridge * direction
        length = squares / (direction @ product)
        x += length * direction
        residual -= length * product
        previous, squares = squares, residual @ residual
        direction *= squares / previous
        direction += residual
    step[columns] = x
    return step


def _line_search(shifted: Array, gains: Array, penalty: float, linear: float, square: float, initial: float) -> float:
    """Returns a length at which the derivative along the step, which is piecewise linear, is 1 % of its `initial`."""
    length, low, high = 1.0, 0.0, math.inf
    for _ in range(20):
        proposed = shifted - length * penalty * gains
        active = gains * (proposed > 0)
        derivative = linear + length * square - proposed @ active
        if not abs(derivative) > 0.01 * abs(initial):
            break
        low, high = (length, high) if derivative < 0 else (low, length)
        length -= derivative / (square + penalty * (active @ active))
        if not low < length < high:
            length = (low + min(high, 2 * low + 1)) / 2
    return length


def _with_entries(matrix: Any, entries: Array) -> Any:
    return type(matrix)((entries, matrix.indices, matrix.indptr), matrix.shape)
