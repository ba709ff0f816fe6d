"""One training run on two gloo processes, with one way to average the gradients."""

from __future__ import annotations

import math

import torch
import torch.distributed as dist
from experiments import Experiment, Method, Result
from tasks import Batch, Task
from torch import nn
from torch.distributed.algorithms.ddp_comm_hooks import powerSGD_hook

from reproduce.methods import TopKState, top_k_hook

RANKS = 2


def train(task: Task, experiment: Experiment, method: Method, rate: float, seed: int, held_out: Batch) -> Result:
    """Trains with a linearly decaying learning rate. A seed gives all methods the same weights and batches."""
    torch.manual_seed(seed)
    rng = torch.Generator().manual_seed(RANKS * seed + dist.get_rank())
    # PowerSGD can hang on gloo with several buckets. An explicit size gives it one.
    model = nn.parallel.DistributedDataParallel(task.model(), bucket_cap_mb=100)
    top_k, power = TopKState(), powerSGD_hook.PowerSGDState(None, method.rank or 1, start_powerSGD_iter=2)
    if method.density:
        model.register_comm_hook(top_k, top_k_hook)
    elif method.rank:
        model.register_comm_hook(power, powerSGD_hook.powerSGD_hook)
    parameters = list(model.parameters())
    optimiser = getattr(torch.optim, experiment.optimiser)(parameters, lr=rate, weight_decay=0, fused=True)
    for step in range(experiment.steps):
        top_k.density = 1 if step < method.warm_up * experiment.steps else method.density or 1
        optimiser.param_groups[0]["lr"] = rate * (1 - step / experiment.steps)
        optimiser.zero_grad()
        inputs, labels = task.batch(rng)
        nn.functional.cross_entropy(model(inputs), labels.flatten()).backward()
        if experiment.optimiser == "AdamW":
            nn.utils.clip_grad_norm_(parameters, 1.0, foreach=True)  # As in the Hugging Face `Trainer`.
        optimiser.step()

    upload = 1.0
    if method.density:
        upload = top_k.bytes_sent / top_k.dense_bytes
    elif method.rank:
        dense = power.start_powerSGD_iter / experiment.steps
        upload = dense + (1 - dense) / power.compression_stats()[0]
    return Result(*evaluate(model.module, held_out), upload)


def evaluate(model: nn.Module, held_out: Batch) -> tuple[float, float]:
    """Returns the mean loss, which is infinite after a divergence, and the accuracy. The ranks share the work."""
    inputs, labels = (part[dist.get_rank() :: RANKS] for part in held_out)
    with torch.no_grad():
        logits, labels = torch.cat([model(part) for part in inputs.split(32)]), labels.flatten()
        sums = torch.stack(
            [nn.functional.cross_entropy(logits, labels), (logits.argmax(dim=1) == labels).float().mean()]
        )
    dist.all_reduce(sums)
    loss, accuracy = (sums / RANKS).tolist()
    return loss if math.isfinite(loss) else math.inf, accuracy
