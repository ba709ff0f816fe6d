"""`ErrorFeedback` against the same step with NumPy's `argpartition`."""

from __future__ import annotations

from typing import Any

import numpy as np
from measure import Array, alternate, digits, ratio, table

from reproduce.methods import ErrorFeedback

STEP_SIZE = 0.1
DENSITY = 0.01


def compare(dimension: int, dtype: Any) -> list[str]:
    k, steps = max(1, round(DENSITY * dimension)), max(3, 10**6 // dimension)
    # Overlapping windows of one vector give every step another gradient.
    noise = np.random.default_rng(0).standard_normal(dimension + 16 * steps, dtype)
    gradients = [noise[16 * step :][:dimension] for step in range(steps)]

    def ours() -> Array:
        worker = ErrorFeedback(k, dimension)
        for gradient in gradients:
            worker.compress(STEP_SIZE, gradient)
        return worker.residual

    def theirs() -> Array:
        residual = np.zeros(dimension, dtype)
        for gradient in gradients:
            residual += STEP_SIZE * gradient
            indices = np.argpartition(np.abs(residual), -k)[-k:]
            _, residual[indices] = residual[indices], 0
        return residual

    (our_time, found), (their_time, expected) = alternate(ours, theirs)
    # NumPy breaks ties differently.
    if (different := np.mean(found != expected)) > 1e-3:
        raise SystemExit(f"{dimension} entries: {different:.1%} of the residuals differ")
    return [f"`{np.dtype(dtype)}`", f"{dimension:,}", digits(1e6 * our_time / steps), ratio(our_time, their_time)]


def tables() -> dict[str, str]:
    rows = (compare(dimension, dtype) for dtype in (np.float32, np.float64) for dimension in (650, 10**4, 10**5, 10**7))
    return {"feedback": table(["Type", "Entries", "Ours, µs", "Ours ÷ `argpartition`"], rows)}
