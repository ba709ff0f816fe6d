"""SVRG on logistic regression, tuned over 16 step sizes and epoch lengths: oracle calls to a gap of 1e-6."""

import math

import numpy as np
from work import Cell, Peer, Work

from compiled import F64, Ints, compiled, kernel, lpi_gd_photographs
from compiled.lpi_gd_photographs import in_registers
from compiled.shared import exp, sigmoid

COUNT, WIDTH, CONDITION, TARGET = 10_000, 10, 100, 1e-6
CONVEXITY = 0.5 / (CONDITION - 1)
LENGTHS = np.array([2 * CONDITION, 8 * CONDITION, COUNT // 2, 2 * COUNT])
STEP_SIZES = np.array([1.0, 0.5, 0.25, 0.1]) / (CONDITION * CONVEXITY)
CHUNK, LANES = COUNT // 50, 4
# The state of one epoch length has, for each parameter, the lanes of θ, of the snapshot and of the full gradient.
STRIDE = 3 * LANES
PREDICTIONS = WIDTH * STRIDE


@compiled
def probabilities(columns: F64, theta: F64) -> F64:
    z = theta @ columns
    for i in range(COUNT):
        z[i] = sigmoid(z[i])
    return z


@compiled
def gradient(columns: F64, labels: F64, theta: F64) -> F64:
    return columns @ (probabilities(columns, theta) - labels) / COUNT + CONVEXITY * theta


@compiled
def loss(columns: F64, labels: F64, theta: F64) -> float:
    z, total = theta @ columns, 0.0
    for start in range(0, COUNT, 100):
        block, product = z[start : start + 100], 1.0
        for i in range(100):
            product *= 1 + exp(block[i])
        total += math.log(product)
    return float((total - labels @ z) / COUNT + CONVEXITY / 2 * (theta @ theta))


@kernel
def svrg_steps(rows: F64, drawn: Ints, state: F64) -> None:
    """Takes the same steps with four step sizes in SIMD lanes."""
    for index in drawn:
        row = in_registers(rows[index])
        for lane in range(2 * LANES):
            z = 0.0
            for j in range(WIDTH):
                z += row[j] * state[j * STRIDE + lane]
            state[PREDICTIONS + lane] = sigmoid(z)
        for lane in range(LANES):
            difference = state[PREDICTIONS + lane] - state[PREDICTIONS + LANES + lane]
            for j in range(WIDTH):
                theta, snapshot = state[j * STRIDE + lane], state[j * STRIDE + LANES + lane]
                change = difference * row[j] + CONVEXITY * (theta - snapshot) + state[j * STRIDE + 2 * LANES + lane]
                state[j * STRIDE + lane] = theta - STEP_SIZES[lane] * change


@compiled
def tune(columns: F64, labels: F64, best: F64, curvature: F64, draws: Ints) -> int:
    """Returns the fewest calls.

    As in our program, the epoch length with the fewest calls goes next, the first full gradient is shared, and
    quadratic bounds spare most evaluations of the loss.
    """
    rows, goal = columns.T.copy(), loss(columns, labels, best) + TARGET
    states, done = np.zeros((len(LENGTHS), PREDICTIONS + 2 * LANES)), np.zeros(len(LENGTHS), np.int64)
    at_zero = gradient(columns, labels, np.zeros(WIDTH))
    while True:
        calls = (done // LENGTHS + 1) * COUNT + 2 * (done + CHUNK)
        group = calls.argmin()
        state = states[group, :PREDICTIONS].reshape(WIDTH, 3, LANES)
        if done[group] % LENGTHS[group] == 0:
            for lane in range(LANES):
                snapshot = state[:, 0, lane].copy()
                state[:, 1, lane] = snapshot
                state[:, 2, lane] = gradient(columns, labels, snapshot) if done[group] else at_zero
        svrg_steps(rows, draws[done[group] % len(draws) :][:CHUNK], states[group])
        done[group] += CHUNK
        for lane in range(LANES):
            offset = state[:, 0, lane] - best
            square, reach = offset @ (curvature @ offset), math.sqrt(2 * (offset @ offset))
            is_certain = reach <= 1 and square * (0.5 + 0.25 * reach) <= TARGET
            if is_certain or (square / (2 + reach) <= TARGET and loss(columns, labels, offset + best) <= goal):
                return int(calls[group])


def run(rng: np.random.Generator, _cell: Cell) -> float:
    points = rng.uniform(0.1, 0.9, COUNT)
    angles = np.outer(3 * rng.standard_normal(WIDTH), points) + rng.uniform(0, 2 * np.pi, (WIDTH, 1))
    columns = np.sqrt(2 / WIDTH) * np.cos(angles)
    labels = 0.5 + 0.4 * np.cos(rng.uniform(9, 12) * points + rng.uniform(0, 2 * np.pi))
    best = np.zeros(WIDTH)
    while True:
        p, slope = probabilities(columns, best), gradient(columns, labels, best)
        curvature = (columns * (p * (1 - p))) @ columns.T / COUNT + CONVEXITY * np.eye(WIDTH)
        if np.linalg.norm(slope) < 1e-10:
            return tune(columns, labels, best, curvature, rng.integers(COUNT, size=10 * COUNT))
        best -= np.linalg.solve(curvature, slope)


CELL = (
    "budget=100000 condition=100 data=uniform degree=3 grid-factor=11 loss=varied method=svrg samples=10000 target=1e-6"
)
PEERS = [Peer(Work("race", CELL, "calls", within=0.3, replicates=10), run), lpi_gd_photographs.PEER]
