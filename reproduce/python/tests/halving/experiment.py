"""The error after k steps is (1 - step)^k."""

import itertools
import os
import signal
import time
from pathlib import Path

import worker

print("printing before `serve` is harmless", flush=True)
CALLS = itertools.count(1)


def descent(cell: worker.Cell, step: float, steps: int) -> None:
    if step > 2:
        raise ValueError("too long")
    request = Path("interrupt")
    if next(CALLS) == 3 and request.exists():
        process = int(request.read_text())
        request.unlink()
        os.kill(process, signal.SIGINT)
        time.sleep(5)
    for k in cell.checkpoints:
        cell.at(k, error=(1 - step) ** k)
    cell.once(huge=float("inf"))


worker.serve(descent)
