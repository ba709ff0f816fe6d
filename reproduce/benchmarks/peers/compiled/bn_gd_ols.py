"""Gradient descent with batch normalisation on least squares, as a compiled loop."""

import math

import bn_gd_ols
import numpy as np
from work import Peer

from compiled import F64, compiled


@compiled
def descend(spectrum: F64, target: F64, start: F64, rate: float, fraction: float, limit: float) -> int:
    """Returns the steps until the excess loss is `fraction` of its initial value."""
    weights, residual = start.copy(), np.zeros(len(start))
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
            residual[i] = target[i] - product / variance * weights[i]
            excess += spectrum[i] * residual[i] * residual[i]
        if step == 0:
            goal = fraction * excess
        if excess <= goal or step >= limit:
            return step
        for i in range(len(weights)):
            weights[i] += rate * scale / deviation * spectrum[i] * residual[i]
        scale, step = best, step + 1


PEERS = [Peer(bn_gd_ols.WORK, lambda rng, _cell: bn_gd_ols.growth(rng, descend))]
