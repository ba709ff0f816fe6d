"""The repository's datasets, parsed once."""

from functools import cache
from pathlib import Path

import numpy as np
from numpy.typing import NDArray

FOLDER = Path(__file__).resolve().parents[3] / "datasets"
DIGITS = "digits/digits.csv.gz"


@cache
def table(file: str) -> NDArray[np.float64]:
    """Returns a numeric CSV file, which may have a header."""
    first = np.genfromtxt(FOLDER / file, delimiter=",", max_rows=1)
    return np.loadtxt(FOLDER / file, delimiter=",", skiprows=int(np.isnan(first).any()))


def digits(rng: np.random.Generator, count: int) -> tuple[NDArray[np.float64], NDArray[np.int64]]:
    """Returns `count` images in random order, with pixels in [0, 1], and their classes."""
    images = table(DIGITS)[rng.permutation(1797)[:count]]
    return images[:, :-1] / 16, images[:, -1].astype(np.int64)
