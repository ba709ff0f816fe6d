"""The multi-step primal-dual method on the hard functions over a path of nodes, until the worst node is accurate."""

from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work("hard", "graph=path method=mspd nodes=18 pairs=3", "iterations", within=0.1, replicates=5)
Matrix = NDArray[np.float64]
NODES, PAIRS = 18, 3
KNOWN, HIDDEN = 2 * PAIRS + 1, 3 * (4 * PAIRS + 3) * (2 * PAIRS + 1)


def chebyshev() -> tuple[Matrix, float, float]:
    """The gossip matrix, the root of its normalised gap, and its largest eigenvalue."""
    laplacian = 2 * np.eye(NODES) - np.eye(NODES, k=1) - np.eye(NODES, k=-1)
    laplacian[0, 0] = laplacian[-1, -1] = 1
    values = np.linalg.eigvalsh(laplacian)
    gap, unit = values[1] / values[-1], np.eye(NODES)
    rounds, c1, c2 = int(1 / np.sqrt(gap)), (1 - np.sqrt(gap)) / (1 + np.sqrt(gap)), (1 + gap) / (1 - gap)
    step = unit - 2 / ((1 + gap) * values[-1]) * laplacian
    before, now, a_before, a = unit, c2 * step, 1.0, c2
    for _ in range(1, rounds):
        before, now = now, 2 * c2 * step @ now - before
        a_before, a = a, 2 * c2 * a - a_before
    q = c1**rounds
    return unit - now / a, (1 - q) / (1 + q), (1 + q) ** 2 / (1 + q * q)


def local_steps(
    state: Matrix, anchor: Matrix, weights: Matrix, chain: Matrix, largest: Matrix, primal: float, inner: int
) -> None:
    """Subgradient steps on each node's own function, on the ball of radius 1."""
    third, every = NODES // 3, np.arange(NODES)
    for m in range(inner):
        signs = weights * np.sign(state[:, : KNOWN - 1] - state[:, 1:KNOWN])
        highest = KNOWN + state[:, KNOWN:].argmax(axis=1)
        state *= m / (m + 2)
        state += 2 / (m + 2) * anchor
        step = 2 / (m + 2) * primal / NODES
        state[every, highest] -= step * largest
        state[:, : KNOWN - 1] -= step * signs
        state[:, 1:KNOWN] += step * signs
        state[-third:, 0] += step * chain[-third:]
        lengths = np.sqrt(np.einsum("ij,ij->i", state, state))
        state /= np.maximum(lengths, 1)[:, None]


def solve(random: np.random.Generator, local_steps: Callable[..., None]) -> float:
    """Rounds of communication until the worst node is accurate."""
    third, unit, every = NODES // 3, 1 / np.sqrt(3 * (4 * PAIRS + 3)), np.arange(NODES)
    chain, largest = random.uniform(0.5, 1.5, (2, NODES))
    largest *= np.sqrt(0.5) / largest.mean()
    chain[third:-third] = 0
    for outer in (chain[:third], chain[-third:]):
        outer *= 3 * np.sqrt(0.5) * unit / outer.mean()
    weights = np.zeros((NODES, KNOWN - 1))
    weights[:third, 1::2] = chain[:third, None]
    weights[-third:, 0::2] = chain[-third:, None]
    terms = np.where(every < third, 2 * PAIRS, 2 * PAIRS + 3)
    lipschitz = np.sqrt((chain**2 * terms + largest**2).mean())
    accuracy = 0.4 / np.sqrt(2 * HIDDEN)
    inner = int(np.ceil(lipschitz / accuracy))
    gossip, root_gap, top = chebyshev()
    primal = NODES / lipschitz * root_gap
    state, total, duals = np.zeros((3, NODES, KNOWN + HIDDEN))
    previous, iterations = state.copy(), 0
    while True:
        duals -= gossip @ (2 * state - previous) / (primal * top)
        previous = state.copy()
        anchor = state + primal * duals
        local_steps(state, anchor, weights, chain, largest, primal, inner)
        total += state
        iterations += 1
        mean = total / iterations
        paths = np.abs(np.diff(mean[:, :KNOWN])).sum(axis=1) - mean[:, 0]
        errors = np.sqrt(0.5) * (unit * paths + mean[:, KNOWN:].max(axis=1)) + 1 / np.sqrt(HIDDEN)
        if errors.max() <= accuracy:
            return float(iterations)


def run(random: np.random.Generator) -> float:
    return solve(random, local_steps)
