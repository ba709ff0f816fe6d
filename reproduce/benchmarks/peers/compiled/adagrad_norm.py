"""AdaGrad-Norm with noisy gradients on a sum of rippled valleys, as a compiled loop."""

import math

import numpy as np
from work import Peer, Work

from compiled import compiled

WORK = Work(
    "ripple", "doublings=15 method=norm noise=1 start=0.1 step-size=1", "mean-gradient", within=0.5, replicates=4
)


@compiled
def run(rng: np.random.Generator) -> float:
    """Returns the mean squared norm of the exact gradient over all steps."""
    dimension = rng.integers(10, 41)
    weights = rng.uniform(0.5, 1, dimension)
    weights /= 2.6 * weights.max()
    point = rng.standard_normal(dimension)
    point *= 10 ** rng.random() / math.sqrt((point * point).sum())
    skew = rng.standard_normal(dimension)
    skew /= math.sqrt((skew * skew).sum())
    gradient, noise = np.zeros(dimension), np.zeros(dimension)
    steps = 2**16 - 1
    squares, highest, total = 0.1**2, 0.0, 0.0
    for _ in range(steps):
        value, exact, length = 0.0, 0.0, 0.0
        for i in range(dimension):
            root = math.sqrt(1 + point[i] * point[i])
            value += weights[i] * (root - 1 + 0.1 * (1 - math.cos(4 * point[i])))
            gradient[i] = weights[i] * (point[i] / root + 0.4 * math.sin(4 * point[i]))
            exact += gradient[i] * gradient[i]
            noise[i] = rng.standard_normal()
            length += noise[i] * noise[i]
        highest, total = max(highest, value), total + exact
        along = 3 if rng.random() < 0.1 else -1 / 3
        for i in range(dimension):
            gradient[i] += math.sqrt(0.5) * (noise[i] / math.sqrt(length) + along * skew[i])
            squares += gradient[i] * gradient[i]
        for i in range(dimension):
            point[i] -= gradient[i] / math.sqrt(squares)
    return total / steps


PEERS = [Peer(WORK, lambda rng, _cell: run(rng))]
