"""Low-precision SGD with weight averaging: least squares in fixed point, and a network in block floating point."""

import math

import numpy as np
from data import digits
from work import Cell, Peer, Work

from compiled import F32, F64, Ints, Words, compiled, kernel
from compiled.shared import broadcast, column_sums, f32, fill_uniform, gather, seeds, softmax_gradient

ROWS, DIMENSION, SPACING, STEPS, CHUNK = 512, 32, 0.125, 200_000, 64
HIDDEN, BATCH, TRAINED, EPOCHS, AVERAGE_FROM = 64, 32, 1000, 42, 28
FIRST, SECOND, PARAMETERS = 65 * HIDDEN, 75 * HIDDEN, 75 * HIDDEN + 10


@kernel
def chain(inputs: F64, targets: F64, rows: Ints, state: Words, draws: F32, weights: F64, total: F64) -> None:
    """Takes one step per row, and adds each iterate to `total`."""
    for step in range(len(rows)):
        if step % CHUNK == 0:
            fill_uniform(state, draws)
        x, own = inputs[rows[step]], draws[step % CHUNK * DIMENSION :]
        residual = -targets[rows[step]]
        for i in range(DIMENSION):
            residual += x[i] * weights[i]
        for i in range(DIMENSION):
            level = np.floor((weights[i] - 0.5 * residual * x[i]) / SPACING + own[i])
            weights[i] = SPACING * min(max(level, -128.0), 127.0)
            total[i] += weights[i]


def regression(rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the squared distance of the average from the solution, as the mean of two chains."""
    inputs = rng.standard_normal((ROWS, DIMENSION)) / np.sqrt(DIMENSION)
    targets = inputs @ rng.uniform(-1, 1, DIMENSION) + rng.uniform(0.05, 0.3) * rng.standard_normal(ROWS)
    solution = np.linalg.solve(inputs.T @ inputs, inputs.T @ targets)
    state, draws, distance = seeds(rng), np.zeros(CHUNK * DIMENSION, np.float32), 0.0
    for _ in range(2):
        weights = np.zeros(DIMENSION)
        for steps in (20 * DIMENSION, STEPS):
            total = np.zeros(DIMENSION)
            chain(inputs, targets, rng.integers(ROWS, size=steps), state, draws, weights, total)
        distance += float(((total / STEPS - solution) ** 2).sum()) / 2
    return distance


@kernel
def spacing_bits(largest: int) -> int:
    """Returns the bits of the spacing of 4-bit numbers, given those of the largest magnitude."""
    return max(largest & 0x7F800000, 27 << 23) - (2 << 23)


@kernel
def rounded(value: np.float32, spacing: int, draw: np.float32) -> np.float32:
    level = np.floor(value * np.int32((254 << 23) - spacing).view(np.float32) + draw)
    return min(max(level, f32(-8)), f32(7)) * np.int32(spacing).view(np.float32)


@kernel
def round_block(values: F32, state: Words, draws: F32) -> None:
    fill_uniform(state, draws[: (len(values) + 63) // 64 * 64])
    bits, seen = values.view(np.int32), np.int32(0)
    for i in range(len(values)):
        seen = max(seen, np.int32(bits[i] & 0x7F800000))
    spacing = spacing_bits(int(seen))
    for i in range(len(values)):
        values[i] = rounded(values[i], spacing, draws[i])


@kernel
def round_columns(values: F32, width: int, state: Words, draws: F32, spacings: Words) -> None:
    fill_uniform(state, draws[: len(values)])
    spacings[:] = 0
    for start in range(0, len(values), width):
        bits = values[start:].view(np.uint32)
        for j in range(width):
            spacings[j] = max(spacings[j], np.uint32(bits[j] & 0x7F800000))
    for j in range(width):
        spacings[j] = spacing_bits(spacings[j])
    for start in range(0, len(values), width):
        row, own = values[start:], draws[start:]
        for j in range(width):
            row[j] = rounded(row[j], spacings[j], own[j])


@kernel
def round_parameters(values: F32, state: Words, draws: F32, spacings: Words) -> None:
    round_columns(values[: 64 * HIDDEN], HIDDEN, state, draws, spacings)
    round_block(values[64 * HIDDEN : FIRST], state, draws)
    round_columns(values[FIRST:SECOND], 10, state, draws, spacings)
    round_block(values[SECOND:], state, draws)


@compiled
def layers(point: F32) -> tuple[F32, F32, F32, F32]:
    first, second = point[: 64 * HIDDEN].reshape(64, HIDDEN), point[FIRST:SECOND].reshape(HIDDEN, 10)
    return first, point[64 * HIDDEN : FIRST], second, point[SECOND:]


@compiled
def train(weights: F32, images: F32, classes: Ints, batches: Ints, state: Words) -> F32:
    """Runs SGD with momentum, rounding weights, gradients, momenta, activations and errors. Returns the average."""
    gradient, velocity, total = np.zeros_like(weights), np.zeros_like(weights), np.zeros_like(weights)
    (w1, b1, w2, b2), (g1, gb1, g2, gb2) = layers(weights), layers(gradient)
    draws, spacings = np.zeros(64 * HIDDEN, np.float32), np.zeros(HIDDEN, np.uint32)
    x, labels = np.zeros((BATCH, 64), np.float32), np.zeros(BATCH, np.int64)
    z, hidden, below = [np.zeros((BATCH, HIDDEN), np.float32) for _ in range(3)]
    round_parameters(weights, state, draws, spacings)
    for epoch in range(EPOCHS):
        ramp = min(max((epoch / AVERAGE_FROM - 0.5) / 0.4, 0.0), 1.0)
        step_size = f32(0.05 if epoch >= AVERAGE_FROM else 0.05 * (1 - 0.99 * ramp))
        for rows in batches[epoch]:
            gather(images, classes, rows, x, labels)
            np.dot(x, w1, z)
            for n in range(BATCH):
                for j in range(HIDDEN):
                    z[n, j] += b1[j]
                    hidden[n, j] = max(z[n, j], f32(0))
            round_block(hidden.reshape(-1), state, draws)
            outputs = hidden @ w2
            broadcast(b2, outputs)
            softmax_gradient(outputs, labels, f32(1 / BATCH))
            round_block(np.dot(outputs, w2.T, below).reshape(-1), state, draws)
            for n in range(BATCH):
                for j in range(HIDDEN):
                    below[n, j] *= f32(z[n, j] > 0)
            np.dot(hidden.T, outputs, g2)
            np.dot(x.T, below, g1)
            column_sums(outputs, gb2)
            column_sums(below, gb1)
            round_parameters(gradient, state, draws, spacings)
            for i in range(PARAMETERS):
                velocity[i] = f32(0.9) * velocity[i] + gradient[i] + f32(5e-4) * weights[i]
                weights[i] -= step_size * velocity[i]
            round_parameters(weights, state, draws, spacings)
            round_parameters(velocity, state, draws, spacings)
            if epoch >= AVERAGE_FROM:
                for i in range(PARAMETERS):
                    total[i] += weights[i]
    return total / f32((EPOCHS - AVERAGE_FROM) * batches.shape[1])


def network(rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the test error of the averaged weights, in per cent."""
    pixels, classes = digits(rng, 1797)
    images, start = pixels.astype(np.float32), np.zeros(PARAMETERS, np.float32)
    for weights in layers(start)[::2]:
        weights[:] = rng.normal(0, math.sqrt(2 / len(weights)), weights.shape)
    orders = rng.permuted(np.tile(np.arange(TRAINED), (EPOCHS, 1)), axis=1)
    batches = orders[:, : TRAINED // BATCH * BATCH].reshape(EPOCHS, -1, BATCH).copy()
    w1, b1, w2, b2 = layers(train(start, images, classes, batches, seeds(rng)))
    outputs = np.maximum(images[TRAINED:] @ w1 + b1, 0) @ w2 + b2
    return float(100 * (outputs.argmax(axis=1) != classes[TRAINED:]).mean())


NETWORK = (
    "average-from=28 averaging-step=0.05 epochs=42 estimate=average hidden-width=64 rounding=stochastic "
    "schedule=averaging step-size=0.05 word-length=4"
)
REGRESSION = (
    "averaged-steps=200000 dimension=32 estimate=average rounding=stochastic rows=512 spacing=0.125 step-size=0.5 "
    "word-length=8"
)
PEERS = [
    Peer(Work("decayed-steps", NETWORK, "error", within=0.3, replicates=5), network),
    Peer(Work("regression", REGRESSION, "distance", within=0.4, replicates=5), regression),
]
