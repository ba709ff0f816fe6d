"""SGD with a constant step size on separable data, and its limit: the maximum margin (Nacson et al., 2019)."""

from __future__ import annotations

import math
from collections.abc import Iterator
from dataclasses import dataclass, field
from typing import Any

import numpy as np

from .._program import InputError
from ._checks import Array, check_integer, check_positive, finite_array


@dataclass(frozen=True, eq=False)
class MarginResult:
    """The maximum-margin classifier, and how close each iterate is to it. Step sizes multiply a batch's summed loss."""

    direction: Array
    """The unit vector of maximum margin. It is positive on the larger label; an intercept is its last entry."""
    margin: float
    """The maximum margin γ. The weights of the hard-margin SVM are `direction / margin`."""
    support: Array = field(repr=False)
    """The row indices of the support vectors."""
    iterates: Array = field(repr=False)
    """Your iterates, or SGD's weights after each epoch."""
    angles: Array = field(repr=False)
    """The angle between each iterate and `direction`, in radians; NaN for a zero iterate."""
    margins: Array = field(repr=False)
    """Each iterate's margin min y w·x/‖w‖, which is negative if it misclassifies a row."""
    step_size: float | None
    """The step size that SGD used; `None` for your own iterates."""
    step_limit: float
    """The step size below which the logistic loss provably tends to 0, if every epoch uses each row once."""
    step_limit_with_replacement: float
    """The same limit for batches that are sampled independently."""


def max_margin(
    X: Any,
    y: Any,
    iterates: Any = None,
    *,
    intercept: bool = False,
    epochs: int = 1000,
    batch: int = 1,
    step_size: float | None = None,
    shuffle: bool = True,
    seed: int = 0,
) -> MarginResult:
    """Finds the exact maximum-margin direction, and compares SGD on the logistic loss, or your iterates, with it.

    Args:
        X: One row of features per sample.
        y: One label per row, with two distinct values of any type.
        iterates: Your own weight vectors, one per row. Without them, SGD runs from w = 0.
        intercept: Whether to append a column of ones. Its weight counts towards ‖w‖, unlike an SVM's intercept.
        epochs: The number of passes over the data.
        batch: The batch size. The last batch of an epoch takes the remaining rows.
        step_size: The step size per sample. The default, 4/σ² for the spectral norm σ of X, is that of the
            experiments on real data, and usually far above the provable limit.
        shuffle: Whether to reshuffle the rows in each epoch.
        seed: The seed of the shuffles.
    """
    check_integer(1, epochs=epochs, batch=batch)
    check_positive(step_size=step_size)
    X = finite_array("X", X, (None, None))
    rows = _signs(y, len(X))[:, None] * (np.column_stack([X, np.ones(len(X))]) if intercept else X)
    separator = _separate(rows)
    if separator is None:
        remedy = "; add features or remove the overlap" if intercept else " through the origin; try intercept=True"
        raise InputError(f"the classes are not linearly separable{remedy}")
    weights, support = separator
    margin, sigma = 1 / float(np.linalg.norm(weights)), float(np.linalg.norm(rows, 2))
    direction, smoothness, batches = margin * weights, sigma**2 / 4, math.ceil(len(rows) / batch)

    if iterates is None:
        step_size = step_size or 1 / smoothness
        path = np.array(list(_sgd(rows, step_size, batch, epochs, np.random.default_rng(seed) if shuffle else None)))
    else:
        step_size, path = None, _read_iterates(iterates, len(weights))
    with np.errstate(invalid="ignore"):
        units = path / np.linalg.norm(path, axis=1, keepdims=True)
    limit = margin / (2 * smoothness * sigma * (batches + sigma / margin))
    return MarginResult(
        direction=direction,
        margin=margin,
        support=support,
        iterates=path,
        # Unlike the arc cosine, this is accurate for small angles.
        angles=2 * np.arctan2(np.linalg.norm(units - direction, axis=1), np.linalg.norm(units + direction, axis=1)),
        margins=np.array([(rows @ unit).min() for unit in units]),
        step_size=step_size,
        step_limit=2 / smoothness if batches == 1 else limit,
        step_limit_with_replacement=2 * (margin / sigma) ** 2 / smoothness,
    )


def _sgd(rows: Array, step_size: float, batch: int, epochs: int, rng: np.random.Generator | None) -> Iterator[Array]:
    """Yields w after each epoch of w ← w + s Σ y x / (1 + exp(y w·x)), for the rows y x."""
    w = np.zeros(rows.shape[1])
    for _ in range(epochs):
        ordered = rows if rng is None else rng.permutation(rows)
        for start in range(0, len(rows), batch):
            x = ordered[start : start + batch]
            w = w + step_size * np.exp(-np.logaddexp(0, x @ w)) @ x
        yield w


def _separate(rows: Array) -> tuple[Array, Array] | None:
    """Returns argmin ‖w‖ subject to `rows @ w` ≥ 1 and its support, or `None` if 0 is in the rows' convex hull.

    This is least-distance programming: a non-negative fit of (0, …, 0, 1) by the vectors (row, 1), with an active set.
    """
    columns = np.vstack([rows.T / (np.abs(rows).max() or 1), np.ones(len(rows))])
    target = np.append(np.zeros(rows.shape[1]), 1)
    support: Array = np.zeros(0, dtype=int)
    z: Array = np.zeros(0)
    w: Array = np.zeros(rows.shape[1])
    for _ in range(100 * (min(rows.shape) + 1)):
        margins = rows @ w
        if margins.min() >= 1 - 1e-7:
            return w, np.sort(support)
        if margins.argmin() in support:
            break
        support, z = np.append(support, margins.argmin()), np.append(z, 0)
        while (fit := np.linalg.lstsq(columns[:, support], target, rcond=None)[0]).min() < 0:
            # Move towards the unconstrained fit until a coefficient reaches 0, and drop its row.
            fractions = np.divide(z, z - fit, out=np.full(len(z), np.inf), where=fit < 0)
            z = np.delete(z + fractions.min() * (fit - z), fractions.argmin())
            support = np.delete(support, fractions.argmin())
        z = fit
        if np.linalg.norm(columns[:, support] @ z - target) < 1e-12:
            return None
        w = np.linalg.lstsq(rows[support], np.ones(len(support)), rcond=None)[0]
    raise InputError("rounding errors hide whether the classes are linearly separable; standardise the columns of X")


def _signs(y: Any, count: int) -> Array:
    labels = np.asarray(y)
    if labels.shape not in ((count,), (count, 1)):
        raise InputError(f"y has shape {labels.shape}; expected one label for each of the {count} rows of X")
    if labels.dtype.kind == "f":
        finite_array("y", labels)
    try:
        classes, indices = np.unique(labels.ravel(), return_inverse=True)
    except TypeError:
        raise InputError("y has missing labels, or labels of several types") from None
    if len(classes) != 2:
        raise InputError(f"expected 2 classes in y, found {len(classes)}")
    return 2.0 * indices - 1


def _read_iterates(iterates: Any, dimension: int) -> Array:
    # scikit-learn and PyTorch store a linear model's weights with the shape (1, d).
    path = [finite_array(f"iterate {t}", w).ravel() for t, w in enumerate(iterates)]
    return finite_array("iterates", path, (None, dimension))
