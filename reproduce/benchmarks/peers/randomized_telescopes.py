"""Descent on the limit of longer and longer loops by a randomized telescope: 32 chains side by side."""

import numpy as np
from work import Work

WORK = Work(
    "limit", "chains=32 doublings=14 length=16777216 method=known-rate rate=1", "excess", within=0.9, replicates=5
)
CHAINS, STEPS, LEVELS, MODES, OUTPUTS, UNKNOWNS = 32, 2**14, 25, 27, 12, 4


def run(rng: np.random.Generator) -> float:
    """Returns the excess loss of the average over the last half of the steps."""
    modes = rng.standard_normal((MODES, OUTPUTS, UNKNOWNS)) / np.sqrt(OUTPUTS)
    modes *= 2.0 ** -np.arange(MODES)[:, None, None]
    left = 1 - 2.0 ** -np.arange(MODES)
    reached = [1 - left ** (2.0**level) for level in range(LEVELS)]
    # A loop of no steps comes first.
    maps = np.concatenate([np.zeros((1, OUTPUTS, UNKNOWNS)), np.tensordot(reached, modes, 1)])
    observed = modes.sum(axis=0) @ rng.standard_normal(UNKNOWNS) + rng.standard_normal(OUTPUTS)
    law = 2.0 ** (-1.5 * np.arange(LEVELS))
    law /= law.sum()
    points, total = np.zeros((CHAINS, UNKNOWNS)), np.zeros((CHAINS, UNKNOWNS))
    for step in range(STEPS):
        if step % 256 == 0:
            drawn = rng.choice(LEVELS, p=law, size=(256, CHAINS))
            seen = observed + rng.standard_normal((256, CHAINS, OUTPUTS))
        levels, targets = drawn[step % 256], seen[step % 256]
        change = np.zeros_like(points)
        for sign, own in ((1, maps[levels + 1]), (-1, maps[levels])):
            residuals = np.einsum("cou,cu->co", own, points) - targets
            change += sign * np.einsum("cou,co->cu", own, residuals)
        points -= 0.1 / np.sqrt(1 + step / 64) / law[levels][:, None] * change
        if step >= STEPS // 2:
            total += points
    away = total / (STEPS // 2) - np.linalg.lstsq(maps[-1], observed)[0]
    return float(0.5 * ((away @ maps[-1].T) ** 2).sum(axis=1).mean())
