"""Top-k SGD as a communication hook of PyTorch's `DistributedDataParallel` (DDP). See docs/top-k-hook.md."""

from __future__ import annotations

import weakref
from collections.abc import Mapping
from numbers import Real
from typing import Any, Callable, get_type_hints

import torch
import torch.distributed as dist

from .._program import InputError
from ._checks import warn
from ._ddp_exchange import agree, gather_entries
from ._ddp_model import Buckets, counts_joined_ranks, delayed_bytes, find_model, has_joined, instances
from ._ddp_passes import Passes
from ._ddp_residual import Residual
from ._sparsified_sgd import MAX_ENTRIES, top_k

_SAVED_KEYS = ("rank", "world_size", "density", "shapes", "residual", "bytes_sent", "dense_bytes")
_PICKLED_FIELDS = ("_density", "bytes_sent", "dense_bytes", "_pickled_by", "_needs_scaler")


class TopKState:
    """One rank's residual and byte counts, for `model.register_comm_hook(state, top_k_hook)`.

    Register it before the first backward pass. It is tested with gloo on CPUs; GPUs and NCCL are untested.

    - It needs up to five vectors of the model's size, in at least single precision.
    - `bytes_sent` counts this rank's upload, and `dense_bytes` what plain DDP would have uploaded.
    - Density 1 is plain DDP, and also sends any remaining residual.
    - `no_sync()` and `join()` work as usual. After a non-finite gradient, all ranks keep their old residuals.
    - If gradients are cleared before their optimiser's step, their unsent entries leave the residual too. Without an
      optimiser, a change of the weights counts as a step. Until there is either, the hook cannot tell accumulation from
      a pass that will be discarded, so it does not compress a pass that adds to averaged gradients.
    - A parameter's residual is not sent while its gradient is `None`, so keep the default of `zero_grad()`.
    - DDP averages `delay_all_reduce_named_params` itself, without compression. With or without the hook, their
      gradients are wrong unless they are computed before that of `param_to_hook_all_reduce`.
    - `skip_all_reduce_unused_params`, and sparse or complex gradients, are refused.
    - A pickle omits `scaler` and `process_group`, so set them again.

    Args:
        density: The fraction of the model's gradient entries that each rank sends in a step.
        process_group: The ranks that average their gradients; by default those of the model.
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
        self._residual = Residual({"is_in_model_order": True})
        self._accumulated = self._mean = torch.zeros(0)
        # The residual before the passes that have not been applied yet.
        self._settled = torch.zeros(0)
        self._passes = Passes((), ())
        self._first_order: list[torch.Tensor] = []
        self._ranges: dict[torch.Tensor, slice] = {}
        self._model: Callable[[], Any] = lambda: None
        self._buckets = Buckets()
        # What an unpickled state must check at its first step.
        self._pickled_by: tuple[int, int] | None = None
        self._needs_scaler = False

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
        rank, world_size = _position(self.process_group)
        return {
            "rank": rank,
            "world_size": world_size,
            "density": self.density,
            **self._residual.save(),
            "residual": self._applied_residual(),
            "bytes_sent": self.bytes_sent,
            "dense_bytes": self.dense_bytes,
        }

    def load_state_dict(self, saved: Mapping[str, Any], *, density: float | None = None) -> None:
        """Restores what `state_dict` returned on the same rank.

        A state from version 0.4 or earlier needs a model in the memory format that saved it.

        Training continues with `density`. By default that is the saved one, with a warning if it replaces another.
        """
        if missing := sorted(set(_SAVED_KEYS) - set(saved)):
            raise InputError(f"expected the result of TopKState.state_dict(), but {', '.join(missing)} are missing")
        _check_position((saved["rank"], saved["world_size"]), self.process_group)
        if density is None and saved["density"] != self.density:
            warn(
                f"the checkpoint's density, {saved['density']}, replaces {self.density}; to keep the latter, call "
                f"load_state_dict(saved, density={self.density})"
            )
        self.density = saved["density"] if density is None else density
        self.bytes_sent, self.dense_bytes = saved["bytes_sent"], saved["dense_bytes"]
        self._residual, self._pickled_by = Residual({**saved, "residual": saved["residual"].clone()}), None
        self._passes.forget()
        if self._ranges:
            self._allocate(list(self._ranges))

    def _applied_residual(self) -> torch.Tensor:
        """Returns a copy of the residual without the passes that are not applied, whose gradients a restart loses."""
        values = self._residual.values.clone()
        self._copy(self._settled, values, self._passes.unapplied())
        return values

    def _copy(self, source: torch.Tensor, target: torch.Tensor, parameters: set[torch.Tensor]) -> None:
        if parameters and len(parameters) == len(self._ranges):
            target.copy_(source)
            return
        for parameter in parameters:
            target[self._ranges[parameter]] = source[self._ranges[parameter]]

    def __getstate__(self) -> dict[str, Any]:
        """Leaves out the model and the process group, and the scaler, whose copy would keep an outdated scale."""
        return {
            **{name: getattr(self, name) for name in _PICKLED_FIELDS},
            **self._residual.save("_"),
            "_residual": self._applied_residual(),
            "_pickled_by": _position(None) if self._ranges and dist.is_initialized() else self._pickled_by,
            "_needs_scaler": self._needs_scaler or (self.scaler is not None and self.scaler.is_enabled()),
        }

    def __setstate__(self, fields: dict[str, Any]) -> None:
        TopKState.__init__(self)
        self._residual, self._needs_scaler = Residual(fields, "_"), fields.get("scaler") is not None
        vars(self).update({name: fields[name] for name in _PICKLED_FIELDS if name in fields})

    def _add(self, bucket: dist.GradBucket, future: torch.futures.Future[torch.Tensor]) -> None:
        """Holds a bucket back until all parameters of the step have arrived, and then completes all futures."""
        parameters = bucket.parameters()
        if self._ranges and parameters[0] not in self._ranges:
            raise InputError("this TopKState belongs to another model; create one for each model")
        if (model := self._model()) is None:
            model = find_model(self, parameters[0])
            self._model = weakref.ref(model)
            if delayed_bytes(model):
                warn(
                    "DDP averages delay_all_reduce_named_params itself, without compression. Their gradients are wrong, "
                    "with or without top_k_hook, unless they are computed before that of param_to_hook_all_reduce"
                )
        if pending := self._buckets.add(model, bucket, future):
            self._reduce(model, [waiting for waiting, _ in pending])
            for waiting, result in pending:
                result.set_result(waiting.buffer())

    def _prepare(self, model: Any, parameters: list[torch.Tensor]) -> None:
        """Checks that this rank's state fits the model, and allocates it at the first step."""
        if self._pickled_by is not None:
            _check_position(self._pickled_by, None)
        if self._needs_scaler and self.scaler is None:
            raise InputError("a pickled TopKState loses its GradScaler; set state.scaler again, or use state_dict()")
        if not self._ranges:
            self._first_order, reduced = parameters, set(parameters)
            self._allocate([parameter for parameter in model.parameters() if parameter in reduced])
            self._passes = Passes(parameters, instances(torch.optim.Optimizer))
        if set(parameters) != self._ranges.keys():
            raise InputError("this TopKState belongs to another model; create one for each model")

    def _allocate(self, parameters: list[torch.Tensor]) -> None:
        self._ranges = {}  # If the residual does not fit, the next step refuses it too.
        self._ranges = self._residual.lay_out(parameters, self._first_order)
        self._accumulated, self._mean, self._settled = (torch.empty_like(self._residual.values) for _ in range(3))

    def _reduce(self, model: Any, buckets: list[dist.GradBucket]) -> None:
        """Replaces the local gradients in all buckets by the mean of the ranks' messages."""
        parameters = [parameter for bucket in reversed(buckets) for parameter in bucket.parameters()]
        buffers = [bucket.buffer() for bucket in buckets]
        if any(buffer.is_sparse for buffer in buffers) or any(parameter.is_complex() for parameter in parameters):
            raise InputError("top_k_hook needs dense, real gradients; create embeddings with sparse=False")
        fault = None
        try:
            self._prepare(model, parameters)
        except InputError as error:
            fault = str(error)  # Raising it on this rank alone would leave the others waiting.
        group = model.process_group if self.process_group is None else self.process_group
        ranks, is_active = dist.get_world_size(group), not has_joined(model)
        # DDP discards what is sent for an unused parameter, so its residual waits.
        used = {parameter for parameter in parameters if is_active and parameter.grad is not None}
        is_exact = fault is None and self._start_pass(used)
        density, active_ranks, is_exact = agree(self.density, is_active, is_exact, fault, group, buffers[0].device)
        divisor = ranks if counts_joined_ranks(model) else active_ranks

        gradients = dict(zip(parameters, (gradient for bucket in reversed(buckets) for gradient in bucket.gradients())))
        dense_bytes = 2 * sum(buffer.nbytes for buffer in buffers) * (ranks - 1) // ranks
        bypassed_bytes = 2 * delayed_bytes(model) * (ranks - 1) // ranks
        self.dense_bytes += dense_bytes + bypassed_bytes
        self.bytes_sent += bypassed_bytes
        if density == 1 or is_exact:
            sums = self._dense_step(gradients, set() if is_exact else used, buffers, divisor, group)
            self.bytes_sent += dense_bytes
        else:
            k = max(1, round(density * len(self._residual.values)))
            sums, message_bytes = self._sparse_step(gradients, used, k, divisor, group)
            self.bytes_sent += message_bytes * (ranks - 1)
        self._passes.record({parameter: sums[parameter] for parameter in used})

    def _start_pass(self, used: set[torch.Tensor]) -> bool:
        """Takes discarded gradients out of the residual. Returns whether this pass must not add to the residual."""
        passes, values = self._passes, self._residual.values
        self._copy(self._settled, values, passes.settle())
        fresh = {parameter for parameter in used if not passes.is_pending(parameter)}
        self._copy(values, self._settled, fresh)
        return fresh != used and not passes.is_trained

    def _scale(self) -> float:
        """Returns the loss scale. It changes, so the residual is stored unscaled."""
        return 1.0 if self.scaler is None else float(self.scaler.get_scale())

    def _dense_step(
        self,
        gradients: dict[torch.Tensor, torch.Tensor],
        used: set[torch.Tensor],
        buffers: list[torch.Tensor],
        divisor: int,
        group: Any,
    ) -> dict[torch.Tensor, torch.Tensor]:
        """Overwrites g with the mean of ε + g over the ranks, and sets ε ← 0. Returns the sums of the new g."""
        values, scale = self._residual.values, self._scale()
        residuals = {it: values[self._ranges[it]] for it in used} if values.any() else {}
        for parameter, residual in residuals.items():
            gradients[parameter].view(-1).add_(residual, alpha=scale)
        for buffer in buffers:
            dist.all_reduce(buffer.mul_(1 / divisor), group=group)
        sums = self._sums(gradients)
        if residuals and _is_finite(sums):
            for residual in residuals.values():
                residual.zero_()
        return sums

    def _sparse_step(
        self, gradients: dict[torch.Tensor, torch.Tensor], used: set[torch.Tensor], k: int, divisor: int, group: Any
    ) -> tuple[dict[torch.Tensor, torch.Tensor], int]:
        """Sends s = top-k(ε + g), keeps ε ← ε + g − s, and overwrites g with the mean of s.

        Returns the sums of the new g, and the bytes of s.
        """
        residual, accumulated, mean, scale = self._residual.values, self._accumulated, self._mean, self._scale()
        for parameter, span in self._ranges.items():
            if parameter in used:
                torch.add(residual[span], gradients[parameter].flatten(), alpha=1 / scale, out=accumulated[span])
            else:
                accumulated[span] = 0

        indices = _select(accumulated, k)
        message = indices.to(torch.int32 if len(residual) <= 2**31 else torch.int64), accumulated[indices]
        mean.zero_()
        # Summing in rank order keeps the replicas identical.
        for their_indices, their_values in gather_entries(*message, group):
            mean.index_add_(0, their_indices, their_values * (scale / divisor))
        for parameter, span in self._ranges.items():
            gradients[parameter].copy_(mean[span].view_as(gradients[parameter]))

        sums = self._sums(gradients)
        if _is_finite(sums):
            accumulated[indices] = 0
            for parameter in self._ranges.keys() - used:
                accumulated[self._ranges[parameter]] = residual[self._ranges[parameter]]
            self._residual.values, self._accumulated = accumulated, residual
        return sums, sum(part.nbytes for part in message)

    def _sums(self, gradients: dict[torch.Tensor, torch.Tensor]) -> dict[torch.Tensor, torch.Tensor]:
        return {parameter: gradient.sum(dtype=self._mean.dtype) for parameter, gradient in gradients.items()}


def _is_finite(sums: dict[torch.Tensor, torch.Tensor]) -> bool:
    """Returns whether to update the residual. After an overflow on any rank, all keep their old one."""
    return bool(torch.stack(list(sums.values())).isfinite().all())


def _position(group: Any) -> tuple[int, int]:
    return (dist.get_rank(group), dist.get_world_size(group)) if dist.is_initialized() else (0, 1)


def _check_position(saved: tuple[int, int], group: Any) -> None:
    if saved != (own := _position(group)):
        raise InputError(
            f"this is rank {own[0]} of {own[1]}, but the state is from rank {saved[0]} of {saved[1]}; save one state "
            "per rank with state_dict() (see docs/top-k-hook.md), and start a new one if the number of ranks changes"
        )


def _select(values: torch.Tensor, k: int) -> torch.Tensor:
    if values.device.type == "cpu" and len(values) <= MAX_ENTRIES:
        return torch.from_numpy(top_k(values.numpy(), k))
    return values.abs().topk(k, sorted=False).indices


def top_k_hook(state: TopKState, bucket: dist.GradBucket) -> torch.futures.Future[torch.Tensor]:
    """Averages the ranks' largest gradient entries, and carries the others forward.

    It selects across the whole model, so that the result does not depend on the bucket size. Communication therefore
    starts after the last bucket, and does not overlap with the backward pass.
    """
    if not isinstance(state, TopKState):
        raise InputError(f"top_k_hook must be registered with a TopKState, found {type(state).__name__}")
    if isinstance(bucket, tuple):
        raise InputError("top_k_hook needs DDP's buckets; do not set torch._dynamo's optimize_ddp to 'python_reducer'")
    device = bucket.buffer().device
    future = torch.futures.Future(devices=[] if device.type == "cpu" else [device])
    with torch.no_grad():
        state._add(bucket, future)
    return future


# DDP rejects a hook whose annotations are strings.
top_k_hook.__annotations__ = get_type_hints(top_k_hook)
