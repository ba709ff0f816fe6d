"""Turns a PyTorch optimiser class into an entry, with the baselines' search and policy."""

from __future__ import annotations

import functools
import inspect
import re
import traceback
import warnings
from typing import Any

import numpy as np

from .errors import EntryError, is_local
from .prescriptions import REMARKS, family, is_lion, prescribed
from .problems import Layer
from .seeding import seed_globals
from .stepping import as_method, has_decay

MOMENTA = [0.6, 0.8, 0.9, 0.95, 0.98]
DEFAULT_RATE = 1e-3
EMPTY = inspect.Parameter.empty

# Arguments that are recognised by their names.
WEIGHT_DECAY = re.compile(r"weight_decay(_1d)?|(adamw?_)?wd")
SECOND_RATE = ("adamw_lr", "lr_1d")
STEPS = ("num_iterations", "total_steps", "num_steps", "max_steps", "num_training_steps")
# These give an orthogonalised update the size of AdamW's, so that one rate serves both.
MATCHED_UPDATES = {"adjust_lr_fn": "match_rms_adamw", "use_adjusted_lr": True}

# The ways to pass the parameters, in the order in which they are tried, each with its remark.
LAYOUTS = {
    "plain": "",
    "groups": "The hidden matrices form its `use_muon` group, and both groups share the rate.",
    "matrices": "It updates the hidden matrices, and AdamW the other parameters at the same rate.",
}
REMEDY = "write a file that defines `optimizer(model, steps, **settings)` and TUNE (see docs/pytorch.md)"
OBSTACLES = {
    r"hessian|create_graph|grad_fn": "it needs Hessian products, and a race provides only gradients",
    r"sparse": "it needs sparse gradients, and a race provides dense ones",
    r"process.group|distributed": "it needs a process group, and a run has one process",
}


def is_class(value: Any) -> bool:
    return isinstance(value.func if isinstance(value, functools.partial) else value, type)


def defaults_of(cls: type) -> dict[str, Any]:
    """Returns the constructor's arguments with their defaults, including those that it passes to a base class."""
    found: dict[str, Any] = {}
    for base in cls.__mro__:
        if base is object or base.__module__ == "torch.optim.optimizer":
            break
        if "__init__" in vars(base):
            arguments = list(inspect.signature(vars(base)["__init__"]).parameters.values())[1:]
            is_first = not found
            for it in arguments:
                if it.kind not in (it.VAR_POSITIONAL, it.VAR_KEYWORD) and (is_first or it.default is not EMPTY):
                    found.setdefault(it.name, it.default)
            if not any(it.kind is it.VAR_KEYWORD for it in arguments):
                break
    return found


def is_number(value: object) -> bool:
    return isinstance(value, (int, float)) and not isinstance(value, bool)


class Flattened:
    """Runs an optimiser that takes only matrices, and shows it a convolution as one row for each output."""

    def __init__(self, parameters: list[Any], build: Any) -> None:
        self.pairs = [(it, it.detach().flatten(1).requires_grad_()) for it in parameters]
        self.optimiser = build([view for _, view in self.pairs])
        self.param_groups = self.optimiser.param_groups

    def step(self) -> None:
        for parameter, view in self.pairs:
            view.grad = None if parameter.grad is None else parameter.grad.reshape(view.shape)
        self.optimiser.step()
        for parameter, view in self.pairs:
            # In the format `channels_last`, flattening has made a copy.
            if view.data_ptr() != parameter.data_ptr():
                parameter.detach().copy_(view.detach().reshape(parameter.shape))


class ClassFactory:
    """The `optimizer` function of a class, or of a `functools.partial` that fixes some of its arguments."""

    def __init__(self, source: Any) -> None:
        self.cls: Any = source if isinstance(source, type) else source.func
        self.fixed: dict[str, Any] = {} if isinstance(source, type) else source.keywords
        self.defaults = defaults_of(self.cls)
        if isinstance(self.fixed.get("base_optimizer"), type):
            passed_on = defaults_of(self.fixed["base_optimizer"]).items()
            self.defaults.update({name: it for name, it in passed_on if name not in self.defaults and it is not EMPTY})
        self.takes_steps = [name for name in STEPS if self.defaults.get(name) is EMPTY and name not in self.fixed]
        self.layout = "plain"
        self.decays = True
        self.weight_decay = 0.0

    def arguments(self, steps: int, settings: dict[str, Any]) -> dict[str, Any]:
        defaults = self.defaults
        found: dict[str, Any] = {name: self.weight_decay for name in defaults if WEIGHT_DECAY.fullmatch(name)}
        found.update(dict.fromkeys(self.takes_steps, steps), **prescribed(self.cls, defaults, steps))
        if "lr" in settings:
            found.update({name: settings["lr"] for name in SECOND_RATE if name in defaults})
        if self.layout != "plain":
            found.update({name: value for name, value in MATCHED_UPDATES.items() if name in defaults})
        if self.fixed.get("nesterov") and defaults.get("momentum") == 0:
            found["momentum"] = 0.9  # PyTorch refuses Nesterov's method with its default momentum.
        found.update(self.fixed, **settings)
        if "momentum" in settings and self.momentum_name() == "betas":
            momentum, betas = found.pop("momentum"), found.get("betas", defaults["betas"])
            first = (momentum**2, momentum) if self.tunes_second_beta() else (momentum,)
            found["betas"] = (*first, *betas[len(first) :])
        return found

    def tunes_second_beta(self) -> bool:
        return is_lion(self.cls) and "betas" not in self.fixed

    def momentum_name(self) -> str:
        return "betas" if isinstance(self.defaults.get("betas"), (tuple, list)) else "momentum"

    def __call__(self, model: Any, steps: int, /, **settings: Any) -> Any:
        import torch

        arguments = self.arguments(steps, settings)
        parameters = [it for it in model.parameters() if it.requires_grad]
        rate = arguments.get("lr", DEFAULT_RATE)
        is_hidden = {it: it.kind == "matrix" for it in parameters}
        hidden, others = ([it for it in parameters if is_hidden[it] == wanted] for wanted in (True, False))
        if self.layout == "matrices":
            built = [Flattened(hidden, functools.partial(self.cls, **arguments))] if hidden else []
            if others:
                built.append(torch.optim.AdamW(others, rate, betas=(0.9, 0.99), weight_decay=self.weight_decay))
        elif self.layout == "groups":
            # These classes flatten convolutions with `view`.
            for it in hidden:
                it.data = it.data.contiguous()
            groups = [{"params": it, "use_muon": it is hidden, "lr": rate} for it in (hidden, others) if it]
            if "lr" not in self.defaults:
                arguments.pop("lr", None)
            built = [self.cls(groups, **arguments)]
        else:
            names = list(self.defaults)
            if "model" in names[1:] and self.defaults["model"] is EMPTY:
                arguments["model"] = model
            if names[:1] == ["model"] and "params" in names:
                arguments["params"] = parameters
            built = [self.cls(model if names[:1] == ["model"] else parameters, **arguments)]
        self.decays = has_decay(built[0])
        # A class that asks for the number of steps has a schedule of its own.
        return [*built, None] if self.takes_steps else built


class Quadratic:
    """A small quadratic problem with every kind of layer, on which a class is tried before it races."""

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


def dry_run(factory: ClassFactory, settings: dict[str, Any], budget: int = 12) -> Any:
    """Returns the displacement in a short run."""
    seed_globals(0)
    with warnings.catch_warnings():
        warnings.simplefilter("ignore")
        return as_method(factory)(Quadratic(budget), **settings) - Quadratic(budget).start.astype(np.float32)


def check_interface(factory: ClassFactory, tuned: list[str]) -> None:
    cls = factory.cls
    if not callable(getattr(cls, "step", None)):
        raise EntryError("not a PyTorch optimiser: the class has no `step` method")
    if hasattr(cls, "fused_backward"):
        raise EntryError("it updates the parameters during the backward pass, and a race provides finished gradients")
    if "hessian" in inspect.signature(cls.step).parameters:
        raise EntryError(next(iter(OBSTACLES.values())))
    required = [name for name, default in factory.defaults.items() if default is EMPTY]
    wrapped = [name for name in required if "optimizer" in name and name not in factory.fixed]
    if wrapped:
        raise EntryError(f"it wraps another optimiser (`{wrapped[0]}`); to choose one, {REMEDY}")
    known = ("model", "params", "lr", *STEPS, *factory.fixed, *tuned)
    missing = ", ".join(f"`{name}`" for name in required[1:] if name not in known)
    if missing:
        raise EntryError(f"it has no default for {missing}; to give a value, {REMEDY}")


def choose_layout(factory: ClassFactory, settings: dict[str, Any]) -> None:
    """Finds the first way to pass the parameters with which the class runs."""
    errors = []
    for layout in LAYOUTS:
        factory.layout = layout
        try:
            has_moved = dry_run(factory, settings).any()
        except Exception as error:  # noqa: BLE001 - reported below, unless another layout works
            errors.append(error)
            continue
        if has_moved:
            return
        raise EntryError(f"it did not change the parameters in a short test; to set its arguments, {REMEDY}")
    for message in map(str, errors):
        for pattern, reason in OBSTACLES.items():
            if re.search(pattern, message, re.IGNORECASE):
                raise EntryError(reason)
    first = errors[0]
    if any(is_local(frame.filename) for frame in traceback.extract_tb(first.__traceback__)):
        raise first
    remedy = "" if isinstance(first, ImportError) else f"; if it needs particular arguments or parameters, {REMEDY}"
    raise EntryError(f"it failed in a short test ({type(first).__name__}: {first}){remedy}")


def has_momentum(factory: ClassFactory, settings: dict[str, Any]) -> bool:
    name = factory.momentum_name()
    default: Any = factory.defaults[name][0] if name == "betas" else factory.defaults.get(name)
    # A small positive default marks another convention, such as the weight of the new gradient.
    if name in factory.fixed or not is_number(default) or 0 < default < 0.5:
        return False
    try:
        for momentum in (MOMENTA[0], MOMENTA[-1]):
            dry_run(factory, {**settings, "momentum": momentum}, 1)
    except (ValueError, AssertionError):
        return False
    return True


def search_of(factory: ClassFactory) -> dict[str, Any]:
    """Returns the baselines' TUNE for the settings that the class has."""
    default: Any = factory.defaults.get("lr")
    rate = float(default) if is_number(default) and default else DEFAULT_RATE
    settings = {"lr": rate} if "lr" in factory.defaults and "lr" not in factory.fixed else {}
    choose_layout(factory, settings)
    if factory.layout == "groups" and "lr" not in factory.fixed:
        settings = {"lr": rate}
    tune: dict[str, Any] = {}
    # Some classes accept a rate and ignore it.
    if settings and (dry_run(factory, settings) != dry_run(factory, {"lr": 3 * rate})).any():
        tune["lr"] = ("log", 1e-3 * rate, 1e5 * rate)
    if has_momentum(factory, settings):
        tune["momentum"] = MOMENTA
    return tune


def describe_search(factory: ClassFactory, tune: dict[str, Any]) -> str:
    names = [f"`{name}`" for name in tune]
    if "momentum" in tune and factory.momentum_name() == "betas":
        role = "`betas[1]`, whose square is `betas[0]`" if factory.tunes_second_beta() else "`betas[0]`"
        names[names.index("`momentum`")] += f" (its {role})"
    tuned = "rate only" if list(tune) == ["lr"] else " and ".join(names) or "nothing"
    schedule = "warms up and then decays" if factory.decays else "warms up and does not decay"
    sentences = [f"Tuned: {tuned}.", LAYOUTS[factory.layout], REMARKS.get(family(factory.cls), "")]
    if factory.takes_steps:
        sentences.append("It follows its own schedule.")
    elif "lr" in tune or "lr" in factory.fixed:
        sentences.append(f"The rate {schedule}.")
    if not any(WEIGHT_DECAY.fullmatch(name) for name in (*tune, *factory.fixed)):
        sentences.append("It uses no weight decay of its own.")
    return " ".join(filter(None, sentences))


def adapt_class(source: Any, tune: dict[str, Any], example: dict[str, Any]) -> dict[str, Any]:
    """Returns the variables of a class's entry. `tune` is the user's TUNE, if any, and `example` a setting from it."""
    factory = ClassFactory(source)
    check_interface(factory, list(tune))
    search = tune or search_of(factory)
    if tune:
        choose_layout(factory, example)
    traits = {"has_open_range": not tune, "note": describe_search(factory, search)}
    return {"optimizer": factory, "TUNE": search, "__traits__": traits}
