"""Trains a new head on a frozen, pretrained ResNet-18, for `reproduce race networks --problem finetune.py`.

It classifies handwritten digits. It needs `pip install timm scikit-learn`, and downloads the weights once.
"""

from __future__ import annotations

import copy
from typing import Any

import timm  # type: ignore[import-not-found, unused-ignore]
import torch
from sklearn.datasets import load_digits  # type: ignore[import-not-found, import-untyped, unused-ignore]
from torch import nn
from torch.utils.data import DataLoader, TensorDataset

BACKBONE = timm.create_model("resnet18.a1_in1k", pretrained=True, num_classes=0).requires_grad_(False).eval()

pixels, labels = map(torch.tensor, load_digits(return_X_y=True))
images = nn.functional.interpolate(pixels.float().view(-1, 1, 8, 8) / 4 - 2, 32, mode="bilinear").expand(-1, 3, -1, -1)
train = DataLoader(TensorDataset(images[:1400], labels[:1400]), batch_size=16, shuffle=True)
validation = DataLoader(TensorDataset(images[1400:], labels[1400:]), batch_size=50)
steps = 40
weight_decay, max_grad_norm = 0.01, 1.0


def model() -> Any:
    # The backbone stays in evaluation mode, and so keeps its statistics.
    return nn.Sequential(copy.deepcopy(BACKBONE), nn.Linear(512, 64), nn.GELU(), nn.Linear(64, 10))


def loss(model: Any, batch: Any) -> Any:
    return nn.functional.cross_entropy(model(batch[0]), batch[1])


def accuracy(model: Any, batch: Any) -> Any:
    return (model(batch[0]).argmax(1) == batch[1]).float().mean()


metric, higher_is_better = accuracy, True


def recipe(model: Any, steps: int) -> Any:
    """Returns the optimiser and the schedule to beat."""
    optimiser = torch.optim.AdamW(model.parameters(), 1e-3, weight_decay=weight_decay)
    return optimiser, torch.optim.lr_scheduler.CosineAnnealingLR(optimiser, steps)
