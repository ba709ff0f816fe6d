"""Training the eight layers of D-LADMM on random sparse problems, by backpropagation and Adam."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "layers",
    "columns=32 layers=8 method=free problems=100 rows=16 training-steps=300",
    "residual",
    within=0.3,
    replicates=10,
)
Array = NDArray[np.floating]
ROWS, COLUMNS, DEPTH, STEPS, ALPHA = 16, 32, 8, 300, 0.5
Layer = list[Array]
"""W, the thresholds of Z and E, the penalty of L, and the weight of L in E."""


def shrink(x: Array, threshold: Array) -> Array:
    return x - np.clip(x, -threshold, threshold)


def forward(matrix: Array, layers: list[Layer], x: Array) -> list[list[Array]]:
    """Returns Z, R = X - AZ, T = AZ + E - X, L and V at the start and after each layer."""
    states = [[np.zeros((len(x), COLUMNS), x.dtype), x, -x, np.zeros_like(x), np.zeros_like(x)]]
    for w, theta1, theta2, b1, b2 in layers:
        z, _, t, l_old, _ = states[-1]
        v = l_old + b1 * t
        z = shrink(z - v @ w, theta1)
        r = x - z @ matrix.T
        t = shrink(r - b2 * l_old, theta2) - r
        states.append([z, r, t, l_old + b1 * t, v])
    return states


def gradients(matrix: Array, layers: list[Layer], x: Array) -> list[Layer]:
    """Returns the gradient of the mean over problems of alpha |Z| + |X - AZ|, summed over the layers."""
    states, found = forward(matrix, layers, x), []
    g_z, g_t, g_l = np.zeros((len(x), COLUMNS), x.dtype), np.zeros_like(x), np.zeros_like(x)
    for (w, _, _, b1, b2), old, new in zip(layers[::-1], states[-2::-1], states[:0:-1], strict=True):
        z, r, t, _, v = new
        sign_e, sign_z = np.sign(t + r), np.sign(z)
        g_e = g_t + b1 * g_l
        g_q = np.where(sign_e == 0, 0, g_e)
        own_b1, g_b2, g_theta2 = (g_l * t).sum(0), -(g_q * old[3]).sum(0), -(g_q * sign_e).sum(0)
        g_l -= b2 * g_q
        g_r = g_q - g_e + np.sign(r) / len(x)
        g_z = np.where(sign_z == 0, 0, g_z - g_r @ matrix + ALPHA / len(x) * sign_z)
        g_v = -g_z @ w.T
        found.append([-v.T @ g_z, -(g_z * sign_z).sum(0), g_theta2, own_b1 + (g_v * old[2]).sum(0), g_b2])
        g_l += g_v
        g_t = b1 * g_v
    return found[::-1]


def run(rng: np.random.Generator) -> float:
    """Returns the constraint violation after training."""
    matrix = rng.standard_normal((ROWS, COLUMNS)).astype(np.float32)
    matrix /= np.linalg.norm(matrix, axis=0)

    def problems(count: int) -> Array:
        entries = rng.standard_normal((count, COLUMNS + ROWS)) * (rng.random((count, COLUMNS + ROWS)) < 0.1)
        return (entries[:, :COLUMNS] @ matrix.T + entries[:, COLUMNS:]).astype(np.float32)

    def untrained(beta: float) -> list[Layer]:
        step = 1 / (beta * np.linalg.norm(matrix, 2) ** 2)
        ones, both = np.ones(ROWS, np.float32), np.full(COLUMNS, ALPHA * step, np.float32)
        return [[step * matrix, both.copy(), ones / beta, ones * beta, ones / beta] for _ in range(DEPTH)]

    def objective(layers: list[Layer], x: Array) -> float:
        z, r, *_ = forward(matrix, layers, x)[-1]
        return float(ALPHA * np.abs(z).sum() + np.abs(r).sum())

    tuning = problems(100)
    layers = min((untrained(2.0**power) for power in np.arange(-1, 3, 0.5)), key=lambda some: objective(some, tuning))
    moments = [[(np.zeros_like(part), np.zeros_like(part)) for part in layer] for layer in layers]
    for step in range(STEPS):
        size = 0.01 * (1 - step / STEPS) * np.sqrt(1 - 0.999 ** (step + 1)) / (1 - 0.9 ** (step + 1))
        for layer, found, both_moments in zip(layers, gradients(matrix, layers, problems(16)), moments, strict=True):
            for index, (part, gradient, (mean, square)) in enumerate(zip(layer, found, both_moments, strict=True)):
                mean += 0.1 * (gradient - mean)
                square += 0.001 * (gradient**2 - square)
                part -= size * mean / (np.sqrt(square) + 1e-8)
                if index > 0:
                    np.maximum(part, 1e-3, out=part)
    test = problems(100)
    return float(np.abs(forward(matrix, layers, test)[-1][2]).sum() / np.abs(test).sum())
