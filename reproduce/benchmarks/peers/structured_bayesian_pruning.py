"""Training a network with one to three hidden layers on digits by Adam, in single precision."""

import math
from itertools import pairwise

import numpy as np
from data import digits
from work import Work

WORK = Work(
    "digits",
    "divergence-weight=1 images=1200 labels=correct least-width=36 most-width=48 noise=none noise-rate=0.1 "
    "prior-width=20 pruning=own steps=1500",
    "accuracy",
    within=0.01,
    replicates=10,
)


def run(rng: np.random.Generator) -> float:
    """Returns the test accuracy."""
    images, classes = digits(rng, 1797)
    images, answers = images.astype(np.float32), np.eye(10, dtype=np.float32)[classes]
    width = int(rng.integers(36, 49))
    hidden = [[3 * width // 2], [width, width // 2], [width, width // 2, width // 2]][rng.integers(3)]
    shapes = list(pairwise([64, *hidden, 10]))
    weights = [(rng.standard_normal(shape) * math.sqrt(2 / shape[0])).astype(np.float32) for shape in shapes]
    biases = [np.zeros(shape[1], np.float32) for shape in shapes]
    moments = [(np.zeros_like(part), np.zeros_like(part)) for part in (*weights, *biases)]

    def forward(inputs: np.ndarray) -> list[np.ndarray]:
        values = [inputs]
        for weight, bias in zip(weights[:-1], biases, strict=False):
            values.append(np.maximum(values[-1] @ weight + bias, 0))
        return [*values, values[-1] @ weights[-1] + biases[-1]]

    for step in range(1, 1501):
        if step % 75 == 1:
            order = rng.permutation(1200).reshape(-1, 16)
        batch = order[(step - 1) % 75]
        *values, outputs = forward(images[batch])
        gradients = np.exp(outputs - outputs.max(axis=1, keepdims=True))
        gradients = (gradients / gradients.sum(axis=1, keepdims=True) - answers[batch]) / 16
        found: list[np.ndarray] = []
        sums: list[np.ndarray] = []
        for value, weight in zip(values[::-1], weights[::-1], strict=True):
            found.insert(0, value.T @ gradients)
            sums.insert(0, gradients.sum(axis=0))
            gradients = (gradients @ weight.T) * (value > 0)
        size = 0.01 * min(1, (1501 - step) / 751) / (1 - 0.9**step)
        for part, slope, (mean, square) in zip([*weights, *biases], [*found, *sums], moments, strict=True):
            mean += 0.1 * (slope - mean)
            square += 0.001 * (slope**2 - square)
            part -= size * mean / (np.sqrt(square / (1 - 0.999**step)) + 1e-8)
    return float((forward(images[1200:])[-1].argmax(axis=1) == classes[1200:]).mean())
