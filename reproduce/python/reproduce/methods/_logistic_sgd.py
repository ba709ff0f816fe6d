"""Drives the paper's SGD kernel on the logistic loss: w ← w + s Σ y x / (1 + exp(y w·x)) for each batch."""

from __future__ import annotations

from collections.abc import Iterator

import numpy as np

from ._checks import Array
from ._extension import kernels
from ._signed_rows import SignedRows

# A slice of epochs reads about this many entries, which takes up to about 50 ms.
SLICE_ENTRIES = 2**24
# Its orders and iterates have about this many, so that they stay in the cache.
SLICE_OUTPUTS = 2**18
# The kernel for sparse margins is fastest on a multiple of this many iterates.
MARGIN_LANES = 4


def slices(rows: SignedRows, path: Array) -> Iterator[Array]:
    """Splits a path of iterates into views that are quick to compute and to measure."""
    size = max(1, min(SLICE_ENTRIES // max(rows.matrix.size, 1), SLICE_OUTPUTS // sum(rows.matrix.shape)))
    if size > MARGIN_LANES:
        size -= size % MARGIN_LANES
    return (path[start : start + size] for start in range(0, len(path), size))


def sgd(
    rows: SignedRows, step_size: float, batch: int, path: Array, rng: np.random.Generator | None
) -> Iterator[Array]:
    """Fills `path` with w after each epoch, starting from 0, and yields each slice when it is finished.

    Without `rng`, every epoch takes the rows in their order.
    """
    count, dimension = rows.matrix.shape
    w = np.zeros(dimension)
    for part in slices(rows, path):
        orders = np.tile(np.arange(count), (len(part), 1))
        if rng is not None:
            rng.permuted(orders, axis=1, out=orders)
        kernels.sgd(rows.arrays, step_size, min(batch, count), orders.astype(np.uint32), w, part)
        yield part
