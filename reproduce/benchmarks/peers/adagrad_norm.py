"""AdaGrad-Norm with noisy gradients on a sum of rippled valleys."""

import numpy as np
from work import Work

WORK = Work(
    "ripple", "doublings=15 method=norm noise=1 start=0.1 step-size=1", "mean-gradient", within=0.5, replicates=4
)


def run(rng: np.random.Generator) -> float:
    """Returns the mean squared norm of the exact gradient over all steps."""
    dimension = rng.integers(10, 41)
    weights = rng.uniform(0.5, 1, dimension)
    weights /= 2.6 * weights.max()
    point = rng.standard_normal(dimension)
    point *= 10 ** rng.random() / np.linalg.norm(point)
    skew = rng.standard_normal(dimension)
    skew /= np.linalg.norm(skew)
    steps = 2**16 - 1
    squares, highest, total = 0.1**2, 0.0, 0.0
    for _ in range(steps):
        root = np.sqrt(1 + point * point)
        highest = max(highest, weights @ (root - 1 + 0.1 * (1 - np.cos(4 * point))))
        gradient = weights * (point / root + 0.4 * np.sin(4 * point))
        total += float(gradient @ gradient)
        noise = rng.standard_normal(dimension)
        along = 3 if rng.random() < 0.1 else -1 / 3
        gradient += np.sqrt(0.5) * (noise / np.sqrt(noise @ noise) + along * skew)
        squares += float(gradient @ gradient)
        point -= gradient / np.sqrt(squares)
    return total / steps
