"""Tries a user's workload before a race: its fingerprint, its cost, and what the user should know."""

from __future__ import annotations

import collections
import hashlib
import itertools
import math
import time
from typing import Any

import numpy as np

from .batches import batch_digest, leaves
from .errors import FILE, EntryError
from .recipes import inspect_recipe
from .seeding import has_device, rounded
from .workload import Workload

INSPECTED_STEPS = 3
# The fingerprint covers this many batches of each kind, also if a compiled library reads their files.
HASHED_BATCHES = 64


def common_labels(batches: Any) -> tuple[set[Any], set[Any]]:
    """Returns the values of the batches' integer vectors that make up over a fifth of their vector, and all values."""
    counts: dict[int, collections.Counter[Any]] = collections.defaultdict(collections.Counter)
    for batch in itertools.islice(batches, HASHED_BATCHES):
        for index, it in enumerate(leaves(batch)):
            if getattr(it, "ndim", 0) == 1 and "int" in str(it.dtype):
                counts[index].update((index, value) for value in it.tolist())
    totals = {index: sum(count.values()) for index, count in counts.items()}
    every = {label: number for count in counts.values() for label, number in count.items()}
    return {label for label, number in every.items() if number > max(totals[label[0]] / 5, 10)}, set(every)


def warnings_about(workload: Workload, module: Any) -> list[str]:
    warnings = list(workload.half.warnings)
    with workload.evaluating():
        tuning, scoring = map(common_labels, (workload.half.tuning_batches, workload.half.batches))
    if tuning[0] - scoring[1] or scoring[0] - tuning[1]:
        warnings.append(
            "a frequent label occurs in only one half of `validation`, because its batches are kept whole. If it is"
            " sorted by class, shuffle it."
        )
    if workload.masked:
        warnings.append("some validation batches have a loss of NaN before training; they count as fully masked.")
    if any(getattr(it, "p", 0) and "Dropout" in type(it).__name__ for it in workload.kept_in_eval) and any(
        parameter.requires_grad for it in workload.kept_in_eval for parameter in it.parameters()
    ):
        warnings.append(
            "`model` returns trainable layers in eval() mode, so they train without dropout. If that is not"
            " intended, return `model.train()`."
        )
    if callable(getattr(module, "metric", None)) and workload.options.metric is None:
        warnings.append("`metric` is ignored, because `higher_is_better` is not defined.")
    if not any(it.kind == "matrix" for it in workload.parameters):
        warnings.append("no hidden matrix is trainable, so Muon and its relatives are just AdamW here.")
    return warnings


def inspect_workload(module: Any) -> dict[str, Any]:
    """Takes a few steps of AdamW, and returns the fields of `Inspection`."""
    import torch

    workload = Workload(module, 0, 0, True, lambda: None)
    if workload.half.is_single_batch:
        # Nothing says which axis holds the examples, or that they are independent.
        raise EntryError("`validation` is a single batch, which would both tune and score the methods; split it in two")
    started = time.perf_counter()
    losses = [workload.validation_loss(is_start=True)]
    metric, _ = workload.validation_metric()
    other_seconds = time.perf_counter() - started
    for name, value in (("loss", losses[0]), ("metric", metric if workload.options.metric else 0)):
        if not math.isfinite(value):
            message = f"the validation {name} of a new model is {value}; it must be finite"
            raise EntryError(message, getattr(module, name))
    digests = [batch_digest(workload.model.state_dict())]
    with workload.evaluating():
        digests += map(batch_digest, workload.validation_batches(HASHED_BATCHES))
    optimiser = torch.optim.AdamW(workload.parameters, 1e-5)
    step_seconds = 0.0
    for number in range(min(module.steps, math.ceil(HASHED_BATCHES / workload.options.accumulation))):
        started = time.perf_counter()
        batches = workload.next_batches()
        digests.append(batch_digest(batches))
        if number < INSPECTED_STEPS:
            losses.append(float(workload.backward(batches, number)))
            optimiser.step()
            step_seconds = time.perf_counter() - started
    workload.stream.close()
    values = rounded(np.array(losses)) if has_device() else repr(losses).encode()
    layers = [(name, it.kind, tuple(it.shape)) for name, it in workload.named.items()]
    warnings, about_speedups, has_fixed_length = warnings_about(workload, module), None, False
    if workload.options.recipe is not None:
        about_recipe, about_speedups, has_fixed_length = inspect_recipe(workload, module.steps)
        warnings += about_recipe
    return {
        "fingerprint": hashlib.sha256(values + repr((layers, digests, workload.options.note())).encode()).hexdigest(),
        "warnings": [f"{FILE}: {warning}" for warning in warnings],
        "speedup_warning": about_speedups and f"{FILE}: {about_speedups}",
        "has_fixed_length": has_fixed_length,
        "step_seconds": step_seconds,
        "other_seconds": other_seconds,
    }
