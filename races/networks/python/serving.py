"""The Python side of a run on a user's PyTorch model. `pytorch.rs` describes the protocol."""

from __future__ import annotations

import contextlib
import importlib
import inspect
import json
import math
from pathlib import Path
from typing import Any, Callable

from _race.classes import ClassFactory
from _race.errors import EntryError, Subject, fail, is_numerical
from _race.frames import GRADIENT, MESSAGE, receive, send
from _race.loading import load_method, split_class
from _race.ranges import settings_of
from _race.sources import file_digest
from _race.stepping import optimise
from _race.workload import Options

from .baselines import BASELINES
from .flat import run_method
from .snippets import baseline_code, entry_code
from .training import Training


def load_entry(header: dict[str, Any]) -> Any:
    path = header["entry"]
    if not (path.endswith(".py") or split_class(path)[1]):
        fail(
            f"{path}: a compiled entry cannot train a PyTorch model; race it without `--problem`, or write it in Python"
        )
    for file, expected in header["files"].items():
        if not Path(file).is_file() or file_digest(file) != expected:
            fail(f"{file}: the file changed during the race; run the command again")
    return load_method(path, "__method__")


def run_recipe(training: Training) -> bool:
    recipe = training.workload.options.recipe
    try:
        return optimise(training, recipe, {}, is_recipe=True, workload=training.workload)
    except Exception as error:
        is_diverged = is_numerical(error) or not training.workload.is_finite()
        if training.budget == training.usual_budget or is_diverged or isinstance(error, EntryError):
            raise
        raise EntryError(
            f"`recipe` fails in a run of {training.budget} steps instead of {training.usual_budget}"
            f" ({type(error).__name__}: {error}). Derive its schedule from the argument `steps`, or keep that length:"
            " pass `--no-speedups`, and neither `--confirm` nor another budget",
            recipe,
        ) from error


def method_of(
    header: dict[str, Any], values: list[float], options: Options
) -> tuple[Callable[[Training], bool], Callable[[Training], str]]:
    """Returns functions that train the model with the run's method and settings, and that write this as code."""
    name = header["baseline"]
    if name == "recipe":
        return run_recipe, lambda _: ""
    if name is not None:
        if name not in BASELINES:
            fail(f"`{name}` does not run on a PyTorch model; choose from {', '.join(BASELINES)}")
        settings = {**header["settings"], "weight_decay": options.weight_decay}
        Subject.settings = {"baseline": name, **settings}
        return lambda it: optimise(it, BASELINES[name], settings), lambda it: baseline_code(it, name, **settings)
    Subject.file = header["entry"]
    entry = load_entry(header)
    settings = Subject.settings = settings_of(entry, values)
    factory = getattr(entry, "__factory__", None)
    function = factory or getattr(entry, "method", None)
    if isinstance(factory, ClassFactory):
        factory.weight_decay = options.weight_decay
    elif options.weight_decay and callable(function) and "weight_decay" in inspect.signature(function).parameters:
        settings.setdefault("weight_decay", options.weight_decay)

    def train(it: Training) -> bool:
        if factory:
            return optimise(it, factory, settings, workload=it.workload, closure_use=entry.__closure_use__)
        return run_method(it, entry, settings, header["method_seed"])

    return train, lambda it: entry_code(it, factory, settings)


def prepare(header: dict[str, Any]) -> None:
    """Imports the installed packages that the entry needs, which every fork would import again."""
    for name in header.get("imports", []):
        with contextlib.suppress(Exception):  # Reported at the entry's own import.
            importlib.import_module(name)


def report(loss: float) -> None:
    send(GRADIENT, loss)
    receive()


def run(module: Any, header: dict[str, Any], _settings: object, data: Any) -> None:
    method, code = method_of(header, data.tolist(), Options.of(module))
    training = Training(module, header, report)
    result = {**training.run(method), "code": code(training) if header["is_final"] else ""}
    # Real numbers travel as text, which keeps their bits and allows for infinities.
    exact = json.loads(json.dumps(result), parse_float=str, parse_constant=str)
    send(MESSAGE, math.nan, json.dumps(exact).encode())
