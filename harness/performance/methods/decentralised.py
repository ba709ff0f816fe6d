"""`mspd` with a callback per node and with one for all, against a linear program, on least absolute deviations."""

from __future__ import annotations

from functools import partial

import numpy as np
from measure import Array, digits, ms, table, timed
from scipy import optimize
from statsmodels import datasets

from reproduce.methods import mspd

OUTER, INNER = 1000, 10


def subgradient(A: Array, b: Array, x: Array) -> Array:
    return np.sign(A @ x - b) @ A / len(b)


def subgradients(A: Array, b: Array, x: Array) -> Array:
    signs = np.sign(A @ x[:, :, None] - b[:, :, None])
    return (signs.swapaxes(1, 2) @ A)[:, 0] / b.shape[1]


def compare(name: str, nodes: int) -> list[str]:
    dataset = getattr(datasets, name).load_pandas()
    count = len(dataset.endog) // nodes * nodes
    A, b = np.column_stack([np.ones(count), dataset.exog[:count]]), np.asarray(dataset.endog, float)[:count]
    dimension = A.shape[1]
    # The dual problem, whose multipliers are the coefficients.
    exact, program = timed(optimize.linprog, -b, A_eq=A.T, b_eq=np.zeros(dimension), bounds=(-1, 1))
    shards = A.reshape(nodes, -1, dimension), b.reshape(nodes, -1)
    ring = np.roll(np.eye(nodes), 1, axis=0) + np.roll(np.eye(nodes), -1, axis=0)
    radius = 2 * float(np.linalg.norm(program.eqlin.marginals))
    lipschitz = float(np.sqrt(np.mean(np.linalg.norm(shards[0], axis=2).mean(axis=1) ** 2)))
    solve = partial(mspd, graph=ring, dimension=dimension, radius=radius, lipschitz=lipschitz, outer=OUTER, inner=INNER)
    separate = timed(solve, [partial(subgradient, *shard) for shard in zip(*shards)])[0]
    joint, result = timed(solve, partial(subgradients, *shards), vectorised=True)
    minimum = -program.fun / count
    remaining = (np.abs(A @ result.solution - b).mean() - minimum) / (np.abs(b).mean() - minimum)
    times = [ms(separate), ms(joint), f"{digits(separate / joint)}×", ms(exact)]
    return [f"`{name}`", str(nodes), *times, f"{digits(100 * remaining)} %"]


def tables() -> dict[str, str]:
    header = ["Data", "Nodes", "Per node, ms", "Vectorised, ms", "Speed-up", "`linprog`, ms", "Excess loss left"]
    return {"mspd": table(header, (compare(*case) for case in [("stackloss", 7), ("engel", 47), ("anes96", 118)]))}
