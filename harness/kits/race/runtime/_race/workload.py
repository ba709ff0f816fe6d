"""A user's PyTorch model with its data, which trains in this process."""

from __future__ import annotations

import contextlib
import inspect
import itertools
import math
from collections.abc import Iterator
from typing import Any, Callable, NamedTuple

from .batches import Half, Stream, moved, size_of
from .errors import EntryError
from .layers import has_statistics, kept_in_eval, label_parameters
from .measuring import as_float, loss_observer, split_weight
from .seeding import seed_globals, seeded

NAMES = ("model", "train", "validation", "loss", "steps")

# The number that the authors of schedule-free AdamW recommend.
STATISTICS_BATCHES = 50


def is_workload(module: Any) -> bool:
    return not hasattr(module, "gradient") and any(hasattr(module, name) for name in ("train", "validation", "steps"))


class Options(NamedTuple):
    """The optional variables of a workload."""

    recipe: Any = None
    metric: Any = None
    higher_is_better: bool | None = None
    weight_decay: float = 0.0
    max_grad_norm: float | None = None
    accumulation: int = 1

    @classmethod
    def of(cls, module: Any) -> Options:
        options = cls(**{name: getattr(module, name) for name in cls._fields if hasattr(module, name)})
        return options._replace(metric=None) if options.higher_is_better is None else options

    def note(self) -> str:
        """Describes the settings that all methods share, for the report."""
        values = {name: getattr(self, name) for name in ("weight_decay", "max_grad_norm", "accumulation")}
        changed = [f"`{name} = {value}`" for name, value in values.items() if value != self._field_defaults[name]]
        return f"It sets {', '.join(changed)}, in place of the methods' defaults." if changed else ""


def weighted_mean(pairs: list[tuple[float, float]]) -> float:
    pairs = [(value, weight) for value, weight in pairs if weight]
    return sum(value * weight for value, weight in pairs) / sum(weight for _, weight in pairs) if pairs else math.nan


def standard_error(pairs: list[tuple[float, float]]) -> float:
    """Returns the standard error of the weighted mean; 0 for a single value."""
    pairs, mean = [pair for pair in pairs if pair[1]], weighted_mean(pairs)
    if len(pairs) < 2:
        return 0.0
    spread = math.hypot(*(weight * (value - mean) for value, weight in pairs))
    return spread * math.sqrt(len(pairs) / (len(pairs) - 1)) / sum(weight for _, weight in pairs)


class Workload:
    """One run's model, training batches and half of the validation data."""

    def __init__(self, module: Any, seed: int, batch_seed: int, is_final: bool, beat: Callable[[], None]) -> None:
        import torch

        self.torch, self.function, self.beat, self.options = torch, module.loss, beat, Options.of(module)
        self.seed, self.batch_seed = seed, batch_seed
        seed_globals(seed)
        self.model = module.model()
        if not isinstance(self.model, torch.nn.Module):
            raise EntryError(f"`model` returned {type(self.model).__name__}; expected a torch.nn.Module", module.model)
        self.device = next((it.device for it in self.model.parameters()), torch.device("cpu"))
        self.kept_in_eval = kept_in_eval(self.model)
        self.needs_autograd: set[int] = set()
        self.has_loss_weights = False
        # The positions of the validation batches that have nothing to predict.
        self.masked: set[int] = set()
        self.half = Half(module.validation, is_final, beat, self.is_batch)
        self.has_sparse_gradients = False
        # The parameters whose optimiser expects sparse gradients. The others get dense ones.
        self.kept_sparse: set[Any] = set()
        self.is_lazy = any(map(torch.nn.parameter.is_lazy, self.model.parameters()))
        if self.is_lazy:
            with self.evaluating(seed + 1):
                self.evaluate(self.function, next(self.validation_batches()))
        self.named = label_parameters(self.model)
        self.parameters = self.differentiated = list(self.named.values())
        if not self.parameters:
            raise EntryError("`model` returned a module without trainable parameters", module.model)
        self.stream = Stream(module.train, batch_seed, self.is_batch)
        self.resume_training()

    def resume_training(self) -> None:
        self.model.train()
        for module in self.kept_in_eval:
            module.training = False

    def on_device(self, batch: Any) -> Any:
        return batch if self.device.type == "cpu" else moved(batch, self.device)

    def is_batch(self, arrays: Any) -> bool:
        """Returns whether the loss accepts these arrays as one batch."""
        with contextlib.suppress(Exception), self.evaluating(self.seed + 1):
            self.evaluate(self.function, self.on_device(arrays))
            return True
        return False

    def next_batches(self) -> list[Any]:
        """Returns the batches of one step."""
        return [self.stream.next() for _ in range(self.options.accumulation)]

    def backward(self, batches: list[Any], number: int) -> Any:
        """Replaces every `.grad` by a step's gradient and returns its loss. The step's number seeds the loss."""
        for parameter in self.differentiated:
            parameter.grad = None
        total: Any = 0
        total_weight = 0.0
        with seeded(~self.batch_seed - number), self.torch.enable_grad():
            for batch in batches:
                loss, weight = split_weight(self.function(self.model, self.on_device(batch)), "loss", self.function)
                self.has_loss_weights = weight is not None
                if not getattr(loss, "requires_grad", False):
                    raise EntryError(
                        "the value of `loss` does not depend on the model; do not detach it", self.function
                    )
                if weight is None or len(batches) == 1:
                    loss = loss / len(batches)
                elif weight := as_float(weight):
                    loss, total_weight = loss * weight, total_weight + weight
                else:
                    continue  # The mean of a fully masked batch is NaN.
                loss.backward()
                total = total + loss.detach()
                self.beat()
        self.finish_gradients([it for it in self.differentiated if it.grad is not None], total_weight)
        return self.torch.as_tensor(total) / (total_weight or 1)

    def finish_gradients(self, parameters: list[Any], total_weight: float) -> None:
        """Gives the gradients their layout, divides them by any declared weights, and clips them."""
        clipped = []
        for parameter in parameters:
            if total_weight:
                parameter.grad /= total_weight
            if parameter.grad.is_sparse and parameter not in self.kept_sparse:
                parameter.grad, self.has_sparse_gradients = parameter.grad.to_dense(), True
            elif parameter.grad.is_sparse and self.options.max_grad_norm is not None:
                # PyTorch clips only dense gradients, so it gets a view of the values.
                parameter.grad = parameter.grad.coalesce()
                values = parameter.grad.values()
                parameter = values.detach()
                parameter.grad = values
            clipped.append(parameter)
        if self.options.max_grad_norm is not None:
            self.torch.nn.utils.clip_grad_norm_(clipped, self.options.max_grad_norm)

    def adopt(self, optimisers: list[Any], is_recipe: bool) -> None:
        """Keeps what building the optimisers has chosen: the layers' modes, further parameters and sparse gradients."""
        self.kept_in_eval = [it for it in self.model.modules() if not it.training]
        owned = [(p, it) for it in optimisers for group in it.param_groups for p in group.get("params", ())]
        self.kept_sparse = {p for p, it in owned if is_recipe or isinstance(it, self.torch.optim.SparseAdam)}
        # A recipe may unfreeze layers, or train a criterion's own parameters.
        self.differentiated = list(dict.fromkeys([*self.model.parameters(), *(p for p, _ in owned)]))

    def finished_epochs(self) -> int:
        return self.stream.finished_epochs()

    def monitored(self, is_maximised: bool) -> float:
        """Returns what a scheduler monitors. It sees the half that tunes, since the other one scores the run."""
        scored, masked = self.half.batches, self.masked
        self.half.batches, self.masked = self.half.tuning_batches, set()
        try:
            loss = self.validation_loss(is_start=True)
            if is_maximised and self.options.higher_is_better:
                return self.validation_metric()[0]
            return -loss if is_maximised else loss
        finally:
            self.half.batches, self.masked = scored, masked

    @contextlib.contextmanager
    def evaluating(self, seed: int = 0) -> Iterator[None]:
        """Switches to evaluation, with the same random numbers each time."""
        self.model.eval()
        try:
            with seeded(seed):
                yield
        finally:
            self.resume_training()

    def evaluate(self, function: Any, batch: Any) -> Any:
        """Calls the loss or the metric without autograd, unless it differentiates the model itself."""
        if id(function) not in self.needs_autograd:
            try:
                with self.torch.no_grad():
                    return function(self.model, batch)
            except RuntimeError as error:
                if "grad" not in str(error):
                    raise
            self.needs_autograd.add(id(function))
        with self.torch.enable_grad():
            return function(self.model, batch)

    def validation_batches(self, count: int | None = None) -> Iterator[Any]:
        for batch in itertools.islice(self.half, count):
            yield self.on_device(batch)
            self.beat()

    def __iter__(self) -> Iterator[Any]:
        """Starts a pass over the validation batches, of which a metric may make several."""
        return self.validation_batches()

    def measure(self, name: str, function: Any, batch: Any) -> tuple[float, float]:
        """Returns a batch's mean and its weight: the function's own, that of PyTorch's loss, or the examples."""
        with loss_observer()() as observer:
            result = self.evaluate(function, batch)
        value, weight = split_weight(result, name, function)
        if weight is None:
            weight = observer.counts.pop() if len(observer.counts) == 1 else size_of(batch)
        return as_float(value), as_float(weight)

    def validation_loss(self, count: int | None = None, is_start: bool = False) -> float:
        """Returns the weighted mean loss on this run's half, or on its first batches."""
        with self.evaluating():
            pairs = [self.measure("loss", self.function, batch) for batch in self.validation_batches(count)]
        if is_start:
            self.masked = {index for index, (loss, weight) in enumerate(pairs) if math.isnan(loss) and weight}
        return weighted_mean(self.unmasked(pairs))

    def unmasked(self, pairs: list[tuple[float, float]]) -> list[tuple[float, float]]:
        return [pair for index, pair in enumerate(pairs) if index not in self.masked]

    def validation_metric(self) -> tuple[float, float]:
        """Returns the user's metric on this run's half, or NaN, and its standard error over the batches, or 0."""
        metric = self.options.metric
        if metric is None:
            return math.nan, 0.0
        with self.evaluating():
            if "batches" in inspect.signature(metric).parameters:
                return self.measure("metric", metric, self)[0], 0.0
            pairs = self.unmasked([self.measure("metric", metric, batch) for batch in self])
        return weighted_mean(pairs), standard_error(pairs)

    def learns_statistics(self) -> bool:
        return any(it.training and has_statistics(it) for it in self.model.modules())

    def renew_statistics(self, steps: int) -> None:
        """Adapts batch normalisation to parameters at which no gradient was taken, such as an average."""
        with seeded(self.batch_seed), contextlib.suppress(EntryError):  # The training data may have ended.
            for _ in range(min(steps, STATISTICS_BATCHES) if self.learns_statistics() else 0):
                self.evaluate(self.function, self.on_device(self.stream.next()))
                self.beat()

    def is_finite(self) -> bool:
        return all(bool(it.isfinite().all()) for it in self.parameters)
