"""Adaptive stochastic natural gradient on the authors' toy problem: 30 variables with five categories each."""

import math

import numpy as np
from work import Work

WORK = Work(
    "exact",
    "categories=5 floor=true initial-step=0.0625 integers=0 method=adaptive most-steps=8192 noise=0 pairs=independent "
    "rate=0.005 searches=1 sizes=1 stops=true variables=30",
    "steps",
    within=0.1,
    replicates=10,
)
LEAST = 1 / 120


def run(rng: np.random.Generator) -> float:
    """Returns the steps until the optimal architecture is sampled with trained weights."""
    places, costs = np.arange(30), np.arange(5)[:, None] / 5
    weights, velocity = rng.standard_normal((5, 30)), np.zeros((5, 30))
    chances, signal = np.full((5, 30), 0.2), np.zeros((5, 30))
    step_size, expected = 0.0625, 0.0

    def draw() -> np.ndarray:
        """Samples two one-hot encoded architectures."""
        chosen = (rng.random((2, 1, 30)) > chances.cumsum(axis=0)).sum(axis=1).clip(max=4)
        pair = np.zeros((2, 5, 30))
        pair[np.arange(2)[:, None], chosen, places] = 1
        return pair

    for step in range(1, 8193):
        velocity = 0.9 * velocity + draw().sum(axis=0) * (weights - rng.standard_normal(30) / 5)
        weights -= 0.005 * velocity
        pair = draw()
        if ((costs + weights**2) * pair).sum(axis=(1, 2)).min() <= 0.2:
            return step
        losses = ((costs + (weights - rng.standard_normal(30) / 5) ** 2) * pair).sum(axis=(1, 2))
        gradient = (pair[0] - pair[1]) * math.copysign(0.5, losses[1] - losses[0])
        # In coordinates in which the Fisher length is the usual one.
        roots = np.sqrt(chances)
        direction = gradient / roots - roots * gradient[-1] / (chances[-1] + roots[-1])
        direction[-1] = 0
        length = math.sqrt((direction**2).sum())
        if length == 0:
            continue
        chances = np.maximum(chances + step_size / length * gradient, LEAST)
        sums = chances.sum(axis=0)
        chances -= (sums - 1) / (sums - 5 * LEAST) * (chances - LEAST)
        new = min(1, step_size / math.sqrt(120))
        fraction = new * (2 - new)
        signal = (1 - new) * signal + math.sqrt(fraction) / length * direction
        expected = (1 - new) ** 2 * expected + fraction
        step_size *= math.exp(new * ((signal**2).sum() / 1.5 - expected))
    return math.inf
