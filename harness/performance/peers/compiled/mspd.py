"""The multi-step primal-dual method on the hard functions over a path of nodes, as a compiled loop."""

import math

import mspd
import numpy as np
from mspd import HIDDEN, KNOWN, NODES
from numpy.typing import NDArray

from compiled import compiled

Matrix = NDArray[np.float64]
THIRD = NODES // 3


@compiled
def local_steps(
    state: Matrix, anchor: Matrix, weights: Matrix, chain: Matrix, largest: Matrix, primal: float, inner: int
) -> None:
    """Subgradient steps on each node's own function, on the ball of radius 1."""
    signs = np.zeros(KNOWN - 1)
    for node in range(NODES):
        own = state[node]
        for m in range(inner):
            for i in range(KNOWN - 1):
                signs[i] = weights[node, i] * np.sign(own[i] - own[i + 1])
            highest = KNOWN
            for i in range(KNOWN, KNOWN + HIDDEN):
                if own[i] > own[highest]:
                    highest = i
            share, step = 2 / (m + 2), 2 / (m + 2) * primal / NODES
            for i in range(KNOWN + HIDDEN):
                own[i] = (1 - share) * own[i] + share * anchor[node, i]
            own[highest] -= step * largest[node]
            for i in range(KNOWN - 1):
                own[i] -= step * signs[i]
                own[i + 1] += step * signs[i]
            if node >= NODES - THIRD:
                own[0] += step * chain[node]
            squares = 0.0
            for i in range(KNOWN + HIDDEN):
                squares += own[i] * own[i]
            if squares > 1:
                for i in range(KNOWN + HIDDEN):
                    own[i] /= math.sqrt(squares)


def run(random: np.random.Generator) -> float:
    return mspd.solve(random, local_steps)
