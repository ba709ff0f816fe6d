"""What the top-k hook needs to know about its `DistributedDataParallel` (DDP) model.

DDP gives a hook only buckets, and these do not say when a step is complete. PyTorch's reducer
(`torch/csrc/distributed/c10d/reducer.cpp`) behaves as follows:

- It passes every parameter once in each step, in the same buckets and order on all ranks. The exception is
  `skip_all_reduce_unused_params`, which omits buckets.
- In the first step of a static graph, every bucket has index 0, so `is_last()` may never be true.
- A rank that has run out of inputs under `join()` passes buckets of zeros, outside any backward pass.
- It holds its lock during the hook, and then waits for the hook's futures without a time-out.
"""

from __future__ import annotations

import gc
from functools import partial
from itertools import compress
from typing import Any

import torch
from torch.nn.parallel import DistributedDataParallel

from .._program import InputError


class Buckets:
    """The buckets of the current step, each with the future that DDP waits for."""

    def __init__(self) -> None:
        self._pending: list[tuple[Any, Any]] = []
        self._missing_parameters = 0

    def add(self, model: Any, bucket: Any, future: Any) -> list[tuple[Any, Any]]:
        """Returns all buckets of the step if this one completes it, and otherwise none."""
        parameters = bucket.parameters()
        # If the first bucket comes again, the previous backward pass was aborted.
        if not self._pending or self._pending[0][0].parameters()[0] is parameters[0]:
            # This count is right even if `requires_grad` has changed. The reducer's other accessors take its lock.
            self._pending, self._missing_parameters = [], len(model.reducer.get_backward_stats())
        self._pending.append((bucket, future))
        self._missing_parameters -= len(parameters)
        if self._missing_parameters > 0 and not bucket.is_last():
            return []
        complete, self._pending = self._pending, []
        return complete


def find_model(state: object, parameter: torch.Tensor) -> Any:
    """Returns the DDP model that has this parameter. Nothing refers to it, so this searches all objects."""
    models = _models_with(parameter)
    if not models and gc.get_freeze_count():
        gc.unfreeze()
        models = _models_with(parameter)
        gc.freeze()
    if len(models) > 1:  # The module was wrapped again, and the earlier wrapper may be garbage.
        del models
        gc.collect()
        models = _models_with(parameter)
    if not models:
        raise InputError("top_k_hook must be registered with a DistributedDataParallel model")
    model = max(models, key=lambda it: any(other is state for _, other in getattr(it, "_comm_hooks", ())))
    if getattr(model, "skip_all_reduce_unused_params", False):
        raise InputError("top_k_hook selects among all gradients, so it needs skip_all_reduce_unused_params=False")
    return model


def instances(kind: type) -> list[Any]:
    """Returns the objects of a class, apart from those that `gc.freeze()` hides."""
    # Unlike `isinstance`, and `issubclass` with DDP's abstract base, this runs no Python code for each object.
    objects, is_subclass = gc.get_objects(), partial(type.__subclasscheck__, kind)
    return list(compress(objects, map(is_subclass, map(type, objects))))


def _models_with(parameter: torch.Tensor) -> list[Any]:
    # A model whose constructor failed has no reducer.
    models = [it for it in instances(DistributedDataParallel) if "reducer" in vars(it)]
    return [model for model in models if any(it is parameter for it in model.parameters())]


def delayed_bytes(model: Any) -> int:
    """Returns the size of the gradients in `delay_all_reduce_named_params`, which are in no bucket."""
    buffer = getattr(model, "_delay_grad_buffer", None)
    return 0 if buffer is None else int(buffer.nbytes)


def has_joined(model: Any) -> bool:
    """Returns whether this rank has run out of inputs, and only accompanies the others."""
    return bool(model._join_config.enable and torch._C._current_graph_task_id() == -1)


def counts_joined_ranks(model: Any) -> bool:
    """Returns whether the mean of the gradients also divides by the ranks that have joined."""
    return bool(getattr(model, "_divide_by_initial_world_size", True))
