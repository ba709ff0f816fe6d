"""Training a small network on digits, with a forward pass in 10-bit arithmetic that is simulated in f32."""

import numpy as np
from data import digits
from work import Cell, Peer, Work

from compiled import F32, Ints, compiled, strict_kernel
from compiled.shared import column_sums, f32, gather, softmax_gradient

BATCH, HIDDEN, TRAINED = 64, 32, 1000
# Each layer is stored with 32 columns and its bias in the last row. The output layer uses the first ten.
FIRST, SECOND, ROWS = 65, 65 + 33, 65 + 2 * 33


@strict_kernel
def rounded(value: np.float32) -> np.float32:
    """Rounds to ten bits by Veltkamp splitting."""
    product = value * f32(2**14 + 1)
    return product - (product - value)


@strict_kernel
def round_all(values: F32, out: F32) -> None:
    for i in range(len(values)):
        out[i] = rounded(values[i])


@strict_kernel
def affine(inputs: F32, layer: F32, floor: np.float32, active: Ints, out: F32) -> None:
    """Rounds each product and each sum, in input order, skipping zero inputs. Clips the result at `floor`."""
    for n in range(len(inputs)):
        count, sums = 0, out[n]
        for i in range(inputs.shape[1]):
            active[count] = i
            count += inputs[n, i] > 0
        sums[:] = 0
        for i in active[:count]:
            value, weights = inputs[n, i], layer[i]
            for j in range(HIDDEN):
                sums[j] = rounded(sums[j] + rounded(value * weights[j]))
        for j in range(HIDDEN):
            sums[j] = max(rounded(sums[j] + layer[-1, j]), floor)


@compiled
def forward(parameters: F32, kept: F32, x: F32) -> tuple[F32, F32, F32]:
    round_all(parameters.reshape(-1), kept.reshape(-1))
    values, active = np.empty((3, len(x), HIDDEN), np.float32), np.empty(65, np.int64)
    affine(x, kept[:FIRST], f32(0), active, values[0])
    affine(values[0], kept[FIRST:SECOND], f32(0), active, values[1])
    affine(values[1], kept[SECOND:], f32(-1e30), active, values[2])
    return values[0], values[1], values[2, :, :10].copy()


@compiled
def through_relu(gradient: F32, values: F32) -> F32:
    for n in range(BATCH):
        for j in range(HIDDEN):
            gradient[n, j] *= f32(values[n, j] > 0)
    return gradient


@compiled
def train(parameters: F32, images: F32, classes: Ints, batches: Ints) -> None:
    kept, gradient = parameters.copy(), np.zeros_like(parameters)
    x, labels = np.zeros((BATCH, 64), np.float32), np.zeros(BATCH, np.int64)
    for rows in batches:
        gather(images, classes, rows, x, labels)
        h1, h2, g3 = forward(parameters, kept, x)
        softmax_gradient(g3, labels, f32(0.1 / BATCH))
        g2 = through_relu(g3 @ kept[SECOND:-1, :10].copy().T, h2)
        g1 = through_relu(g2 @ kept[FIRST : SECOND - 1].T, h1)
        gradient[SECOND:-1, :10] = h2.T @ g3
        np.dot(h1.T, g2, gradient[FIRST : SECOND - 1])
        np.dot(x.T, g1, gradient[: FIRST - 1])
        column_sums(g3, gradient[-1, :10])
        column_sums(g2, gradient[SECOND - 1])
        column_sums(g1, gradient[FIRST - 1])
        for i in range(ROWS):
            for j in range(HIDDEN):
                parameters[i, j] -= gradient[i, j]


def run(rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the test accuracy."""
    pixels, classes = digits(rng, 1797)
    images = pixels.astype(np.float32)
    bounds = np.where(np.arange(ROWS) < FIRST, 64**-0.5, HIDDEN**-0.5)[:, None]
    parameters = (bounds * rng.uniform(-1, 1, (ROWS, HIDDEN))).astype(np.float32)
    train(parameters, images, classes, rng.integers(TRAINED, size=(800, BATCH)))
    outputs = forward(parameters, parameters.copy(), images[TRAINED:])[2]
    return float((outputs.argmax(axis=1) == classes[TRAINED:]).mean())


CELL = "bits=10 method=sgd rule=published slope-at-zero=0 step-factor=1 steps=800"
PEERS = [Peer(Work("tuning", CELL, "accuracy", within=0.05, replicates=5), run)]
