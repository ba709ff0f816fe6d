"""Top-k sparsification with error feedback (Alistarh et al., 2018). `_ddp` runs it on real processes."""

from __future__ import annotations

import math
import threading
from functools import cached_property
from typing import TYPE_CHECKING, Any

import numpy as np

from .._program import InputError
from ._checks import Array, check_integer, check_positive, real_array
from ._extension import kernels

if TYPE_CHECKING:
    from ._kernels import InPlaceTopK

# The kernels have 32-bit indices.
MAX_ENTRIES = 2**32 - 1


class ErrorFeedback:
    """One worker of top-k SGD: ε ← ε + α g, s = top-k(ε), ε ← ε − s.

    It computes in single precision if the gradients have at most that precision, and otherwise in double precision.

    With `signs_only`, all k values get their mean magnitude, so that each costs one bit. The residual keeps the
    rounding error. This variant is not the paper's.

    Threads may share a worker. Their calls then run one after another.
    """

    def __init__(self, k: int, dimension: int, *, signs_only: bool = False) -> None:
        check_integer(1, k=k, dimension=dimension)
        _check_length(dimension)
        self.k = k
        self.signs_only = signs_only
        self.residual: Array = np.zeros(dimension)
        """ε: the sum of all scaled gradients minus the sum of all updates."""
        self._lock = threading.Lock()

    def compress(self, step_size: float, gradient: Any) -> tuple[Array, Array]:
        """Returns the indices and values of the update s. With P workers, apply each as `x[indices] -= values / P`."""
        # The general checks take longer than a step on a short vector, so the usual arguments skip them.
        if not (isinstance(step_size, float) and 0 <= step_size < math.inf):
            check_positive(step_size=step_size or None)  # A schedule may start or end at zero.
        with self._lock:
            return self._compress(step_size, gradient)

    def _compress(self, step_size: float, gradient: Any) -> tuple[Array, Array]:
        residual = self.residual
        is_alike = (
            type(gradient) is np.ndarray and gradient.dtype == residual.dtype and gradient.shape == residual.shape
        )
        if not (is_alike and gradient.flags.carray and residual.flags.carray):
            gradient = self._convert(gradient)

        update = self._kernel.compress(self.k, step_size, gradient, self.residual)
        if update is None:
            index = int(np.isfinite(gradient).argmin())
            raise InputError(f"gradient contains NaN or infinity, first at index [{index}]")
        if not self.signs_only:
            return update
        indices, values = update
        sent = np.sign(values) * np.abs(values).mean()
        self.residual[indices] = values - sent
        return indices, sent

    def _convert(self, gradient: Any) -> Array:
        """Gives the gradient and the residual the same precision and layout. A non-zero residual never loses digits."""
        is_single = _is_single(gradient) and (_is_single(self.residual) or not self.residual.any())
        dtype = np.float32 if is_single else np.float64
        array: Array = np.require(real_array("gradient", gradient, self.residual.shape, dtype), requirements=["C", "A"])
        self.residual = np.require(self.residual, dtype, ["C", "A", "W"])
        return array

    @cached_property
    def _kernel(self) -> InPlaceTopK:
        return kernels.InPlaceTopK()

    def __getstate__(self) -> dict[str, Any]:
        """Leaves out the lock, and the kernel, which holds only buffers."""
        with self._lock:
            fields = {name: value for name, value in vars(self).items() if name not in ("_kernel", "_lock")}
            return {**fields, "residual": self.residual.copy()}

    def __setstate__(self, fields: dict[str, Any]) -> None:
        vars(self).update(fields, _lock=threading.Lock())


def top_k(values: Array, k: int) -> Array:
    """Returns the indices of the k entries of largest magnitude, in increasing order.

    Ties go to the lowest index. NaN counts as the largest, so that an overflow cannot hide in a residual. Integers are
    compared in double precision.
    """
    check_integer(1, k=k)
    values = np.asarray(values)
    if values.ndim != 1 or values.dtype.kind not in "fi":
        raise InputError(f"values must be a vector of signed numbers, found {values.dtype} of shape {values.shape}")
    _check_length(len(values))
    return kernels.select(np.require(values, np.float32 if _is_single(values) else np.float64, ["C", "A"]), k)


def _is_single(values: Any) -> bool:
    """Returns whether an array or a tensor holds floats of at most 32 bits."""
    dtype = getattr(values, "dtype", None)
    if isinstance(dtype, np.dtype):
        return dtype.kind == "f" and dtype.itemsize <= 4
    return str(dtype).endswith(("float16", "float32"))


def _check_length(length: int) -> None:
    if length > MAX_ENTRIES:
        raise InputError(f"expected at most {MAX_ENTRIES:,} entries, found {length:,}; split the vector")
