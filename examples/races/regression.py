"""Least squares with badly scaled features, as a problem for `reproduce race optimisers --problem`."""

from typing import Any

import numpy as np

data_rng = np.random.default_rng(0)
X = data_rng.normal(size=(1000, 20)) * np.geomspace(10, 1000, 20)
y = X @ (data_rng.normal(size=20) / X.std(axis=0)) + data_rng.normal(size=1000)


def start(rng: np.random.Generator) -> Any:
    return 0.01 * rng.normal(size=20)


def gradient(w: Any, rng: np.random.Generator) -> Any:
    batch = rng.integers(len(y), size=32)
    residual = X[batch] @ w - y[batch]
    return 0.5 * np.mean(residual**2), X[batch].T @ residual / 32


def loss(w: Any) -> Any:
    return 0.5 * np.mean((X @ w - y) ** 2)


BUDGETS = [200]
MINIMUM = loss(np.linalg.lstsq(X, y, rcond=None)[0])
