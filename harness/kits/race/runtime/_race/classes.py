"""Turns a PyTorch optimiser class into an entry, with the baselines' search and policy."""

from __future__ import annotations

import functools
import inspect
import re
import traceback
from typing import Any

from .errors import EntryError, describe, is_local
from .prescriptions import REMARKS, family, is_lion, prescribed
from .stepping import has_decay
from .trials import DEFAULT_RATE, Candidate, RateUse, is_number, require_schedule

MOMENTA = [0.6, 0.8, 0.9, 0.95, 0.98]
EMPTY = inspect.Parameter.empty

# Arguments that are recognised by their names.
WEIGHT_DECAY = re.compile(r"weight_decay(_1d)?|(adamw?_)?wd")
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
# The exceptions with which a class, or PyTorch, rejects the shape of a parameter.
SHAPE_ERRORS = (ValueError, RuntimeError, IndexError, AssertionError)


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


class Flattened:
    """Runs an optimiser that takes only matrices, and shows it a convolution as one row for each output."""

    def __init__(self, parameters: list[Any], build: Any) -> None:
        self.pairs = [(it, it.detach().flatten(1).requires_grad_()) for it in parameters]
        self.optimiser = build([view for _, view in self.pairs])
        self.param_groups = self.optimiser.param_groups
        self.takes_closure = "closure" in inspect.signature(self.optimiser.step).parameters

    def share_gradients(self) -> None:
        for parameter, view in self.pairs:
            view.grad = None if parameter.grad is None else parameter.grad.reshape(view.shape)

    def share_values(self) -> None:
        for parameter, view in self.pairs:
            # In the format `channels_last`, flattening has made a copy.
            if view.data_ptr() != parameter.data_ptr():
                parameter.detach().copy_(view.detach().reshape(parameter.shape))

    def step(self, closure: Any = None) -> None:
        def evaluate() -> Any:
            self.share_values()
            loss = closure()
            self.share_gradients()
            return loss

        self.share_gradients()
        self.optimiser.step(**({"closure": evaluate} if self.takes_closure else {}))
        self.share_values()


class ClassFactory:
    """The `optimizer` function of a class, or of a `functools.partial` that fixes some of its arguments."""

    def __init__(self, source: Any) -> None:
        self.cls: Any = source if isinstance(source, type) else source.func
        self.fixed: dict[str, Any] = {} if isinstance(source, type) else source.keywords
        self.defaults = defaults_of(self.cls)
        if isinstance(self.fixed.get("base_optimizer"), type):
            passed_on = defaults_of(self.fixed["base_optimizer"]).items()
            self.defaults.update({name: it for name, it in passed_on if name not in self.defaults and it is not EMPTY})
        # A class that asks for the number of steps has a schedule of its own.
        self.takes_steps = [name for name in STEPS if self.defaults.get(name) is EMPTY and name not in self.fixed]
        self.layout = "plain"
        # The arguments that the setting `lr` stands for.
        self.rates = ["lr"]
        self.has_own_schedule = bool(self.takes_steps)
        self.decays = True
        self.weight_decay = 0.0

    def arguments(self, steps: int, settings: dict[str, Any]) -> dict[str, Any]:
        defaults = self.defaults
        found: dict[str, Any] = {name: self.weight_decay for name in defaults if WEIGHT_DECAY.fullmatch(name)}
        found.update(dict.fromkeys(self.takes_steps, steps), **prescribed(self.cls, defaults, steps))
        if "lr" in settings:
            found.update(dict.fromkeys(self.rates, settings["lr"]))
        if self.layout != "plain":
            found.update({name: value for name, value in MATCHED_UPDATES.items() if name in defaults})
        if self.fixed.get("nesterov") and defaults.get("momentum") == 0:
            found["momentum"] = 0.9  # PyTorch refuses Nesterov's method with its default momentum.
        found.update(self.fixed, **settings)
        if "lr" not in (*self.rates, *defaults, *self.fixed):
            found.pop("lr", None)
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
        rate = next((arguments[name] for name in self.rates if name in arguments), DEFAULT_RATE)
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
        return [*built, None] if self.has_own_schedule else built


def check_interface(factory: ClassFactory, tuned: list[str]) -> None:
    cls = factory.cls
    if not callable(getattr(cls, "step", None)):
        raise EntryError("not a PyTorch optimiser: the class has no `step` method")
    required = [name for name, default in factory.defaults.items() if default is EMPTY]
    wrapped = [name for name in required if "optimizer" in name and name not in factory.fixed]
    if wrapped:
        raise EntryError(f"it wraps another optimiser (`{wrapped[0]}`); to choose one, {REMEDY}")
    known = ("model", "params", "lr", *STEPS, *factory.fixed, *tuned)
    missing = ", ".join(f"`{name}`" for name in required[1:] if name not in known)
    if missing:
        raise EntryError(f"it has no default for {missing}; to give a value, {REMEDY}")


def choose_layout(factory: ClassFactory, settings: dict[str, Any]) -> Candidate:
    """Finds the first way to pass the parameters with which the class runs."""
    errors: dict[str, Exception] = {}
    for layout in LAYOUTS:
        # AdamW must not take over the layers on which a class has a bug.
        if layout == "matrices" and not isinstance(errors["plain"], SHAPE_ERRORS):
            break
        factory.layout = layout
        try:
            candidate = Candidate(factory, settings)
        except Exception as error:  # noqa: BLE001 - reported below, unless another layout works
            errors[layout] = error
            continue
        has_moved = candidate.base.first_steps() != 0
        # A class that reads only its first group runs without an error, but does not train the other layers.
        if has_moved.all() or (has_moved.any() and layout != "groups"):
            return candidate
        if not errors:
            raise EntryError(f"it did not change the parameters in a short test; to set its arguments, {REMEDY}")
    raise failure(errors)


def first_candidate(factory: ClassFactory, settings: dict[str, Any] | None) -> Candidate:
    """Runs a class with a setting of the user's TUNE, or else with its default rate."""
    if settings is not None or "lr" not in factory.defaults or "lr" in factory.fixed:
        return choose_layout(factory, settings or {})
    try:
        return choose_layout(factory, {"lr": default_rate(factory, "lr")})
    except Exception:
        if "lr" in inspect.signature(factory.cls).parameters:
            raise
    # A subclass may pass its base class an `lr` of its own, and all other keywords.
    del factory.defaults["lr"]
    return choose_layout(factory, {})


def failure(errors: dict[str, Exception]) -> Exception:
    """Returns the exception that reports a class's own errors under each layout."""
    first = errors["plain"]
    # A class that rejects vectors meets its other errors only in a later layout.
    later = [it for it in errors.values() if isinstance(first, SHAPE_ERRORS) and repr(it) != repr(first)]
    others = "".join(f"\nWith the hidden matrices apart, it failed too: {describe(it)}" for it in later[-1:])
    if any(is_local(frame.filename) for frame in traceback.extract_tb(first.__traceback__)):
        return EntryError(f"it failed in a short test: {describe(first)}{others}") if others else first
    remedy = f". A race provides dense gradients in one process; if the class needs particular arguments, {REMEDY}"
    remedy = "" if isinstance(first, ImportError) else remedy
    return EntryError(f"it failed in a short test ({type(first).__name__}: {first}){remedy}{others}")


def has_momentum(factory: ClassFactory, candidate: Candidate) -> bool:
    name = factory.momentum_name()
    default: Any = factory.defaults[name][0] if name == "betas" else factory.defaults.get(name)
    # A small positive default marks another convention, such as the weight of the new gradient.
    if name in factory.fixed or not is_number(default) or 0 < default < 0.5:
        return False
    try:
        for momentum in (MOMENTA[0], MOMENTA[-1]):
            candidate.run({"momentum": momentum}, candidate.closure_use, steps=1)
    except (ValueError, AssertionError):
        return False
    return True


def default_rate(factory: ClassFactory, name: str) -> float:
    default: Any = factory.defaults.get(name)
    return float(default) if is_number(default) and default else DEFAULT_RATE


def find_rates(factory: ClassFactory, candidate: Candidate) -> RateUse:
    """Finds the class's learning rates, whatever their names, and refuses one that cannot be tuned or scheduled."""
    values = {"lr": DEFAULT_RATE, **factory.defaults, **factory.arguments(1, candidate.settings)}
    use = candidate.find_rate_use({name: it for name, it in values.items() if name not in factory.takes_steps})
    require_schedule(use)
    if use.is_hard_coded:
        raise EntryError(f'no argument sets its `group["lr"]`, so that cannot be tuned; add an argument, or {REMEDY}')
    factory.rates = use.arguments or factory.rates
    factory.has_own_schedule = use.has_own_schedule
    return use


def rate_range(factory: ClassFactory) -> tuple[str, float, float]:
    rate = default_rate(factory, factory.rates[0])
    return "log", 1e-3 * rate, 1e5 * rate


def describe_search(factory: ClassFactory, tune: dict[str, Any], use: RateUse) -> str:
    names = [f"`{name}`" for name in tune]
    if "momentum" in tune and factory.momentum_name() == "betas":
        role = "`betas[1]`, whose square is `betas[0]`" if factory.tunes_second_beta() else "`betas[0]`"
        names[names.index("`momentum`")] += f" (its {role})"
    tuned = "rate only" if list(tune) == ["lr"] else " and ".join(names) or "nothing"
    schedule = "warms up and then decays" if factory.decays else "warms up and does not decay"
    sentences = [f"Tuned: {tuned}.", LAYOUTS[factory.layout], REMARKS.get(family(factory.cls), "")]
    if "lr" in tune and (others := [it for it in use.arguments if it not in ("lr", *tune, *factory.fixed)]):
        sentences.append(f"`lr` sets its `{'` and `'.join(others)}`.")
    if use.has_own_schedule:
        sentences.append("It follows its own schedule.")
    elif use.follows_schedule:
        sentences.append(f"The rate {schedule}.")
    elif use.arguments:
        sentences.append("It adapts its own step sizes, and follows no schedule.")
    if not any(WEIGHT_DECAY.fullmatch(name) for name in (*tune, *factory.fixed)):
        sentences.append("It uses no weight decay of its own.")
    return " ".join(filter(None, sentences))


def adapt_class(source: Any, tune: dict[str, Any], example: dict[str, Any]) -> dict[str, Any]:
    """Returns the variables of a class's entry. `tune` is the user's TUNE, if any, and `example` a setting from it."""
    factory = ClassFactory(source)
    check_interface(factory, list(tune))
    candidate = first_candidate(factory, example if tune else None)
    use = find_rates(factory, candidate)
    is_rate_free = bool(use.arguments) and use.arguments[0] not in factory.fixed

    search = dict(tune)
    if not tune:
        search.update({"lr": rate_range(factory)} if is_rate_free else {})
        search.update({"momentum": MOMENTA} if has_momentum(factory, candidate) else {})
    elif is_rate_free and "lr" not in tune and use.arguments[0] not in tune:
        _, low, high = rate_range(factory)
        raise EntryError(
            f'its learning rate is not tuned; add `"{use.arguments[0]}": ("log", {10 * low:g}, {high / 100:g})` to TUNE,'
            " or fix it with `functools.partial`"
        )
    traits = {"has_open_range": not tune, "note": describe_search(factory, search, use)}
    # Only a method whose steps grow by themselves is known to need no rate.
    traits["is_rate_unknown"] = not tune and not use.arguments and not candidate.adapts_steps()
    return {"optimizer": factory, "TUNE": search, "__traits__": traits, "__closure_use__": candidate.closure_use}
