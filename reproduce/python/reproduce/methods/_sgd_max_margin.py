"""SGD with a constant step size on separable data, and its limit: the maximum margin (Nacson et al., 2019)."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import TYPE_CHECKING, Any

import numpy as np

from .._program import InputError, StrPath
from ._checks import Array, check_integer, check_positive, finite_array, warn
from ._extension import kernels
from ._hard_margin import separate
from ._logistic_sgd import sgd, slices
from ._plots import new_figure
from ._progress import show_progress
from ._signed_rows import SignedRows

if TYPE_CHECKING:
    from matplotlib.figure import Figure

MAX_ITERATE_ENTRIES = 2**30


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

    def plot(self, path: StrPath | None = None) -> Figure:
        """Draws each iterate's angle and margin, and saves the figure if a path is given."""
        if len(self.iterates) == 0:
            raise InputError("there are no iterates to plot; pass epochs or iterates to max_margin")
        times, label = np.arange(1, len(self.iterates) + 1), "iterate" if self.step_size is None else "epoch"
        with new_figure(path) as figure:
            left, right = figure.subplots(1, 2)
            left.semilogx(times, self.angles)
            left.set(xlabel=label, ylabel="angle to the maximum-margin direction, in radians", ylim=(0, None))
            right.semilogx(times, self.margins)
            right.axhline(self.margin, color="black", linestyle="--", label="maximum margin")
            right.set(xlabel=label, ylabel="margin")
            right.legend()
        return figure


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

    It warns if SGD's last iterate misclassifies a row.

    Args:
        X: One row of features per sample. A sparse matrix stays sparse.
        y: One label per row, with two distinct values of any type.
        iterates: Your own weight vectors, one per row. Without them, SGD runs from w = 0.
        intercept: Whether to append a column of ones. Its weight counts towards ‖w‖, unlike an SVM's intercept.
        epochs: The number of passes over the data. Each stores a dense iterate; 0 only finds the maximum margin.
        batch: The batch size. The last batch of an epoch takes the remaining rows.
        step_size: The step size per sample. The default, 4/σ² for the spectral norm σ of X, is that of the
            experiments on real data, and usually far above the provable limit.
        shuffle: Whether to reshuffle the rows in each epoch.
        seed: The seed of the shuffles.
    """
    check_integer(0, epochs=epochs)
    check_integer(1, batch=batch)
    check_positive(step_size=step_size)
    all_rows = SignedRows.read(X, y, intercept)
    count, dimension = all_rows.matrix.shape
    if dimension > MAX_ITERATE_ENTRIES:
        raise InputError(
            f"X has {dimension:,} columns, but a weight vector may have at most {MAX_ITERATE_ENTRIES:,} entries; "
            "remove the empty columns, or hash to fewer features"
        )
    if iterates is None and epochs * dimension > MAX_ITERATE_ENTRIES:
        raise InputError(
            f"{epochs:,} iterates of {dimension:,} weights exceed the limit of {MAX_ITERATE_ENTRIES:,} entries; "
            "pass fewer epochs"
        )
    # The solution and SGD's iterates are zero in every empty column.
    rows, columns = all_rows.compact()
    weights, support = separate(rows, intercept)
    margin, sigma = 1 / math.sqrt(weights @ weights), rows.spectral_norm()
    direction, smoothness, batches = margin * weights, sigma**2 / 4, math.ceil(count / batch)

    if iterates is None:
        step_size = step_size or 1 / smoothness
        path = np.empty((epochs, len(direction)))
        parts = sgd(rows, step_size, batch, path, np.random.default_rng(seed) if shuffle and epochs else None)
    else:
        step_size, path = None, _read_iterates(iterates, dimension)
        rows, direction, columns = all_rows, _widen(direction, columns, dimension), None
        parts = slices(rows, path)
    angles, margins = np.empty((2, len(path)))
    with show_progress("max_margin", "epochs" if iterates is None else "iterates", len(path)) as progress:
        for part in parts:
            span = slice(progress.count, progress.count + len(part))
            angles[span], margins[span] = _measure(part, rows, direction)
            progress.advance(len(part))
    if iterates is None and epochs and not margins[-1] > 0:
        wrong = count - np.count_nonzero(rows.matrix @ path[-1] > 0)
        warn(
            f"SGD still misclassifies {wrong:,} of {count:,} rows after its last epoch, although `direction` "
            "separates them; standardise the columns of X, or raise epochs"
        )
    limit = margin / (2 * smoothness * sigma * (batches + sigma / margin))
    return MarginResult(
        direction=_widen(direction, columns, dimension),
        margin=margin,
        support=support,
        iterates=_widen(path, columns, dimension),
        angles=angles,
        margins=margins,
        step_size=step_size,
        step_limit=2 / smoothness if batches == 1 else limit,
        step_limit_with_replacement=2 * (margin / sigma) ** 2 / smoothness,
    )


def _widen(weights: Array, columns: Array | None, dimension: int) -> Array:
    """Restores the empty columns that `SignedRows.compact` has dropped."""
    if columns is None:
        return weights
    wide = np.zeros((*weights.shape[:-1], dimension))
    wide[..., columns] = weights
    return wide


def _measure(path: Array, rows: SignedRows, direction: Array) -> tuple[Array, Array]:
    """Returns each iterate's angle and margin, or NaN for a zero iterate."""
    norms = np.sqrt(path[:, None] @ path[:, :, None]).ravel()
    norms[norms == 0] = np.nan
    angles = np.arccos(np.clip(path @ direction / norms, -1, 1))
    # The arc cosine is inaccurate near 0 and π.
    for t in np.flatnonzero(np.sin(angles) < 1e-3):
        unit = path[t] / norms[t]
        angles[t] = 2 * math.atan2(np.linalg.norm(unit - direction), np.linalg.norm(unit + direction))
    smallest = kernels.smallest_margins(rows.arrays, path) if rows.is_sparse else (path @ rows.matrix.T).min(axis=1)
    return angles, smallest / norms


def _read_iterates(iterates: Any, dimension: int) -> Array:
    # scikit-learn and PyTorch store a linear model's weights with the shape (1, d).
    path = [finite_array(f"iterate {t}", w).ravel() for t, w in enumerate(iterates)]
    return finite_array("iterates", path, (None, dimension))
