"""Eight small workloads whose best learning rates span several decades."""

from __future__ import annotations

import copy
from collections.abc import Callable
from typing import Any

import torch
from sklearn import datasets  # type: ignore[import-not-found, import-untyped, unused-ignore]
from torch import nn

from reproduce import Workload

STEPS, BATCH = 80, 32


def mlp(*widths: int, activation: Any = nn.ReLU) -> Any:
    layers = [it for pair in zip(widths, widths[1:]) for it in (nn.Linear(*pair), activation())]
    return nn.Sequential(*layers[:-1])


def convnet() -> Any:
    layers = [nn.Conv2d(1, 4, 3), nn.BatchNorm2d(4), nn.ReLU()]
    return nn.Sequential(nn.Unflatten(1, (1, 8, 8)), *layers, nn.Flatten(), nn.Linear(144, 10))


def transformer() -> Any:
    block = nn.TransformerEncoderLayer(16, 2, 32, dropout=0, batch_first=True)
    return nn.Sequential(nn.Unflatten(1, (4, 16)), block, nn.Flatten(), nn.Linear(64, 10))


def loss(model: Any, batch: Any) -> Any:
    x, y = batch
    return (nn.functional.mse_loss if y.is_floating_point() else nn.functional.cross_entropy)(model(x), y)


def pretrained(x: Any, y: Any) -> Callable[[], Any]:
    """Returns a model with a new head, whose body has learned the digits below 5."""
    model = mlp(64, 64, 32, 10)
    optimiser = torch.optim.Adam(model.parameters(), 0.01)
    for _ in range(50):
        model.zero_grad()
        loss(model, (x[y < 5], y[y < 5])).backward()
        optimiser.step()
    return lambda: nn.Sequential(copy.deepcopy(model[:-1]), nn.Linear(32, 10))


def workloads(seed: int) -> dict[str, Workload]:
    """Returns the workloads on one random split of their data."""
    torch.manual_seed(seed)
    x, y = map(torch.tensor, datasets.load_digits(return_X_y=True))
    order = torch.randperm(len(y))
    x, y = x[order].float() / 16, y[order]
    features, targets = (torch.tensor(it).float() for it in datasets.make_friedman1(1800, noise=1, random_state=seed))

    def workload(model: Callable[[], Any], inputs: Any = x, outputs: Any = y) -> Workload:
        def batches(rows: slice, size: int) -> list[Any]:
            return [(a.clone(), b.clone()) for a, b in zip(inputs[rows].split(size), outputs[rows].split(size))]

        train, validation = batches(slice(992), BATCH), batches(slice(992, 1792), 200)
        return Workload(model=model, train=train, validation=validation, loss=loss, steps=STEPS)

    return {
        "softmax, small inputs": workload(lambda: mlp(64, 10), x / 30),
        "MLP": workload(lambda: mlp(64, 32, 10)),
        "tanh MLP, large inputs": workload(lambda: mlp(64, 64, 64, 10, activation=nn.Tanh), 255 * x),
        "convolutional": workload(convnet),
        "transformer": workload(transformer),
        "autoencoder": workload(lambda: mlp(64, 16, 64), x, x),
        "regression": workload(lambda: mlp(10, 32, 1), features, targets[:, None]),
        "fine-tuning": workload(pretrained(x[:992], y[:992])),
    }
