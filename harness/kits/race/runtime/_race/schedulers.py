"""Steps a user's learning-rate schedulers when their own training loop would."""

from __future__ import annotations

import inspect
from typing import Any, Protocol

from .errors import EntryError


class Epochs(Protocol):
    """Training data with epochs and a validation set, which only a user's workload has."""

    def finished_epochs(self) -> int:
        """Returns the number of passes over the training data that have ended."""

    def monitored(self, is_maximised: bool) -> float:
        """Returns the validation loss, or else a quantity that rises as the model improves."""


class Scheduler:
    """A scheduler with its `interval`: "step", "epoch" or a number of steps."""

    def __init__(self, scheduler: Any, is_recipe: bool, source: object) -> None:
        self.scheduler, self.source, self.calls = scheduler, source, 0
        arguments = inspect.signature(scheduler.step).parameters
        self.is_plateau = "metrics" in arguments
        # The schedulers of timm have `step(epoch, metric)` and `step_update(steps)`, and wrap those of PyTorch.
        self.takes_epoch = "epoch" in arguments and arguments["epoch"].default is inspect.Parameter.empty
        mode = getattr(getattr(scheduler, "lr_scheduler", scheduler), "mode", None)
        self.mode = mode if mode in ("min", "max") else None
        is_per_epoch = self.takes_epoch or (is_recipe and self.is_plateau)
        self.interval: Any = getattr(scheduler, "interval", None) or ("epoch" if is_per_epoch else "step")
        if self.interval not in ("step", "epoch") and not (isinstance(self.interval, int) and self.interval > 0):
            expected = 'expected "step", "epoch" or a number of steps'
            raise EntryError(f"the scheduler's `interval` is {self.interval!r}; {expected}", source)

    def after_step(self, steps: int, loss: Any, epochs: Epochs | None) -> None:
        """Steps the scheduler if it is due after this many steps. `loss` is the last step's training loss."""
        if self.interval == "step":
            self.advance(loss)
        elif epochs is None:
            raise EntryError("only a PyTorch model has epochs; step the scheduler after every step", self.source)
        else:
            due = epochs.finished_epochs() if self.interval == "epoch" else steps // self.interval
            while self.calls < due:
                self.advance(epochs.monitored(self.mode == "max") if self.is_plateau or self.mode else None)
        if hasattr(self.scheduler, "step_update"):
            self.scheduler.step_update(steps)

    def advance(self, value: Any) -> None:
        self.calls += 1
        self.scheduler.step(*[self.calls, value] if self.takes_epoch else [value] if self.is_plateau else [])
