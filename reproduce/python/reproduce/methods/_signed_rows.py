"""The rows y x of a two-class dataset, dense or sparse."""

from __future__ import annotations

import importlib.util
import math
from functools import cached_property
from typing import Any

import numpy as np

from .._program import InputError
from ._checks import Array, finite_array, require

# Sparse data get a dense Gram matrix of at most this many rows.
MAX_SPARSE_GRAM = 2500
# With no more rows or columns than this, dense algorithms are fast even for sparse data.
MAX_SMALL_SIDE = 250
# An array with a smaller fraction of non-zero entries is converted to a sparse matrix.
MAX_SPARSE_DENSITY = 0.05


class SignedRows:
    """A NumPy array or a SciPy CSR matrix. A weight vector w classifies it correctly if `matrix @ w` is positive."""

    def __init__(self, matrix: Any) -> None:
        self.matrix = matrix
        self.is_sparse = not isinstance(matrix, np.ndarray)
        self.is_wide = matrix.shape[0] <= matrix.shape[1]

    @classmethod
    def read(cls, X: Any, y: Any, intercept: bool) -> SignedRows:
        """Validates features and labels, and multiplies each row by its label's sign."""
        if hasattr(X, "sparse") and hasattr(X.sparse, "to_coo") and all(dtype.fill_value == 0 for dtype in X.dtypes):
            X = X.sparse.to_coo()
        if not hasattr(X, "tocsr") or len(X.shape) != 2:
            X = finite_array("X", X, (None, None))
            if not _is_better_sparse(X):
                signs = _signs(y, len(X))[:, None]
                return cls(np.hstack([signs * X, signs]) if intercept else signs * X)
        sparse = require("scipy.sparse", "a sparse X")
        X = sparse.csr_matrix(X)
        if X.dtype.kind == "c" or 0 in X.shape:
            raise InputError("X must be an array of real numbers" if X.dtype.kind == "c" else "X is empty")
        if not np.isfinite(X.data).all():
            entry = int(np.isfinite(X.data).argmin())
            index = [int(np.searchsorted(X.indptr, entry, side="right")) - 1, int(X.indices[entry])]
            raise InputError(f"X contains NaN or infinity, first at index {index}")
        X = sparse.hstack([X, np.ones((X.shape[0], 1))], format="csr") if intercept else X
        return cls(sparse.csr_matrix(sparse.diags(_signs(y, X.shape[0])) @ X, dtype=np.float64))

    @cached_property
    def gram(self) -> Array | None:
        """The rows' inner products, or `None` if they take too much memory."""
        fits = self.matrix.shape[0] <= MAX_SPARSE_GRAM if self.is_sparse else self.is_wide
        return dense(self.matrix @ self.matrix.T) if fits else None

    def column_scales(self) -> Array:
        """Returns each column's largest magnitude."""
        return dense(abs(self.matrix).max(axis=0)).ravel()

    def spectral_norm(self) -> float:
        """Returns the largest singular value."""
        if self.is_sparse and min(self.matrix.shape) > MAX_SMALL_SIDE:
            svds = require("scipy.sparse.linalg", "a sparse X").svds
            start = np.random.default_rng(0).normal(size=min(self.matrix.shape))
            return float(svds(self.matrix, k=1, v0=start, return_singular_vectors=False)[0])
        gram = self.gram if self.is_wide else dense(self.matrix.T @ self.matrix)
        return math.sqrt(np.linalg.eigvalsh(np.asarray(gram))[-1])


def dense(matrix: Any) -> Array:
    """Returns a dense or sparse matrix as an array."""
    return matrix if isinstance(matrix, np.ndarray) else np.asarray(matrix.toarray())


def _is_better_sparse(X: Array) -> bool:
    is_mostly_zero = min(X.shape) > MAX_SMALL_SIDE and np.count_nonzero(X) < MAX_SPARSE_DENSITY * X.size
    return bool(is_mostly_zero and importlib.util.find_spec("scipy"))


def _signs(y: Any, count: int) -> Array:
    labels = np.asarray(y)
    if labels.shape not in ((count,), (count, 1)):
        raise InputError(f"y has shape {labels.shape}; expected one label for each of the {count} rows of X")
    if labels.dtype.kind == "f":
        finite_array("y", labels)
    try:
        classes = np.unique(labels)
    except TypeError:
        raise InputError("y has missing labels, or labels of several types") from None
    if len(classes) != 2:
        raise InputError(f"expected 2 classes in y, found {len(classes)}")
    return np.asarray(2.0 * (labels.ravel() == classes[1]) - 1)
