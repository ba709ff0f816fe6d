"""Problems of a race that are defined in the running interpreter."""

from __future__ import annotations

import copy
import os
from collections.abc import Iterable, Sequence
from dataclasses import dataclass
from typing import Any, Callable

from ._entry import write_module
from ._program import InputError, StrPath


@dataclass(frozen=True, eq=False)
class Problem:
    """A loss of one vector of parameters, which replaces the problems of a race."""

    start: Callable[..., Any]
    """`start(rng)` returns the starting point."""
    gradient: Callable[..., Any]
    """`gradient(x, rng)` draws a batch from `rng`, and returns its loss and gradient."""
    loss: Callable[..., Any]
    """`loss(x)` returns the loss that is scored."""
    budgets: Sequence[int] | None = None
    """The budgets, in the race's unit; by default those of the race."""
    minimum: float = 0.0
    """The minimum of `loss`, or a lower bound."""
    shapes: Sequence[Sequence[int]] | None = None
    """The shapes of the tensors in the vector, for methods that work on matrices."""
    name: str = "problem"


@dataclass(frozen=True, eq=False)
class Workload:
    """A PyTorch model with its data, which replaces the problems of the `networks` race."""

    model: Callable[[], Any]
    """Builds a new `torch.nn.Module`. It is called after the generators are seeded."""
    train: Iterable[Any] | Callable[[], Iterable[Any]]
    """A `DataLoader`, a list of batches, or a function that returns a batch or an iterable of batches."""
    validation: Iterable[Any] | Callable[[], Iterable[Any]]
    """Like `train`. One half is used for tuning, and the other for scoring."""
    loss: Callable[[Any, Any], Any]
    """`loss(model, batch)` returns the batch's mean loss, or a pair of that and its weight among batches."""
    steps: int
    """The number of gradients in a run."""
    name: str = "workload"
    recipe: Callable[[Any, int], Any] | None = None
    """`recipe(model, steps)` returns your current optimiser, or it and its scheduler. It becomes the reference."""
    metric: Callable[[Any, Any], Any] | None = None
    """Tunes and ranks the methods: `metric(model, batch)` like `loss`, or `metric(model, batches)` on all at once."""
    higher_is_better: bool | None = None
    """The direction of `metric`, which requires it."""
    weight_decay: float = 0.0
    """The weight decay of the baselines and classes."""
    max_grad_norm: float | None = None
    """The norm to which every method's gradients are clipped."""
    accumulation: int = 1
    """The number of batches that one gradient averages."""


def problem_file(problem: Problem | Workload | StrPath) -> StrPath:
    """Returns the file of a problem, writing it if necessary."""
    if isinstance(problem, (str, os.PathLike)):
        return problem
    if isinstance(problem, Workload):
        if hasattr(problem.model, "parameters") and not isinstance(problem.model, type):
            raise InputError("`model` must be a function that builds a new model, such as `lambda: MyNet()`")
        if (problem.metric is None) != (problem.higher_is_better is None):
            raise InputError("pass `metric` together with `higher_is_better=True` or `False`")
        data = {"train": _at_rest(problem.train), "validation": _at_rest(problem.validation)}
        objects = {name: data.get(name, value) for name, value in vars(problem).items() if name != "name"}
        return write_module("workload", problem.name, objects, {})
    if not isinstance(problem, Problem):
        raise InputError(f"expected a `reproduce.Problem`, a `reproduce.Workload` or a file, found {problem!r}")
    objects = {"start": problem.start, "gradient": problem.gradient, "loss": problem.loss, "MINIMUM": problem.minimum}
    if problem.budgets is not None:
        objects["BUDGETS"] = [int(budget) for budget in problem.budgets]
    if problem.shapes is not None:
        objects["SHAPES"] = [tuple(shape) for shape in problem.shapes]
    return write_module("problem", problem.name, objects, {})


def _at_rest(batches: Any) -> object:
    """Returns a data loader without its running workers."""
    if getattr(batches, "persistent_workers", False):
        batches = copy.copy(batches)
        batches._iterator = None
    return batches
