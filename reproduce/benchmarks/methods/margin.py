"""`max_margin` against SciPy's `nnls` and `LinearSVC`, and its SGD against scikit-learn's."""

from __future__ import annotations

from collections.abc import Iterator
from functools import partial
from typing import Any

import numpy as np
from measure import Array, alternate, digits, ms, ratio, table
from scipy import optimize, sparse
from sklearn import datasets, linear_model, svm
from sklearn.feature_extraction.text import TfidfTransformer

from reproduce.methods import max_margin


def gaussian(count: int, dimension: int) -> tuple[Array, Array]:
    rng = np.random.default_rng(0)
    X = rng.normal(size=(count, dimension))
    return X, X @ rng.normal(size=dimension) > 0


def problems() -> Iterator[tuple[str, Any, Array]]:
    for shape in [(100_000, 10), (5000, 100), (800, 400), (400, 2000)]:
        yield ("Gaussian", *gaussian(*shape))
    X, y = gaussian(400, 2000)
    yield "Gaussian and a timestamp", np.column_stack([X[:, 1:], 1.7e12 + 1e10 * X[:, 0]]), y
    yield "Sparse, 1 % non-zero", sparse.random(400, 5000, 0.01, "csr", random_state=0), y
    for name, labels in [("breast_cancer", [0]), ("wine", [1]), ("digits", [0])]:
        X, y = getattr(datasets, f"load_{name}")(return_X_y=True)
        yield f"`{name}`", np.column_stack([X, np.ones(len(X))]), np.isin(y, labels)


def messages(count: int, words: int = 40_000) -> tuple[Any, Array]:
    """Returns the word counts of short messages. The rarer class takes a third of its words from its own vocabulary."""
    rng, frequency = np.random.default_rng(0), 1 / np.arange(1, words + 1)
    y = rng.random(count) < 0.15
    rows = np.repeat(np.arange(count), np.where(y, rng.integers(15, 40, count), rng.integers(1, 30, count)))
    columns = rng.choice(words, len(rows), p=frequency / frequency.sum())
    columns += words * (y[rows] & (rng.random(len(rows)) < 1 / 3))
    X = sparse.csr_matrix((np.ones(len(rows)), (rows, columns)))
    return X[:, np.flatnonzero(X.getnnz(axis=0))], y


def texts() -> Iterator[tuple[str, Any, Array]]:
    for count in (2000, 5000, 20_000):
        X, y = messages(count)
        yield "Word counts", X, y
        yield "TF-IDF", TfidfTransformer().fit_transform(X), y


def compare_on_texts(name: str, X: Any, y: Array) -> list[str]:
    model = svm.LinearSVC(C=1e4, loss="hinge", tol=1e-6, max_iter=100_000, random_state=0)
    (ours, result), (theirs, _) = alternate(
        partial(max_margin, X, y, intercept=True, epochs=0), partial(model.fit, X, y)
    )
    margin = ((2 * y - 1) * model.decision_function(X)).min() / np.linalg.norm(np.append(model.coef_, model.intercept_))
    return row(name, X, ours, theirs, result.margin / margin)


def row(name: str, X: Any, ours: float, theirs: float, margin_ratio: float) -> list[str]:
    shape = f"{X.shape[0]:,} × {X.shape[1]:,}"
    return [name, shape, ms(ours), ratio(ours, theirs), f"{abs(margin_ratio - 1):.0e}"]


def nnls_margin(X: Array, y: Array) -> float:
    """Returns the margin of the least-distance fit of (0, …, 0, 1) by the vectors (y x, 1)."""
    columns = np.vstack([X.T * (2 * y - 1), np.ones(len(X))])
    z = optimize.nnls(columns, np.append(np.zeros(X.shape[1]), 1), maxiter=100 * len(X))[0]
    return float(np.linalg.norm(columns[:-1] @ z) / z.sum())


def compare_solvers(name: str, X: Any, y: Array) -> list[str]:
    peer = partial(nnls_margin, X.toarray() if sparse.issparse(X) else X, y)
    (ours, result), (theirs, margin) = alternate(partial(max_margin, X, y, epochs=0), peer)
    return row(name, X, ours, theirs, result.margin / margin)


def sgd_problems() -> Iterator[tuple[str, Any, Array, int]]:
    for count, dimension, epochs in [
        (150, 4, 2000),
        (2000, 10, 200),
        (2000, 100, 200),
        (400, 2000, 200),
        (100_000, 20, 20),
    ]:
        yield ("Gaussian", *gaussian(count, dimension), epochs)
    for count, epochs in [(2000, 300), (20_000, 200)]:
        X, y = messages(count)
        yield "Word counts", sparse.hstack([X, np.ones((count, 1))], format="csr"), y, epochs


def compare_sgd(name: str, X: Any, y: Array, epochs: int) -> list[str]:
    solve = partial(max_margin, X, y)
    settings = {"penalty": None, "fit_intercept": False, "learning_rate": "constant", "tol": None}
    model = linear_model.SGDClassifier("log_loss", eta0=solve(epochs=0).step_size, max_iter=epochs, **settings)
    (solver, _), (total, result), (theirs, _) = alternate(
        partial(solve, epochs=0), partial(solve, epochs=epochs), partial(model.fit, X, y)
    )
    # The shuffles differ, so the weights agree only roughly.
    if (difference := np.linalg.norm(result.iterates[-1] - model.coef_) / np.linalg.norm(model.coef_)) > 0.02:
        raise SystemExit(f"{name}, {X.shape}: the weights differ from scikit-learn's by {difference:.1%}")
    ours = total - solver
    return [name, f"{X.shape[0]:,} × {X.shape[1]:,}", digits(1e6 * ours / (len(y) * epochs)), ratio(ours, theirs)]


def tables() -> dict[str, str]:
    def header(peer: str) -> list[str]:
        return ["Data", "Shape", "Ours, ms", f"Ours ÷ `{peer}`", "Relative difference of margins"]

    return {
        "margin": table(header("nnls"), (compare_solvers(*problem) for problem in problems())),
        "texts": table(header("LinearSVC"), (compare_on_texts(*problem) for problem in texts())),
        "sgd": table(["Data", "Shape", "Ours, µs", "Ours ÷ scikit-learn"], (compare_sgd(*it) for it in sgd_problems())),
    }
