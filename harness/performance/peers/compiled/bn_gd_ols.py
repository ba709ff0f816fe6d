"""Gradient descent with batch normalisation on least squares, as a compiled loop."""

import math

import bn_gd_ols
import numpy as np
from numpy.typing import NDArray

from compiled import compiled

Vector = NDArray[np.float64]


@compiled
def descend(spectrum: Vector, target: Vector, start: Vector, rate: float, share: float, most: float) -> int:
    """Steps until the excess loss is a share of the first one."""
    weights, left = start.copy(), np.zeros(len(start))
    scale, goal, step = math.nan, 0.0, 0
    while True:
        variance, product = 0.0, 0.0
        for i in range(len(weights)):
            image = spectrum[i] * weights[i]
            variance += image * weights[i]
            product += image * target[i]
        deviation = math.sqrt(variance)
        best = product / deviation
        if step == 0:
            scale = best
        excess = (scale - best) ** 2
        for i in range(len(weights)):
            left[i] = target[i] - product / variance * weights[i]
            excess += spectrum[i] * left[i] * left[i]
        if step == 0:
            goal = share * excess
        if excess <= goal or step >= most:
            return step
        for i in range(len(weights)):
            weights[i] += rate * scale / deviation * spectrum[i] * left[i]
        scale, step = best, step + 1


def run(random: np.random.Generator) -> float:
    return bn_gd_ols.growth(random, descend)
