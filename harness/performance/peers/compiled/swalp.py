"""Least squares by stochastic gradient descent on weights of eight bits, as a compiled loop."""

import math

import numpy as np
from numpy.typing import NDArray
from swalp import DIMENSION, ROWS, SPACING, STEPS

from compiled import compiled


@compiled
def onto_grid(value: float, draw: float) -> float:
    return SPACING * min(max(math.floor(value / SPACING + draw), -128), 127)


@compiled
def distance(
    inputs: NDArray[np.float64],
    targets: NDArray[np.float64],
    solution: NDArray[np.float64],
    random: np.random.Generator,
) -> float:
    """The squared distance of the iterates' average from the solution."""
    weights, average, coarse = np.zeros(DIMENSION), np.zeros(DIMENSION), np.zeros(DIMENSION)
    for step in range(-20 * DIMENSION, STEPS):
        row = random.integers(0, ROWS)
        residual = -targets[row]
        for i in range(DIMENSION):
            residual += inputs[row, i] * weights[i]
        for i in range(DIMENSION):
            weights[i] = onto_grid(weights[i] - 0.5 * residual * inputs[row, i], random.random())
            if step >= 0:
                average[i] += (weights[i] - average[i]) / (step + 1)
                coarse[i] = onto_grid(coarse[i] + (weights[i] - coarse[i]) / (step + 1), random.random())
    return ((average - solution) ** 2).sum()


def run(random: np.random.Generator) -> float:
    """The mean of two chains."""
    inputs = random.standard_normal((ROWS, DIMENSION)) / np.sqrt(DIMENSION)
    targets = inputs @ random.uniform(-1, 1, DIMENSION) + random.uniform(0.05, 0.3) * random.standard_normal(ROWS)
    solution = np.linalg.lstsq(inputs, targets)[0]
    return sum(distance(inputs, targets, solution, random) for _ in range(2)) / 2
