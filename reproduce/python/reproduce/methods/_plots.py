"""What the results' figures have in common."""

from __future__ import annotations

from collections.abc import Iterator
from contextlib import contextmanager
from typing import TYPE_CHECKING

import numpy as np

from .._program import StrPath
from ._checks import Array, require

if TYPE_CHECKING:
    from matplotlib.figure import Figure

MAX_COORDINATES = 10


@contextmanager
def new_figure(path: StrPath | None, height: float = 3.5) -> Iterator[Figure]:
    """Yields a figure to draw on, and then saves it if a path is given."""
    pyplot = require("matplotlib.pyplot", "plot()")
    figure = pyplot.figure(figsize=(8, height), layout="constrained")
    yield figure
    if path is not None:
        figure.savefig(path)
        pyplot.close(figure)


def plot_history(times: Array, label: str, history: Array, path: StrPath | None) -> Figure:
    """Draws the first coordinates of some iterates, and their distance from the last one."""
    with new_figure(path) as figure:
        left, right = figure.subplots(1, 2)
        left.plot(times, history[:, :MAX_COORDINATES])
        shown = f"first {MAX_COORDINATES} coordinates" if history.shape[1] > MAX_COORDINATES else "coordinates"
        left.set(xlabel=label, ylabel=shown)
        distances = np.linalg.norm(history[:-1] - history[-1], axis=1)
        right.plot(times[:-1], distances)
        right.set(xlabel=label, ylabel="distance from the solution", yscale="log" if distances.any() else "linear")
    return figure
