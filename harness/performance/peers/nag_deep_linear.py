"""Nesterov's method on a wide linear network, until it has fitted the data: how fast does the error fall?"""

from itertools import count, pairwise

import numpy as np
from work import Work

WORK = Work(
    "bound",
    "architecture=fully-connected condition=100 depth=3 method=nesterov width=128",
    "speed",
    within=0.15,
    replicates=10,
)
CONDITION, DEPTH, WIDTH = 100, 3, 128


def run(random: np.random.Generator) -> float:
    """The largest c for which the error stays below 2.5(1 - c/√κ)^t of its first value."""
    inputs, outputs = int(random.integers(3, 7)), int(random.integers(1, 4))
    rank = int(random.integers(2, inputs + 1))
    samples = random.integers(rank, 2 * inputs + 1)
    exponents = np.array([0, -1, *(-random.random(rank - 2))])
    values = CONDITION ** (0.5 * exponents)
    target = values * random.standard_normal((outputs, rank)) / np.sqrt(outputs)
    target += 0.1 / np.sqrt(samples) * random.standard_normal((outputs, rank))
    data = np.eye(inputs, rank) * values
    widths = [inputs, *[WIDTH] * (DEPTH - 1), outputs]
    weights = [random.standard_normal((after, before)) for before, after in pairwise(widths)]
    memory = [weight.copy() for weight in weights]
    factor = 1 / np.sqrt(WIDTH ** (DEPTH - 1) * outputs)
    step_size, root = 0.5 * outputs / DEPTH, np.sqrt(5 * CONDITION)
    momentum = (root - 1) / (root + 1)
    slowest, first = -np.inf, None
    for step in count():
        layers = [data]
        for weight in weights:
            layers.append(weight @ layers[-1])
        residual = factor * layers[-1] - target
        length = np.linalg.norm(residual)
        first = length if first is None else first
        if step > 0:
            slowest = max(slowest, np.log(length / first / 2.5) / step)
        if length <= 1e-11 * first:
            break
        slopes = factor * residual
        for place in reversed(range(DEPTH)):
            weight, point = weights[place], memory[place]
            change = (step_size * slopes) @ layers[place].T
            slopes = weight.T @ slopes
            weight -= change
            np.subtract(weight, point, out=change)
            point[:] = weight
            change *= momentum
            weight += change
    return float((1 - np.exp(slowest)) * np.sqrt(CONDITION))
