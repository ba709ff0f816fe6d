"""`mspd` with a callback per node and with one for all, against a linear program, on least absolute deviations."""

from __future__ import annotations

import warnings
from collections.abc import Iterator
from functools import partial
from typing import Any

import networkx as nx
import numpy as np
from measure import Array, digits, ms, table, timed
from scipy import optimize
from sklearn.datasets import load_diabetes
from statsmodels import datasets

from reproduce.methods import mspd

OUTER, INNER = 1000, 10


def subgradient(A: Array, b: Array, x: Array) -> Array:
    return np.sign(A @ x - b) @ A / len(b)


def subgradients(A: Array, b: Array, x: Array) -> Array:
    signs = np.sign(A @ x[:, :, None] - b[:, :, None])
    return (signs.swapaxes(1, 2) @ A)[:, 0] / b.shape[1]


def problems() -> Iterator[tuple[str, Array, Array, Any]]:
    for name, nodes in [("stackloss", 7), ("engel", 47), ("anes96", 118)]:
        dataset = getattr(datasets, name).load_pandas()
        yield f"`{name}`", np.asarray(dataset.exog, float), np.asarray(dataset.endog, float), nx.cycle_graph(nodes)
    X, y = load_diabetes(return_X_y=True, scaled=False)
    yield "`diabetes`", X, y, nx.karate_club_graph()
    yield "`diabetes`, standardised", (X - X.mean(axis=0)) / X.std(axis=0), y, nx.karate_club_graph()


def compare(name: str, X: Array, y: Array, graph: Any) -> list[str]:
    nodes = len(graph)
    count = len(y) // nodes * nodes
    A, b = np.column_stack([np.ones(count), X[:count]]), y[:count]
    dimension = A.shape[1]
    # The dual problem, whose multipliers are the coefficients.
    exact, program = timed(optimize.linprog, -b, A_eq=A.T, b_eq=np.zeros(dimension), bounds=(-1, 1))
    shards = A.reshape(nodes, -1, dimension), b.reshape(nodes, -1)
    radius = 2 * float(np.linalg.norm(program.eqlin.marginals))
    lipschitz = float(np.sqrt(np.mean(np.linalg.norm(shards[0], axis=2).mean(axis=1) ** 2)))
    solve = partial(
        mspd, graph=graph, dimension=dimension, radius=radius, lipschitz=lipschitz, outer=OUTER, inner=INNER
    )
    with warnings.catch_warnings(record=True) as caught:
        warnings.simplefilter("always")
        separate = timed(solve, [partial(subgradient, *shard) for shard in zip(*shards)])[0]
        joint, result = timed(solve, partial(subgradients, *shards), vectorised=True)
    losses = np.abs(b).mean(), np.abs(A @ result.solution - b).mean()
    initial, final = (loss + program.fun / count for loss in losses)
    if final > result.error_bound or (final > initial and not caught):
        raise SystemExit(f"{name}: the excess loss went from {initial} to {final}; the bound is {result.error_bound}")
    times = [ms(separate), ms(joint), ms(exact)]
    errors = " / ".join(map(digits, [initial, final, result.error_bound]))
    return [name, str(nodes), *times, errors, "yes" if caught else "no"]


def tables() -> dict[str, str]:
    times = ["Per node, ms", "Vectorised, ms", "`linprog`, ms"]
    header = ["Data", "Nodes", *times, "Excess loss: start / end / bound", "Warns"]
    return {"mspd": table(header, (compare(*problem) for problem in problems()))}
