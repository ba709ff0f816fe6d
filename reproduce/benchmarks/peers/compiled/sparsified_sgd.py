"""Data-parallel SGD with eight nodes, dense or top-k with error feedback: on digits, and the paper's Figure 3b."""

import math
from functools import partial

import data
import numpy as np
from work import Cell, Peer, Work

from compiled import F32, F64, Ints, compiled, kernel
from compiled.shared import broadcast, column_sums, f32, gather, softmax_gradient

NODES, BATCH, HIDDEN, EPOCHS = 8, 8, 32, 40
FIRST, SECOND, PARAMETERS = 65 * HIDDEN, 75 * HIDDEN, 75 * HIDDEN + 10
# The regression of Figure 3b at size quick, with 1 % of the entries.
ROWS, DIMENSION, NODE_BATCH, STEPS, REGRESSION_EPOCHS, KEPT = 10_000, 1024, 80, 15, 10, 10


@compiled
def layers(point: F32) -> tuple[F32, F32, F32, F32]:
    first, second = point[: 64 * HIDDEN].reshape(64, HIDDEN), point[FIRST:SECOND].reshape(HIDDEN, 10)
    return first, point[64 * HIDDEN : FIRST], second, point[SECOND:]


@compiled
def forward(point: F32, x: F32) -> tuple[F32, F32]:
    w1, b1, w2, b2 = layers(point)
    hidden = x @ w1
    for n in range(len(x)):
        for j in range(HIDDEN):
            hidden[n, j] = max(hidden[n, j] + b1[j], f32(0))
    outputs = hidden @ w2
    broadcast(b2, outputs)
    return hidden, outputs


@kernel
def mark(values: F64, threshold: float, found: Ints) -> int:
    """Collects the indices whose magnitude reaches the threshold, skipping blocks that have none."""
    count = 0
    for start in range(0, len(values), 32):
        block, hits = values[start : start + 32], 0
        for i in range(len(block)):
            hits += abs(block[i]) >= threshold
        if hits:
            for i in range(len(block)):
                found[count] = start + i
                count += abs(block[i]) >= threshold
    return count


@kernel
def send(residual: F64, kept: int, threshold: float, found: Ints, parameters: F64) -> float:
    """Moves the `kept` largest entries of the residual to the parameters, and returns the next threshold."""
    count = mark(residual, threshold, found)
    while count < kept:
        threshold *= 0.7
        count = mark(residual, threshold, found)
    for _ in range(kept):
        best = found[0]
        for index in found[:count]:
            best = index if abs(residual[index]) > abs(residual[best]) else best
        threshold = 0.8 * abs(residual[best])
        parameters[best] -= residual[best] / NODES
        residual[best] = 0
    return threshold


@compiled
def train(
    parameters: F64, residuals: F64, images: F32, classes: Ints, draws: Ints, first: int, last: int, kept: int
) -> None:
    """Takes the steps from `first` to `last`. With `kept` = 0, one gradient covers all nodes."""
    x, labels = np.zeros((NODES * BATCH, 64), np.float32), np.zeros(NODES * BATCH, np.int64)
    gradient, found, thresholds = np.zeros(PARAMETERS, np.float32), np.zeros(PARAMETERS + 1, np.int64), np.zeros(NODES)
    g1, gb1, g2, gb2 = layers(gradient)
    size = BATCH if kept else NODES * BATCH
    for step in range(first, last):
        step_size = 0.15 * (1 + math.cos(math.pi * step / len(draws))) + 0.003
        point = parameters.astype(np.float32)
        gather(images, classes, draws[step], x, labels)
        hidden, outputs = forward(point, x)
        softmax_gradient(outputs, labels, f32(1 / size))
        below = outputs @ layers(point)[2].T
        for n in range(len(x)):
            for j in range(HIDDEN):
                below[n, j] *= f32(hidden[n, j] > 0)
        for node in range(len(x) // size):
            own = slice(node * size, (node + 1) * size)
            np.dot(x[own].T, below[own], g1)
            np.dot(hidden[own].T, outputs[own], g2)
            column_sums(below[own], gb1)
            column_sums(outputs[own], gb2)
            target, factor = (residuals[node], step_size) if kept else (parameters, -step_size)
            for i in range(PARAMETERS):
                target[i] += factor * gradient[i]
            if kept:
                thresholds[node] = send(target, kept, thresholds[node], found, parameters)


@compiled
def measure(parameters: F64, images: F32, classes: Ints) -> tuple[float, float]:
    """Returns the loss and the accuracy."""
    outputs = forward(parameters.astype(np.float32), images)[1]
    correct = (outputs.argmax(axis=1) == classes).mean()
    softmax_gradient(outputs, classes, f32(1))
    loss = 0.0
    for n in range(len(classes)):
        loss -= math.log(max(outputs[n, classes[n]] + 1, 1e-30))
    return loss / len(classes), correct


def run(kept: int, rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the test accuracy. Like our cell, it first runs dense SGD for the reference loss."""
    table = data.table(data.DIGITS)
    is_test = np.arange(len(table)) % 5 == 0
    training, test = (
        ((part[:, :-1] / 16).astype(np.float32), part[:, -1].astype(np.int64))
        for part in (table[~is_test], table[is_test])
    )
    start = np.zeros(PARAMETERS, np.float32)
    for weights in layers(start)[::2]:
        weights[:] = rng.normal(0, math.sqrt(2 / len(weights)), weights.shape)
    count = len(training[1]) // NODES
    steps = EPOCHS * (count // BATCH)
    draws = rng.permutation(NODES * count)[
        rng.integers(count, size=(steps, NODES * BATCH)) + np.repeat(count * np.arange(NODES), BATCH)
    ]
    parameters, residuals = start.astype(np.float64), np.zeros((NODES, PARAMETERS))
    train(parameters, residuals, *training, draws, 0, steps, 0)
    measure(parameters, *training)
    parameters = start.astype(np.float64)
    for last in range(0, steps + 1, steps // 10):
        train(parameters, residuals, *training, draws, max(last - steps // 10, 0), last, kept)
        measure(parameters, *training)
        accuracy = measure(parameters, *test)[1]
    return accuracy


@compiled
def regression_epoch(v: F64, residuals: F64, thresholds: F64, a: F64, b: F64, order: Ints, step_size: float) -> None:
    """Takes the steps of one epoch. Each row is read from memory once, for its error and its gradient."""
    found = np.zeros(DIMENSION + 1, np.int64)
    for step in range(STEPS):
        for node in range(NODES):
            residual = residuals[node]
            for index in order[node, step * NODE_BATCH : (step + 1) * NODE_BATCH]:
                row, error = a[index], -b[index]
                for i in range(DIMENSION):
                    error += row[i] * v[i]
                error *= step_size / NODE_BATCH
                for i in range(DIMENSION):
                    residual[i] += error * row[i]
        for node in range(NODES):
            thresholds[node] = send(residuals[node], KEPT, thresholds[node], found, v)


def run_regression(rng: np.random.Generator, _cell: Cell) -> float:
    """Draws the problem, and returns the last of the errors that it measures after each epoch."""
    a, weights = rng.standard_normal((ROWS, DIMENSION)), rng.standard_normal(DIMENSION)
    b = a @ (weights * math.sqrt(224.6) / np.linalg.norm(weights)) + rng.standard_normal(ROWS)
    v, residuals, thresholds = np.zeros(DIMENSION), np.zeros((NODES, DIMENSION)), np.zeros(NODES)
    errors = [np.mean((a @ v - b) ** 2)]
    for epoch in range(REGRESSION_EPOCHS):
        order = rng.permuted(np.arange(ROWS).reshape(NODES, -1), axis=1)
        regression_epoch(v, residuals, thresholds, a, b, order, 0.257 / STEPS / (1 + 5.7 * math.sqrt(epoch)))
        errors.append(np.mean((a @ v - b) ** 2))
    return float(errors[-1])


def peer(case: str, method: str, percent: float, kept: int) -> Peer:
    cell = f"epochs=40 hidden=32 larger=1 method={method} percent={percent} schedule=cosine step-size=0.15"
    return Peer(Work("digits-optimised", cell, "accuracy", 0.02, replicates=3, case=case), partial(run, kept))


FIGURE_3B = (
    "batch=80 dimension=1024 epoch-step-size=0.257 epoch-steps=15 epochs=10 error-feedback=true percent=1 rows=10000 "
    "step-decay=5.7 task=synthetic"
)
PEERS = [
    peer("dense", "dense", 100, 0),
    peer("top-k", "topk-ef", 0.1, 2),
    Peer(Work("figure-3b-optimised", FIGURE_3B, "loss", 0.05), run_regression),
]
