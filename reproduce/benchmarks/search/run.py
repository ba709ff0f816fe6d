"""Compares a race's search on PyTorch models with Optuna's TPE at equal cost, and with a dense grid.

usage: run.py [SPLITS]

All three tune AdamW on one seed and half of the validation data. A plain loop then trains each choice on new seeds.
Exits with code 1 if the race's search is significantly worse than TPE.
"""

from __future__ import annotations

import functools
import itertools
import math
import sys
from typing import Any

import numpy as np
import optuna  # type: ignore[import-not-found, unused-ignore]
import torch
from scipy import stats  # type: ignore[import-untyped, unused-ignore]
from workloads import STEPS, workloads

import reproduce

Setting = tuple[float, float]

MOMENTA = [0.6, 0.8, 0.9, 0.95, 0.98]
GRID = list(itertools.product(np.logspace(-4, 1, 16).tolist(), MOMENTA[:4]))
# TPE's default of ten random trials would use the whole budget.
TPE_STARTUP_TRIALS = 4
TPE_REPEATS = 2
FINAL_SEEDS = range(1, 4)


def train(workload: Any, setting: Setting, seed: int = 0) -> float:
    """Returns the validation loss of a plain loop; seed 0 is for tuning, and sees half of the data."""
    torch.manual_seed(seed)
    model, (rate, momentum), warm_up = workload.model(), setting, STEPS // 10
    optimiser = torch.optim.AdamW(model.parameters(), betas=(momentum, 0.99), weight_decay=0, fused=True)
    for step, batch in zip(range(STEPS), itertools.cycle(workload.train)):
        optimiser.param_groups[0]["lr"] = rate * min((step + 1) / warm_up, (STEPS - step) / (STEPS - warm_up))
        model.zero_grad()
        workload.loss(model, batch).backward()
        optimiser.step()
    with torch.no_grad():
        losses = [float(workload.loss(model.eval(), it)) for it in workload.validation[:: 1 if seed else 2]]
    return float(np.nan_to_num(np.mean(losses), nan=math.inf))


def race_search(workload: Any) -> tuple[Setting, float]:
    """Returns the race's choice, and its cost in whole runs."""
    result = reproduce.race(
        "networks", problem=workload, baselines="adamw", speedups=False, replicates=2, jobs=1, progress=False
    )
    trials = [row for row in result.trials.to_dicts() if row["replicate"] == 0]
    best = result.settings.to_dicts()[0]
    return (best["rate"], float(best["momentum"])), sum(row.get("stopped_at") or STEPS for row in trials) / STEPS


def tpe_search(workload: Any, trials: int, seed: int) -> Setting:
    def setting(trial: Any) -> Setting:
        return trial.suggest_float("rate", 1e-6, 10, log=True), MOMENTA[trial.suggest_int("momentum", 0, 4)]

    study = optuna.create_study(sampler=optuna.samplers.TPESampler(n_startup_trials=TPE_STARTUP_TRIALS, seed=seed))
    study.optimize(lambda trial: train(workload, setting(trial)), trials)
    return setting(study.best_trial)


def compare(workload: Any, index: int) -> list[float]:
    """Returns the cost of the race's search, and its and TPE's log ratio of the final loss to the grid's."""

    def log_loss(setting: Setting) -> float:
        return math.log(np.mean([train(workload, setting, seed) for seed in FINAL_SEEDS]))

    grid = log_loss(min(GRID, key=functools.partial(train, workload)))
    ours, cost = race_search(workload)
    seeds = range(TPE_REPEATS * index, TPE_REPEATS * (index + 1))
    tpe = np.mean([log_loss(tpe_search(workload, math.ceil(cost), seed)) for seed in seeds])
    return [cost, log_loss(ours) - grid, float(tpe) - grid]


def main(splits: int = 2) -> bool:
    torch.set_num_threads(1)
    optuna.logging.set_verbosity(optuna.logging.WARNING)
    instances, rows = [workloads(seed) for seed in range(splits)], []
    print(f"Final loss relative to a grid of {len(GRID)} runs\n{'workload':24} {'runs':>5} {'race':>6} {'TPE':>6}")
    for name in instances[0]:
        for instance in instances:
            rows.append(compare(instance[name], len(rows)))
        cost, ours, tpe = np.mean(rows[-splits:], 0)
        print(f"{name:24} {cost:5.1f} {math.exp(ours):6.2f} {math.exp(tpe):6.2f}", flush=True)
    _, ours, tpe = np.transpose(rows)
    for label, logs in (("race / grid", ours), ("TPE / grid", tpe), ("race / TPE", ours - tpe)):
        low, high = np.exp(stats.ttest_1samp(logs, 0).confidence_interval())
        print(f"{label}: {math.exp(logs.mean()):.3f} [{low:.3f}, {high:.3f}]")
    return bool(low > 1)


if __name__ == "__main__":
    sys.exit(main(*map(int, sys.argv[1:])))
