"""Tries an optimiser in short runs, to learn from its behaviour how it uses its closure and its learning rate."""

from __future__ import annotations

import inspect
import warnings
from dataclasses import dataclass, field
from typing import Any, Callable

import numpy as np

from .errors import EntryError
from .problems import Layer
from .ranges import is_range
from .seeding import seed_globals
from .stepping import BudgetSpent, ClosureUse, OracleTask, build, optimise

STEPS = 12
# A line search needs many gradients for one step.
GRADIENTS_PER_STEP = 25
DEFAULT_RATE = 1e-3


class Quadratic:
    """A small quadratic problem with every kind of layer."""

    def __init__(self, budget: int) -> None:
        shapes = [("embedding", (6, 4)), ("matrix", (8, 4)), ("matrix", (4, 2, 3, 3)), ("gain", (4,)), ("head", (6, 4))]
        self.budget, end = budget, 0
        self.layers = []
        for index, (kind, shape) in enumerate(shapes):
            start, end = end, end + int(np.prod(shape))
            self.layers.append(Layer(f"{kind}{index}", kind, shape, slice(start, end)))
        self.start, self.target = np.random.default_rng(0).normal(0, 0.1, (2, end))

    def gradient(self, x: Any, batch: int) -> tuple[float, Any]:
        residual = x - self.target + np.random.default_rng(batch).normal(0, 0.03, len(x))
        return float(residual @ residual) / 2, residual


class Slope(Quadratic):
    """A problem with the same layers and a constant gradient, so that no minimum slows a method down."""

    def gradient(self, x: Any, batch: int) -> tuple[float, Any]:
        return 1.0, self.target.copy()


class Trial:
    """A short run without any schedule. It acts as the scheduler, and so sees the state after each step."""

    def __init__(self, problem: Quadratic, steps: int, factor: float) -> None:
        self.task, self.steps, self.factor = OracleTask(problem), steps, factor
        self.slices = [layer.slice for layer in problem.layers]
        self.start = self.task.point().copy()
        self.optimisers: list[Any] = []
        self.has_own_scheduler = False
        # The displacement after each step.
        self.moves: list[Any] = []
        # The rates of the parameter groups, at the start and after each step.
        self.rates: list[list[float]] = []

    def run(self, factory: Callable[..., Any], settings: dict[str, Any], use: ClosureUse | None) -> None:
        def observed(model: Any, steps: int) -> list[Any]:
            self.optimisers, _, self.has_own_scheduler = build(factory, model, steps, settings, "optimizer")
            self.rates.append([float(group["lr"]) for group in self.groups()])
            return [*self.optimisers, self]

        seed_globals(0)
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            optimise(self.task, observed, {}, closure_use=use)
        self.moves = self.moves or [self.task.point() - self.start]

    def groups(self) -> list[dict[str, Any]]:
        return [group for it in self.optimisers for group in it.param_groups if group.get("lr") is not None]

    def step(self) -> None:
        self.moves.append(self.task.point() - self.start)
        self.rates.append([float(group["lr"]) for group in self.groups()])
        if len(self.moves) == self.steps:
            raise BudgetSpent
        for group in self.groups() if len(self.moves) == 1 else []:
            group["lr"] = group["lr"] * self.factor

    def first_steps(self) -> Any:
        """Returns the length of each layer's first move, or 0."""
        lengths = ([np.linalg.norm(move[part]) for move in self.moves] for part in self.slices)
        return np.array([next(filter(None, layer), 0.0) for layer in lengths])

    def differs_from(self, other: Trial) -> Any:
        """Returns, for each layer, whether it moved differently in the steps that both runs took."""
        pairs = list(zip(self.moves, other.moves))
        return np.array([any((a[part] != b[part]).any() for a, b in pairs) for part in self.slices])


@dataclass
class RateUse:
    """How an optimiser gets its learning rate."""

    # The arguments that set it. Any after the first set that of other layers.
    arguments: list[str] = field(default_factory=list)
    # Whether a change of `group["lr"]` during a run changes the steps.
    follows_schedule: bool = False
    # Whether it changes `group["lr"]` itself, or comes with a scheduler.
    has_own_schedule: bool = False
    # Whether a schedule misses one of its rates, although it neither has its own nor adapts its steps.
    is_unscheduled: bool = False
    # Whether it reads `group["lr"]`, but no argument sets that.
    is_hard_coded: bool = False


class Candidate:
    """An `optimizer` function with one setting. Creating it raises whatever the first trial raises."""

    def __init__(self, factory: Callable[..., Any], settings: dict[str, Any]) -> None:
        self.factory, self.settings = factory, settings
        self.closure_use, self.base = self.find_closure_use()

    def run(self, changes: dict[str, Any], use: ClosureUse, steps: int = STEPS, factor: float = 1.0) -> Trial:
        trial = Trial(Quadratic(STEPS * GRADIENTS_PER_STEP), steps, factor)
        trial.run(self.factory, {**self.settings, **changes}, use)
        return trial

    def attempt(self, changes: dict[str, Any], use: ClosureUse | None = None) -> Trial | None:
        try:
            return self.run(changes, use or self.closure_use)
        except Exception:  # noqa: BLE001 - the optimiser rejects what we tried, which is no mistake of the user
            return None

    def find_closure_use(self) -> tuple[ClosureUse, Trial]:
        """Returns the way in which `step` takes its closure, with a run in that way."""
        seed_globals(0)
        task = OracleTask(Quadratic(STEPS * GRADIENTS_PER_STEP))
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")
            optimisers, _, _ = build(self.factory, task.model, task.budget, self.settings, "optimizer")
        arguments = inspect.signature(optimisers[0].step).parameters
        argument = arguments.get("closure", next(iter(arguments.values()), None))
        use = ClosureUse(is_positional=False, needs_gradient=True)
        if argument is None or argument.kind is argument.VAR_KEYWORD:
            return use, self.run({}, use)

        is_required = argument.default is argument.empty and argument.kind is not argument.VAR_POSITIONAL
        # PyTorch passes the closure as the first argument, whatever its name.
        if argument.name != "closure" and (argument.default is None or argument.default is argument.empty):
            positional = use._replace(is_positional=True)
            use = positional if is_required or self.attempt({}, positional) else use
        base = self.run({}, use)

        # An optimiser that requires a closure chooses the point itself, but SAM first needs the gradient here.
        lazy = use._replace(needs_gradient=False)
        if is_required and (other := self.attempt({}, lazy)) and not other.differs_from(base).any():
            return lazy, other
        return use, base

    def adapts_steps(self) -> bool:
        """Returns whether its steps keep growing on a constant slope, as in Rprop and parameter-free methods."""
        trial = Trial(Slope(32 * GRADIENTS_PER_STEP), 32, 1.0)
        try:
            trial.run(self.factory, self.settings, self.closure_use)
        except Exception:  # noqa: BLE001 - a problem without curvature need not suit it
            return False
        half, whole = (np.linalg.norm(trial.moves[index]) for index in (len(trial.moves) // 2 - 1, -1))
        # With a given rate, even a warm-up and momentum together make the distance only cubic in the steps.
        return bool(0 < 8 * half < whole)

    def layers_with_group_rate(self, name: str, value: float) -> Any:
        """Returns the layers that an argument affects, if it is `lr` or sets `group["lr"]`."""
        other = self.attempt({name: 3 * value})
        if other is None or (name != "lr" and other.rates[0] == self.base.rates[0]):
            return False
        return other.differs_from(self.base)

    def layers_scaled_by(self, name: str, value: float) -> Any:
        """Returns the layers whose first move is proportional to an argument, or to its inverse."""
        lengths = self.base.first_steps()
        direct = inverse = lengths > 0
        for factor in (1 / 2, 2):
            other = self.attempt({name: factor * value}) if (direct | inverse).any() else None
            if other is None:
                return False
            direct = direct & np.isclose(other.first_steps(), factor * lengths, rtol=0.15, atol=0)
            inverse = inverse & np.isclose(other.first_steps(), lengths / factor, rtol=0.15, atol=0)
        return direct | inverse

    def find_rate_use(self, values: dict[str, Any]) -> RateUse:
        """Finds the learning rates among the arguments with these values, and whether a schedule reaches them."""
        numbers = {name: it for name, it in values.items() if is_number(it) and 0 < it < np.inf}
        unset = {name: DEFAULT_RATE for name, it in values.items() if it is None}
        moving = self.base.first_steps() != 0
        use, with_rate = RateUse(), np.zeros_like(moving)

        def search(layers_of: Callable[[str, float], Any], candidates: dict[str, float]) -> None:
            for name, value in candidates.items():
                remaining = moving & ~with_rate
                if remaining.any() and (layers := remaining & layers_of(name, value)).any():
                    use.arguments.append(name)
                    with_rate[layers] = True

        search(self.layers_with_group_rate, {**numbers, **unset})
        is_constant = all(np.array_equal(rates, self.base.rates[0], equal_nan=True) for rates in self.base.rates)
        use.has_own_schedule = self.base.has_own_scheduler or not is_constant
        scheduled = self.run({}, self.closure_use, factor=1 / 3).differs_from(self.base)
        use.follows_schedule = bool(scheduled.any())
        if (with_rate & scheduled)[moving].all() or self.adapts_steps():
            return use

        search(self.layers_scaled_by, numbers)
        # Only a layer that still moves after the first step can show the effect of a schedule.
        later = self.base.moves[-1] - self.base.moves[0]
        missed = with_rate & ~scheduled & np.array([later[part].any() for part in self.base.slices])
        use.is_unscheduled = bool(missed.any()) and not use.has_own_schedule
        use.is_hard_coded = use.follows_schedule and not use.arguments
        return use


def is_number(value: object) -> bool:
    return isinstance(value, (int, float)) and not isinstance(value, bool)


def require_schedule(use: RateUse, source: object = None) -> None:
    """Refuses an optimiser that would run at a constant rate against baselines with a schedule."""
    if use.is_unscheduled:
        raise EntryError(
            f"the race's schedule does not reach the rate that `{'` or `'.join(use.arguments)}` sets. Store the rate"
            ' as "lr" in `param_groups`, and read `group["lr"]` in every step. To race without a schedule, return'
            " `(optimiser, None)` from an `optimizer` function (see docs/pytorch.md)",
            source,
        )


def example_of(spec: Any) -> Any:
    """Returns the value of a range or list in TUNE for a trial. Rounding would hide the effect of a tiny rate."""
    if not is_range(spec):
        return spec[0]
    scale, low, high = spec
    return min(max(low, DEFAULT_RATE), high) if scale == "log" else low


def try_function(function: Callable[..., Any], example: dict[str, Any]) -> ClosureUse | None:
    """Checks an `optimizer` function, and returns how it uses its closure; None if it needs another model."""
    try:
        candidate = Candidate(function, example)
        rate_use = candidate.find_rate_use(example)
    except Exception:  # noqa: BLE001 - if the race's own model causes it too, the first run reports it
        return None
    require_schedule(rate_use, function)
    return candidate.closure_use
