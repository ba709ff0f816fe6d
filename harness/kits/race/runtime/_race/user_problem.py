"""Serves the gradients and losses of a user's problem."""

from __future__ import annotations

import hashlib
import json
import time
from typing import Any

import numpy as np

from .errors import FILE, EntryError
from .frames import LOSS, MESSAGE, VALUES, receive, send
from .inspecting import inspect_workload
from .problems import to_bytes, to_float
from .seeding import has_device, rounded, seed_globals
from .workload import is_workload


class UserProblem:
    """Checks what the user's functions return, and seeds the global generators before each call."""

    def __init__(self, module: Any, seed: int) -> None:
        self.module = module
        start = module.start(np.random.default_rng(seed))
        self.shape = (max(int(np.prod(np.shape(start))), 1),)
        self.start = to_bytes(start, self.shape, "the value returned by `start`", module.start)
        self.shapes = [[int(n) for n in tensor] for tensor in getattr(module, "SHAPES", [self.shape])]
        if sum(int(np.prod(tensor)) for tensor in self.shapes) != self.shape[0]:
            message = f"SHAPES does not add up to the {self.shape[0]} parameters that `start` returns"
            raise EntryError(message, module.start)

    def error(self, x: bytearray, seed: int = 0) -> float:
        function, minimum = self.module.loss, float(getattr(self.module, "MINIMUM", 0.0))
        seed_globals(seed)
        loss = to_float(function(np.frombuffer(x, "<f8")), "the value returned by `loss`", function)
        if loss < minimum - 1e-9 * max(abs(minimum), 1.0):
            raise EntryError(f"`loss` returned {loss}, below MINIMUM = {minimum}; lower MINIMUM", function)
        return loss - minimum

    def gradient(self, x: bytearray, seed: int) -> tuple[float, bytes]:
        function = self.module.gradient
        seed_globals(seed)
        result = function(np.frombuffer(x, "<f8"), np.random.default_rng(seed))
        if not isinstance(result, (tuple, list)) or len(result) != 2:
            raise EntryError("`gradient` must return a pair: (loss, gradient)", function)
        loss = to_float(result[0], "the loss returned by `gradient`", function)
        return loss, to_bytes(result[1], self.shape, "the gradient returned by `gradient`", function)


def is_close(first: Any, second: Any, tolerance: float = 1e-5) -> bool:
    """Allows for devices that add in no fixed order."""
    return not np.linalg.norm(first - second) > tolerance * np.linalg.norm(first)


def inspect(module: Any) -> dict[str, Any]:
    """Returns the fields of `Inspection`."""
    started = time.perf_counter()
    problem = UserProblem(module, 0)
    start = np.frombuffer(problem.start, "<f8")
    error = problem.error(bytearray(problem.start))
    other_seconds = time.perf_counter() - started
    # At a start of zero, many terms of a loss vanish.
    nearby = (start + 0.01 * (1 + abs(start)) * np.random.default_rng(0).normal(size=start.shape)).tobytes()
    first, second = (problem.error(bytearray(nearby), seed) for seed in (0, 1))
    gradients = []
    for seed in (0, 1, 0):
        started = time.perf_counter()
        gradients.append(np.frombuffer(problem.gradient(bytearray(nearby), seed)[1], "<f8"))
    step_seconds = time.perf_counter() - started
    warnings = []
    if not is_close(first, second):
        warnings.append(
            f"{FILE}: `loss` is random: two calls at one point differ ({first:.6g} and {second:.6g}), so the scores"
            " are noisy. Evaluate fixed data without dropout; in PyTorch, call `model.eval()`."
        )
    # In half precision, a device's order of additions shows in the second digit.
    if not is_close(gradients[0], gradients[2], 0.05 if has_device() else 1e-5):
        raise EntryError(
            "`gradient` differs between two calls for the same batch, which breaks line searches and SVRG; draw"
            " everything from its argument `rng`, and keep no state between calls",
            getattr(module, "gradient", None),
        )
    results = np.concatenate([start, [error, first], *gradients])
    values = rounded(results) if has_device() else results.tobytes()
    fingerprint = hashlib.sha256(values + json.dumps(problem.shapes).encode()).hexdigest()
    return {
        "fingerprint": fingerprint,
        "warnings": warnings,
        "step_seconds": step_seconds,
        "other_seconds": other_seconds,
    }


def run(module: Any, header: dict[str, Any], _settings: object, _data: object) -> None:
    if header.get("inspect"):
        send(MESSAGE, 0, json.dumps(inspect_workload(module) if is_workload(module) else inspect(module)).encode())
        return
    if is_workload(module):
        raise EntryError("a PyTorch model with data loaders runs only in `reproduce race networks`")
    problem = UserProblem(module, header["seed"])
    send(MESSAGE, 0, json.dumps(problem.shapes).encode())
    send(VALUES, 0, problem.start)
    while True:
        kind, batch_seed, x = receive()
        if kind == LOSS:
            send(VALUES, problem.error(x))
        else:
            send(VALUES, *problem.gradient(x, int(batch_seed)))
