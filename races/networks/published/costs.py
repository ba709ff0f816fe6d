"""Measures the CPU time of an optimiser's update and the size of its state, on the small transformer's tensors."""

from __future__ import annotations

import functools
import importlib
import math
import runpy
import sys
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import torch

RACE = Path(__file__).resolve().parents[1]
sys.path.append(str(RACE.parents[1] / "harness/kits/race/runtime"))
loading, stepping = map(importlib.import_module, ("_race.loading", "_race.stepping"))
# A race's closure compares all values in each step, which is no cost of the optimiser.
stepping.Closure.tensors = lambda _: []

WIDTH, VOCABULARY, BLOCKS = 32, 79, 2
STEPS, REPEATS = 50, 5


def layers() -> Iterator[tuple[str, str, tuple[int, ...]]]:
    yield "embedding", "embedding", (VOCABULARY, WIDTH)
    for block in (f"blocks.{index}" for index in range(BLOCKS)):
        yield f"{block}.attention.gain", "gain", (WIDTH,)
        for name in ("query", "key", "value", "output"):
            yield f"{block}.attention.{name}", "matrix", (WIDTH, WIDTH)
        yield f"{block}.mlp.gain", "gain", (WIDTH,)
        yield f"{block}.mlp.up", "matrix", (4 * WIDTH, WIDTH)
        yield f"{block}.mlp.down", "matrix", (WIDTH, 4 * WIDTH)
    yield "gain", "gain", (WIDTH,)
    yield "head", "head", (VOCABULARY, WIDTH)


class RandomGradients:
    """A task whose gradients are drawn in advance, so that they take no time."""

    def __init__(self) -> None:
        self.model, self.budget, self.spent = torch.nn.Module(), STEPS, 0
        for name, kind, shape in layers():
            parameter = self.model._parameters[name] = torch.nn.Parameter(torch.randn(shape))
            parameter.kind = kind
        self.parameters = list(self.model.parameters())
        self.gradients = [[torch.randn_like(it) for it in self.parameters] for _ in range(STEPS)]

    def backward(self, batch: int) -> Any:
        self.spent += 1
        for parameter, gradient in zip(self.parameters, self.gradients[batch]):
            parameter.grad = gradient
        return torch.ones(())


def storages(value: Any, seen: set[int]) -> Iterator[tuple[int, int]]:
    """Yields the address and the bytes of every tensor's storage that an object refers to."""
    if id(value) in seen or callable(value):
        return
    seen.add(id(value))
    if torch.is_tensor(value):
        yield value.untyped_storage().data_ptr(), value.untyped_storage().nbytes()
        return
    fields = value if isinstance(value, dict) else getattr(value, "__dict__", {})
    for part in value if isinstance(value, (list, tuple)) else fields.values():
        yield from storages(part, seen)


def factory_of(name: str) -> Any:
    """Returns the `optimizer` function of a baseline, a class or a file, with momentum if it has any."""
    baselines = runpy.run_path(str(RACE / "python/baselines.py"))["BASELINES"]
    if name in baselines:
        return functools.partial(baselines[name], rate=1e-3, momentum=0.9)
    entry = loading.load_method(name, "__method__")
    return functools.partial(entry.optimizer, **{"momentum": 0.9} if "momentum" in entry.TUNE else {})


@functools.cache
def measure(name: str) -> tuple[float, int]:
    """Returns the CPU seconds of one update, as the minimum of several runs, and the bytes of state."""
    torch.set_num_threads(1)
    factory, seconds = factory_of(name), math.inf
    for _ in range(REPEATS):
        task = RandomGradients()
        built, started = factory(task.model, STEPS), time.process_time()
        stepping.optimise(task, lambda *_, built=built: built, {})
        seconds = min(seconds, (time.process_time() - started) / STEPS)
    state = set(storages(built, set())) - set(storages(task.parameters, set()))
    return seconds, sum(size for _, size in state)
