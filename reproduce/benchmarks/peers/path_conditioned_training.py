"""Rescaling a network by PathCond, and training it on digits until the loss is 0.5."""

import math
from itertools import pairwise

import numpy as np
from data import digits
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "digits", "last-loss=0.5 method=path-cond most-steps=400 step-size=0.2 width=32", "steps", within=0.2, replicates=10
)
Array = NDArray[np.floating]
WIDTHS = [64, 32, 32, 32, 10]


def path_cond(weights: list[Array], biases: list[Array]) -> list[Array]:
    """Returns the neurons' squared scale factors after ten sweeps of closed-form updates."""
    squares, into, away = [weight**2 for weight in weights], [np.ones(64)], [np.ones(10)]
    for square, bias in zip(squares, biases, strict=True):
        into.append(into[-1] @ square + bias**2)
    for square in squares[::-1]:
        away.insert(0, square @ away[0])
    factors: list[Array] = [np.ones(width) for width in WIDTHS]
    count = sum(map(np.size, weights)) + sum(WIDTHS[1:-1])

    def before(layer: int) -> float:
        return float(into[layer - 1] @ factors[layer - 1]) + (layer < 4)

    def after(layer: int) -> float:
        return float(away[layer] @ (1 / factors[layer]))

    for _ in range(10):
        trace, moved = sum(before(layer) * after(layer) for layer in range(1, 5)), 0.0
        for layer in range(1, 4):
            surplus = WIDTHS[layer - 1] + 1 - WIDTHS[layer + 1]
            leaving, entering = into[layer] * after(layer + 1), away[layer] * before(layer)
            for neuron, (out, inner) in enumerate(zip(leaving.tolist(), entering.tolist(), strict=True)):
                old = float(factors[layer][neuron])
                others = trace - out * old - inner / old
                linear, product = surplus * others, 4 * out * inner * (count**2 - surplus**2)
                new = (math.sqrt(linear**2 + product) - linear) / (2 * out * (count + surplus))
                trace = others + out * new + inner / new
                moved += abs(math.log(new / old))
                factors[layer][neuron] = new
        if moved < 0.01:
            break
    return factors


def forward(weights: list[Array], biases: list[Array], inputs: Array) -> list[Array]:
    """Returns each layer's inputs and the class probabilities."""
    values = [inputs]
    for weight, bias in zip(weights[:-1], biases, strict=False):
        values.append(np.maximum(values[-1] @ weight + bias, 0))
    chances = np.exp(values[-1] @ weights[-1])
    return [*values, chances / chances.sum(axis=1, keepdims=True)]


def run(rng: np.random.Generator) -> float:
    """Returns the steps until the loss is 0.5."""
    images, classes = digits(rng, 1400)
    images, answers = images.astype(np.float32), np.eye(10, dtype=np.float32)[classes]
    weights: list[Array] = [rng.uniform(-1, 1, pair) / math.sqrt(pair[0]) for pair in pairwise(WIDTHS)]
    biases: list[Array] = [rng.uniform(-1, 1, after) / math.sqrt(before) for before, after in pairwise(WIDTHS)]
    biases[-1][:] = 0
    roots = [np.sqrt(factor) for factor in path_cond(weights, biases)]
    scaled = zip(weights, pairwise(roots), strict=True)
    weights = [(weight * after / before[:, None]).astype(np.float32) for weight, (before, after) in scaled]
    biases = [(bias * root).astype(np.float32) for bias, root in zip(biases, roots[1:], strict=True)]
    for step in range(400):
        if step % 5 == 0:
            chances = forward(weights, biases, images[:200])[-1]
            if -np.log((chances * answers[:200]).sum(axis=1)).mean() <= 0.5:
                return float(step)
        batch = rng.integers(1400, size=32)
        *values, gradients = forward(weights, biases, images[batch])
        gradients = 0.2 / 32 * (gradients - answers[batch])
        for layer in (3, 2, 1, 0):
            change = values[layer].T @ gradients
            if layer < 3:
                biases[layer] -= gradients.sum(axis=0)
            gradients = (gradients @ weights[layer].T) * (values[layer] > 0)
            weights[layer] -= change
    return 400.0
