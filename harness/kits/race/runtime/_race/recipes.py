"""Follows the learning rates of a workload's recipe without training, to find what a race would do differently."""

from __future__ import annotations

import itertools
import math
import warnings
from collections.abc import Sized

from .errors import EntryError
from .schedulers import Scheduler
from .stepping import build
from .workload import Workload

# The multiples of the steps at which `networks` runs the recipe to measure speed-ups.
FACTORS = (0.25, 0.5, 2, 3)
MAX_SIMULATED_STEPS = 50_000
# PyTorch documents that these step after every batch.
PER_STEP = ("CyclicLR", "OneCycleLR")


class DryRun:
    """The recipe's schedulers in a run of some length, whose validation loss keeps improving."""

    def __init__(self, workload: Workload, steps: int) -> None:
        recipe, loader = workload.options.recipe, workload.stream.loader
        is_sized = isinstance(loader, Sized) and isinstance(getattr(loader, "dataset", loader), Sized)
        length = len(loader) if is_sized else workload.stream.first_epoch_length or math.inf
        self.epoch_steps = length / workload.options.accumulation
        optimisers, schedulers, _ = build(recipe, workload.model, steps, {}, "recipe")
        self.schedulers = [Scheduler(it, True, recipe) for it in schedulers]
        self.rates: list[list[float]] = []
        self.steps = 0
        with warnings.catch_warnings():
            warnings.simplefilter("ignore")  # The optimiser does not step.
            for self.steps in range(min(steps, MAX_SIMULATED_STEPS)):
                for scheduler in self.schedulers if self.steps else []:
                    scheduler.after_step(self.steps, self.monitored(False), self)
                self.rates.append([float(group.get("lr") or 0) for it in optimisers for group in it.param_groups])

    def finished_epochs(self) -> int:
        return int(self.steps / self.epoch_steps)

    def monitored(self, is_maximised: bool) -> float:
        return self.steps if is_maximised else 1 / self.steps

    def halves_early(self) -> bool:
        """Returns whether a rate falls to half of its peak within the first quarter of the run."""
        for rates in zip(*self.rates[: len(self.rates) // 4 + 1]):
            if any(peak > 0 and 2 * rate <= peak for rate, peak in zip(rates, itertools.accumulate(rates, max))):
                return True
        return False


def attempt(workload: Workload, steps: int) -> DryRun | Exception:
    try:
        return DryRun(workload, steps)
    except Exception as error:  # noqa: BLE001 - the caller decides what a failure means
        return error


def schedule_warnings(workload: Workload, run: DryRun) -> list[str]:
    found = []
    for it in run.schedulers:
        name, is_declared = type(it.scheduler).__name__, hasattr(it.scheduler, "interval")
        if it.interval == "epoch" and run.epoch_steps == math.inf:
            found.append(
                f"the recipe's {name} steps after each epoch, but `train` has no length. If it never ends, set"
                " `scheduler.interval` in `recipe` to a number of steps."
            )
        elif it.interval == "step" and not is_declared and name not in PER_STEP and run.halves_early():
            raise EntryError(
                f"if the recipe's {name} steps after every step, the learning rate halves in the first quarter of the"
                ' run. If your loop steps it once per epoch, set `scheduler.interval = "epoch"` in `recipe`; if not,'
                ' set it to "step"',
                workload.options.recipe,
            )
        if it.mode == "max" and not workload.options.higher_is_better:
            found.append(f"the recipe's {name} gets the negative validation loss, because no `metric` is maximised.")
    return found


def inspect_recipe(workload: Workload, steps: int) -> tuple[list[str], str | None, bool]:
    """Returns general warnings, a warning about the speed-ups, and whether these cannot be measured at all."""
    own = attempt(workload, steps)
    if isinstance(own, Exception):
        return [], None, False  # Either the schedule needs real training, or the recipe's first run reports the error.
    found, remedy = schedule_warnings(workload, own), "Derive the schedule's length from the argument `steps`"
    for length in (max(math.floor(factor * steps + 0.5), 1) for factor in FACTORS):
        other = attempt(workload, length)
        if isinstance(other, Exception):
            if isinstance(attempt(workload, steps), Exception):
                return found, None, False  # The recipe changes the model, and so works only once on it.
            # The warning enters the report, so it does not quote the exception.
            cause = f"`recipe` raises {type(other).__name__} in a run of {length} steps"
            return found, f"the speed-ups are left out, because {cause}. {remedy}.", True
        is_unchanged = other.rates[:steps] == own.rates
    is_scheduled = any(rates != own.rates[0] for rates in own.rates)
    if is_scheduled and steps < MAX_SIMULATED_STEPS and is_unchanged:
        effect = "so speed-ups compare with this schedule cut short or continued"
        return found, f"the recipe's learning rates ignore the length of the run, {effect}. {remedy}.", False
    return found, None, False
