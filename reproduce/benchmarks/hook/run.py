"""Measures what the top-k hook costs in quality, and writes its section of reports/performance/measurements.md.

Every finished run is added to `runs.csv`, and is not repeated. Delete that file to measure everything again.
"""

from __future__ import annotations

import gc
import os
import sys
import tempfile
import time

import pages
import torch
import torch._dynamo  # DDP imports this lazily; before the fork, that happens only once.
import torch.distributed as dist
from experiments import BASELINE, EXPERIMENTS, METHODS, SEEDS, TUNING_SEED, Result, Runs, append_run, read_runs
from tasks import Characters, Docstrings, Task
from training import RANKS, train


def measure(runs: Runs, task: Task, experiment: str, method: str, rate: float, seed: int) -> Result:
    key = (experiment, method, rate, seed)
    if key not in runs:
        held_out, start = task.validation if seed == TUNING_SEED else task.test, time.process_time()
        result = train(task, EXPERIMENTS[experiment], METHODS[method], rate, seed, held_out)
        runs[key] = Result(*(round(value, 4) for value in result))
        if dist.get_rank() == 0:
            append_run(key, runs[key])
            print(*key, runs[key], f"{RANKS * (time.process_time() - start):.1f} CPU seconds", flush=True)
    return runs[key]


def tune(runs: Runs, task: Task, experiment: str, method: str, rate: float) -> float:
    """Doubles or halves the learning rate until both neighbours have a higher validation loss."""
    while True:
        losses = {it: measure(runs, task, experiment, method, it, TUNING_SEED).loss for it in (rate, 2 * rate)}
        if losses[2 * rate] < losses[rate]:
            rate *= 2
        elif measure(runs, task, experiment, method, rate / 2, TUNING_SEED).loss < losses[rate]:
            rate /= 2
        else:
            return rate


def run_rank(rank: int, store: str, runs: Runs, tasks: dict[str, Task]) -> None:
    gc.freeze()  # Shortens the hook's search for each new model.
    dist.init_process_group("gloo", store=dist.FileStore(store, RANKS), rank=rank, world_size=RANKS)
    for experiment, task in tasks.items():
        start = tune(runs, task, experiment, BASELINE, EXPERIMENTS[experiment].first_rate)
        for method in METHODS:
            rate = tune(runs, task, experiment, method, start)
            for seed in SEEDS:
                measure(runs, task, experiment, method, rate, seed)
    dist.barrier()


def main() -> None:
    os.environ["GLOO_SOCKET_IFNAME"] = "lo0" if sys.platform == "darwin" else "lo"
    os.environ["TOKENIZERS_PARALLELISM"] = "false"
    torch.set_num_threads(1)
    runs = read_runs()
    tasks: dict[str, Task] = {
        name: Docstrings() if experiment.is_pretrained else Characters()
        for name, experiment in EXPERIMENTS.items()
        if not all(pages.has_all_seeds(runs, name, method) for method in METHODS)
    }
    with tempfile.TemporaryDirectory() as scratch:
        arguments = (f"{scratch}/store", runs, tasks)
        torch.multiprocessing.start_processes(run_rank, arguments, RANKS, start_method="fork")
    pages.write(read_runs())


if __name__ == "__main__":
    main()
