"""Training a small network whose forward pass calculates with ten bits, its products in a compiled loop."""

import numpy as np
import relu_prime_backprop
from numpy.typing import NDArray
from relu_prime_backprop import SPLITTER

from compiled import compiled

Matrix = NDArray[np.float64]


@compiled
def affine(inputs: Matrix, weights: Matrix, bias: Matrix) -> Matrix:
    """Each product is rounded to ten bits, and each sum, in the order of the inputs."""
    sums = np.empty((len(inputs), len(bias)))
    for row in range(len(inputs)):
        for column in range(len(bias)):
            sums[row, column] = bias[column]
        for i in range(inputs.shape[1]):
            for column in range(len(bias)):
                product = inputs[row, i] * weights[i, column]
                split = product * SPLITTER
                total = sums[row, column] + (split - (split - product))
                split = total * SPLITTER
                sums[row, column] = split - (split - total)
    return sums


def run(random: np.random.Generator) -> float:
    return relu_prime_backprop.train(random, affine)
