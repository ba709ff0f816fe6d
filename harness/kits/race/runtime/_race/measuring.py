"""Reads the value of a user's loss or metric, and the weight of its batch in a mean."""

from __future__ import annotations

import functools
from typing import Any

from .errors import EntryError

CLASS_LOSSES = ("cross_entropy", "nll_loss")
ELEMENTWISE_LOSSES = (
    "mse_loss",
    "l1_loss",
    "smooth_l1_loss",
    "huber_loss",
    "binary_cross_entropy",
    "binary_cross_entropy_with_logits",
)


def split_weight(result: Any, name: str, source: object) -> tuple[Any, Any]:
    """Returns the mean, and the weight or `None`, from a function that returns a mean or a pair of both."""
    parts = result if isinstance(result, tuple) and len(result) == 2 else (result,)
    for part in parts:
        shape = tuple(getattr(part, "shape", ()))
        if set(shape) - {1} or not hasattr(part, "__float__"):
            found = f"shape {shape}" if shape else type(part).__name__
            raise EntryError(f"`{name}` returned {found}; expected the batch's mean, or (mean, weight)", source)
    return parts[0], parts[-1] if len(parts) == 2 else None


def as_float(value: Any) -> float:
    return float(value.item() if hasattr(value, "item") else value)


def denominator(name: str, output: Any, target: Any, options: dict[str, Any]) -> float:
    """Returns the number by which one of PyTorch's losses divides its sum."""
    if name in ELEMENTWISE_LOSSES:
        return float(output.numel())
    if target.is_floating_point():
        return float(output.numel() / output.shape[min(output.ndim - 1, 1)])
    kept = target[target != options.get("ignore_index", -100)]
    return float(kept.numel() if options.get("weight") is None else options["weight"][kept].sum())


@functools.lru_cache(maxsize=None)
def loss_observer() -> Any:
    """Returns a class of contexts that collect in `counts` the denominators of the mean losses computed in them."""
    from torch.overrides import TorchFunctionMode

    class LossObserver(TorchFunctionMode):  # type: ignore[misc]
        def __init__(self) -> None:
            super().__init__()
            self.counts: set[float] = set()

        def __torch_function__(self, function: Any, types: Any, args: Any = (), kwargs: Any = None) -> Any:
            result, name = function(*args, **(kwargs or {})), getattr(function, "__name__", "")
            if name in CLASS_LOSSES + ELEMENTWISE_LOSSES and (kwargs or {}).get("reduction") == "mean":
                self.counts.add(denominator(name, args[0], args[1], kwargs))
            return result

    return LossObserver
