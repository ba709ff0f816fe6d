"""SGD on the logistic loss, in blocks of steps: w ← w + s Σ y x / (1 + exp(y w·x)) for each batch.

A Python loop over single rows spends its time in NumPy's overhead. Within a block, each row's coefficient depends
only on those of earlier batches, through the rows' inner products. Fixed-point iteration solves this triangular system
for the whole block at once: exactly after one iteration per batch, and usually to rounding error after a few.
"""

from __future__ import annotations

import numpy as np

from ._checks import Array
from ._signed_rows import SignedRows, dense

BLOCK_ROWS = 128
# Larger batches amortise the overhead themselves.
MAX_BLOCKED_BATCH = 8


def sgd(rows: SignedRows, step_size: float, batch: int, epochs: int, rng: np.random.Generator | None) -> Array:
    """Returns w after each epoch, starting from 0. Without `rng`, every epoch takes the rows in their order."""
    count, dimension = rows.matrix.shape
    size = BLOCK_ROWS // batch * batch if batch <= MAX_BLOCKED_BATCH else batch
    batches = np.arange(min(size, count)) // batch
    earlier = (batches[:, None] > batches).astype(float) if batches[-1] else None
    path, w, totals = np.empty((epochs, dimension)), np.zeros(dimension), np.zeros(count)
    with np.errstate(over="ignore"):
        for epoch in range(epochs):
            order = np.arange(count) if rng is None else rng.permutation(count)
            for block in (order[start : start + size] for start in range(0, count, size)):
                if rows.gram is not None:
                    # Wide data are cheaper in terms of each row's total coefficient in w.
                    products = rows.gram[block]
                    coupling = None if earlier is None else _mask(products.take(block, axis=1), earlier)
                    totals[block] += _coefficients(products @ totals, coupling, step_size)
                else:
                    x = rows.matrix[block] if rows.is_sparse else rows.matrix.take(block, axis=0)
                    # The copy avoids BLAS's symmetric product, which is slower at this size.
                    coupling = None if earlier is None else _mask(dense(x @ x.T.copy()), earlier)
                    w += x.T @ _coefficients(x @ w, coupling, step_size)
            path[epoch] = w if rows.gram is None else rows.matrix.T @ totals
    return path


def _mask(products: Array, earlier: Array) -> Array:
    products *= earlier[: len(products), : len(products)]
    return products


def _coefficients(scores: Array, coupling: Array | None, step_size: float) -> Array:
    """Solves c = s/(1 + exp(scores + coupling @ c)), for a strictly lower triangular `coupling`."""
    c: Array = step_size / (1 + np.exp(scores))
    if coupling is not None:
        for _ in range(len(c)):
            previous, c = c, step_size / (1 + np.exp(scores + coupling.dot(c)))
            change = c - previous
            if change.dot(change) < 1e-26 * c.dot(c) or not change.any():
                break
    return c
