"""The layout of the top-k hook's residual, in memory and in the checkpoints of all versions."""

from __future__ import annotations

from collections.abc import Mapping
from typing import Any

import torch

from .._program import InputError


class Residual:
    """The entries that a rank has not sent, as one vector. The keys of a pickle have the `prefix` "_"."""

    def __init__(self, saved: Mapping[str, Any], prefix: str = "") -> None:
        self.values: torch.Tensor = saved.get(f"{prefix}residual", torch.zeros(0))
        self._shapes: list[list[int]] = saved.get(f"{prefix}shapes", [])
        # The values have the memory format of DDP's buckets. Checkpoints up to version 0.4 do not record it.
        self._strides: list[list[int]] = saved.get(f"{prefix}strides", [])
        # Version 0.2 saved them in the order of the first step's buckets.
        self._is_in_model_order: bool = saved.get(f"{prefix}is_in_model_order", False)

    def save(self, prefix: str = "") -> dict[str, Any]:
        keys = (prefix + key for key in ("shapes", "strides", "residual", "is_in_model_order"))
        return dict(zip(keys, (self._shapes, self._strides, self.values, self._is_in_model_order)))

    def lay_out(self, parameters: list[torch.Tensor], first_order: list[torch.Tensor]) -> dict[torch.Tensor, slice]:
        """Gives each parameter a fixed range of the values, because DDP rebuilds its buckets after the first step."""
        saved_order = parameters if self._is_in_model_order else first_order
        if self._shapes and self._shapes != [list(parameter.shape) for parameter in saved_order]:
            raise InputError("the loaded TopKState has other parameter shapes; load it with the model that saved it")
        ranges, size = {}, 0
        for parameter in parameters:
            ranges[parameter] = slice(size, size + parameter.numel())
            size += parameter.numel()
        # Half precision would round small gradients away when they are added to a large residual.
        dtype = torch.float64 if any(parameter.dtype == torch.float64 for parameter in parameters) else torch.float32
        values = torch.zeros(size, dtype=dtype, device=parameters[0].device)
        if self._shapes:
            parts = self.values.split([parameter.numel() for parameter in saved_order])
            for parameter, part, strides in zip(saved_order, parts, self._strides or map(_strides, saved_order)):
                target = values[ranges[parameter]].as_strided(parameter.shape, _strides(parameter))
                target.copy_(part.as_strided(parameter.shape, strides))
        self.values, self._strides = values, [_strides(parameter) for parameter in parameters]
        self._shapes, self._is_in_model_order = [list(parameter.shape) for parameter in parameters], True
        return ranges


def _strides(parameter: torch.Tensor) -> list[int]:
    """Returns the layout of a gradient in its bucket: that of the parameter, unless this has gaps or overlaps."""
    is_dense = torch.empty_like(parameter, device="meta").stride() == parameter.stride()
    return list((parameter if is_dense else torch.empty(parameter.shape, device="meta")).stride())
