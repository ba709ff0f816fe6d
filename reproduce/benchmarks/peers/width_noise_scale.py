"""SGD on the sign of a product, at eight learning rates, with 128 hidden units in the NTK parameterisation."""

import math

import numpy as np
from work import Work

WORK = Work(
    "batches",
    "batch=16 epochs=40 examples=128 inputs=8 networks=3 parameterisation=ntk rates=8 smallest=0.03125 task=product "
    "tests=1000 variance=2 width=128",
    "best-accuracy",
    within=0.03,
    replicates=4,
)


def run(rng: np.random.Generator) -> float:
    """Returns the best mean accuracy late in training."""
    accuracies = np.zeros((3, 8))
    for network in range(3):
        axes = np.linalg.qr(rng.standard_normal((8, 2)))[0]
        inputs = rng.standard_normal((1128, 8)).astype(np.float32)
        classes = ((inputs @ axes).prod(axis=1) > 0).astype(int)
        answers = np.eye(2, dtype=np.float32)[classes]
        starts = [
            (rng.standard_normal(shape) * math.sqrt(2 / shape[0])).astype(np.float32) for shape in ((8, 128), (128, 2))
        ]
        order = np.concatenate([rng.permutation(128) for _ in range(40)]).reshape(-1, 16)
        for index, scale in enumerate(2.0 ** np.arange(-5, 3)):
            first, second = (start.copy() for start in starts)
            for step, batch in enumerate(order, 1):
                seen = inputs[batch]
                hidden = np.maximum(seen @ first, 0)
                outputs = hidden @ second
                gradients = np.exp(outputs - outputs.max(axis=1, keepdims=True))
                gradients = scale * (gradients / gradients.sum(axis=1, keepdims=True) - answers[batch])
                inner = (gradients @ second.T) * (hidden > 0)
                second -= hidden.T @ gradients / 128
                first -= seen.T @ inner / 8
                if step in (256, 288, 320):
                    guesses = (np.maximum(inputs[128:] @ first, 0) @ second).argmax(axis=1)
                    accuracies[network, index] += (guesses == classes[128:]).mean() / 3
    return float(accuracies.mean(axis=0).max())
