"""SGD on logistic regression of a photograph's green on its red: oracle calls to a mean gap of 1e-6 over five runs.

As in our program, eight step-size schedules run in SIMD lanes on the same samples, full passes visit each of the
256 levels of red once, and quadratic bounds spare most evaluations of the loss.
"""

import math
from functools import cache

import data
import numpy as np
from numpy.typing import NDArray
from work import Cell, Peer, Work

from compiled import F64, compiled, kernel
from compiled.shared import sigmoid

Colours = NDArray[np.uint16]

WIDTH, CONDITION, TARGET, BUDGET = 10, 100, 1e-6, 300_000
CONVEXITY = 0.5 / (CONDITION - 1)
SMOOTHNESS = CONDITION * CONVEXITY
RUNS, LANES, BATCH, BLOCK = 5, 8, 16, 2048
CHECKPOINTS = [calls for k in range(16, 100) if (calls := round(10 ** (k / 8))) <= BUDGET]
# The first two schedules decay, and the last moves only at the end of a batch.
RATES = np.array([0, 0, 1, 0.3, 0.1, 0.03, 0.01, 0]) / SMOOTHNESS
# Offsets into the state of one run. A single buffer with constant offsets lets LLVM vectorise without alias checks.
SUMS = WIDTH * LANES
RESIDUALS = 2 * SUMS
STEP_SIZES = RESIDUALS + LANES
GRADIENT = STEP_SIZES + LANES
STATE = GRADIENT + 2 * LANES


@cache
def pixels() -> Colours:
    """Returns 256 · red + green for each pixel."""
    table = data.table("china/china.csv.gz")
    return (256 * table[:, 0] + table[:, 1]).astype(np.uint16)


@compiled
def distinct(colours: Colours, features: F64) -> tuple[F64, F64, F64]:
    """Returns the feature columns, mean labels and weights of the levels of red. The loss is linear in the label."""
    counts = np.zeros(1 << 16, np.int32)
    for colour in colours:
        counts[colour] += 1
    totals, greens = np.zeros(256), np.zeros(256)
    for red in range(256):
        for green in range(256):
            totals[red] += counts[256 * red + green]
            greens[red] += counts[256 * red + green] * green
    return features.T.copy(), greens / (255 * np.maximum(totals, 1)), totals / len(colours)


def derivatives(columns: F64, labels: F64, weights: F64, theta: F64) -> tuple[F64, F64]:
    """Returns the gradient and the Hessian."""
    p = 1 / (1 + np.exp(-theta @ columns))
    gradient = columns @ (weights * (p - labels)) + CONVEXITY * theta
    return gradient, (columns * (weights * p * (1 - p))) @ columns.T + CONVEXITY * np.eye(WIDTH)


def loss(columns: F64, labels: F64, weights: F64, theta: F64) -> float:
    z = theta @ columns
    return float(weights @ (np.log(1 + np.exp(z)) - labels * z) + CONVEXITY / 2 * (theta @ theta))


@kernel
def in_registers(row: F64) -> tuple[float, ...]:
    """Returns a row as a tuple, which cannot alias the state."""
    return row[0], row[1], row[2], row[3], row[4], row[5], row[6], row[7], row[8], row[9]


@kernel
def sgd_steps(features: F64, drawn: Colours, done: int, states: F64) -> None:
    """Takes one step per row of `drawn` in every run. The runs are interleaved to hide the sigmoid's latency."""
    for step in range(len(drawn)):
        t = done + step
        first, second = 2 / (4 * SMOOTHNESS + CONVEXITY * t), 8 / (16 * SMOOTHNESS + CONVEXITY * t)
        for index in range(RUNS):
            state, colour = states[index], drawn[step, index]
            row, label = in_registers(features[colour >> 8]), (colour & 255) / 255
            state[STEP_SIZES], state[STEP_SIZES + 1] = first, second
            for lane in range(LANES):
                z = 0.0
                for j in range(WIDTH):
                    z += row[j] * state[j * LANES + lane]
                state[RESIDUALS + lane] = sigmoid(z) - label
        for index in range(RUNS):
            state, row = states[index], in_registers(features[drawn[step, index] >> 8])
            for j in range(WIDTH):
                state[GRADIENT + j] += state[RESIDUALS + LANES - 1] * row[j]
            if (t + 1) % BATCH == 0:
                for j in range(WIDTH):
                    last = j * LANES + LANES - 1
                    state[last] -= (state[GRADIENT + j] / BATCH + CONVEXITY * state[last]) / SMOOTHNESS
                    state[GRADIENT + j] = 0
            for lane in range(LANES):
                rate = state[STEP_SIZES + lane]
                decay, increment = 1 - rate * CONVEXITY, rate * state[RESIDUALS + lane]
                for j in range(WIDTH):
                    theta = decay * state[j * LANES + lane] - increment * row[j]
                    state[j * LANES + lane] = theta
                    state[SUMS + j * LANES + lane] += (t + 1) * theta


@compiled
def gap_bounds(iterates: F64, best: F64, hessian: F64) -> tuple[F64, F64]:
    """Returns lower and upper bounds on the mean gap of each candidate, given iterates by candidate and run."""
    offsets = iterates - best
    squares = ((offsets.reshape(-1, WIDTH) @ hessian).reshape(offsets.shape) * offsets).sum(axis=2)
    reach = np.sqrt(2 * (offsets * offsets).sum(axis=2))
    upper = np.where(reach <= 1, squares * (0.5 + 0.25 * reach), 1.0)
    return 0.99 * (squares / (2 + reach)).sum(axis=1) / RUNS, 1.01 * upper.sum(axis=1) / RUNS


def run(rng: np.random.Generator, _cell: Cell) -> float:
    angles = np.outer(np.linspace(0.1, 0.9, 256), 3 * rng.standard_normal(WIDTH)) + rng.uniform(0, 2 * np.pi, WIDTH)
    colours, features = pixels(), math.sqrt(2 / WIDTH) * np.cos(angles)
    terms, best = distinct(colours, features), np.zeros(WIDTH)
    while True:
        gradient, hessian = derivatives(*terms, best)
        if np.linalg.norm(gradient) < 1e-10:
            break
        best -= np.linalg.solve(hessian, gradient)
    goal, done = loss(*terms, best) + TARGET, 0
    states = np.zeros((RUNS, STATE))
    states[:, STEP_SIZES:GRADIENT] = RATES
    for calls in CHECKPOINTS:
        for start in range(done, calls, BLOCK):
            drawn = rng.integers(len(colours), size=(min(BLOCK, calls - start), RUNS))
            sgd_steps(features, colours.take(drawn), start, states)
        done = calls
        by_kind = states[:, :RESIDUALS].reshape(RUNS, 2, WIDTH, LANES).transpose(1, 3, 0, 2).copy()
        by_kind[1] *= 2 / (calls * (calls + 1))  # Turns the weighted sums into averages.
        iterates = by_kind.reshape(2 * LANES, RUNS, WIDTH)
        lower, upper = gap_bounds(iterates, best, hessian)
        undecided = iterates[lower <= TARGET]
        if upper.min() <= TARGET or any(sum(loss(*terms, x) for x in runs) / RUNS <= goal for runs in undecided):
            break
    return done


CELL = (
    "budget=300000 condition=100 data=china degree=5 grid=tuned grid-factor=8 loss=coordinate method=sgd "
    "samples=273280 target=1e-6"
)
# Checkpoints are a factor of 1.33 apart, so the tolerance lets the medians differ by one checkpoint.
PEER = Peer(Work("tuned-photographs", CELL, "spent", within=0.35, replicates=20), run)
