"""Time a training step of `kit-layers` against eager PyTorch, `torch.compile` and JAX, on one processor."""

from __future__ import annotations

import argparse
import ctypes
import json
import math
import os
import resource
import subprocess
import sys
import time
from collections.abc import Callable
from pathlib import Path

from workloads import RACE, Workload

ROOT = Path(__file__).resolve().parents[4]
# Every program's loss must agree after this many steps, which also warm up the peers.
CHECKED_STEPS = 5
# Floating-point operations in one timed run.
WORK = 4e9


def build() -> str:
    """Compile our program and return its path."""
    command = "cargo build --release -p kit-layers --example training_steps --message-format json-render-diagnostics"
    output = subprocess.run(command.split(), cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout
    return str(next(path for line in output.splitlines() if (path := json.loads(line).get("executable"))))


def ours(program: str, name: str, steps: int) -> tuple[float, float, float]:
    """Return the CPU seconds of a whole run, the operations of one step and the last loss."""
    before = resource.getrusage(resource.RUSAGE_CHILDREN)
    flops, loss = map(float, subprocess.check_output([program, name, str(steps)]).split())
    after = resource.getrusage(resource.RUSAGE_CHILDREN)
    return after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime, flops, loss


def peers(workload: Workload) -> dict[str, Callable[[], float]]:
    # Imported late, because the libraries size their thread pools by the processors that they may use.
    import jax_models
    import torch_models

    return {
        "eager PyTorch": torch_models.stepper(workload, compiled=False),
        "torch.compile": torch_models.stepper(workload, compiled=True),
        "JAX": jax_models.stepper(workload),
    }


def compare(program: str, name: str, turns: int) -> str:
    """Return a row of the table."""
    _, flops, expected = ours(program, name, CHECKED_STEPS)
    steppers = peers(RACE[name])
    for peer, step in steppers.items():
        loss = [step() for _ in range(CHECKED_STEPS)][-1]
        if not math.isclose(loss, expected, rel_tol=1e-4):
            sys.exit(f"{name}: the loss is {loss} in {peer} and {expected} in ours; make the models agree")
    steps = min(math.ceil(WORK / flops), 50)
    start = whole = math.inf
    times = dict.fromkeys(steppers, math.inf)
    for _ in range(turns):
        start = min(start, ours(program, name, 1)[0])
        whole = min(whole, ours(program, name, 1 + steps)[0])
        for peer, step in steppers.items():
            before = time.process_time()
            for _ in range(steps):
                step()
            times[peer] = min(times[peer], (time.process_time() - before) / steps)
    seconds = (whole - start) / steps
    cells = [f"{1e3 * other:.2f} ms ({seconds / other:.2f}×)" for other in times.values()]
    return f"| {name} | {1e3 * seconds:.2f} ms | {flops / seconds / 1e9:.0f} | {' | '.join(cells)} |"


def keep_freed_memory() -> None:
    """Stop glibc from returning memory to the system, which would cost the peers page faults in every step."""
    trim_threshold, mmap_threshold = -1, -3
    libc = ctypes.CDLL(None)
    libc.mallopt(trim_threshold, 1 << 30)
    libc.mallopt(mmap_threshold, 32 << 20)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--workload", action="append", choices=RACE, help="time only this workload")
    parser.add_argument("--turns", type=int, default=15, help="number of timed runs of each program")
    parser.add_argument("--program", help="a compiled `training_steps` example (default: build it)")
    arguments = parser.parse_args()
    if arguments.turns < 1:
        parser.error("--turns must be at least 1")
    program = arguments.program or build()
    os.sched_setaffinity(0, {max(os.sched_getaffinity(0))})
    keep_freed_memory()
    os.environ.update(
        OMP_NUM_THREADS="1",
        JAX_PLATFORMS="cpu",
        JAX_CPU_ENABLE_ASYNC_DISPATCH="false",
        XLA_FLAGS="--xla_cpu_multi_thread_eigen=false",
    )
    print("| Workload | Ours | GFLOP/s | Eager PyTorch | `torch.compile` | JAX `jit` |")
    print("|---|--:|--:|--:|--:|--:|")
    for name in arguments.workload or RACE:
        print(compare(program, name, arguments.turns), flush=True)


if __name__ == "__main__":
    main()
