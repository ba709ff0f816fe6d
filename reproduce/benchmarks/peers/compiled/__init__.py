"""Optimised peers: numba with `fastmath`, BLAS and LAPACK. Each module lists its programs in `PEERS`."""

from collections.abc import Callable
from typing import Any, TypeVar

import numba
import numpy as np
from numpy.typing import NDArray

Function = TypeVar("Function", bound=Callable[..., object])
F32 = NDArray[np.float32]
F64 = NDArray[np.float64]
Ints = NDArray[np.int64]
Words = NDArray[np.uint32]


def jit(function: Function, **options: Any) -> Function:
    return numba.njit(error_model="numpy", cache=True, **options)(function)


def compiled(function: Function) -> Function:
    """Compiles a function, allowing reassociation and FMA."""
    return jit(function, fastmath=True)


def kernel(function: Function) -> Function:
    """Like `compiled`, without reference counting. The function must not allocate."""
    return jit(function, fastmath=True, _nrt=False)


def strict_kernel(function: Function) -> Function:
    """Like `kernel`, with IEEE arithmetic, for code that depends on its rounding errors."""
    return jit(function, fastmath=False, _nrt=False)
