"""Loops that numba compiles, for papers whose work is one long loop."""

from collections.abc import Callable
from typing import TypeVar

import numba

Function = TypeVar("Function", bound=Callable[..., object])


def compiled(function: Function) -> Function:
    """Compiles a function at its first call."""
    return numba.njit(function)
