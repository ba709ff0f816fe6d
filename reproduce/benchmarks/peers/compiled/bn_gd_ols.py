"""Gradient descent with batch normalisation on least squares, as a compiled loop."""

import math

import numpy as np
from work import Peer, Work

from compiled import F64, compiled

WORK = Work(
    "effective", "condition=100 dimension=300 method=normalised small-rate=0.01", "growth", within=0.01, replicates=5
)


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


def growth(rng: np.random.Generator) -> float:
    """Returns the exponent with which the steps grow at very large learning rates."""
    condition, dimension = 100, 300
    spectrum = np.geomspace(1, condition, dimension)
    target, start = rng.standard_normal((2, dimension))
    target /= np.linalg.norm(target)
    start /= np.linalg.norm(start)
    multiple = (spectrum * start) @ target / ((spectrum * start) @ start)
    pull = spectrum * (target - multiple * start)
    omega = (condition / 2) ** 2 / (multiple**2 * pull @ pull)

    def steps(rate: float, fraction: float, limit: float) -> int:
        return descend(spectrum, target, start, 2 * rate / condition, fraction, limit)

    for rate in (3, 10, 30):
        steps(rate, 1e-16, 60 * condition)
    steps(100 * omega, 0, 200)
    steps(0.01, 1e-8, 60 * condition * (1 + 1 / 0.01))
    near, far = (steps(factor * omega, 1e-8, 60 * condition * (1 + factor)) for factor in (10, 100))
    return float(np.log10(far / near))


PEERS = [Peer(WORK, lambda rng, _cell: growth(rng))]
