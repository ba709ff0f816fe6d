"""Local SGD on digits: ten clients side by side, with ten steps of each between two averages."""

import numpy as np
from data import digits
from work import Work

WORK = Work(
    "digits",
    "clients=all-classes hidden=16 images=500 images-per-round=50 local-steps=10 momentum=0 rounds=30 step-size=0.4",
    "loss",
    within=0.3,
    replicates=10,
)


def run(rng: np.random.Generator) -> float:
    """Returns the loss of the averaged model."""
    images, classes = digits(rng, 500)
    images, answers = images.astype(np.float32), np.eye(10, dtype=np.float32)[classes]
    first = (rng.standard_normal((65, 16)) * np.sqrt(2 / 64)).astype(np.float32)
    second = (rng.standard_normal((17, 10)) * np.sqrt(2 / 16)).astype(np.float32)
    first[-1] = second[-1] = 0
    own = np.arange(10)[:, None] * 50
    for _ in range(30):
        firsts, seconds = np.repeat(first[None], 10, axis=0), np.repeat(second[None], 10, axis=0)
        for _ in range(10):
            rows = own + rng.integers(50, size=(10, 5))
            inputs = images[rows]
            hidden = np.maximum(inputs @ firsts[:, :-1] + firsts[:, -1:], 0)
            gradients = np.exp(hidden @ seconds[:, :-1] + seconds[:, -1:])
            gradients = 0.4 / 5 * (gradients / gradients.sum(axis=2, keepdims=True) - answers[rows])
            inner = (gradients @ seconds[:, :-1].swapaxes(1, 2)) * (hidden > 0)
            seconds[:, :-1] -= hidden.swapaxes(1, 2) @ gradients
            seconds[:, -1] -= gradients.sum(axis=1)
            firsts[:, :-1] -= inputs.swapaxes(1, 2) @ inner
            firsts[:, -1] -= inner.sum(axis=1)
        first, second = firsts.mean(axis=0), seconds.mean(axis=0)
    outputs = np.maximum(images @ first[:-1] + first[-1], 0) @ second[:-1] + second[-1]
    fractions = np.exp(outputs - outputs.max(axis=1, keepdims=True))
    return float(-np.log((fractions * answers).sum(axis=1) / fractions.sum(axis=1)).mean())
