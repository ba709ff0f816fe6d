"""The collectives of one step of the top-k hook."""

from __future__ import annotations

from typing import Any, NamedTuple

import torch
import torch.distributed as dist

from .._program import InputError


class Agreement(NamedTuple):
    """The form of a step, which is equal on all ranks."""

    density: float
    active_ranks: int
    """The number of ranks that have a gradient."""
    is_exact: bool
    """Whether any rank needs the gradients to be averaged without compression, and without the residual."""


def agree(density: float, is_active: bool, is_exact: bool, fault: str | None, group: Any, device: Any) -> Agreement:
    """Combines the ranks' wishes for this step.

    The density decides the next collective and its size, so no rank may take it from its own state.

    Raises:
        InputError: On all ranks, if any has a `fault` or if the densities of the active ones differ.
    """
    own = torch.tensor([density, is_active, is_exact, fault is not None], dtype=torch.float64, device=device)
    densities, active, exact, faulty = torch.stack(_all_gather(own, group)).T.tolist()
    if any(faulty):
        remedy = "see its error, and restore each rank's own state_dict()"
        raise InputError(fault or f"the TopKState of rank {faulty.index(1)} cannot be used; {remedy}")
    wanted = sorted({density for density, is_active in zip(densities, active) if is_active})
    if len(wanted) != 1:
        raise InputError(f"the density must be equal on all ranks, found {wanted}")
    return Agreement(wanted[0], int(sum(active)), any(exact))


def gather_entries(indices: torch.Tensor, values: torch.Tensor, group: Any) -> list[tuple[torch.Tensor, torch.Tensor]]:
    """Returns every rank's indices and values, which travel as one message."""
    messages = _all_gather(torch.cat([values.view(torch.uint8), indices.view(torch.uint8)]), group)
    split = values.nbytes
    # The copy aligns the indices.
    return [(each[split:].clone().view(indices.dtype), each[:split].view(values.dtype)) for each in messages]


def _all_gather(own: torch.Tensor, group: Any) -> list[torch.Tensor]:
    gathered = [torch.empty_like(own) for _ in range(dist.get_world_size(group))]
    dist.all_gather(gathered, own, group=group)
    return gathered
