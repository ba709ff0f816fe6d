"""Training a small network on digits to a given loss, at each of three step sizes."""

from itertools import pairwise

import numpy as np
from data import digits
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "speed",
    "inputs=raw most-steps=2400 network=plain parameters=490 pixels=16 samples=500 step-sizes=3 target=0.3",
    "steps",
    within=0.5,
    replicates=10,
)
Matrix = NDArray[np.float64]
BATCH, READING = 25, 10


def forward(layers: list[Matrix], inputs: Matrix) -> list[Matrix]:
    """The outputs of each layer, the inputs first; the last row of a layer holds its biases."""
    values = [inputs]
    for layer in layers:
        values.append(values[-1] @ layer[:-1] + layer[-1])
        if layer is not layers[-1]:
            np.tanh(values[-1], out=values[-1])
    return values


def probabilities(outputs: Matrix) -> Matrix:
    shares = np.exp(outputs - outputs.max(axis=1, keepdims=True))
    return shares / shares.sum(axis=1, keepdims=True)


def train(layers: list[Matrix], images: Matrix, classes: NDArray[np.int64], rate: float, most: int, order: int) -> int:
    """Steps until the loss of all examples is at most 0.3."""
    layers, random = [layer.copy() for layer in layers], np.random.default_rng(order)
    everything = np.arange(len(images))
    for step in range(most):
        if step % READING == 0:
            shares = probabilities(forward(layers, images)[-1])[everything, classes]
            if -np.log(shares).mean() <= 0.3:
                return step
        if step % (len(images) // BATCH) == 0:
            batches = random.permutation(len(images)).reshape(-1, BATCH)
        batch = batches[step % len(batches)]
        values = forward(layers, images[batch])
        error = probabilities(values[-1])
        error[np.arange(BATCH), classes[batch]] -= 1
        error *= rate / BATCH
        for place in (2, 1, 0):
            below, layer = values[place], layers[place]
            change = below.T @ error, error.sum(axis=0)
            error = (error @ layer[:-1].T) * (1 - below * below)
            layer[:-1] -= change[0]
            layer[-1] -= change[1]
    return most


def run(random: np.random.Generator) -> float:
    """Steps at the best step size."""
    images, classes = digits(random, 500)
    images = images.reshape(-1, 4, 2, 4, 2).mean(axis=(2, 4)).reshape(-1, 16)
    widths = [16, 12, 12, 10]
    layers = [np.zeros((width + 1, next_one)) for width, next_one in pairwise(widths)]
    for layer in layers:
        layer[:-1] = random.standard_normal((len(layer) - 1, layer.shape[1])) / np.sqrt(len(layer) - 1)
    best, order = 2400, int(random.integers(2**32))
    for rate in (1, 3, 0.3):
        best = min(best, train(layers, images, classes, rate, best, order))
    return float(best)
