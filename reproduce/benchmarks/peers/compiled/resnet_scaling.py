"""Training tanh residual networks of 25 to 3,125 layers with Adam, for as many epochs as our program needed."""

import math

import numpy as np
from work import Cell, Peer, Work

from compiled import F32, F64, Ints, compiled, kernel
from compiled.shared import f32, tanh32

D, BATCH, SAMPLES = 10, 32, 1024
BLOCK, PANEL = (D + 1) * D, D * BATCH
# Panels are flat, neurons × samples, so that every stride is a constant and the samples fill the SIMD lanes.


@kernel
def forward(weights: F32, scale: np.float32, h: F32, s: F32, out: F32) -> None:
    for o in range(D):
        for n in range(BATCH):
            total = weights[D * D + o]
            for i in range(D):
                total += weights[i * D + o] * h[i * BATCH + n]
            s[o * BATCH + n] = total
    for k in range(PANEL):
        s[k] = tanh32(s[k])
        out[k] = h[k] + scale * s[k]


@kernel
def backward(weights: F32, scale: np.float32, h: F32, s: F32, g: F32, u: F32, gradient: F32) -> np.float32:
    """Backpropagates `g` through a layer and returns the gradient with respect to the scale."""
    in_scale = f32(0)
    for k in range(PANEL):
        in_scale += g[k] * s[k]
        u[k] = scale * g[k] * (f32(1) - s[k] * s[k])
    for i in range(D):
        for n in range(BATCH):
            total = g[i * BATCH + n]
            for o in range(D):
                total += weights[i * D + o] * u[o * BATCH + n]
            g[i * BATCH + n] = total
    for o in range(D):
        total = f32(0)
        for n in range(BATCH):
            total += u[o * BATCH + n]
        gradient[D * D + o] = total
        for i in range(D):
            total = f32(0)
            for n in range(BATCH):
                total += h[i * BATCH + n] * u[o * BATCH + n]
            gradient[i * D + o] = total
    return in_scale


@kernel
def adam(step: int, parameters: F32, gradient: F32, mean: F32, square: F32) -> None:
    rate, correction = f32(0.01 / (1 - 0.9**step)), f32(1 / math.sqrt(1 - 0.999**step))
    for k in range(len(parameters)):
        mean[k] += f32(0.1) * (gradient[k] - mean[k])
        square[k] += f32(0.001) * (gradient[k] * gradient[k] - square[k])
        parameters[k] -= rate * mean[k] / (np.sqrt(square[k]) * correction + f32(1e-8))


@kernel
def step(parameters: F32, targets: F32, states: F32, branches: F32, g: F32, u: F32, gradient: F32) -> None:
    scale, depth = abs(parameters[-1]), len(branches)
    for layer in range(depth):
        forward(parameters[layer * BLOCK :], scale, states[layer], branches[layer], states[layer + 1])
    for k in range(PANEL):
        g[k] = f32(2 / PANEL) * (states[depth, k] - targets[k])
    in_scale = f32(0)
    for layer in range(depth - 1, -1, -1):
        start = layer * BLOCK
        in_scale += backward(parameters[start:], scale, states[layer], branches[layer], g, u, gradient[start:])
    gradient[-1] = in_scale * np.sign(parameters[-1])


@compiled
def train(parameters: F32, inputs: F32, targets: F32, batches: Ints) -> None:
    depth = len(parameters) // BLOCK
    gradient, mean, square = np.zeros_like(parameters), np.zeros_like(parameters), np.zeros_like(parameters)
    states, branches = np.zeros((depth + 1, PANEL), np.float32), np.zeros((depth, PANEL), np.float32)
    g, u = np.zeros(PANEL, np.float32), np.zeros(PANEL, np.float32)
    for number, rows in enumerate(batches):
        states[0] = inputs[rows].T.ravel()
        step(parameters, targets[rows].T.ravel(), states, branches, g, u, gradient)
        adam(number + 1, parameters, gradient, mean, square)


def normalised(rows: F64) -> F32:
    return (rows / np.linalg.norm(rows, axis=1, keepdims=True)).astype(np.float32)


def run(rng: np.random.Generator, cell: Cell) -> float:
    """Returns α in scale ∝ depth^−α. Our program's diagnostics of the trained networks are omitted."""
    inputs = rng.uniform(-1, 1, (SAMPLES, D))
    targets = inputs.copy()
    for angle in 5 * np.pi * np.arange(100) / 100:
        targets += 0.1 * np.tanh(np.sin(angle) * targets + np.cos(angle))
    points = []
    for depth, epochs in cell["curves"]["epochs"]:
        start = rng.standard_normal((depth, D + 1, D)) * 0.01 / (depth * D)
        start[:, D] *= np.sqrt(D)
        parameters = np.append(start.ravel(), 1 / depth).astype(np.float32)
        batches = rng.permuted(np.tile(np.arange(SAMPLES), (int(epochs), 1)), axis=1).reshape(-1, BATCH)
        train(parameters, normalised(inputs), normalised(targets), batches)
        points.append((math.log(depth), math.log(abs(parameters[-1]))))
    log_depths, log_scales = np.transpose(points)
    return float(-np.polyfit(log_depths, log_scales, 1)[0])


CELL = (
    "activation=tanh data=synthetic delta=shared depth-divisor=1 depth-ratio=5 max-depth=4096 max-epochs=200 "
    "min-depth=16 steps=released tolerance=0.01"
)
PEERS = [Peer(Work("deep", CELL, "alpha", within=0.4), run)]
