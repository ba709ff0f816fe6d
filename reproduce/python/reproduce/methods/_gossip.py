"""Gossip matrices of a communication graph."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

import numpy as np

from .._program import InputError
from ._checks import Array, finite_array

MAX_NODES = 4096


def read_graph(graph: Any) -> tuple[list[Any], Array]:
    """Returns the nodes and boolean adjacency matrix of a connected graph. Weights and self-loops are ignored."""
    is_networkx = hasattr(graph, "adj")
    if not is_networkx and not getattr(graph, "shape", ()):
        graph = finite_array("the adjacency matrix", graph, (None, None))
    nodes = list(graph if is_networkx else range(graph.shape[0]))
    if not 2 <= len(nodes) <= MAX_NODES:
        raise InputError(f"expected a graph of 2 to {MAX_NODES} nodes, found {len(nodes)}")
    if is_networkx:
        graph = [[graph.has_edge(a, b) for b in nodes] for a in nodes]
    adjacency = finite_array("the adjacency matrix", graph, (len(nodes), len(nodes))) != 0
    np.fill_diagonal(adjacency, False)
    if (adjacency != adjacency.T).any():
        a, b = np.argwhere(adjacency & ~adjacency.T)[0]
        raise InputError(f"the graph must be undirected, but the edge from {nodes[a]!r} to {nodes[b]!r} has no reverse")
    reached = frontier = np.arange(len(nodes)) == 0
    while frontier.any():
        frontier = adjacency[frontier].any(axis=0) & ~reached
        reached = reached | frontier
    if not reached.all():
        raise InputError(f"the graph is disconnected: no path joins nodes {nodes[0]!r} and {nodes[reached.argmin()]!r}")
    return nodes, adjacency


@dataclass(frozen=True, eq=False)
class Gossip:
    """A polynomial of the Laplacian, whose non-zero eigenvalues lie in [`eigengap`, 1]."""

    matrix: Array
    eigengap: float
    rounds: int
    """The degree: the communication rounds in one multiplication."""

    @classmethod
    def plain(cls, adjacency: Array) -> Gossip:
        """Returns the Laplacian W, divided by its largest eigenvalue."""
        laplacian = np.diag(adjacency.sum(axis=1)) - adjacency
        eigenvalues = np.linalg.eigvalsh(laplacian)
        return cls(laplacian / eigenvalues[-1], float(eigenvalues[1] / eigenvalues[-1]), 1)

    def accelerated(self) -> Gossip:
        """Returns the Chebyshev polynomial of degree ⌊1/√γ⌋ in W, whose eigengap is at least 1/4."""
        gap = self.eigengap
        rounds = int(1 / math.sqrt(gap) + 1e-9)
        if rounds == 1:
            return self
        eigenvalues, vectors = np.linalg.eigh(self.matrix)
        chebyshev = np.polynomial.Chebyshev.basis(rounds)((1 + gap - 2 * eigenvalues) / (1 - gap))
        peak = float(chebyshev[0])
        return Gossip((vectors * (peak - chebyshev) / (peak + 1)) @ vectors.T, (peak - 1) / (peak + 1), rounds)
