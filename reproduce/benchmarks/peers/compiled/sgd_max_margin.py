"""SGD with one sample per step: logistic regression on iris and in Figure 3, and a small ReLU network on digits."""

import math

import data
import numpy as np
from work import Cell, Peer, Work

from compiled import F64, Ints, kernel
from compiled.shared import sigmoid

UNITS, ROWS = 16, 200
BLOCK = 32


@kernel
def linear_steps(rows: F64, order: Ints, step_size: float, weights: F64, buffer: F64) -> None:
    """As in our program, each block of steps is solved by fixed-point iteration, which vectorises the sigmoids.

    `buffer` has a block's four columns, its margins and its increments. The length of `order` is a multiple of `BLOCK`.
    """
    margins, steps = 4 * BLOCK, 5 * BLOCK
    for start in range(0, len(order), BLOCK):
        for i in range(BLOCK):
            for j in range(4):
                buffer[j * BLOCK + i] = rows[order[start + i], j]
        a, b, c, d = weights[0], weights[1], weights[2], weights[3]
        for i in range(BLOCK):
            p, q, r, s = buffer[i], buffer[BLOCK + i], buffer[2 * BLOCK + i], buffer[3 * BLOCK + i]
            buffer[margins + i] = a * p + b * q + c * r + d * s
        for _ in range(BLOCK):
            for i in range(BLOCK):
                buffer[steps + i] = step_size * sigmoid(-buffer[margins + i])
            a, b, c, d, change = weights[0], weights[1], weights[2], weights[3], 0.0
            for i in range(BLOCK):
                p, q, r, s = buffer[i], buffer[BLOCK + i], buffer[2 * BLOCK + i], buffer[3 * BLOCK + i]
                margin, step = a * p + b * q + c * r + d * s, buffer[steps + i]
                change += abs(margin - buffer[margins + i])
                buffer[margins + i] = margin
                a, b, c, d = a + step * p, b + step * q, c + step * r, d + step * s
            if change < 1e-12:
                break
        weights[0], weights[1], weights[2], weights[3] = a, b, c, d


def real_data(rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the loss after 20,000 epochs on iris, setosa against the rest."""
    table = data.table("iris/iris.csv")
    inputs = (table[:, :-1] - table[:, :-1].mean(axis=0)) / table[:, :-1].std(axis=0)
    rows = np.where(table[:, -1:] == 0, inputs, -inputs)
    weights, step_size = np.zeros(4), 4 / np.linalg.norm(rows, 2) ** 2
    for _ in range(125):
        linear_steps(rows, rng.integers(len(rows), size=160 * len(rows)), step_size, weights, np.zeros(6 * BLOCK))
    return float(np.logaddexp(0, -rows @ weights).sum())


@kernel
def planar_steps(rows: F64, order: Ints, step_size: float, weights: F64, buffer: F64) -> None:
    """Like `linear_steps`, for two columns."""
    margins, steps = 2 * BLOCK, 3 * BLOCK
    for start in range(0, len(order), BLOCK):
        a, b = weights[0], weights[1]
        for i in range(BLOCK):
            p, q = rows[order[start + i], 0], rows[order[start + i], 1]
            buffer[i], buffer[BLOCK + i], buffer[margins + i] = p, q, a * p + b * q
        for _ in range(BLOCK):
            for i in range(BLOCK):
                buffer[steps + i] = step_size * sigmoid(-buffer[margins + i])
            a, b, change = weights[0], weights[1], 0.0
            for i in range(BLOCK):
                p, q = buffer[i], buffer[BLOCK + i]
                margin, step = a * p + b * q, buffer[steps + i]
                change += abs(margin - buffer[margins + i])
                buffer[margins + i] = margin
                a, b = a + step * p, b + step * q
            if change < 1e-12:
                break
        weights[0], weights[1] = a, b


def figure_3(rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the last loss of Figure 3 with single samples. It and the margin are evaluated after every epoch."""
    cloud = 4 + rng.normal(size=(2200, 2)) @ np.array([[0.5**0.5, 0.5**0.5], [1, -1]])
    a, b = cloud.T
    fixed = [[0.5, 1.5], [0.5, 1.5], [1.5, 0.5], [1.5, 0.5], [0.67, 6.07], [0.11, 4.18]]
    rows = np.vstack([fixed, cloud[(a + b > 2) & (a > 0.2) & (b < 3.8 + 3.4 * a)]])[:2048]
    weights, buffer = np.array([1.25, -0.52]), np.zeros(4 * BLOCK)
    step_size, curve = 16 / np.linalg.eigvalsh(rows.T @ rows)[-1], []
    for epoch in range(49):
        if epoch > 0:
            planar_steps(rows, rng.integers(len(rows), size=len(rows)), step_size, weights, buffer)
        margins = rows @ weights
        curve.append((np.log1p(np.exp(-margins)).sum(), margins.min() / math.hypot(*weights)))
    return float(curve[-1][0])


@kernel
def network_steps(images: F64, labels: F64, order: Ints, hidden: F64, outer: F64, units: F64) -> None:
    for row in order:
        output = 0.0
        for j in range(UNITS):
            total = 0.0
            for i in range(64):
                total += hidden[j, i] * images[row, i]
            units[j] = max(total, 0.0)
            output += outer[j] * units[j]
        step = 0.02 * labels[row] * sigmoid(-labels[row] * output)
        for j in range(UNITS):
            if units[j] > 0:
                delta = step * outer[j]
                for i in range(64):
                    hidden[j, i] += delta * images[row, i]
                outer[j] += step * units[j]


def network(rng: np.random.Generator, cell: Cell) -> float:
    """Returns the loss of odd against even digits after 400 epochs. It is evaluated at our checkpoints."""
    images, classes = data.digits(rng, ROWS)
    labels = 2.0 * (classes % 2) - 1
    hidden, outer = rng.normal(0, math.sqrt(2 / 64), (UNITS, 64)), rng.normal(0, 0.25, UNITS)
    for epochs in np.diff([0] + [epoch for epoch, _ in cell["curves"]["loss"]]):
        network_steps(images, labels, rng.integers(ROWS, size=epochs * ROWS), hidden, outer, np.zeros(UNITS))
        loss = np.logaddexp(0, -labels * (np.maximum(images @ hidden.T, 0) @ outer)).sum()
    return float(loss)


FIGURE_3 = "batch=1 epochs=49 initial=fitted optimised=true scaling=proportional"
PEERS = [
    Peer(Work("figure-3-optimised", FIGURE_3, "loss", 0.05, replicates=100), figure_3),
    Peer(Work("network", "batch=1 epochs=400 sampler=with-replacement step=0.02", "loss", 0.5, replicates=10), network),
    Peer(Work("real-data", "batch=1 data=iris epochs=20000 sampler=with-replacement", "loss", 0.05, 3), real_data),
]
