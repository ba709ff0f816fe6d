"""The dual active-set method of Goldfarb and Idnani (1983), for argmin ‖w‖ subject to `rows @ w` ≥ 1.

It orthogonalises the rows themselves and never forms their Gram matrix, so each column's rounding errors stay
proportional to that column's own scale.
"""

from __future__ import annotations

import math

import numpy as np

from .._program import InputError
from ._checks import Array
from ._signed_rows import SignedRows, dense

MAX_SPARSE_BASIS_ENTRIES = 2**27


class RoundingError(Exception):
    """Rounding errors prevent an answer."""


def dual_active_set(rows: SignedRows) -> tuple[Array, Array] | None:
    """Returns w and the indices of its support, or `None` if 0 is in the rows' convex hull."""
    scales = rows.column_scales()
    used = np.flatnonzero(scales)
    if len(used) == 0:
        return None
    matrix = rows.matrix if len(used) == len(scales) else rows.matrix[:, used]
    capacity = min(matrix.shape)
    if rows.is_sparse:
        capacity = min(capacity, MAX_SPARSE_BASIS_ENTRIES // len(used))
    active = _ActiveSet(scales[used], capacity)
    for _ in range(100 * (capacity + 1)):
        margins = matrix @ active.w
        # The active rows lie on the margin, so their errors show how much is only rounding.
        for attempt in range(4):
            error = np.abs(margins[active.indices] - 1).max(initial=0)
            if error <= 1e-11 or attempt == 3:
                break
            active.refine(margins)
            margins = matrix @ active.w
        worst = int(margins.argmin())
        if margins[worst] < 1 - 1e-9 - 2 * error:
            if not active.enforce(worst, dense(matrix[worst]).ravel()):
                return None
        elif error <= 1e-7:
            w = np.zeros(len(scales))
            w[used] = active.w
            return w, np.sort(active.indices)
        else:
            break
    raise RoundingError


class _ActiveSet:
    """The shortest w that puts the active rows A on the margin, with an orthonormal basis Q = T A of their span."""

    def __init__(self, scales: Array, capacity: int) -> None:
        self.scales = scales
        self.w = np.zeros(len(scales))
        self.indices = np.zeros(0, dtype=int)
        self.multipliers = np.zeros(0)
        self.basis = np.empty((capacity, len(scales)))
        self.transform = np.zeros((capacity, capacity))

    def enforce(self, index: int, row: Array) -> bool:
        """Moves w until a violated row is on the margin. Returns `False` if the active rows contradict it."""
        multiplier = 0.0
        while True:
            normal, coefficients = self._split(row)
            squared_norm = normal @ normal
            size = 1 + np.abs(coefficients).sum()
            is_dependent = len(self.indices) == len(row) or (np.abs(normal) <= 1e-14 * size * self.scales).all()
            full_step = math.inf if is_dependent else (1 - row @ self.w) / squared_norm
            # The step ends early where an active row's multiplier reaches 0.
            limits = np.where(coefficients > 1e-14 * size * is_dependent, self.multipliers / coefficients, math.inf)
            step = min(full_step, limits.min(initial=math.inf))
            if not math.isfinite(step):
                if is_dependent:
                    return False
                raise RoundingError
            if not is_dependent:
                self.w += step * normal
            self.multipliers = np.maximum(self.multipliers - step * coefficients, 0)
            multiplier += step
            if step == full_step:
                self._add(index, normal, coefficients, multiplier)
                return True
            self._drop(int(limits.argmin()))

    def refine(self, margins: Array) -> None:
        """Corrects w for the rounding errors that the active rows' margins show."""
        k = len(self.indices)
        self.w += (self.transform[:k, :k] @ (1 - margins[self.indices])) @ self.basis[:k]

    def _split(self, row: Array) -> tuple[Array, Array]:
        """Returns n and r in row = n + r A, where n is orthogonal to the active rows."""
        k = len(self.indices)
        basis = self.basis[:k]
        normal, coordinates, norm = row, np.zeros(k), math.sqrt(row @ row)
        # Gram–Schmidt leaves errors in proportion to what it removed, and n can be far shorter than the row.
        for _ in range(4):
            correction = basis @ normal
            normal, coordinates = normal - correction @ basis, coordinates + correction
            if math.sqrt(correction @ correction) * norm <= 10 * (normal @ normal):
                break
        return normal, coordinates @ self.transform[:k, :k]

    def _add(self, index: int, normal: Array, coefficients: Array, multiplier: float) -> None:
        k, norm = len(self.indices), math.sqrt(normal @ normal)
        if k == len(self.basis):
            raise InputError(
                f"these sparse data are ill-conditioned and need more than {k:,} support vectors, the limit for "
                f"{len(normal):,} columns; scale the columns of X, or use fewer rows"
            )
        self.basis[k] = normal / norm
        self.transform[:k, k] = 0
        self.transform[k, :k] = -coefficients / norm
        self.transform[k, k] = 1 / norm
        self.indices = np.concatenate([self.indices, [index]])
        self.multipliers = np.concatenate([self.multipliers, [multiplier]])

    def _drop(self, position: int) -> None:
        """Removes an active row. A reflection first confines it to one basis vector, which goes with it."""
        k = len(self.indices)
        basis, transform = self.basis[:k], self.transform[:k, :k]
        v = transform[:, position] / np.linalg.norm(transform[:, position])
        # Reflecting onto the largest entry keeps basis vectors of different scales apart.
        pivot = int(np.abs(v).argmax())
        v[pivot] += math.copysign(1, v[pivot])
        for matrix in (basis, transform):
            matrix -= np.dot(v[:, None] / abs(v[pivot]), (v @ matrix)[None])
            matrix[pivot] = matrix[-1]
        for array in (transform.T, self.indices, self.multipliers):
            array[position] = array[-1]
        self.indices, self.multipliers = self.indices[:-1], self.multipliers[:-1]
