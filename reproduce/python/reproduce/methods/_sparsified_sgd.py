"""Top-k sparsification with error feedback (Alistarh et al., 2018). `_ddp` runs it on real processes."""

from __future__ import annotations

import math
from typing import Any

import numpy as np

from .._program import InputError
from ._checks import Array, check_integer, check_positive, finite_array

# A prime, so that the sample does not follow the columns of a weight matrix.
SAMPLE_STRIDE = 127


class ErrorFeedback:
    """One worker of top-k SGD: ε ← ε + α g, s = top-k(ε), ε ← ε − s.

    With `signs_only`, all k values get their mean magnitude, so that each costs one bit. The residual keeps the
    rounding error. This variant is not the paper's.
    """

    def __init__(self, k: int, dimension: int, *, signs_only: bool = False) -> None:
        check_integer(1, k=k, dimension=dimension)
        self.k = k
        self.signs_only = signs_only
        self.residual: Array = np.zeros(dimension)
        """ε: the sum of all scaled gradients minus the sum of all updates."""

    def compress(self, step_size: float, gradient: Any) -> tuple[Array, Array]:
        """Returns the indices and values of the update s. With P workers, apply each as `x[indices] -= values / P`."""
        check_positive(step_size=step_size or None)  # A schedule may start or end at zero.
        self.residual += step_size * finite_array("gradient", gradient, self.residual.shape)
        indices = top_k(self.residual, self.k)
        values = self.residual[indices]
        sent = np.sign(values) * np.abs(values).mean() if self.signs_only else values
        self.residual[indices] = values - sent if self.signs_only else 0
        return indices, sent


def top_k(values: Array, k: int) -> Array:
    """Returns the indices of the k entries of largest magnitude, in increasing order.

    Ties go to the lowest index. NaN counts as infinite, so that an overflow cannot hide in a residual.
    """
    check_integer(1, k=k)
    values = np.asarray(values)
    if values.ndim != 1 or values.dtype.kind not in "fi":
        raise InputError(f"values must be a vector of signed numbers, found {values.dtype} of shape {values.shape}")
    if k >= len(values):
        return np.arange(len(values))
    candidates = _candidates(values, k)
    magnitudes = np.fmin(np.abs(values[candidates]), np.inf)
    smallest = np.partition(magnitudes, -k)[-k]
    selected = magnitudes > smallest
    selected[np.flatnonzero(magnitudes == smallest)[: k - np.count_nonzero(selected)]] = True
    return np.asarray(candidates[selected])


def _candidates(values: Array, k: int) -> Array:
    """Returns indices that include the top k. A sampled threshold usually leaves few others."""
    sample = np.abs(values[::SAMPLE_STRIDE])
    expected = k / SAMPLE_STRIDE
    rank = math.ceil(expected + 4 * math.sqrt(expected)) + 1
    if rank < len(sample):
        threshold = np.partition(sample, -rank)[-rank]
        is_candidate = ~((values <= threshold) & (values >= -threshold))  # Keeps NaN.
        if threshold == 0:
            is_candidate[:k] = True  # If fewer than k entries are non-zero, the first zeros complete them.
        candidates = np.flatnonzero(is_candidate)
        if len(candidates) >= k:
            return candidates
    return np.arange(len(values))
