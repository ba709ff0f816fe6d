"""Validates what a user's file declares."""

from __future__ import annotations

import inspect
import math
from numbers import Integral, Real
from typing import Any

import numpy as np

from .errors import FILE, ROLE, fail
from .ranges import line_of, tuned_parameters
from .workload import NAMES, Options, is_workload


def check_function(name: str, function: Any, arguments: str) -> None:
    try:
        inspect.signature(function).bind(None, None)
    except TypeError:
        fail(f"{line_of(f'(def )?{name}')}: `{name}` must be a function of ({arguments})")


def declare_options(options: Options) -> dict[str, Any]:
    def check(name: str, is_valid: bool, expected: str) -> None:
        if not is_valid:
            fail(f"{line_of(name)}: `{name}` must be {expected}")

    def is_positive(value: Any, kind: type = Real) -> bool:
        return isinstance(value, kind) and 0 < float(value) < math.inf  # type: ignore[arg-type]

    check("weight_decay", options.weight_decay == 0 or is_positive(options.weight_decay), "a number from 0")
    check("max_grad_norm", options.max_grad_norm is None or is_positive(options.max_grad_norm), "positive, or None")
    check("accumulation", is_positive(options.accumulation, Integral), "a positive integer")
    declared = {"has_recipe": options.recipe is not None, "note": options.note()}
    if options.recipe is not None:
        check_function("recipe", options.recipe, "model, steps")
    if options.higher_is_better is not None:
        check("higher_is_better", isinstance(options.higher_is_better, bool), "True or False")
        check_function("metric", options.metric, "model, batch")
        name = getattr(options.metric, "__name__", "")
        declared.update(metric=name if name.isidentifier() else "metric", is_higher_better=options.higher_is_better)
    return declared


def declare_workload(module: Any) -> dict[str, Any]:
    for name in NAMES:
        if not hasattr(module, name):
            fail(
                f"{FILE}: `{name}` is not defined; a PyTorch workload defines {', '.join(NAMES)} (see docs/pytorch.md)"
            )
    if not callable(module.model) or (hasattr(module.model, "parameters") and not isinstance(module.model, type)):
        fail(f"{line_of('model')}: `model` must be a function that builds a new model, such as `lambda: MyNet()`")
    check_function("loss", module.loss, "model, batch")
    if hasattr(module.loss, "parameters"):
        fail(f"{line_of('loss')}: `loss` must be a function of (model, batch), which calls the model and the criterion")
    if not isinstance(module.steps, (int, np.integer)) or not 0 < module.steps <= 10**9:
        fail(f"{line_of('steps')}: `steps` must be an integer from 1 to 10**9")
    return {"budgets": [int(module.steps)], "is_workload": True, **declare_options(Options.of(module))}


def declare_problem(module: Any) -> dict[str, Any]:
    if is_workload(module):
        return declare_workload(module)
    for name in ("start", "gradient", "loss"):
        if not callable(getattr(module, name, None)):
            fail(f"{FILE}: `{name}` is not defined; a problem file defines start, gradient, loss (see docs/races.md)")
    budgets = getattr(module, "BUDGETS", [])
    if not isinstance(budgets, (list, tuple)) or not all(type(n) is int and 0 < n <= 10**9 for n in budgets):
        fail(f"{line_of('BUDGETS')}: BUDGETS must be a list of integers from 1 to 10**9, such as [500]")
    if not isinstance(getattr(module, "MINIMUM", 0.0), (int, float, np.floating)):
        fail(f"{line_of('MINIMUM')}: MINIMUM must be a number")
    return {"budgets": sorted(set(budgets))}


def declare(module: Any) -> dict[str, Any]:
    """Returns the fields of `Declaration` and `Traits` that the file itself states."""
    if ROLE == "problem":
        return declare_problem(module)
    race = getattr(module, "RACE", None)
    if race is None and hasattr(module, "Encoder") and not hasattr(module, "method"):
        race = "compression"
    tune = tuned_parameters(getattr(module, "TUNE", {}))
    return {"race": None if race is None else str(race), "tune": tune, **getattr(module, "__traits__", {})}
