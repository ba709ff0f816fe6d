"""Simulates ordinary studies, which the audit must neither block nor let pass falsely."""

from __future__ import annotations

import math
from collections.abc import Callable, Iterator
from dataclasses import dataclass
from random import Random

SEEDS, LEAD = 5, 4
# The epoch, step, validation loss and test loss of each evaluation in a run.
Curve = list[tuple[int, int, float, float]]
# Trains method "a" or "b", given the level that its loss approaches.
Training = Callable[[Random, str, float], Curve]


def evaluations(
    rng: Random, level: float, time: float, overfitting: float, noise: float
) -> Iterator[tuple[float, float]]:
    """Yields the validation and test loss after each epoch. The loss falls by a factor of e in `time` epochs."""
    for epoch in range(1, 1000):
        loss = 50 + level + 30 * math.exp(-epoch / time) + overfitting * epoch / time
        yield loss + rng.gauss(0, noise), loss + rng.gauss(0, noise)


def fixed(epochs: tuple[int, int], steps: tuple[int, int] = (100, 100), by_steps: bool = False) -> Training:
    """Trains for a number of epochs, each of some steps. The curves coincide by epoch, or else `by_steps`."""

    def train(rng: Random, method: str, level: float) -> Curve:
        count, each = epochs[method == "b"], steps[method == "b"]
        losses = evaluations(rng, level, 300 / each if by_steps else 3, 0, 0.2)
        return [(epoch, epoch * each, *next(losses)) for epoch in range(1, count + 1)]

    return train


def early_stopping(patience: int, min_delta: float = 0, overfitting: float = 0.5, limit: int = 100) -> Training:
    """Stops when the validation loss has not improved for some epochs. Method a learns three times more slowly."""

    def train(rng: Random, method: str, level: float) -> Curve:
        curve: Curve = []
        best, best_epoch = math.inf, 0
        for epoch, (val, test) in enumerate(
            evaluations(rng, level, 4.5 if method == "a" else 1.5, overfitting, 0.2), 1
        ):
            curve.append((epoch, 100 * epoch, val, test))
            if val < best - min_delta:
                best, best_epoch = val, epoch
            if epoch - best_epoch >= patience or epoch == limit:
                break
        return curve

    return train


def centred(train: Training) -> Training:
    """Shifts b so that both methods have the same mean last loss. Otherwise b, which overfits faster, is truly worse."""
    rng, runs = Random(1), 5000
    a, b = (sum(train(rng, method, 0)[-1][3] for _ in range(runs)) / runs for method in "ab")
    return lambda rng, method, level: train(rng, method, level - (b - a) * (method == "b"))


def killed(rng: Random, method: str, level: float) -> Curve:
    """Trains a for 30 epochs, and ends the runs of b at random between epochs 3 and 9, while they still improve."""
    losses = evaluations(rng, level, 3, 0, 1)
    return [(epoch, 100 * epoch, *next(losses)) for epoch in range(1, (30 if method == "a" else rng.randint(3, 9)) + 1)]


@dataclass
class Situation:
    """A way to train. `line` is what a script prints for each evaluation; without one, the study is of a table."""

    name: str
    train: Training
    line: str = ""
    keys: str = ""

    def curves(self, trials: int, lead: float) -> Iterator[tuple[int, str, int, Curve]]:
        """Yields the trial, method, seed and curve of every run. The level varies by 1 between runs."""
        rng = Random(0)
        for trial in range(trials):
            for method, level in [("a", 0.0), ("b", lead)]:
                for seed in range(SEEDS):
                    yield trial, method, seed, self.train(rng, method, rng.gauss(level, 1))


BEST = 'at = { best = "val" }'
COUNTED, BARE = "epoch {0} step {1} val {2:.3f} loss {3:.3f}", "val {2:.3f} loss {3:.3f}"
ORDINARY = [
    Situation("Table: 20 epochs each", fixed((20, 20))),
    Situation("Table: early stopping, last value", centred(early_stopping(3))),
    Situation("Table: early stopping, best validation epoch", early_stopping(3), keys=BEST),
    Situation("Table: early stopping with a limit of 22 epochs", early_stopping(3, limit=22), keys=BEST),
    Situation("Table: early stopping with `min_delta`, no overfitting", early_stopping(3, 0.3, 0), keys=BEST),
    Situation(
        "Table: early stopping with a patience of 18 epochs", early_stopping(18, overfitting=1, limit=40), keys=BEST
    ),
    Situation("Table: equal epochs, b's batches 4 times as large", fixed((10, 10), (400, 100)), keys='step = "step"'),
    Situation("Script: early stopping, last value", centred(early_stopping(3)), COUNTED),
    Situation("Script: early stopping, best validation epoch", early_stopping(3), COUNTED, BEST),
    Situation(
        "Script: equal epochs, b's batches 4 times as large", fixed((10, 10), (400, 100)), COUNTED, 'step = "step"'
    ),
    Situation("Script: equal steps, a's batches 4 times as large", fixed((20, 5), (50, 200), True), COUNTED),
    Situation("Script: a prints 4 times as often, without a counter", fixed((20, 5), (50, 200), True), BARE),
]
# Here a only trains longer, so that every verdict is false.
UNFAIR = [
    Situation("Table: a runs 20 epochs and b 4, best validation epoch", fixed((20, 4)), keys=BEST),
    Situation("Table: b's runs are killed at random epochs", killed),
    Situation("Table: the same, best validation epoch", killed, keys=BEST),
    Situation("Script: a runs 20 epochs and b 4", fixed((20, 4)), COUNTED),
    Situation(
        "Script: the same, with a's batches 10 times as large", fixed((20, 4), (10, 100)), COUNTED, 'step = "step"'
    ),
]
