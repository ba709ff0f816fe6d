"""Checks of the hook under combinations of DDP's options, against the recursion in one process."""

import contextlib
import functools
import itertools

import torch
import torch.distributed as dist
from torch import nn
from torch.nn.parallel import DistributedDataParallel

from reproduce.methods import TopKState, top_k_hook

SINGLE, MIXED = [torch.float32] * 5, [torch.bfloat16, torch.float32, torch.float64, torch.float32, torch.float16]
LENGTH = 8
SCHEDULES = [[0.25, 0.25, 1, 1, 0.5, 0.1], [1, 0.1, 1, 0.25, 1, 1]]

GRAPHS = [{}, {"static_graph": True}, {"find_unused_parameters": True}]
BUCKETS = [{}, {"bucket_cap_mb": 1e-5}, {"bucket_cap_mb_list": [1e-5, 5e-5]}]
STORAGE = [{}, {"gradient_as_bucket_view": True}, {"batched_grad_copy": True}, {"lazy_bucket_allocation": True}]

# Whether a parameter takes part, by its index, the step and the rank. A static graph allows the first three.
USAGE = {
    "all": lambda index, step, rank: True,
    "never the first": lambda index, step, rank: index > 0,
    "by rank": lambda index, step, rank: index != rank,
    "by step": lambda index, step, rank: (index + step) % 3 > 0,
    "by step and rank": lambda index, step, rank: index > 0 if rank == 0 else (index + step) % 3 > 0,
}


@functools.lru_cache(maxsize=None)
def gradient(index, step, rank):
    """Returns small integers, whose sums and means over 1, 2 or 4 ranks are exact in every dtype."""
    generator = torch.Generator().manual_seed(100 * step + 10 * rank + index)
    return torch.randint(-4, 5, (LENGTH,), generator=generator).double()


class Linear(nn.Module):
    def __init__(self, dtypes):
        super().__init__()
        self.parts = nn.ParameterList(torch.zeros(LENGTH, dtype=dtype) for dtype in dtypes)

    def forward(self, step, rank, is_used):
        parts = [(index, part) for index, part in enumerate(self.parts) if is_used(index, step, rank)]
        return sum((part.double() * gradient(index, step, rank)).sum() for index, part in parts)


def reference(densities, ranks, is_used, lengths, counts_joined):
    """Returns the mean message of each step, and each rank's final residual."""
    residuals, means = torch.zeros(ranks, len(SINGLE), LENGTH, dtype=torch.float64), []
    for step, density in enumerate(densities):
        active = [rank for rank in range(ranks) if step < lengths[rank]]
        total = torch.zeros_like(residuals[0])
        for rank in active:
            message = torch.zeros_like(total)
            for index in (index for index in range(len(total)) if is_used(index, step, rank)):
                residuals[rank, index] += gradient(index, step, rank)
                message[index] = residuals[rank, index]
            order = message.flatten().abs().argsort(descending=True, stable=True)
            message.view(-1)[order[round(density * total.numel()) :]] = 0
            residuals[rank] -= message
            total += message
        means.append(total / (ranks if counts_joined else len(active)))
    return means, residuals


def compare(dtypes, options, usage, densities, accumulates=False, counts_joined=None):
    """Compares every step with the reference. Unless `counts_joined` is None, half of the ranks join early."""
    rank, ranks, is_used = dist.get_rank(), dist.get_world_size(), USAGE[usage]
    case = (dtypes, options, usage, densities, accumulates, counts_joined)
    lengths = [len(densities) if counts_joined is None or other % 2 else 2 for other in range(ranks)]
    means, residuals = reference(densities, ranks, is_used, lengths, counts_joined)
    model, state = DistributedDataParallel(Linear(dtypes), **options), TopKState()
    model.register_comm_hook(state, top_k_hook)
    with contextlib.nullcontext() if counts_joined is None else model.join(counts_joined):
        for step in range(lengths[rank]):
            state.density = densities[step]
            model.zero_grad()
            # DDP itself cannot skip the first reduction of a static graph.
            batches = 2 if accumulates and step > 0 else 1
            if batches == 2:
                with model.no_sync():
                    (model(step, rank, is_used) / 2).backward()
            (model(step, rank, is_used) / batches).backward()
            found = [torch.zeros(LENGTH) if it.grad is None else it.grad for it in model.parameters()]
            assert torch.stack([it.double() for it in found]).equal(means[step]), (step, case)
    assert state.state_dict()["residual"].double().equal(residuals[rank].flatten()), case


def combinations():
    for dtypes, graph, buckets, storage in itertools.product([SINGLE, MIXED], GRAPHS, BUCKETS, STORAGE):
        usages = list(USAGE)[: 5 if "find_unused_parameters" in graph else 3 if graph else 1]
        for usage in usages:
            yield dtypes, {**graph, **buckets, **storage}, usage


def sample(cases, ranks):
    """Returns all cases for two ranks, and every seventh for more."""
    return itertools.islice(enumerate(cases), 0, None, 1 if ranks == 2 else 7)


def check_options_dtypes_and_densities(rank, ranks):
    for number, case in sample(combinations(), ranks):
        compare(*case, SCHEDULES[number % 2], accumulates=number % 4 > 1)


def check_uneven_inputs(rank, ranks):
    cases = (case for case in combinations() if case[2] in ("all", "by step and rank"))
    for number, case in sample(cases, ranks):
        compare(*case, SCHEDULES[number % 2], counts_joined=number % 3 == 0)


def check_freezing_after_wrapping_does_not_hide_the_end_of_a_step(rank, ranks):
    for index, is_trained in itertools.product([0, 4], [False, True]):
        module = Linear(MIXED)
        module.parts[index].requires_grad_(not is_trained)
        model = DistributedDataParallel(module, static_graph=True)
        module.parts[index].requires_grad_(is_trained)
        model.register_comm_hook(TopKState(1), top_k_hook)
        model(0, rank, USAGE["all"]).backward()
        assert module.parts[2].grad.equal(sum(gradient(2, 0, other) for other in range(ranks)) / ranks)
