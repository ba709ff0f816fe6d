"""Power laws, fitted by least squares on logarithmic axes."""

from __future__ import annotations

import math
from typing import NamedTuple

import numpy as np

from ._checks import Array


class Exponent(NamedTuple):
    """An exponent with its 95 % confidence interval."""

    value: float
    low: float
    high: float

    def __repr__(self) -> str:
        value, low, high = (round(number, 2) + 0.0 for number in self)  # Adding zero removes the sign of −0.
        return f"{value:.2f} [{low:.2f}, {high:.2f}]"


def fit_exponent(x: Array, y: Array) -> Exponent:
    """Fits y ∝ x^p. Two points give an unbounded interval, and a zero in y gives NaN."""
    if not y.all():
        return Exponent(math.nan, math.nan, math.nan)
    x, y = np.log(x) - np.log(x).mean(), np.log(y) - np.log(y).mean()
    slope, degrees = float(x @ y / (x @ x)), len(x) - 2
    squares = np.sum((y - slope * x) ** 2)
    half_width = _student_quantile(degrees) * math.sqrt(squares / degrees / (x @ x)) if degrees else math.inf
    return Exponent(slope, slope - half_width, slope + half_width)


def _student_quantile(degrees: int) -> float:
    """Returns the 97.5 % quantile of Student's t. With t = √ν tan θ, the density of θ is proportional to cos^(ν−1) θ."""
    angles = np.linspace(0, math.pi / 2, 20_001)
    mass = np.cumsum(np.cos((angles[1:] + angles[:-1]) / 2) ** (degrees - 1))
    return math.sqrt(degrees) * math.tan(np.interp(0.95 * mass[-1], mass, angles[1:]))
