"""Local polynomial interpolation: weighted grid nodes that replace a dataset in the mean of a smooth function."""

from __future__ import annotations

import numpy as np

from ._checks import Array

# The data are scaled to [MARGIN, 1 − MARGIN], inside the grid {1/m, …, 1}ᵈ.
MARGIN = 0.1
CHUNK_ENTRIES = 2**18


def weighted_nodes(data: Array, per_axis: int, degree: int) -> tuple[Array, Array]:
    """Returns the nodes of non-zero weight, in the data's units, and their weights.

    A row's weights evaluate a least-squares polynomial through the nearby nodes at that row. The kernel is a product
    over the axes, so products of each axis's orthogonal polynomials are orthogonal, and no linear system is needed.
    """
    count, dimension = data.shape
    low, span = data.min(axis=0), np.ptp(data, axis=0) / (1 - 2 * MARGIN)
    positions = per_axis * (MARGIN + (data - low) / np.where(span > 0, span, 1))
    weights = np.zeros(per_axis**dimension)
    chunk_rows = max(1, CHUNK_ENTRIES // (2 * degree + 4) ** dimension)
    for start in range(0, count, chunk_rows):
        first, *others = positions[start : start + chunk_rows].T
        indices, factors = _window(first, per_axis, degree)
        # products[s] sums the terms of total degree at most s, over the axes so far.
        products = list(np.cumsum(factors, axis=0))
        for axis, position in enumerate(others, start=2):
            window, factors = _window(position, per_axis, degree)
            indices = (per_axis * indices[:, :, None] + window[:, None, :]).reshape(len(first), -1)
            products = [
                (np.stack(products[s::-1], axis=2) @ factors[: s + 1].swapaxes(0, 1)).reshape(indices.shape)
                for s in ([degree] if axis == dimension else range(degree + 1))
            ]
        np.add.at(weights, indices.ravel(), products[-1].ravel())
    used = np.flatnonzero(weights)
    nodes = (np.column_stack(np.unravel_index(used, (per_axis,) * dimension)) + 1) / per_axis
    return low + span * (nodes - MARGIN), weights[used] / count


def _window(position: Array, per_axis: int, degree: int) -> tuple[Array, Array]:
    """Returns the indices of each position's nodes on one axis, and K p(v) p(0)/‖p‖² for each orthogonal polynomial p.

    v is a node's offset in units of the bandwidth, and K the Epanechnikov kernel.
    """
    bandwidth = degree + 2
    nodes = np.maximum(np.floor(position - bandwidth), 0) + np.arange(1, min(2 * bandwidth, per_axis) + 1)[:, None]
    v = (nodes - position) / bandwidth
    kernel = np.maximum(1 - v * v, 0) * (nodes <= per_axis)
    # An extra node without weight gives p(0).
    v, kernel = (np.pad(array, [(0, 1), (0, 0)]) for array in (v, kernel))
    previous, p, previous_norm, factors = np.zeros_like(v), np.ones_like(v), 1.0, []
    for _ in range(degree + 1):
        squares = kernel * p * p
        norm = squares.sum(axis=0)
        factors.append((kernel * p * (p[-1] / norm))[:-1].T)
        previous, p = p, (v - (squares * v).sum(axis=0) / norm) * p - norm / previous_norm * previous
        previous_norm = norm
    return np.minimum(nodes, per_axis).astype(int).T - 1, np.array(factors)
