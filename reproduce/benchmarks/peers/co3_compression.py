"""Four clients that train a network on digits and send their gradients in 4-bit floating point, with error feedback."""

import math

import numpy as np
from data import digits
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "training",
    "clients=4 hidden-layers=1 hidden-width=16 memory=1 method=co3 sketch-bits=0 step-size=0.5 steps=435",
    "loss",
    within=0.3,
    replicates=10,
)
Array = NDArray[np.floating]
CLIENTS, BATCH, STEPS = 4, 4, 435
MAGNITUDES = np.array([0, 0.5, 1, 1.5, 2, 3])


def levels(entries: Array) -> Array:
    """Returns the quantisation levels for a generalised normal distribution fitted by two moments."""
    sizes = np.abs(entries[entries != 0])
    deviation = math.sqrt((sizes**2).mean())
    ratio = math.log(sizes.mean() / deviation)

    def excess(inverse: float) -> float:
        return math.lgamma(2 * inverse) - 0.5 * (math.lgamma(inverse) + math.lgamma(3 * inverse)) - ratio

    low, high = 0.2, 5.0
    for _ in range(40):
        middle = 0.5 * (low + high)
        low, high = (middle, high) if excess(middle) > 0 else (low, middle)
    alpha = deviation * math.exp(0.5 * (math.lgamma(low) - math.lgamma(3 * low)))
    unit = np.polyval([0.52, -2.85, 5.37, -2.85, 0.46], 1 / low)
    return MAGNITUDES * alpha / max(unit, 0.0009)


def softmax(outputs: Array) -> Array:
    fractions = np.exp(outputs - outputs.max(axis=-1, keepdims=True))
    return fractions / fractions.sum(axis=-1, keepdims=True)


def run(rng: np.random.Generator) -> float:
    """Returns the loss after training."""
    images, classes = digits(rng, 1400)
    shapes = (64, 16), (16,), (16, 10), (10,)
    parameters = [rng.standard_normal(shape) / np.sqrt(shape[0]) * (len(shape) == 2) for shape in shapes]
    errors = [np.zeros((CLIENTS, *shape)) for shape in shapes]
    sums, count, scales = [np.zeros(shape) for shape in shapes], 0, [MAGNITUDES] * 4
    for step in range(STEPS):
        epoch = step % (350 // BATCH)
        if epoch == 0:
            order = np.stack([client * 350 + rng.permutation(350) for client in range(CLIENTS)])
        rows = order[:, epoch * BATCH : (epoch + 1) * BATCH]
        first, _, second, _ = parameters
        hidden = np.tanh(images[rows] @ first + parameters[1])
        slopes = softmax(hidden @ second + parameters[3])
        slopes -= np.eye(10)[classes[rows]]
        slopes /= BATCH
        inner = (slopes @ second.T) * (1 - hidden**2)
        gradients = [
            images[rows].swapaxes(1, 2) @ inner,
            inner.sum(axis=1),
            hidden.swapaxes(1, 2) @ slopes,
            slopes.sum(axis=1),
        ]
        if step == 0:
            scales = [levels(gradient.mean(axis=0)) for gradient in gradients]
        for index, gradient in enumerate(gradients):
            wanted = gradient + errors[index]
            sums[index] += wanted.sum(axis=0)
            borders = (scales[index][1:] + scales[index][:-1]) / 2
            sent = np.copysign(scales[index][np.searchsorted(borders, np.abs(wanted))], wanted)
            errors[index] = wanted - sent
            parameters[index] -= 0.5 * (1 - step / STEPS) * sent.mean(axis=0)
        count += CLIENTS
        if epoch == 350 // BATCH - 1:
            scales = [levels(total / count) for total in sums]
            sums, count = [np.zeros(shape) for shape in shapes], 0
    fractions = softmax(np.tanh(images @ parameters[0] + parameters[1]) @ parameters[2] + parameters[3])
    return float(-np.log(fractions[np.arange(1400), classes]).mean())
