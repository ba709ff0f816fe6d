"""Adam-mini from its authors' package, with the parameter names and the shape by which it partitions a transformer."""

from __future__ import annotations

from typing import Any

import adam_mini  # type: ignore[import-not-found, import-untyped, unused-ignore]

TUNE = {"lr": ("log", 1e-6, 100), "momentum": [0.6, 0.8, 0.9, 0.95, 0.98]}
HEAD_WIDTH = 16


def optimizer(model: Any, steps: int, lr: float = 0.01, momentum: float = 0.9) -> Any:
    named = [
        (name.replace("head", "lm_head").replace("attention.output", "o_proj").replace("mlp.gain", "norm"), parameter)
        for name, parameter in model.named_parameters()
    ]
    width = named[0][1].shape[1]
    return adam_mini.Adam_mini(named, lr, (momentum, 0.99), dim=width, n_heads=width // HEAD_WIDTH, verbose=False)
