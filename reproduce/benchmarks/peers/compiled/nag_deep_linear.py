"""Nesterov's method on a linear network of 12 layers, until the relative error is 1e-11."""

import math

import numpy as np
from work import Cell, Peer, Work

from compiled import F64, compiled, kernel

CONDITION, DEPTH, WIDTH = 100, 12, 96
MOMENTUM = (math.sqrt(5 * CONDITION) - 1) / (math.sqrt(5 * CONDITION) + 1)
DECAY = math.log(1 - 0.8 / math.sqrt(5 * CONDITION))
# A tuple's length is part of its type, so `examples` compiles each loop for one number of examples.
Examples = tuple[int, ...]


@kernel
def forward(examples: Examples, weights: F64, inputs: F64, outputs: F64) -> None:
    for o in range(len(weights)):
        for e in range(len(examples)):
            total = 0.0
            for i in range(WIDTH):
                total += weights[o, i] * inputs[e, i]
            outputs[e, o] = total


@kernel
def backward(examples: Examples, weights: F64, memory: F64, inputs: F64, upstream: F64, below: F64) -> None:
    """Backpropagates and updates the weights in one pass. `upstream` includes the step size."""
    below[:] = 0
    for o in range(len(weights)):
        a = upstream[0, o]
        b = upstream[1, o] if len(examples) > 1 else 0.0
        c = upstream[2, o] if len(examples) > 2 else 0.0
        for i in range(WIDTH):
            weight = weights[o, i]
            moved = weight - a * inputs[0, i]
            below[0, i] += a * weight
            if len(examples) > 1:
                moved -= b * inputs[1, i]
                below[1, i] += b * weight
            if len(examples) > 2:
                moved -= c * inputs[2, i]
                below[2, i] += c * weight
            weights[o, i], memory[o, i] = moved + MOMENTUM * (moved - memory[o, i]), moved


@compiled
def train(
    examples: Examples, first: F64, hidden: F64, last: F64, data: F64, readout: F64, target: F64, step_size: float
) -> float:
    """Returns the largest c for which the relative error stays below 2.5 (1 − c/√κ)^t."""
    memories = first.copy(), hidden.copy(), last.copy()
    values = np.zeros((DEPTH - 1, len(examples), WIDTH))
    upstream, below, top = values[0].copy(), values[0].copy(), np.zeros((len(examples), len(last)))
    slowest, initial = -1e9, 0.0
    for step in range(int(math.log(1e-11 / 3) / DECAY) + 3):
        np.dot(data, first, values[0])
        for layer in range(DEPTH - 2):
            forward(examples, hidden[layer], values[layer], values[layer + 1])
        forward(examples, last, values[-1], top)
        residual = top @ readout - target
        initial = initial or float(np.linalg.norm(residual))
        error = float(np.linalg.norm(residual)) / initial
        if error <= 1e-11 or math.log(error / 1e3) > step * DECAY:
            break
        slowest = max(slowest, math.log(error / 2.5) / max(step, 1))
        backward(examples, last, memories[2], values[-1], step_size * residual @ readout.T, upstream)
        for layer in range(DEPTH - 3, -1, -1):
            backward(examples, hidden[layer], memories[1][layer], values[layer], upstream, below)
            upstream, below = below, upstream
        moved = first - data.T @ upstream
        first[:] = moved + MOMENTUM * (moved - memories[0])
        memories[0][:] = moved
    return (1 - math.exp(slowest)) * math.sqrt(CONDITION)


def run(rng: np.random.Generator, _cell: Cell) -> float:
    inputs, outputs = int(rng.integers(3, 7)), int(rng.integers(1, 4))
    rank = int(rng.integers(2, inputs + 1))
    values = CONDITION ** (0.5 * np.array([0, -1, *(-rng.random(rank - 2))]))
    target = values[:, None] * rng.standard_normal((rank, outputs)) / np.sqrt(outputs)
    target += 0.1 / np.sqrt(rng.integers(rank, 2 * inputs + 1)) * rng.standard_normal((rank, outputs))
    data, readout = values[:, None] * np.eye(rank, inputs), np.eye(outputs) / np.sqrt(WIDTH ** (DEPTH - 1.0) * outputs)
    if rank > outputs:
        # As in our program, the transposed network propagates fewer vectors.
        data, readout, target = readout, data.T.copy(), target.T.copy()
    first, last = rng.standard_normal((data.shape[1], WIDTH)), rng.standard_normal((len(readout), WIDTH))
    hidden = rng.standard_normal((DEPTH - 2, WIDTH, WIDTH))
    return train(tuple(range(len(data))), first, hidden, last, data, readout, target, 0.5 * outputs / DEPTH)


CELL = "architecture=fully-connected condition=100 depth=12 method=nesterov width=96"
PEERS = [Peer(Work("depth", CELL, "speed", within=0.5, replicates=24), run)]
