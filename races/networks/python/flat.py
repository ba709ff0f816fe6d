"""Runs a `method`, which expects one vector of parameters, on a PyTorch model."""

from __future__ import annotations

import collections
import contextlib
from typing import Any

import numpy as np
from _race.errors import EntryError
from _race.layers import as_real
from _race.optimisers import OptimiserProblem
from _race.problems import require, to_bytes
from _race.stepping import BudgetSpent

from .training import Training

# An answer counts as an average of iterates if it lies this many times farther away than any of the last steps went.
JUMP = 2
COMPARED_STEPS = 5


class FlatProblem(OptimiserProblem):
    """Presents the model to a `method` as one float64 vector."""

    def __init__(self, training: Training, seed: int) -> None:
        self.training, self.torch = training, training.workload.torch
        layers, end = [], 0
        for name, it in training.workload.named.items():
            start, end = end, end + as_real(it).numel()
            span = {"start": start, "end": end}
            layers.append(
                {"name": name, "kind": it.kind, "shape": as_real(it).shape, "range": span, "is_transposed": False}
            )
        header = {"budget": training.budget, "shapes": [it["shape"] for it in layers], "seed": seed, "node": 0}
        super().__init__({**header, "layers": layers}, None)
        self._start = self.flatten(training.parameters)
        self.next_batch = 0
        self.requested: set[int] = set()
        self.tracks_distances = training.workload.learns_statistics()
        self.distances = collections.deque([0.0], COMPARED_STEPS + 1)

    def flatten(self, tensors: list[Any]) -> Any:
        flat = np.zeros(self.dimension)
        for view, tensor in zip(self.split(self.torch.from_numpy(flat)), tensors):
            if tensor is not None:
                view.copy_(as_real(tensor).cpu())
        return flat

    def move_to(self, x: Any, what: str, source: object = None) -> None:
        if not (isinstance(x, np.ndarray) and x.dtype == float and x.shape == (self.dimension,) and x.flags.carray):
            x = np.frombuffer(bytearray(to_bytes(x, (self.dimension,), what, source)))
        if self.tracks_distances:
            self.distances.append(float(np.linalg.norm(x - self.flatten(self.training.parameters))))
        for parameter, view in zip(map(as_real, self.training.parameters), self.split(self.torch.from_numpy(x))):
            parameter.copy_(view if parameter.is_cpu else view.to(parameter.dtype))

    def evaluate(self, x: Any, batch: int | None) -> tuple[float, Any]:
        self.move_to(x, "the argument of `problem.gradient`")
        if batch is None:
            batch, self.next_batch = self.next_batch, self.next_batch + 1
        else:
            self.training.keeps_batches = True
        if batch in self.requested and batch not in self.training.batches:
            raise EntryError(f"batch {batch} is gone; on a PyTorch model, pass `batch` from a batch's first use")
        self.requested.add(batch)
        loss = self.training.backward(int(batch))
        return float(loss), self.flatten([it.grad for it in self.training.parameters])


def run_method(training: Training, entry: Any, settings: dict[str, Any], seed: int) -> bool:
    """Trains the model, and returns whether the answer is an average of the iterates."""
    problem = FlatProblem(training, seed)
    # A method that overspends is scored at the last point that it asked for.
    with contextlib.suppress(BudgetSpent):
        answer = require(entry, "method", settings)(problem, **settings)
        problem.move_to(answer, "the value returned by `method`", entry.method)
    return problem.distances.pop() > JUMP * max(problem.distances, default=0.0)
