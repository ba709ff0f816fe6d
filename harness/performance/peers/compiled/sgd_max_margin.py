"""Stochastic gradient descent on iris, setosa against the rest, as a compiled loop."""

import math

import numpy as np
from numpy.typing import NDArray
from sgd_max_margin import flowers

from compiled import compiled


@compiled
def train(rows: NDArray[np.float64], step_size: float, epochs: int, random: np.random.Generator) -> NDArray[np.float64]:
    count, width = rows.shape
    weights, order = np.zeros(width), np.arange(count)
    for _ in range(epochs):
        random.shuffle(order)
        for i in order:
            product = 0.0
            for j in range(width):
                product += rows[i, j] * weights[j]
            step = step_size / (1 + math.exp(product))
            for j in range(width):
                weights[j] += step * rows[i, j]
    return weights


def run(random: np.random.Generator) -> float:
    rows = flowers()
    weights = train(rows, 4 / np.linalg.norm(rows, 2) ** 2, 20_000, random)
    return float(np.logaddexp(0, -rows @ weights).sum())
