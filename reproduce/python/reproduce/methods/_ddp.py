"""Top-k SGD as a communication hook of PyTorch's `DistributedDataParallel` (DDP)."""

from __future__ import annotations

from collections.abc import Mapping
from numbers import Real
from typing import Any, get_type_hints

import torch
import torch.distributed as dist

from .._program import InputError
from ._sparsified_sgd import top_k


class TopKState:
    """One rank's residual and byte counts, for `model.register_comm_hook(state, top_k_hook)`.

    Register it before the first backward pass. It is tested with gloo on CPUs; GPUs and NCCL are untested.

    Args:
        density: The fraction of the model's gradient entries that each rank sends in a step.
        process_group: The model's process group, if it is not the default one.
        scaler: The `torch.amp.GradScaler`, if the loss is scaled.
    """

    def __init__(self, density: float = 0.01, *, process_group: Any = None, scaler: Any = None) -> None:
        self.density = density
        self.process_group = process_group
        self.scaler = scaler
        self.bytes_sent = 0
        """The bytes that this rank has uploaded, without protocol overhead."""
        self.dense_bytes = 0
        """The bytes that plain DDP would have uploaded."""
        self._shapes: list[list[int]] = []
        self._ranges: dict[torch.Tensor, slice] = {}
        self._residual = self._accumulated = self._mean = torch.zeros(0)
        self._pending: list[tuple[dist.GradBucket, torch.futures.Future[torch.Tensor]]] = []

    @property
    def density(self) -> float:
        """The fraction of entries that is sent. It may change between steps, but must be equal on all ranks."""
        return self._density

    @density.setter
    def density(self, value: float) -> None:
        if not (isinstance(value, (float, Real)) and 0 < value <= 1):
            raise InputError(f"density must be a fraction in (0, 1], such as 0.01 for 1 %, found {value!r}")
        self._density = float(value)

    def state_dict(self) -> dict[str, Any]:
        """Returns a copy of this rank's state. Residuals differ between ranks, so every rank must save its own."""
        return {
            "rank": dist.get_rank(self.process_group),
            "world_size": dist.get_world_size(self.process_group),
            "density": self.density,
            "shapes": self._shapes,
            "residual": self._residual.clone(),
            "bytes_sent": self.bytes_sent,
            "dense_bytes": self.dense_bytes,
        }

    def load_state_dict(self, saved: Mapping[str, Any]) -> None:
        """Restores what `state_dict` returned on the same rank, including the density."""
        own = self.state_dict()
        if missing := sorted(set(own) - set(saved)):
            raise InputError(f"expected the result of TopKState.state_dict(), but {', '.join(missing)} are missing")
        if (saved["rank"], saved["world_size"]) != (own["rank"], own["world_size"]):
            raise InputError(
                f"this is rank {own['rank']} of {own['world_size']}, but the state is from rank {saved['rank']} of "
                f"{saved['world_size']}; save one state per rank, and start a new one if the number of ranks changes"
            )
        self.density, self.bytes_sent, self.dense_bytes = saved["density"], saved["bytes_sent"], saved["dense_bytes"]
        self._shapes, self._residual = saved["shapes"], saved["residual"].clone()
        if self._ranges:
            self._allocate(list(self._ranges))

    def _allocate(self, parameters: list[torch.Tensor]) -> None:
        """Gives each parameter a fixed range of the residual, because DDP rebuilds its buckets after the first step."""
        shapes = [list(parameter.shape) for parameter in parameters]
        if self._shapes and self._shapes != shapes:
            raise InputError("the loaded TopKState has other parameter shapes; load it with the model that saved it")
        size = 0
        for parameter in parameters:
            self._ranges[parameter] = slice(size, size + parameter.numel())
            size += parameter.numel()
        # Half precision would round small gradients away when they are added to a large residual.
        dtype = torch.float64 if any(parameter.dtype == torch.float64 for parameter in parameters) else torch.float32
        residual = self._residual if self._shapes else torch.zeros(size)
        self._shapes, self._residual = shapes, residual.to(parameters[0].device, dtype)
        self._accumulated, self._mean = torch.empty_like(self._residual), torch.empty_like(self._residual)

    def _reduce(self, buckets: list[dist.GradBucket]) -> None:
        """Replaces the local gradients in all buckets by the mean of the ranks' messages."""
        # In the first step, this is the order of `model.parameters()`.
        parameters = [parameter for bucket in reversed(buckets) for parameter in bucket.parameters()]
        buffers = [bucket.buffer() for bucket in buckets]
        if any(buffer.is_sparse for buffer in buffers) or any(parameter.is_complex() for parameter in parameters):
            raise InputError("top_k_hook needs dense, real gradients; create embeddings with sparse=False")
        if not self._ranges:
            self._allocate(parameters)
        if set(parameters) != self._ranges.keys():
            raise InputError("this TopKState belongs to another model; create one for each model")

        ranks = dist.get_world_size(self.process_group)
        dense_bytes = 2 * sum(buffer.nbytes for buffer in buffers) * (ranks - 1) // ranks
        self.dense_bytes += dense_bytes
        if self.density == 1 and not self._residual.any():
            for buffer in buffers:
                dist.all_reduce(buffer.mul_(1 / ranks), group=self.process_group)
            self.bytes_sent += dense_bytes
        else:
            gradients = [gradient for bucket in reversed(buckets) for gradient in bucket.gradients()]
            self._sparse_step(dict(zip(parameters, gradients)), ranks)

    def _sparse_step(self, gradients: dict[torch.Tensor, torch.Tensor], ranks: int) -> None:
        """Sends s = top-k(ε + g), keeps ε ← ε + g − s, and overwrites g with the mean of s over the ranks."""
        residual, accumulated, mean = self._residual, self._accumulated, self._mean
        # The residual is stored unscaled, because the loss scale changes.
        scale = 1.0 if self.scaler is None else self.scaler.get_scale()
        for parameter, span in self._ranges.items():
            torch.add(residual[span], gradients[parameter].flatten(), alpha=1 / scale, out=accumulated[span])
        # DDP discards what is sent for an unused parameter, so its residual waits.
        unused = [span for parameter, span in self._ranges.items() if parameter.grad is None]
        for span in unused:
            accumulated[span] = 0

        indices = _select(accumulated, max(1, round(self.density * len(accumulated))))
        mean.zero_()
        # Summing in rank order keeps the replicas identical.
        for their_indices, their_values in self._all_gather(indices, accumulated[indices], ranks):
            mean.index_add_(0, their_indices, their_values * (scale / ranks))
        for parameter, span in self._ranges.items():
            gradients[parameter].copy_(mean[span].view_as(gradients[parameter]))

        # After an overflow on any rank, all ranks see a non-finite gradient and keep their old residual.
        if torch.stack([gradient.sum(dtype=mean.dtype) for gradient in gradients.values()]).isfinite().all():
            accumulated[indices] = 0
            for span in unused:
                accumulated[span] = residual[span]
            self._residual, self._accumulated = accumulated, residual

    def _all_gather(
        self, indices: torch.Tensor, values: torch.Tensor, ranks: int
    ) -> list[tuple[torch.Tensor, torch.Tensor]]:
        """Returns every rank's indices and values, which travel as one message."""
        index_type = torch.int32 if len(self._residual) <= 2**31 else torch.int64
        message = torch.cat([values.view(torch.uint8), indices.to(index_type).view(torch.uint8)])
        messages = [torch.empty_like(message) for _ in range(ranks)]
        dist.all_gather(messages, message, group=self.process_group)
        self.bytes_sent += len(message) * (ranks - 1)
        split = values.nbytes
        # The copy aligns the indices.
        return [(each[split:].clone().view(index_type), each[:split].view(values.dtype)) for each in messages]


def _select(values: torch.Tensor, k: int) -> torch.Tensor:
    if values.device.type == "cpu":
        return torch.from_numpy(top_k(values.numpy(), k))
    return values.abs().topk(k, sorted=False).indices


def top_k_hook(state: TopKState, bucket: dist.GradBucket) -> torch.futures.Future[torch.Tensor]:
    """Averages the ranks' largest gradient entries, and carries the others forward.

    It selects across the whole model, so that the result does not depend on the bucket size. Communication therefore
    starts after the last bucket, and does not overlap with the backward pass.
    """
    if not isinstance(state, TopKState):
        raise InputError(f"top_k_hook must be registered with a TopKState, found {type(state).__name__}")
    device = bucket.buffer().device
    future = torch.futures.Future(devices=[] if device.type == "cpu" else [device])
    state._pending.append((bucket, future))
    if bucket.is_last():
        pending, state._pending = state._pending, []
        with torch.no_grad():
            state._reduce([waiting for waiting, _ in pending])
        for waiting, result in pending:
            result.set_result(waiting.buffer())
    return future


# DDP rejects a hook whose annotations are strings.
top_k_hook.__annotations__ = get_type_hints(top_k_hook)
