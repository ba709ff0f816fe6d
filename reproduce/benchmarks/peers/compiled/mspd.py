"""The multi-step primal-dual method on the hard instance over a path, until the worst node is accurate."""

import math

import numpy as np
from work import Cell, Peer, Work

from compiled import F64, compiled, kernel

NODES, PAIRS = 18, 3
THIRD, CHAIN, HIDDEN = NODES // 3, 2 * PAIRS + 1, 3 * (4 * PAIRS + 3) * (2 * PAIRS + 1)
UNIT, ACCURACY = 1 / math.sqrt(3 * (4 * PAIRS + 3)), 0.4 / math.sqrt(2 * HIDDEN)


def chebyshev() -> tuple[F64, float, float]:
    """Returns the gossip matrix, the square root of its normalised eigengap, and its largest eigenvalue."""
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


@kernel
def argmax(y: F64) -> int:
    """Returns the first index of the maximum. Both passes are integer reductions, which numba vectorises."""
    bits = y.view(np.int64)
    largest = -(2**63)
    for i in range(HIDDEN):
        largest = max(largest, bits[i] ^ ((bits[i] >> 63) & (2**63 - 1)))
    largest ^= (largest >> 63) & (2**63 - 1)
    first = np.int32(HIDDEN)
    for i in range(HIDDEN):
        first = min(first, np.int32(i) if bits[i] == largest else np.int32(HIDDEN))
    return int(first)


@kernel
def local_steps(
    own: F64, anchor: F64, weights: F64, pull: float, largest: float, size: float, inner: int, signs: F64
) -> None:
    """Takes projected subgradient steps on one node's proximal problem."""
    for m in range(inner):
        for i in range(CHAIN - 1):
            signs[i] = weights[i] * np.sign(own[i] - own[i + 1])
        highest = CHAIN + argmax(own[CHAIN:])
        new = 2 / (m + 2)
        squares = 0.0
        for i in range(CHAIN + HIDDEN):
            own[i] += new * (anchor[i] - own[i])
            squares += own[i] * own[i]
        squares -= own[highest] ** 2
        own[highest] -= new * size * largest
        squares += own[highest] ** 2
        before = pull
        for i in range(CHAIN):
            squares -= own[i] * own[i]
            own[i] += new * size * (before - signs[i])
            squares += own[i] * own[i]
            before = signs[i]
        if squares > 1:
            for i in range(CHAIN + HIDDEN):
                own[i] /= math.sqrt(squares)


@compiled
def solve(gossip: F64, weights: F64, pulls: F64, largest: F64, primal: float, inner: int) -> int:
    state = np.zeros((NODES, CHAIN + HIDDEN))
    total, duals, previous, signs = state.copy(), state.copy(), state.copy(), np.zeros(CHAIN)
    iterations = 0
    while True:
        duals -= gossip @ (2 * state - previous)
        previous, anchor = state.copy(), state + primal * duals
        for node in range(NODES):
            size = primal / NODES
            local_steps(state[node], anchor[node], weights[node], pulls[node], largest[node], size, inner, signs)
        total += state
        iterations += 1
        for row in total:
            path = np.abs(row[1:CHAIN] - row[: CHAIN - 1]).sum() - row[0]
            if math.sqrt(0.5) * (UNIT * path + row[CHAIN:].max()) / iterations + HIDDEN**-0.5 > ACCURACY:
                break
        else:
            return iterations


def run(rng: np.random.Generator, _cell: Cell) -> float:
    chain, largest = rng.uniform(0.5, 1.5, (2, NODES))
    largest *= np.sqrt(0.5) / largest.mean()
    chain[THIRD:-THIRD] = 0
    for outer in (chain[:THIRD], chain[-THIRD:]):
        outer *= 3 * np.sqrt(0.5) * UNIT / outer.mean()
    weights = np.zeros((NODES, CHAIN - 1))
    weights[:THIRD, 1::2] = chain[:THIRD, None]
    weights[-THIRD:, 0::2] = chain[-THIRD:, None]
    is_first = np.arange(NODES) < THIRD
    lipschitz = np.sqrt((chain**2 * np.where(is_first, 2 * PAIRS, 2 * PAIRS + 3) + largest**2).mean())
    gossip, root_gap, top = chebyshev()
    primal, inner = NODES / lipschitz * root_gap, math.ceil(lipschitz / ACCURACY)
    return solve(gossip / (primal * top), weights, np.where(is_first, 0, chain), largest, primal, inner)


PEERS = [Peer(Work("hard", "graph=path method=mspd nodes=18 pairs=3", "iterations", within=0.1, replicates=5), run)]
