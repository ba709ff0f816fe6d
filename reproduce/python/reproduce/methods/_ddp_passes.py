"""Finds out whether the gradients of the top-k hook's earlier backward passes were applied or discarded.

A pass leaves its unsent entries in the residual. If `zero_grad()` then discards the sent ones, as it does with the
gradients that a GAN's generator leaves in the discriminator, the residual must give up the others too.

A parameter's gradient has been applied once its optimiser has taken a step. For a parameter without an optimiser, and
before any optimiser's first step, a change of the model's weights shows the same.
"""

from __future__ import annotations

import weakref
from collections.abc import Iterable
from functools import partial
from typing import Any

import torch
from torch.optim.optimizer import register_optimizer_step_post_hook

_TRACKED: weakref.WeakSet[Passes] = weakref.WeakSet()


class Passes:
    """The backward passes of one model whose gradients have not been applied yet."""

    def __init__(self, parameters: Iterable[torch.Tensor], optimisers: Iterable[Any]) -> None:
        self._parameters = {id(parameter): parameter for parameter in parameters}
        self._optimised = {parameter for optimiser in optimisers for parameter in self._parameters_of(optimiser)}
        self._has_stepped = self._has_moved = False
        self._norms: torch.Tensor | None = None
        # The sum of each pending gradient, which shows that it was not zero.
        self._pending: dict[torch.Tensor, torch.Tensor] = {}
        # The pending gradients that have since been seen to be `None`, or to be zero.
        self._deleted: set[torch.Tensor] = set()
        self._zero: set[torch.Tensor] = set()
        self._inspected: set[torch.Tensor] = set()
        self._hooks: dict[int, Any] = {}
        weakref.finalize(self, _remove_hooks, self._hooks)
        _TRACKED.add(self)

    @property
    def is_trained(self) -> bool:
        """Whether an optimiser or a change of the weights would show that a gradient was applied."""
        return bool(self._optimised) or self._has_moved

    def is_pending(self, parameter: torch.Tensor) -> bool:
        """Returns whether a parameter's next pass adds to a gradient that has not been applied."""
        return parameter in self._pending

    def unapplied(self) -> set[torch.Tensor]:
        """Returns the parameters whose last gradient is known not to have been applied so far."""
        self._notice_movement()
        return set(self._pending) if self.is_trained else set()

    def settle(self) -> set[torch.Tensor]:
        """Starts a pass, and returns the parameters whose previous gradients were discarded."""
        self._notice_movement()
        for parameter in self._pending.keys() - self._inspected:
            self._inspect(parameter)
        zero = self._zero & self._pending.keys()
        # A gradient of which no entry was sent is zero anyway, so the others decide for it.
        was_zeroed = any(bool(self._pending[parameter] != 0) for parameter in zero)
        cleared = (self._deleted & self._pending.keys()) | (zero if was_zeroed else set())
        for parameter in cleared:
            del self._pending[parameter]
        self._deleted, self._zero, self._inspected = set(), set(), set()
        return cleared if self.is_trained else set()

    def record(self, sums: dict[torch.Tensor, torch.Tensor]) -> None:
        """Ends a pass, with the sum of each gradient that it has produced."""
        self._pending.update(sums)
        self._norms = self._measure() if self._watched_by_weights() else None
        for parameter in sums:
            if (key := id(parameter)) not in self._hooks and parameter.requires_grad:
                self._hooks[key] = parameter.register_hook(partial(_before_accumulation, weakref.ref(self), key))

    def forget(self) -> None:
        """Drops the pending passes, because their residual was replaced."""
        self._pending.clear()

    def _parameters_of(self, optimiser: Any) -> list[torch.Tensor]:
        groups = getattr(optimiser, "param_groups", ())  # Its constructor may have failed.
        return [parameter for group in groups for parameter in group["params"] if id(parameter) in self._parameters]

    def _step(self, optimiser: Any) -> None:
        for parameter in self._parameters_of(optimiser):
            self._has_stepped = True
            self._optimised.add(parameter)
            self._pending.pop(parameter, None)

    def _watched_by_weights(self) -> set[torch.Tensor]:
        return self._pending.keys() - (self._optimised if self._has_stepped else set())

    def _measure(self) -> torch.Tensor:
        """Returns a fingerprint of the weights. Their version counters would miss an update through `data`."""
        weights = (parameter.detach() for parameter in self._parameters.values())
        return torch.stack([torch.linalg.vector_norm(it, dtype=torch.float64) for it in weights])

    def _notice_movement(self) -> None:
        watched = self._watched_by_weights()
        if watched and self._norms is not None and not torch.equal(self._norms, self._measure()):
            self._has_moved = True
            for parameter in watched:
                del self._pending[parameter]

    def _inspect(self, parameter: torch.Tensor) -> None:
        if parameter not in self._pending:
            return
        self._inspected.add(parameter)
        if parameter.grad is None:
            self._deleted.add(parameter)
        elif not parameter.grad.any():
            self._zero.add(parameter)


def _before_accumulation(reference: weakref.ref[Passes], key: int, _gradient: torch.Tensor) -> None:
    """Looks at a gradient before autograd adds to it, because `zero_grad()` may follow the forward pass."""
    if (passes := reference()) is not None:
        passes._inspect(passes._parameters[key])


def _after_step(optimiser: Any, *_arguments: object) -> None:
    for passes in list(_TRACKED):
        passes._step(optimiser)


def _remove_hooks(hooks: dict[int, Any]) -> None:
    for handle in hooks.values():
        handle.remove()


register_optimizer_step_post_hook(_after_step)
