"""Online alternating minimisation of a network with eight hidden layers of tanh: codes layer by layer, then weights."""

from itertools import pairwise

import numpy as np
from data import digits
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "deep",
    "first-weights=uniform layers=8 method=altmin-full passes=4 step-size=0.01 units=tanh width=16",
    "accuracy",
    within=0.1,
    replicates=10,
)
Array = NDArray[np.floating]
BATCH, HIDDEN = 32, 8


def misfit(layers: list[Array], bias: Array, index: int, inputs: Array, wanted: Array) -> Array:
    """Returns the gradient of a layer's local loss, whose targets are the next codes or the labels."""
    outputs = inputs @ layers[index]
    if index == HIDDEN:
        outputs = np.exp(outputs + bias)
        outputs /= outputs.sum(axis=1, keepdims=True)
    return outputs - wanted


def run(rng: np.random.Generator) -> float:
    """Returns the test accuracy."""
    images, classes = digits(rng, 1797)
    images, answers = images.astype(np.float32), np.eye(10, dtype=np.float32)[classes]
    widths = [64, *[16] * HIDDEN, 10]
    layers = [(rng.uniform(-1, 1, pair) / np.sqrt(pair[0])).astype(np.float32) for pair in pairwise(widths)]
    parameters = [*layers, (rng.uniform(-1, 1, 10) / 4).astype(np.float32)]
    moments, bias = [(np.zeros_like(one), np.zeros_like(one)) for one in parameters], parameters[-1]
    batches = np.concatenate([rng.permutation(1408) for _ in range(4)]).reshape(-1, BATCH)
    for step, rows in enumerate(batches, 1):
        values, codes = [images[rows]], []
        for layer in layers[:-1]:
            codes.append(values[-1] @ layer)
            values.append(np.tanh(codes[-1]))
        codes.append(answers[rows])
        for own in reversed(range(HIDDEN)):
            first, velocity = codes[own].copy(), np.zeros_like(codes[own])
            for _ in range(5):
                value = values[own + 1]
                slopes = misfit(layers, bias, own + 1, value, codes[own + 1]) @ layers[own + 1].T
                slopes = slopes * (1 - value * value) + codes[own] - first
                velocity = 0.9 * velocity + slopes
                codes[own] -= 0.1 * (slopes + 0.9 * velocity)
                values[own + 1] = np.tanh(codes[own])
        errors = [misfit(layers, bias, own, values[own], codes[own]) / BATCH for own in range(HIDDEN + 1)]
        gradients = [value.T @ error for value, error in zip(values, errors, strict=True)]
        gradients = [*(gradient / 8 for gradient in gradients[:-1]), gradients[-1], errors[-1].sum(axis=0)]
        for parameter, gradient, (mean, square) in zip(parameters, gradients, moments, strict=True):
            mean += 0.1 * (gradient - mean)
            square += 0.001 * (gradient**2 - square)
            parameter -= 0.01 * mean / (1 - 0.9**step) / (np.sqrt(square / (1 - 0.999**step)) + 1e-8)
    value = images[1408:]
    for layer in layers[:-1]:
        value = np.tanh(value @ layer)
    return float(((value @ layers[-1] + bias).argmax(axis=1) == classes[1408:]).mean())
