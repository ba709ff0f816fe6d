"""Local polynomial interpolation: weighted grid nodes that replace a dataset in the mean of a smooth function."""

from __future__ import annotations

from collections.abc import Iterable, Iterator
from functools import lru_cache, reduce
from typing import NamedTuple

import numpy as np

from ._checks import Array

# The data are scaled to [MARGIN, 1 − MARGIN], inside the grid {1/m, …, 1}ᵈ.
MARGIN = 0.1
CHUNK_ENTRIES = 2**18
# Adding a tile's weights to the grid takes about as long as this many rows.
TILE_COST = 8
# The number of moments that stand for the rows of a cell, if these differ on only one axis.
MOMENTS = 12
# Rows that can be condensed are first condensed in blocks of this size, whose sorting stays in the cache.
BLOCK_ROWS = 2**15


class _Cells(NamedTuple):
    """Rows, grouped by their cell of the grid."""

    positions: Array
    """The rows' positions on each axis, in units of the grid's spacing."""
    masses: list[Array]
    order: Array
    """The row indices, cell by cell."""
    counts: Array
    """The number of rows in each occupied cell."""


def weighted_nodes(
    data: Array, per_axis: int, degree: int, low: Array, high: Array, labels: Array | None = None
) -> tuple[Array, Array]:
    """Returns the nodes of non-zero weight and their weights, for rows between `low` and `high`, in the same units.

    A row's weights evaluate a least-squares polynomial through the nearby nodes at that row. The kernel is a product
    over the axes, so products of each axis's orthogonal polynomials are orthogonal, and no linear system is needed.
    Rows between the same nodes form tiles, so that one matrix product sums their weights.

    With `labels`, each node gets their weighted mean as a last coordinate.
    """
    count, dimension = data.shape
    span = (high - low) / (1 - 2 * MARGIN)
    strides = per_axis ** np.arange(dimension)[::-1]

    def place(rows: slice) -> _Cells:
        positions = np.subtract(data[rows].T, low[:, None], order="C")
        positions /= np.where(span > 0, span, 1)[:, None]
        positions += MARGIN
        positions *= per_axis
        # Each row adds its mass to the nodes' weights, and its label to their sums of labels.
        masses = [np.ones(positions.shape[1]), *([] if labels is None else [labels[rows]])]
        return _cells(positions, masses, per_axis)

    cells = place(slice(BLOCK_ROWS))
    if count > BLOCK_ROWS and len(cells.order) == BLOCK_ROWS:
        cells = place(slice(None))
    elif count > BLOCK_ROWS:
        blocks = [cells, *(place(slice(start, start + BLOCK_ROWS)) for start in range(BLOCK_ROWS, count, BLOCK_ROWS))]
        masses = [np.concatenate(parts) for parts in zip(*(block.masses for block in blocks))]
        cells = _cells(np.hstack([block.positions for block in blocks]), masses, per_axis)
    positions, masses, order, counts = cells

    sums = np.zeros((len(masses), per_axis**dimension))
    window = min(2 * degree + 4, per_axis)
    row_entries = (degree + 1) * window ** ((dimension + 1) // 2)
    for rows, is_row in _tiles(order, counts, row_entries, window**dimension):
        tiles = [position[rows] for position in positions]
        # A label is constant within each tile, so one row gives its factors. Such axes go last.
        tiles = [tile[:, :1] if (tile == tile[:, :1]).all() else tile for tile in tiles]
        axes = sorted(range(dimension), key=lambda axis: -tiles[axis].shape[1])
        windows, factors = zip(*(_factors(tiles[axis], per_axis, degree) for axis in axes))
        offsets = [strides[axis] * nodes for axis, nodes in zip(axes, windows)]
        indices = reduce(lambda a, b: (a[:, :, None] + b[:, None]).reshape(len(a), -1), offsets)
        for total, mass in zip(sums, masses):
            # `_sum_products` overwrites its factors.
            own = list(factors) if mass is masses[-1] else [factor.copy() for factor in factors]
            np.add.at(total, indices.ravel(), _sum_products(own, is_row * mass[rows]).ravel())
    weights = sums[0]
    used = np.flatnonzero(weights)
    nodes = (np.column_stack(np.unravel_index(used, (per_axis,) * dimension)) + 1) / per_axis
    nodes = low + span * (nodes - MARGIN)
    if labels is not None:
        nodes = np.column_stack([nodes, sums[1, used] / weights[used]])
    return nodes, weights[used] / count


def _cells(positions: Array, masses: list[Array], per_axis: int) -> _Cells:
    """Groups the rows, and condenses them if that pays."""
    cells = _Cells(positions, masses, *_group(positions, per_axis))
    return _condense(cells) if len(cells.order) >= 4 * MOMENTS * len(cells.counts) else cells


def _group(positions: Array, per_axis: int) -> tuple[Array, Array]:
    """Returns the row indices, sorted by their cell of the grid, and the number of rows in each occupied cell."""
    # NumPy sorts short integers by radix.
    dtype = np.min_scalar_type(per_axis ** len(positions))
    keys = reduce(lambda keys, cells: keys * per_axis + cells, positions.astype(dtype))
    order = np.argsort(keys, kind="stable")
    keys = keys.take(order)
    return order, np.diff(np.flatnonzero(keys[1:] != keys[:-1]), prepend=-1, append=len(keys) - 1)


def _condense(cells: _Cells) -> _Cells:
    """Replaces a cell's rows by weighted Chebyshev points with the same first moments, if they differ on only one axis.

    A row's weights are nearly a polynomial in its offset within the cell. Their sum therefore changes by a tiny
    fraction of the interpolation error, and stays exact for the polynomials that the grid reproduces.
    """
    positions, masses, order, counts = cells
    starts, varying = np.cumsum(counts) - counts, {}
    for axis, position in enumerate(positions):
        position = position.take(order)
        if (np.minimum.reduceat(position, starts) < np.maximum.reduceat(position, starts)).any():
            varying[axis] = position
        if len(varying) > 1:
            return cells
    if not varying:
        return cells
    [(axis, offsets)] = varying.items()
    offsets -= np.floor(offsets)
    offsets -= 0.5

    corners = positions[:, order[starts]]
    corners[axis] = np.floor(corners[axis])
    points = np.cos(np.pi * (np.arange(MOMENTS) + 0.5) / MOMENTS) / 2
    condensed = np.repeat(corners, MOMENTS, axis=1)
    condensed[axis] += np.tile(0.5 + points, len(counts))

    def condense(mass: Array) -> Array:
        terms, moments = mass.take(order), np.empty((MOMENTS, len(counts)))
        for power in range(MOMENTS):
            moments[power] = np.add.reduceat(terms, starts)
            terms *= offsets
        return np.linalg.solve(np.vander(points, increasing=True).T, moments).T.ravel()

    return _Cells(condensed, list(map(condense, masses)), np.arange(condensed.shape[1]), np.full(len(counts), MOMENTS))


def _tiles(order: Array, counts: Array, row_entries: int, tile_entries: int) -> Iterator[tuple[Array, Array]]:
    """Yields chunks of tiles: row indices of one cell in each line, and a mask that is false for their padding."""
    ends = np.cumsum(counts)
    size = min((2**power for power in range(9)), key=lambda size: int((-(-counts // size)).sum()) * (size + TILE_COST))
    tiles = -(-counts // size)
    last = np.repeat(ends - 1, tiles)
    first = np.repeat(ends - counts - size * (np.cumsum(tiles) - tiles), tiles) + size * np.arange(len(last))
    chunk = max(1, CHUNK_ENTRIES // (size * row_entries + tile_entries))
    for start in range(0, len(last), chunk):
        slots, limit = first[start : start + chunk, None] + np.arange(size), last[start : start + chunk, None]
        yield order[np.minimum(slots, limit)], slots <= limit


def _factors(positions: Array, per_axis: int, degree: int) -> tuple[Array, Array]:
    """Evaluates `_window` for tiles of positions. The factors have the axes (tile, node, degree, row)."""
    cells = positions[:, 0].astype(np.intp)
    # All cells whose nodes avoid both ends of the axis are alike, so a short axis with one of them serves all sizes.
    short_axis = min(per_axis, 2 * degree + 5)
    shifts = np.minimum(np.maximum(cells - degree - 2, 0), per_axis - short_axis)
    windows, numerators, denominators = (table[cells - shifts] for table in _tables(short_axis, degree))
    offsets = 2 * (positions - cells[:, None]) - 1
    powers = np.ones((numerators.shape[2], *offsets.shape))
    for power in range(1, len(powers)):
        np.multiply(powers[power - 1], offsets, out=powers[power])
    factors = (numerators @ powers.swapaxes(0, 1)).reshape(*windows.shape, degree + 1, -1)
    factors *= 1 / (denominators @ powers.swapaxes(0, 1))[:, None]
    return windows + shifts[:, None], factors


@lru_cache(maxsize=None)
def _tables(per_axis: int, degree: int) -> tuple[Array, Array, Array]:
    """Returns each cell's nodes, and the coefficients of their factors' numerators and denominators.

    Within a cell, both are polynomials of degree at most 5 `degree` + 2 in an offset that runs from −1 to 1.
    """
    terms = 5 * degree + 3
    offsets = np.cos(np.pi * (np.arange(terms) + 0.5) / terms)
    windows, factors, norms = _window((np.arange(per_axis)[:, None] + (offsets + 1) / 2).ravel(), per_axis, degree)
    # The products of the norms are the Hankel determinants of the kernel's moments.
    denominators = np.cumprod(norms, axis=0) ** 2 / norms

    def fit(values: Array) -> Array:
        coefficients = np.linalg.solve(np.vander(offsets, increasing=True)[None], values.reshape(per_axis, terms, -1))
        return np.ascontiguousarray(coefficients.swapaxes(1, 2))

    return windows[::terms], fit((factors * denominators[:, :, None]).transpose(1, 2, 0)), fit(denominators.T)


def _sum_products(factors: list[Array], masses: Array) -> Array:
    """Returns each tile's weights: the axes' products whose total degree is permitted, summed over the tile's rows."""
    degrees, varying = factors[0].shape[2], sum(factor.shape[3] > 1 for factor in factors)
    factors[0] *= masses[:, None, None] if varying else masses.sum(axis=1)[:, None, None, None]
    # With cumulative sums on the last axis, a total of exactly the largest degree includes all smaller totals.
    for s in range(1, degrees):
        factors[-1][:, :, s] += factors[-1][:, :, s - 1]
    if 0 < varying < len(factors):
        sums = np.stack(_sum_rows(factors[:varying], range(degrees)), axis=2)
        factors = [sums[..., None], reduce(_multiply, factors[varying:])]
    return _sum_rows(factors, [degrees - 1])[0]


def _sum_rows(factors: list[Array], totals: Iterable[int]) -> list[Array]:
    """For each total degree, sums the products of the axes' factors over the rows."""
    if len(factors) == 1:
        return [factors[0][:, :, s].sum(axis=2) for s in totals]
    half = len(factors) // 2
    left, right = reduce(_multiply, factors[:half]), reduce(_multiply, factors[half:])

    def flat(side: Array) -> Array:
        return side.reshape(*side.shape[:2], -1)

    return [
        (flat(left[:, :, s::-1]) @ flat(right[:, :, : s + 1]).swapaxes(1, 2)).reshape(len(left), -1) for s in totals
    ]


def _multiply(a: Array, b: Array) -> Array:
    """Joins the factors of two axes. Their degrees add, and totals above the largest degree are dropped."""
    tiles, window, degrees, rows = a.shape
    product = np.empty((tiles, window, window, degrees, rows))
    for s in range(degrees):
        np.einsum("tisr,tjsr->tijr", a[:, :, : s + 1], b[:, :, s::-1], out=product[:, :, :, s])
    return product.reshape(tiles, -1, degrees, rows)


def _window(position: Array, per_axis: int, degree: int) -> tuple[Array, Array, Array]:
    """Returns each position's nodes on one axis, and K p(v) p(0)/‖p‖² and ‖p‖² for each orthogonal polynomial p.

    v is a node's offset in units of the bandwidth, and K the Epanechnikov kernel.
    """
    bandwidth = degree + 2
    nodes = np.maximum(np.floor(position - bandwidth), 0) + np.arange(1, min(2 * bandwidth, per_axis) + 1)[:, None]
    v = (nodes - position) / bandwidth
    kernel = np.maximum(1 - v * v, 0) * (nodes <= per_axis)
    # An extra node without weight gives p(0).
    v, kernel = (np.pad(array, [(0, 1), (0, 0)]) for array in (v, kernel))
    previous, p, factors, norms = np.zeros_like(v), np.ones_like(v), [], [np.ones(len(position))]
    for _ in range(degree + 1):
        squares = kernel * p * p
        norm = squares.sum(axis=0)
        factors.append((kernel * p * (p[-1] / norm))[:-1].T)
        previous, p = p, (v - (squares * v).sum(axis=0) / norm) * p - norm / norms[-1] * previous
        norms.append(norm)
    return np.minimum(nodes, per_axis).astype(int).T - 1, np.array(factors), np.array(norms[1:])
