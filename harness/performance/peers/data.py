"""Data sets of this repository."""

from pathlib import Path

import numpy as np
from numpy.typing import NDArray

FOLDER = Path(__file__).resolve().parents[3] / "datasets"


def table(file: str) -> NDArray[np.float64]:
    """A file of numbers, with or without a line of names."""
    first = np.genfromtxt(FOLDER / file, delimiter=",", max_rows=1)
    return np.loadtxt(FOLDER / file, delimiter=",", skiprows=int(np.isnan(first).any()))


def digits(random: np.random.Generator, count: int) -> tuple[NDArray[np.float64], NDArray[np.int64]]:
    """Some images in random order, with pixels in [0, 1], and their classes."""
    images = table("digits/digits.csv.gz")[random.permutation(1797)[:count]]
    return images[:, :-1] / 16, images[:, -1].astype(np.int64)
