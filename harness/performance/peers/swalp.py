"""Least squares by stochastic gradient descent on weights of eight bits, with averages of the iterates."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "regression",
    "averaged-steps=200000 dimension=32 estimate=average rounding=stochastic rows=512 spacing=0.125 step-size=0.5 "
    "word-length=8",
    "distance",
    within=0.6,
)
Matrix = NDArray[np.float64]
ROWS, DIMENSION, SPACING, STEPS, BLOCK = 512, 32, 0.125, 200_000, 1000


def run(random: np.random.Generator) -> float:
    """The squared distance of the iterates' average from the solution: the mean of two chains side by side."""
    inputs = random.standard_normal((ROWS, DIMENSION)) / np.sqrt(DIMENSION)
    targets = inputs @ random.uniform(-1, 1, DIMENSION) + random.uniform(0.05, 0.3) * random.standard_normal(ROWS)
    solution = np.linalg.lstsq(inputs, targets)[0]

    def onto_grid(values: Matrix, draws: Matrix) -> Matrix:
        return SPACING * np.clip(np.floor(values / SPACING + draws), -128, 127)

    weights, average, coarse = np.zeros((3, 2, DIMENSION))
    for step in range(-20 * DIMENSION, STEPS):
        place = step % BLOCK
        if place == 0 or step == -20 * DIMENSION:
            rows, draws = random.integers(ROWS, size=(BLOCK, 2)), random.random((BLOCK, 2, 2, DIMENSION))
        row = rows[place]
        drawn = inputs[row]
        residuals = np.einsum("ij,ij->i", drawn, weights) - targets[row]
        weights = onto_grid(weights - 0.5 * residuals[:, None] * drawn, draws[place, 0])
        if step >= 0:
            average += (weights - average) / (step + 1)
            coarse = onto_grid(coarse + (weights - coarse) / (step + 1), draws[place, 1])
    return float(((average - solution) ** 2).sum() / 2)
