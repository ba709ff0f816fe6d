"""Stochastic gradient descent on iris, setosa against the rest: the loss after 20,000 epochs."""

import math

import data
import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work("real-data", "batch=1 data=iris epochs=20000 sampler=reshuffled", "loss", within=0.01)


def flowers() -> NDArray[np.float64]:
    """Standardised rows, with the sign of their class."""
    table = data.table("iris/iris.csv")
    inputs = table[:, :-1]
    inputs = (inputs - inputs.mean(axis=0)) / inputs.std(axis=0)
    return np.where(table[:, -1:] == 0, inputs, -inputs)


def run(random: np.random.Generator) -> float:
    rows = flowers()
    step_size = 4 / np.linalg.norm(rows, 2) ** 2
    weights = np.zeros(rows.shape[1])
    for _ in range(20_000):
        for row in rows[random.permutation(len(rows))]:
            weights += step_size / (1 + math.exp(row @ weights)) * row
    return float(np.logaddexp(0, -rows @ weights).sum())
