"""Training a small network on digits, whose forward pass calculates with ten bits."""

from collections.abc import Callable

import numpy as np
from data import digits
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "accuracy",
    "bits=10 method=sgd rule=chain slope-at-zero=0 steps=800",
    "accuracy",
    within=0.05,
    replicates=5,
)
Matrix = NDArray[np.float64]
SPLITTER = 2.0 ** (53 - 10) + 1


def rounded(values: Matrix) -> Matrix:
    """To ten bits, by Veltkamp's splitting."""
    product = values * SPLITTER
    return product - (product - values)


def affine(inputs: Matrix, weights: Matrix, bias: Matrix) -> Matrix:
    """Each product is rounded, and each sum, in the order of the inputs."""
    sums = np.broadcast_to(bias, (len(inputs), len(bias)))
    for column, row in zip(inputs.T, weights, strict=True):
        sums = rounded(sums + rounded(column[:, None] * row))
    return sums


Affine = Callable[[Matrix, Matrix, Matrix], Matrix]


def forward(affine: Affine, layers: list[tuple[Matrix, Matrix]], inputs: Matrix) -> tuple[list[Matrix], list[Matrix]]:
    """What each layer is given and the outputs, and the weights as they are calculated with."""
    values, kept = [rounded(inputs)], []
    for place, (weights, bias) in enumerate(layers):
        kept.append(rounded(weights))
        outputs = affine(values[-1], kept[-1], rounded(bias))
        values.append(outputs if place == 2 else np.maximum(outputs, 0))
    return values, kept


def train(random: np.random.Generator, affine: Affine) -> float:
    """The share of right answers on new images."""
    images, classes = digits(random, 1797)
    layers = []
    for before, after in ((64, 32), (32, 32), (32, 10)):
        bound = 1 / np.sqrt(before)
        layers.append((random.uniform(-bound, bound, (before, after)), random.uniform(-bound, bound, after)))
    for _ in range(800):
        batch = random.integers(1000, size=64)
        values, kept = forward(affine, layers, images[batch])
        slopes = np.exp(values[-1] - values[-1].max(axis=1, keepdims=True))
        slopes /= slopes.sum(axis=1, keepdims=True)
        slopes[np.arange(64), classes[batch]] -= 1
        slopes *= 0.1 / 64
        for place in (2, 1, 0):
            weights, bias = layers[place]
            weights -= values[place].T @ slopes
            bias -= slopes.sum(axis=0)
            slopes = (slopes @ kept[place].T) * (values[place] > 0)
    values, _ = forward(affine, layers, images[1000:])
    return float((values[-1].argmax(axis=1) == classes[1000:]).mean())


def run(random: np.random.Generator) -> float:
    return train(random, affine)
