"""Validation of the methods' arguments."""

from __future__ import annotations

import importlib
import math
import sys
import warnings
from numbers import Integral, Real
from typing import TYPE_CHECKING, Any

import numpy as np

from .._program import InputError

if TYPE_CHECKING:
    from typing import TypeAlias

    from numpy.typing import NDArray

Array: TypeAlias = "NDArray[Any]"


def real_array(name: str, value: Any, shape: tuple[int | None, ...] | None = None, dtype: Any = np.float64) -> Array:
    """Converts an array, data frame, sparse matrix or tensor to `dtype`. `None` in `shape` allows any length."""
    if hasattr(value, "detach"):
        value = value.detach().cpu()
        if value.is_floating_point():
            value = value.double() if dtype == np.float64 else value.float()
    elif hasattr(value, "toarray"):
        value = value.toarray()
    try:
        array = np.asarray(value)
        if value is None or array.dtype.kind == "c":
            raise TypeError("found None" if value is None else "found complex numbers")
        array = array.astype(dtype, copy=False)
    except (TypeError, ValueError) as error:
        raise InputError(f"{name} must be an array of real numbers: {error}") from None
    if array.size == 0:
        raise InputError(f"{name} is empty")
    if shape is None or shape == array.shape:
        return array
    if shape == (1,) and array.ndim == 0:
        return array.reshape(1)
    if len(shape) != array.ndim or any(wanted not in (None, found) for wanted, found in zip(shape, array.shape)):
        raise InputError(f"{name} has shape {array.shape}; expected {str(shape).replace('None', 'any')}")
    return array


def finite_array(name: str, value: Any, shape: tuple[int | None, ...] | None = None) -> Array:
    """Like `real_array`, but also rejects NaN and infinity."""
    array = real_array(name, value, shape)
    if not np.isfinite(array).all():
        index = np.argwhere(~np.isfinite(np.atleast_1d(array)))[0].tolist()
        raise InputError(f"{name} contains NaN or infinity, first at index {index}")
    return array


def check_positive(**values: object) -> None:
    """Rejects any value that is given but is not a positive, finite number."""
    for name, value in values.items():
        if value is not None and not (isinstance(value, Real) and 0 < float(value) < math.inf):
            raise InputError(f"{name} must be a positive, finite number, found {value!r}")


def check_integer(minimum: int, **values: object) -> None:
    """Rejects any value that is given but is not an integer of at least `minimum`."""
    for name, value in values.items():
        if value is not None and not (isinstance(value, Integral) and int(value) >= minimum):
            raise InputError(f"{name} must be an integer of at least {minimum}, found {value!r}")


def require(module: str, purpose: str) -> Any:
    """Imports an optional dependency, or says how to install it."""
    try:
        return importlib.import_module(module)
    except ModuleNotFoundError as error:
        package = module.partition(".")[0]
        raise ModuleNotFoundError(f"{purpose} needs {package}: pip install {package}", name=package) from error


def warn(message: str) -> None:
    """Warns at the first caller outside this package."""
    frame, level = sys._getframe(), 1
    while frame.f_back and frame.f_globals.get("__package__") == __package__:
        frame, level = frame.f_back, level + 1
    warnings.warn(message, stacklevel=level)
