"""Gradient descent with batch normalisation on least squares, at learning rates from small to extreme."""

from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "effective", "condition=100 dimension=300 method=normalised small-rate=0.01", "growth", within=0.01, replicates=5
)
Vector = NDArray[np.float64]


def descend(spectrum: Vector, target: Vector, start: Vector, rate: float, fraction: float, most: float) -> int:
    """Returns the steps until the excess loss is `fraction` of its initial value."""
    weights, scale, goal, step = start.copy(), None, 0.0, 0
    while True:
        image = spectrum * weights
        variance, product = image @ weights, image @ target
        deviation = np.sqrt(variance)
        best = product / deviation
        scale = best if scale is None else scale
        left = target - product / variance * weights
        pull = spectrum * left
        excess = 0.5 * float(pull @ left + (scale - best) ** 2)
        if step == 0:
            goal = fraction * excess
        if excess <= goal or step >= most:
            return step
        weights += rate * scale / deviation * pull
        scale, step = best, step + 1


def growth(rng: np.random.Generator, descend: Callable[[Vector, Vector, Vector, float, float, float], int]) -> float:
    """Returns the exponent with which the steps grow at very large learning rates."""
    condition, dimension = 100, 300
    spectrum = np.geomspace(1, condition, dimension)
    target, start = rng.standard_normal((2, dimension))
    target /= np.linalg.norm(target)
    start /= np.linalg.norm(start)
    multiple = (spectrum * start) @ target / ((spectrum * start) @ start)
    pull = spectrum * (target - multiple * start)
    omega = (condition / 2) ** 2 / (multiple**2 * pull @ pull)

    def steps(rate: float, fraction: float, most: float) -> int:
        return descend(spectrum, target, start, 2 * rate / condition, fraction, most)

    for rate in (3, 10, 30):
        steps(rate, 1e-16, 60 * condition)
    steps(100 * omega, 0, 200)
    steps(0.01, 1e-8, 60 * condition * (1 + 1 / 0.01))
    near, far = (steps(factor * omega, 1e-8, 60 * condition * (1 + factor)) for factor in (10, 100))
    return float(np.log10(far / near))


def run(rng: np.random.Generator) -> float:
    return growth(rng, descend)
