"""Both models in PyTorch."""

from __future__ import annotations

from collections.abc import Callable

import torch
from torch import Tensor
from torch.nn import functional
from workloads import EPSILON, RATE, ConvNet, Transformer, Workload, parameters

Loss = Callable[[dict[str, Tensor], Tensor, Tensor], Tensor]


def transformer(model: Transformer, dtype: torch.dtype) -> Loss:
    angles = torch.from_numpy(model.angles())
    cos, sin = angles.cos().to(dtype), angles.sin().to(dtype)

    def rotate(x: Tensor) -> Tensor:
        a, b = torch.unflatten(x, -1, (-1, 2)).unbind(-1)
        # Queries and keys get the same permutation, so the pairs need not be interleaved again.
        return torch.cat((a * cos - b * sin, a * sin + b * cos), -1)

    def norm(x: Tensor, gain: Tensor) -> Tensor:
        return functional.rms_norm(x, (model.width,), gain, EPSILON)

    def loss(p: dict[str, Tensor], tokens: Tensor, targets: Tensor) -> Tensor:
        x = 8 * functional.embedding(tokens, p["embedding"])
        for index in range(model.layers):
            attention, mlp = f"blocks.{index}.attention", f"blocks.{index}.mlp"
            h = norm(x, p[f"{attention}.gain"])
            q, k, v = (
                functional.linear(h, p[f"{attention}.{name}"]).view(*tokens.shape, model.heads, -1).transpose(1, 2)
                for name in ("query", "key", "value")
            )
            h = functional.scaled_dot_product_attention(rotate(q), rotate(k), v, is_causal=True)
            x = x + functional.linear(h.transpose(1, 2).flatten(2), p[f"{attention}.output"])
            h = functional.linear(norm(x, p[f"{mlp}.gain"]), p[f"{mlp}.up"]).relu()
            x = x + functional.linear(h, p[f"{mlp}.down"])
        logits = functional.linear(norm(x, p["gain"]), p["head"])
        return functional.cross_entropy(logits.flatten(0, 1), targets.flatten())

    return loss


def convnet(model: ConvNet) -> Loss:
    def loss(p: dict[str, Tensor], x: Tensor, labels: Tensor) -> Tensor:
        for index in range(len(model.channels)):
            if index > 0:
                x = functional.max_pool2d(x, 2)
            x = functional.conv2d(x, p[f"blocks.{index}.convolution"], padding=1)
            gain, bias = p[f"blocks.{index}.gain"], p[f"blocks.{index}.bias"]
            x = functional.batch_norm(x, None, None, gain, bias, training=True, eps=EPSILON).relu()
        return functional.cross_entropy(functional.linear(x.mean((2, 3)), p["head"], p["bias"]), labels)

    return loss


def problem(workload: Workload, dtype: torch.dtype) -> tuple[Loss, dict[str, Tensor], Tensor, Tensor]:
    """Return the loss function and its arguments."""

    def convert(x: Tensor) -> Tensor:
        # Convolutions are faster with the channels last.
        layout = torch.channels_last if x.dim() == 4 else torch.contiguous_format
        return x.to(dtype, copy=True, memory_format=layout) if x.is_floating_point() else x

    loss = transformer(workload, dtype) if isinstance(workload, Transformer) else convnet(workload)
    tensors = {name: convert(torch.from_numpy(x)).requires_grad_() for name, x in parameters(workload).items()}
    inputs, targets = (convert(torch.from_numpy(x)) for x in workload.batch())
    return loss, tensors, inputs, targets


def stepper(workload: Workload, *, compiled: bool) -> Callable[[], float]:
    """Return a function that takes a step of Adam and returns the loss before it."""
    torch.set_num_threads(1)
    loss, tensors, inputs, targets = problem(workload, torch.float32)
    if compiled:
        loss = torch.compile(loss, fullgraph=True, dynamic=False)
    optimiser = torch.optim.Adam(tensors.values(), RATE, fused=True)

    def step() -> float:
        optimiser.zero_grad()
        value = loss(tensors, inputs, targets)
        torch.autograd.backward(value)
        optimiser.step()
        return value.item()

    return step
