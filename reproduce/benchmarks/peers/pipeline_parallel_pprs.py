"""Fitting five samples with a ReLU network of 20 layers by PPRS, with five step sizes side by side."""

import numpy as np
from work import Work

WORK = Work("deep-nets", "budget=15000 method=pprs samples=5", "loss", within=0.9, replicates=20)
DEPTH, WIDTH, COPIES, SWEEPS = 20, 16, 4, 15_000 // (2 * (5 * 4 + 20 - 1))


def run(rng: np.random.Generator) -> float:
    """Returns the loss over the last tenth of the sweeps, at the best step size."""
    inputs = np.zeros((5, WIDTH), np.float32)
    inputs[:, :8] = rng.standard_normal((5, 8))
    labels = rng.choice(np.array([-1, 1], np.float32), size=5)
    start = rng.standard_normal((DEPTH, WIDTH, WIDTH), np.float32) * np.float32(np.sqrt(0.125))
    start[0] *= np.sqrt(2)
    start[-1] /= np.sqrt(2)
    sizes = np.array([0.0003, 0.001, 0.003, 0.01, 0.03], np.float32)[:, None, None, None]
    points = np.repeat(start[None], 5, axis=0)
    queries, losses = points.copy(), np.zeros(5)
    for sweep in range(SWEEPS):
        noise = rng.standard_normal((COPIES, DEPTH, WIDTH, WIDTH), np.float32)
        layers = queries[:, None] + np.float32(0.003) * noise
        values = [np.broadcast_to(inputs, (5, COPIES, 5, WIDTH))]
        for layer in range(DEPTH - 1):
            values.append(np.maximum(values[-1] @ layers[:, :, layer], 0))
        outputs = (values[-1] @ layers[:, :, -1])[..., 0]
        gradients = np.zeros_like(values[-1])
        gradients[..., 0] = np.sign(outputs - labels) / (5 * COPIES)
        gradient = np.empty_like(points)
        for layer in range(DEPTH - 1, -1, -1):
            gradient[:, layer] = (values[layer].swapaxes(2, 3) @ gradients).sum(axis=1)
            gradients = (gradients @ layers[:, :, layer].swapaxes(2, 3)) * (values[layer] > 0)
        after = queries - sizes * gradient
        queries, points = after + np.float32(0.9) * (after - points), after
        if sweep >= SWEEPS - SWEEPS // 10:
            value = inputs
            for layer in range(DEPTH - 1):
                value = np.maximum(value @ points[:, layer], 0)
            losses += np.abs((value @ points[:, -1])[..., 0] - labels).mean(axis=1) / (SWEEPS // 10)
    return float(np.nanmin(losses))
