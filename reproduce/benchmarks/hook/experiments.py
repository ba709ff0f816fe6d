"""What is compared, and the file of finished runs."""

from __future__ import annotations

import csv
from pathlib import Path
from typing import NamedTuple

RUNS = Path(__file__).with_name("runs.csv")
TUNING_SEED, SEEDS = 0, (1, 2, 3)


class Method(NamedTuple):
    """All-reduce by default, top-k with a `density`, or PowerSGD with a `rank`."""

    density: float | None = None
    rank: int | None = None
    warm_up: float = 0
    """The fraction of the steps that is uncompressed."""


class Experiment(NamedTuple):
    """A task and an optimiser."""

    is_pretrained: bool
    optimiser: str
    steps: int
    first_rate: float
    """The learning rate at which the tuning of all-reduce starts."""


class Result(NamedTuple):
    """The held-out loss and accuracy after the last step, and the upload as a fraction of all-reduce's."""

    loss: float
    accuracy: float
    upload: float


BASELINE = "All-reduce"
METHODS = {
    BASELINE: Method(),
    "PowerSGD, rank 4": Method(rank=4),
    "Top-k, 1 %": Method(density=0.01),
    "Top-k, 1 % after warm-up": Method(density=0.01, warm_up=0.1),
    "Top-k, 10 %": Method(density=0.1),
}
EXPERIMENTS = {
    "minilm-adamw": Experiment(True, "AdamW", 60, 8e-4),
    "transformer-adamw": Experiment(False, "AdamW", 300, 8e-3),
    "transformer-sgd": Experiment(False, "SGD", 150, 0.5),
}

Key = tuple[str, str, float, int]
"""A run's experiment, method, learning rate and seed."""
Runs = dict[Key, Result]


def read_runs() -> Runs:
    rows = list(csv.reader(RUNS.read_text(encoding="utf-8").splitlines()))[1:] if RUNS.exists() else []
    return {(row[0], row[1], float(row[2]), int(row[3])): Result(*map(float, row[4:])) for row in rows}


def append_run(key: Key, result: Result) -> None:
    with RUNS.open("a", encoding="utf-8") as file:
        writer = csv.writer(file, lineterminator="\n")
        if file.tell() == 0:
            writer.writerow(["experiment", "method", "rate", "seed", *Result._fields])
        writer.writerow([*key, *result])
