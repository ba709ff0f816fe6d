"""The models' shapes, parameters and batches, as in `harness/kits/layers/benches/workloads`."""

from __future__ import annotations

import math
from dataclasses import dataclass
from typing import Any

import numpy as np
from numpy.typing import NDArray

RATE = 1e-4
EPSILON = 1e-5


def noise(seed: int, count: int) -> NDArray[np.float32]:
    """Return numbers in [-1, 1) from the SplitMix64 generator."""
    z = (np.arange(1, count + 1, dtype=np.uint64) + np.uint64(seed << 32)) * np.uint64(0x9E3779B97F4A7C15)
    z = (z ^ (z >> np.uint64(30))) * np.uint64(0xBF58476D1CE4E5B9)
    z = (z ^ (z >> np.uint64(27))) * np.uint64(0x94D049BB133111EB)
    return np.asarray((z >> np.uint64(40)) / 2**23 - 1, np.float32)


def integers(count: int, bound: int) -> NDArray[np.int64]:
    return ((noise(2, count).astype(np.float64) + 1) * 0.5 * bound).astype(np.int64)


@dataclass(frozen=True)
class Transformer:
    vocabulary: int
    width: int
    layers: int
    heads: int
    context: int
    examples: int

    def shapes(self) -> dict[str, tuple[int, ...]]:
        width = self.width
        block: dict[str, tuple[int, ...]] = {
            "attention.gain": (width,),
            **{f"attention.{name}": (width, width) for name in ("query", "key", "value", "output")},
            "mlp.gain": (width,),
            "mlp.up": (4 * width, width),
            "mlp.down": (width, 4 * width),
        }
        blocks = {f"blocks.{index}.{name}": shape for index in range(self.layers) for name, shape in block.items()}
        return {"embedding": (self.vocabulary, width), **blocks, "gain": (width,), "head": (self.vocabulary, width)}

    def batch(self) -> tuple[NDArray[Any], NDArray[np.int64]]:
        tokens = integers(self.examples * (self.context + 1), self.vocabulary).reshape(self.examples, -1)
        return tokens[:, :-1].copy(), tokens[:, 1:].copy()

    def angles(self) -> NDArray[np.float64]:
        """Return the rotary angle of each position and pair of features."""
        head_width = self.width // self.heads
        return np.outer(np.arange(self.context), 1e4 ** (-np.arange(0, head_width, 2) / head_width))


@dataclass(frozen=True)
class ConvNet:
    image: tuple[int, int, int]
    channels: tuple[int, ...]
    classes: int
    examples: int

    def shapes(self) -> dict[str, tuple[int, ...]]:
        shapes: dict[str, tuple[int, ...]] = {}
        inputs = self.image[0]
        for index, outputs in enumerate(self.channels):
            shapes[f"blocks.{index}.convolution"] = (outputs, inputs, 3, 3)
            shapes[f"blocks.{index}.gain"] = shapes[f"blocks.{index}.bias"] = (outputs,)
            inputs = outputs
        return {**shapes, "head": (self.classes, inputs), "bias": (self.classes,)}

    def batch(self) -> tuple[NDArray[Any], NDArray[np.int64]]:
        images = noise(3, self.examples * math.prod(self.image)).reshape(self.examples, *self.image)
        return images, integers(self.examples, self.classes)


Workload = Transformer | ConvNet

RACE: dict[str, Workload] = {
    "transformer-quick": Transformer(79, 32, 2, 2, 32, 16),
    "transformer-full": Transformer(79, 64, 2, 4, 32, 32),
    "convnet-quick": ConvNet((1, 14, 14), (8, 16, 32), 10, 32),
    "convnet-full": ConvNet((1, 14, 14), (16, 32, 64), 10, 32),
}

# Sizes that fill no vector or tile.
ODD: dict[str, Workload] = {
    "transformer-odd": Transformer(11, 18, 3, 3, 13, 19),
    "convnet-odd": ConvNet((3, 9, 11), (5, 7, 19), 3, 21),
}


def parameters(workload: Workload) -> dict[str, NDArray[np.float32]]:
    shapes = workload.shapes()
    rest = noise(1, sum(map(math.prod, shapes.values())))
    tensors = {}
    for name, shape in shapes.items():
        x, rest = np.split(rest, [math.prod(shape)])
        if name.endswith("gain"):
            x = np.float32(1) + x / np.float32(4)
        elif name.endswith(("bias", "embedding")):
            x = x / np.float32(4)
        else:
            x = 2 * x / np.sqrt(np.float32(math.prod(shape[1:])))
        tensors[name] = x.reshape(shape)
    return tensors
