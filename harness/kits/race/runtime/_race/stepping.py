"""Drives PyTorch optimisers: their schedule, their closure and the count of gradients."""

from __future__ import annotations

import contextlib
import inspect
from typing import TYPE_CHECKING, Any, Callable, NamedTuple, Protocol

from .errors import EntryError
from .schedulers import Scheduler

if TYPE_CHECKING:
    from .problems import Layer
    from .workload import Workload


class Task(Protocol):
    """A model whose trainable parameters have the attribute `kind`, with a budget of gradients."""

    model: Any
    parameters: list[Any]
    budget: int
    spent: int

    def backward(self, batch: int) -> Any:
        """Replaces every `.grad` by the gradient of a batch, and returns its loss as a tensor."""


class BudgetSpent(BaseException):
    """Ends a run whose method asks for a gradient beyond the budget."""


class OracleTask:
    """Presents a problem's flat vector as a model, with one contiguous float32 parameter for each layer."""

    def __init__(self, problem: Any) -> None:
        import torch

        self.problem, self.torch = problem, torch
        self.budget: int = problem.budget
        self.spent = 0
        self.x = problem.start
        self.views = self.split(self.x)
        self.parameters = [torch.nn.Parameter(self.single(view)) for view in self.views]
        self.model = torch.nn.Module()
        for layer, parameter in zip(problem.layers, self.parameters):
            parameter.kind = layer.kind
            # `register_parameter` refuses the dots in a layer's name.
            self.model._parameters[layer.name] = parameter

    def split(self, vector: Any) -> list[Any]:
        flat = self.torch.from_numpy(vector)
        layers: list[Layer] = self.problem.layers
        views = [flat[layer.slice].view(layer.shape) for layer in layers]
        return [view.T if layer.is_transposed else view for layer, view in zip(layers, views)]

    def single(self, view: Any) -> Any:
        return self.torch.empty(view.shape, dtype=self.torch.float32).copy_(view)

    def point(self) -> Any:
        for view, parameter in zip(self.views, self.parameters):
            view.copy_(parameter.detach())
        return self.x

    def backward(self, batch: int) -> Any:
        self.spent += 1
        loss, gradient = self.problem.gradient(self.point(), batch)
        for parameter, view in zip(self.parameters, self.split(gradient)):
            parameter.grad = self.single(view)
        return self.torch.tensor(loss)


class ClosureUse(NamedTuple):
    """How an optimiser's `step` takes its closure."""

    # Whether the closure is its first argument, under another name than `closure`.
    is_positional: bool
    # Whether `.grad` must be filled before the step.
    needs_gradient: bool


class Closure:
    """Computes the gradient of the current batch, unless `.grad` was just filled at the same point."""

    def __init__(self, task: Task, is_passed: bool) -> None:
        self.task, self.is_passed = task, is_passed
        self.batch = -1
        self.latest: Any = None
        # The parameters and gradients after `fill`, until the first call. Only their values show a change through `.data`.
        self.filled: list[Any] = []

    def tensors(self) -> list[Any]:
        parameters = self.task.parameters
        return [it.detach().to_dense() for it in (*parameters, *(it.grad for it in parameters)) if it is not None]

    def fill(self) -> None:
        self.latest = self.task.backward(self.batch)
        self.filled = [it.clone() for it in self.tensors()] if self.is_passed else []

    def __call__(self) -> Any:
        filled, self.filled, present = self.filled, [], self.tensors()
        if len(filled) == len(present) and all(old.equal(new) for old, new in zip(filled, present)):
            return self.latest
        if self.task.spent >= self.task.budget:
            raise BudgetSpent
        self.latest = self.task.backward(self.batch)
        return self.latest


def rate_factor(step: int, steps: int, decays: bool) -> float:
    """Returns the baselines' schedule: a warm-up over a tenth of the steps, then a linear decay to 0."""
    warm_up = max(steps // 10, 1)
    return min((step + 1) / warm_up, (steps - step) / max(steps - warm_up, 1) if decays else 1.0, 1.0)


def has_modes(optimiser: Any) -> bool:
    return callable(getattr(optimiser, "train", None)) and callable(getattr(optimiser, "eval", None))


def has_decay(optimiser: Any) -> bool:
    """Returns whether the rate decays. Methods that average their iterates need no decay."""
    return not has_modes(optimiser) and "schedulefree" not in type(optimiser).__name__.lower()


class Schedule:
    """Scales the initial rate of each parameter group, until the optimiser sets that rate itself."""

    def __init__(self, optimiser: Any, steps: int) -> None:
        self.optimiser, self.steps, self.decays = optimiser, steps, has_decay(optimiser)
        groups = enumerate(optimiser.param_groups)
        self.peaks = {index: float(group["lr"]) for index, group in groups if group.get("lr") is not None}
        self.rates = dict(self.peaks)

    def apply(self, step: int) -> None:
        factor = rate_factor(step, self.steps, self.decays)
        for index, peak in self.peaks.items():
            group = self.optimiser.param_groups[index]
            if group["lr"] == self.rates[index]:
                group["lr"] = self.rates[index] = peak * factor


def build(
    factory: Callable[..., Any], model: Any, steps: int, settings: dict[str, Any], name: str
) -> tuple[list[Any], list[Any], bool]:
    """Returns the optimisers and schedulers of `factory`, and whether it chose its own schedule."""
    built = factory(model, steps, **settings)
    parts = list(built) if isinstance(built, (tuple, list)) else [built]
    optimisers = [part for part in parts if hasattr(part, "param_groups")]
    schedulers = [part for part in parts if part is not None and not hasattr(part, "param_groups")]
    if not optimisers or not all(hasattr(part, "step") for part in (*optimisers, *schedulers)):
        expected = "an optimiser, or a tuple of optimisers and schedulers"
        raise EntryError(f"`{name}` returned {type(built).__name__}; expected {expected}", factory)
    return optimisers, schedulers, len(optimisers) < len(parts)


def optimise(
    task: Task,
    factory: Callable[..., Any],
    settings: dict[str, Any],
    is_recipe: bool = False,
    workload: Workload | None = None,
    closure_use: ClosureUse | None = None,
) -> bool:
    """Spends the task's budget with what `factory` returns: optimisers, and perhaps their schedulers.

    Optimisers alone get the race's schedule, except in a recipe. Returns whether the result is an average of iterates.
    Without the `closure_use` that a trial has found, the signature of `step` decides.
    """
    name = "recipe" if is_recipe else "optimizer"
    optimisers, built, has_schedule = build(factory, task.model, task.budget, settings, name)
    schedules = [] if is_recipe or has_schedule else [Schedule(it, task.budget) for it in optimisers]
    schedulers = [Scheduler(it, is_recipe, factory) for it in built]
    if workload is not None:
        workload.adopt(optimisers, is_recipe)

    argument = inspect.signature(optimisers[0].step).parameters.get("closure")
    is_optional = argument is None or argument.default is not argument.empty
    use = closure_use or ClosureUse(False, is_optional or hasattr(optimisers[0], "first_step"))
    closure = Closure(task, use.is_positional or argument is not None)
    positional = [closure] if use.is_positional else []
    keywords = {} if argument is None else {"closure": closure}
    for optimiser in filter(has_modes, optimisers):
        optimiser.train()
    cost = 1
    with contextlib.suppress(BudgetSpent):
        while task.spent + cost <= task.budget:
            before = task.spent
            for it in schedules:
                it.apply(before)
            closure.batch += 1
            if use.needs_gradient:
                closure.fill()
            # The others get no closure, which would be charged after the first one has moved.
            optimisers[0].step(*positional, **keywords)
            for optimiser in optimisers[1:]:
                optimiser.step()
            for scheduler in schedulers if task.spent < task.budget else []:
                scheduler.after_step(closure.batch + 1, closure.latest, workload)
            cost = task.spent - before
            if cost == 0:
                raise EntryError("the optimiser's `step` requires a closure but did not call it", factory)
    for optimiser in filter(has_modes, optimisers):
        optimiser.eval()
    return not all(map(has_decay, optimisers))


def as_method(factory: Callable[..., Any], closure_use: ClosureUse | None) -> Callable[..., Any]:
    """Returns the `method` of an entry that defines `optimizer`."""

    def method(problem: Any, /, **settings: Any) -> Any:
        task = OracleTask(problem)
        optimise(task, factory, settings, closure_use=closure_use)
        return task.point()

    return method
