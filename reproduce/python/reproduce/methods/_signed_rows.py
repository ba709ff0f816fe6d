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
                signs, matrix = _signs(y, len(X))[:, None], np.empty((len(X), X.shape[1] + bool(intercept)))
                np.multiply(signs, X, out=matrix[:, : X.shape[1]])
                matrix[:, X.shape[1] :] = signs
                return cls(matrix)
        sparse = require("scipy.sparse", "a sparse X")
        X = sparse.csr_matrix(X)
        if X.dtype.kind == "c" or 0 in X.shape:
            raise InputError("X must be an array of real numbers" if X.dtype.kind == "c" else "X is empty")
        if not np.isfinite(X.data).all():
            entry = int(np.isfinite(X.data).argmin())
            index = [int(np.searchsorted(X.indptr, entry, side="right")) - 1, int(X.indices[entry])]
            raise InputError(f"X contains NaN or infinity, first at index {index}")
        if intercept:
            X = sparse.hstack([X, sparse.csr_matrix(np.ones((X.shape[0], 1)))], format="csr")
        X = X.astype(np.float64)
        X.data *= np.repeat(_signs(y, X.shape[0]), np.diff(X.indptr))
        X.sum_duplicates()
        X.eliminate_zeros()
        return cls(X)

    def compact(self) -> tuple[SignedRows, Array | None]:
        """Drops the empty columns of a matrix with more columns than entries, such as one of hashed features.

        Returns the indices of the remaining columns too, or `None` if the matrix is unchanged.
        """
        matrix = self.matrix
        if not self.is_sparse or matrix.shape[1] <= matrix.nnz:
            return self, None
        columns = np.union1d(matrix.indices, [matrix.shape[1] - 1])  # A matrix of zeros keeps one column.
        entries = (matrix.data, np.searchsorted(columns, matrix.indices), matrix.indptr)
        return SignedRows(type(matrix)(entries, (matrix.shape[0], len(columns)))), columns

    @cached_property
    def arrays(self) -> tuple[int, Array, tuple[Array, Array] | None]:
        """The matrix as the kernels take it."""
        matrix = self.matrix
        if not self.is_sparse:
            return matrix.shape[1], matrix.ravel(), None
        # SciPy would otherwise sort the entries later, but not the copy of their columns.
        matrix.sum_duplicates()
        return matrix.shape[1], matrix.data, (matrix.indptr.astype(np.uintp), matrix.indices.astype(np.uint32))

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
            return _sparse_spectral_norm(self.matrix if self.is_wide else self.matrix.T)
        gram = self.gram if self.is_wide else dense(self.matrix.T @ self.matrix)
        return math.sqrt(np.linalg.eigvalsh(np.asarray(gram))[-1])


def dense(matrix: Any) -> Array:
    """Returns a dense or sparse matrix as an array."""
    return matrix if isinstance(matrix, np.ndarray) else np.asarray(matrix.toarray())


def without_empty_columns(matrix: Any) -> tuple[Any, Array]:
    """Returns a CSR matrix without the columns that have no entry, and the indices of the others."""
    is_used = np.zeros(matrix.shape[1], dtype=bool)
    is_used[matrix.indices] = True
    columns, indices = np.flatnonzero(is_used), np.empty(len(is_used), dtype=matrix.indices.dtype)
    indices[columns] = np.arange(len(columns))
    return type(matrix)((matrix.data, indices[matrix.indices], matrix.indptr), (matrix.shape[0], len(columns))), columns


def _sparse_spectral_norm(wide: Any) -> float:
    linalg, tall, size = require("scipy.sparse.linalg", "a sparse X"), wide.T, wide.shape[0]
    # ARPACK's tolerance is relative only for eigenvalues that are not tiny.
    scale = float(wide.data @ wide.data)
    gram = linalg.LinearOperator((size, size), lambda v: wide @ (tall @ v) / scale, dtype=float)
    start = np.random.default_rng(0).normal(size=size)
    # The eigenvalue's error is about the square of the tolerance. Texts need fewer than ARPACK's default 20 vectors.
    return math.sqrt(scale * linalg.eigsh(gram, 1, v0=start, ncv=12, tol=1e-9, return_eigenvectors=False)[0])


def _is_better_sparse(X: Array) -> bool:
    is_mostly_zero = min(X.shape) > MAX_SMALL_SIDE and np.count_nonzero(X) < MAX_SPARSE_DENSITY * X.size
    return bool(is_mostly_zero and importlib.util.find_spec("scipy"))


def _signs(y: Any, count: int) -> Array:
    labels = np.asarray(y)
    if labels.shape not in ((count,), (count, 1)):
        raise InputError(f"y has shape {labels.shape}; expected one label for each of the {count} rows of X")
    if labels.dtype.kind == "b" and 0 < np.count_nonzero(labels) < count:
        return np.where(labels.ravel(), 1.0, -1.0)
    if labels.dtype.kind == "f":
        finite_array("y", labels)
    try:
        classes = np.unique(labels)
    except TypeError:
        raise InputError("y has missing labels, or labels of several types") from None
    if len(classes) != 2:
        raise InputError(f"expected 2 classes in y, found {len(classes)}")
    return np.asarray(2.0 * (labels.ravel() == classes[1]) - 1)
