"""One training run on a user's PyTorch model."""

from __future__ import annotations

import math
import time
from typing import Any, Callable

from _race.errors import EntryError
from _race.seeding import has_device, seed_globals
from _race.stepping import BudgetSpent
from _race.workload import Workload

# The training losses of the first steps are a method's fingerprint, and their pace gives its cost.
REPORTED_STEPS = 12
HEARTBEAT_SECONDS = 1.0
# Reading a loss waits for the device, so divergence is not checked at every step.
CHECK_INTERVAL = 16
# A checkpoint uses this fraction of the steps in validation batches, which adds a few per cent to a run.
CHECKPOINT_FRACTION = 0.02
MIN_CHECKPOINT_BATCHES = 2


class Diverged(BaseException):
    """Ends a run whose parameters are no longer finite."""


class Hopeless(BaseException):
    """Ends a trial whose loss exceeds a checkpoint's limit."""


class Training:
    """Counts the gradients of one run. `report` receives the first training losses, and NaN as a heartbeat."""

    def __init__(self, module: Any, header: dict[str, Any], report: Callable[[float], None]) -> None:
        self.header, self.report = header, report
        self.budget: int = header["budget"]
        self.usual_budget: int = module.steps
        self.spent = 0
        self.curve: list[float] = []
        # The time of training, without validation.
        self.seconds = 0.0
        self.reported_at = time.monotonic()
        self.workload = Workload(module, header["seed"], header["batch_seed"], header["is_final"], self.beat)
        self.model, self.parameters = self.workload.model, self.workload.parameters
        # The batches by step. Only a method that may return to a batch keeps more than the last one.
        self.batches: dict[int, list[Any]] = {}
        self.keeps_batches = False

    def beat(self) -> None:
        if time.monotonic() - self.reported_at > HEARTBEAT_SECONDS:
            self.report(math.nan)
            self.reported_at = time.monotonic()

    def pass_checkpoints(self) -> None:
        for checkpoint in self.header["checkpoints"][len(self.curve) :]:
            if checkpoint["step"] > self.spent:
                return
            started = time.perf_counter()
            batches = max(int(CHECKPOINT_FRACTION * self.budget), MIN_CHECKPOINT_BATCHES)
            self.curve.append(self.workload.validation_loss(batches))
            self.seconds -= time.perf_counter() - started
            if checkpoint["limit"] is not None and self.curve[-1] > checkpoint["limit"]:
                raise Hopeless

    def backward(self, batch: int) -> Any:
        if self.spent >= self.budget:
            raise BudgetSpent
        self.pass_checkpoints()
        if batch not in self.batches:
            if not self.keeps_batches:
                self.batches.clear()
            self.batches[batch] = self.workload.next_batches()
        loss = self.workload.backward(self.batches[batch], batch)
        self.spent += 1
        if self.spent <= REPORTED_STEPS:
            # A device adds in no fixed order.
            self.report(float(f"{float(loss):.3g}") if has_device() else float(loss))
        if self.spent % CHECK_INTERVAL == 0 and not math.isfinite(loss) and not self.workload.is_finite():
            raise Diverged
        return loss

    def validate(self, is_start: bool = False) -> dict[str, float]:
        loss = self.workload.validation_loss(is_start=is_start)
        metric, error = self.workload.validation_metric()
        return {"loss": loss, "metric": metric, "standard_error": error}

    def run(self, method: Callable[[Training], bool]) -> dict[str, Any]:
        """Trains with a method that returns whether it averages. Returns the fields of `RunResult`."""
        workload, result = self.workload, {}
        if self.header["validates_start"]:
            result["start"] = self.validate(is_start=True)
        seed_globals(self.header["method_seed"])
        started, stopped_at = time.perf_counter(), None
        try:
            is_average = self.budget > 0 and method(self)
            if workload.is_finite():
                if is_average:
                    workload.renew_statistics(self.budget)
                self.seconds += time.perf_counter() - started
                result["end"] = self.validate()
        except Diverged:
            pass
        except Hopeless:
            stopped_at = self.spent
        except Exception as error:
            # A model may reject NaN in any words.
            if isinstance(error, EntryError) or workload.is_finite():
                raise
        finally:
            workload.stream.close()
        facts = {"stopped_at": stopped_at, "has_masked_batches": bool(workload.masked), "seconds": self.seconds}
        return {**result, **facts, "curve": self.curve}
