"""Descriptions of the work that a peer does."""

from collections.abc import Callable
from dataclasses import dataclass
from typing import Any

import numpy as np

Cell = dict[str, Any]
"""Our result for one cell, as printed by `reproduce run --cell ID --json`."""


@dataclass(frozen=True)
class Work:
    """One cell of an experiment, and the metric on which both programs must agree."""

    experiment: str
    cell: str
    """The cell's axes, as printed by `reproduce show PAPER/EXPERIMENT --cells`."""
    metric: str
    """A scalar, or a curve whose last value is compared."""
    within: float
    """The relative tolerance between the two medians. The programs draw different random numbers."""
    replicates: int = 1
    """The number of replicates that are timed together."""
    size: str = "quick"
    case: str = ""
    """A label that distinguishes several cells of one experiment."""

    @property
    def name(self) -> str:
        return f"{self.experiment} ({self.case})" if self.case else self.experiment


@dataclass(frozen=True)
class Peer:
    """Another implementation of a cell."""

    work: Work
    run: Callable[[np.random.Generator, Cell], float]
    """Computes one replicate and returns its metric. It may read from our result how many steps to take."""
    library: str = "numba"
