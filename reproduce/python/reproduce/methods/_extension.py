"""Imports the compiled kernels on first use, so that everything else works in a clone that has not built them."""

from __future__ import annotations

import importlib
import shlex
from pathlib import Path
from typing import TYPE_CHECKING

from .._program import ReproduceError


class _LazyKernels:
    def __getattr__(self, name: str) -> object:
        try:
            module = importlib.import_module("._kernels", __package__)
        except ModuleNotFoundError:
            script = Path(__file__).resolve().parents[3] / "extension/build"
            raise ReproduceError(
                f"this method needs the compiled extension; build it with `bash {shlex.quote(str(script))}`"
            ) from None
        return vars(self).setdefault(name, getattr(module, name))


if TYPE_CHECKING:
    from . import _kernels as kernels
else:
    kernels = _LazyKernels()

__all__ = ["kernels"]
