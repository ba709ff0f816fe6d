"""Writes a tuned method as a training loop to paste, which expects `model`, `loss` and an iterator `batches`."""

from __future__ import annotations

import inspect
import textwrap
from typing import Any

from _race.classes import ClassFactory
from _race.stepping import has_modes
from _race.workload import STATISTICS_BATCHES

from .baselines import BETA_2, MAX_NORM, SOAP_BETA_2, is_hidden, strong_adam_arguments
from .training import Training

PARAMETERS = "parameters = [p for p in model.parameters() if p.requires_grad]"


def literal(value: Any) -> str:
    if isinstance(value, tuple) and len(value) > 1:
        return f"({', '.join(map(literal, value))})"
    return repr(float(f"{value:.6g}")) if isinstance(value, float) else getattr(value, "__name__", repr(value))


def call(function: str, first: str, /, **arguments: Any) -> str:
    return f"{function}({', '.join([first, *(f'{name}={literal(it)}' for name, it in arguments.items())])})"


def wrapped(line: str) -> list[str]:
    return textwrap.wrap(line, 100, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False)


def preparation(training: Training) -> list[str]:
    """Returns the lines that give the model the modes of the race."""
    workload, lines = training.workload, []
    if workload.is_lazy:
        lines.append("loss(model.eval(), next(batches))  # Initialises the lazy layers.")
    lines.append("model.train()")
    kept = set(map(id, workload.kept_in_eval))
    subtrees: list[str] = []
    single: list[str] = []
    for name, module in training.model.named_modules():
        if id(module) in kept and not any(name.startswith(f"{parent}.") for parent in subtrees):
            (single if any(it.training for it in module.modules()) else subtrees).append(name)
    for names, action in ((subtrees, ".eval()"), (single, ".training = False")):
        if names:
            lines += [*wrapped(f"for name in {names}:"), f"    model.get_submodule(name){action}"]
    return lines


def gradient_lines(training: Training) -> list[str]:
    """Returns the lines that compute one step's dense gradient."""
    workload, count = training.workload, training.workload.options.accumulation
    value, updates = "loss(model, next(batches))" + "[0]" * workload.has_loss_weights, []
    if count == 1:
        lines = [f"{value}.backward()"]
    elif workload.has_loss_weights:
        lines = ["total_weight = 0", f"for _ in range({count}):", "    mean, weight = loss(model, next(batches))"]
        lines += [
            "    if weight:",
            "        (mean * float(weight)).backward()",
            "        total_weight += float(weight)",
        ]
        updates.append("p.grad /= total_weight")
    else:
        lines = [f"for _ in range({count}):", f"    ({value} / {count}).backward()"]
    if workload.has_sparse_gradients:
        updates.append("p.grad = p.grad.to_dense()")
    if updates:
        lines += ["for p in parameters:", "    if p.grad is not None:", *(f"        {it}" for it in updates)]
    return lines


def partition(training: Training) -> list[str]:
    """Returns the lines that separate the hidden matrices from the other parameters."""
    names = [name for name, it in training.workload.named.items() if it.ndim > 1 and not is_hidden(it)]
    return [
        *wrapped(f"not_hidden = {names}"),
        "named = [(name, p) for name, p in model.named_parameters() if p.requires_grad]",
        "hidden = [p for name, p in named if p.ndim > 1 and name not in not_hidden]",
        "others = [p for name, p in named if p.ndim < 2 or name in not_hidden]",
    ]


def loop(
    training: Training, optimisers: list[str], schedule: str = "decay", max_norm: float | None = None
) -> list[str]:
    """Returns the training loop. The schedule is `decay`, `trapezoid`, `warm-up`, `own` or `modes` (schedule-free)."""
    options, steps = training.workload.options, training.budget
    suffixes = ["", "_2"][: len(optimisers)]
    lines = [f"optimiser{suffix} = {it}" for suffix, it in zip(suffixes, optimisers)]
    updates = [f"optimiser{suffix}.step()" for suffix in suffixes]
    if schedule != "own":
        warm_up = max(steps // 10, 1)
        limit = f"({steps} - step) / {max(steps - warm_up, 1)}" if schedule == "decay" else "1"
        if schedule == "trapezoid":
            warm_up, limit = max(steps // 100, 1), f"1, 2 * ({steps} - step) / {steps}"
        lines.append(f"factor = lambda step: min((step + 1) / {warm_up}, {limit})")
        lines += [f"schedule{it} = torch.optim.lr_scheduler.LambdaLR(optimiser{it}, factor)" for it in suffixes]
        updates += [f"schedule{suffix}.step()" for suffix in suffixes]
    body = gradient_lines(training)
    if norms := [it for it in (options.max_grad_norm, max_norm) if it]:
        body.append(f"torch.nn.utils.clip_grad_norm_(parameters, {min(norms)})")
    body = [f"for _ in range({steps}):", *(f"    {line}" for line in ["model.zero_grad()", *body, *updates])]
    if schedule == "modes":
        body = ["optimiser.train()", *body, "optimiser.eval()"]
    if schedule in ("modes", "warm-up") and training.workload.learns_statistics():
        body.append(f"for _ in range({min(steps, STATISTICS_BATCHES)}):  # Updates batch normalisation.")
        body.append("    loss(model, next(batches))")
    return [PARAMETERS, *lines, *body]


def muon_lines(training: Training, momentum: float, **shared: float) -> list[str]:
    hidden = list(filter(is_hidden, training.parameters))
    optimisers, imports = [], []
    if any(it.ndim > 2 for it in hidden):
        imports = ["import pytorch_optimizer"]
        group = '[{"params": hidden, "use_muon": True}]'
        optimisers = [call("pytorch_optimizer.Muon", group, momentum=momentum, use_adjusted_lr=True, **shared)]
    elif hidden:
        optimisers = [call("torch.optim.Muon", "hidden", momentum=momentum, adjust_lr_fn="match_rms_adamw", **shared)]
    if len(hidden) < len(training.parameters):
        optimisers.append(call("torch.optim.AdamW", "others", betas=(0.9, BETA_2), **shared))
    return [*imports, *preparation(training), *partition(training), *loop(training, optimisers)]


def baseline_code(training: Training, name: str, rate: float, momentum: float, weight_decay: float) -> str:
    def lines(cls: str, schedule: str = "decay", max_norm: float | None = None, **arguments: Any) -> list[str]:
        optimiser = call(cls, "parameters", lr=rate, **arguments, weight_decay=weight_decay)
        imports = [] if cls.startswith("torch.") else [f"import {cls.partition('.')[0]}"]
        return [*imports, *preparation(training), *loop(training, [optimiser], schedule, max_norm)]

    nadam = call("torch.optim.NAdam", "parameters", **strong_adam_arguments(rate, momentum, weight_decay))
    code = {
        "adamw": lines("torch.optim.AdamW", betas=(momentum, BETA_2)),
        "lion": lines("pytorch_optimizer.Lion", betas=(momentum**2, momentum)),
        "muon": muon_lines(training, momentum, lr=rate, weight_decay=weight_decay),
        "nesterov": lines("torch.optim.SGD", max_norm=MAX_NORM, momentum=momentum, nesterov=True),
        "schedule-free": lines("schedulefree.AdamWScheduleFree", "modes", betas=(momentum, BETA_2)),
        "soap": lines("pytorch_optimizer.SOAP", betas=(momentum, SOAP_BETA_2)),
        "strong-adam": [*preparation(training), *loop(training, [nadam], "trapezoid", MAX_NORM)],
    }[name]
    if name == "soap" and any(it.ndim > 2 for it in training.parameters):
        code.insert(
            0, "# Unlike the baseline, this class does not flatten convolutions. Race it for its own best rate."
        )
    return "\n".join(["import torch", *code])


def entry_code(training: Training, factory: Any, settings: dict[str, Any]) -> str:
    """Returns the loop of an ordinary class, and for any other entry the call with its settings."""
    if not isinstance(factory, ClassFactory):
        function, first = ("optimizer", f"model, {training.budget}") if factory else ("method", "problem")
        return call(function, first, **settings)
    cls, arguments = factory.cls, factory.arguments(training.budget, settings)
    closure = inspect.signature(cls.step).parameters.get("closure")
    needs_closure = hasattr(cls, "first_step") or (closure is not None and closure.default is closure.empty)
    if factory.layout != "plain" or needs_closure or "model" in factory.defaults:
        return call(cls.__name__, "...", **arguments)
    imports = [] if cls.__module__.startswith("__") else [f"from {cls.__module__} import {cls.__name__}"]
    usual = "modes" if has_modes(cls) else "decay" if factory.decays else "warm-up"
    schedule = "own" if factory.has_own_schedule else usual
    lines = loop(training, [call(cls.__name__, "parameters", **arguments)], schedule)
    return "\n".join(["import torch", *imports, *preparation(training), *lines])
