"""PyTorch's AdamW with cosine decay, as an entry of the `optimisers` race."""

from typing import Any

import torch

RACE = "optimisers"
TUNE = {"rate": ("log", 3e-3, 3)}


def method(problem: Any, rate: float) -> Any:
    x = problem.start
    weights = torch.from_numpy(x)  # Shares its memory with x.
    optimiser = torch.optim.AdamW([weights], lr=rate)
    schedule = torch.optim.lr_scheduler.CosineAnnealingLR(optimiser, problem.budget)
    for _ in range(problem.budget):
        weights.grad = torch.from_numpy(problem.gradient(x)[1])
        optimiser.step()
        schedule.step()
    return x
