"""Lion (Chen et al. 2023), as an entry of the `optimisers` race."""

from typing import Any

import numpy as np

RACE = "optimisers"
TUNE = {"rate": ("log", 1e-3, 3)}


def method(problem: Any, rate: float) -> Any:
    x, m = problem.start, 0
    for t in range(problem.budget):
        _loss, g = problem.gradient(x)
        x -= rate * (1 - t / problem.budget) * np.sign(0.9 * m + 0.1 * g)
        m = 0.99 * m + 0.01 * g
    return x
