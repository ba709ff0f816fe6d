"""Training a deep equilibrium net that estimates the flow of a row of pixels, and solving it on new frames."""

import math

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "race",
    "batch=6 channels=6 evaluations=108 iterations=18 length=24 method=deq pixels=24 solver=plain step-size=0.01 "
    "test-frames=128 texture=0.1 updates=660",
    "error",
    within=0.2,
    replicates=5,
)
Array = NDArray[np.floating]
PIXELS, CHANNELS, UPDATES, CORRELATION, FLOW, NOISE = 24, 6, 660, math.exp(-1 / 24), 0.5, 0.1
DISTANCES = np.abs(np.arange(PIXELS)[:, None] - np.arange(PIXELS))
COVARIANCE = FLOW**2 * CORRELATION**DISTANCES
ROOT = np.linalg.cholesky(COVARIANCE).T
Net = list[Array]
"""The 3-pixel kernel; the weights of the residual, texture, observation and bias; and the read-out."""


def draw(count: int, rng: np.random.Generator) -> tuple[Array, Array, Array]:
    """Returns the texture, the observation and the true flow."""
    texture = (rng.random((count, PIXELS)) < 0.1).astype(np.float32)
    flow = (rng.standard_normal((count, PIXELS)) @ ROOT).astype(np.float32)
    return texture, texture * (flow + NOISE * rng.standard_normal(flow.shape).astype(np.float32)), flow


def step(net: Net, texture: Array, seen: Array, state: Array) -> tuple[Array, Array]:
    """Returns the next state and its intermediate values."""
    padded = np.pad(state, ((0, 0), (1, 1), (0, 0)))
    miss = texture * (state @ net[2]) - seen
    made_from = np.concatenate(
        [padded[:, :-2], state, padded[:, 2:], np.stack([miss, texture, seen, np.ones_like(seen)], axis=2)], axis=2
    )
    inner = made_from @ np.concatenate(net[:2])
    return inner / np.sqrt(1 + inner * inner), made_from


def gradient(net: Net, texture: Array, seen: Array, flow: Array) -> Net:
    """Returns the gradient of half the mean squared error after 18 steps, truncated to the last three."""
    state, taken = np.zeros((*flow.shape, CHANNELS), np.float32), []
    for index in range(18):
        after, made_from = step(net, texture, seen, state)
        if index >= 15:
            taken.append((state, after, made_from))
        state = after
    error = (state @ net[2] - flow) / flow.size
    found, gradients = [np.zeros_like(part) for part in net], error[..., None] * net[2]
    found[2] += np.tensordot(error, state, 2)
    for before, after, made_from in taken[::-1]:
        inner = gradients * (1 - after * after) ** 1.5
        both = np.tensordot(made_from, inner, ((0, 1), (0, 1)))
        found[0] += both[:-4]
        found[1] += both[-4:]
        on_flow = texture * (inner @ net[1][0])
        found[2] += np.tensordot(on_flow, before, 2)
        near = (inner @ net[0].T).reshape(*flow.shape, 3, CHANNELS)
        gradients = near[:, :, 1] + on_flow[..., None] * net[2]
        gradients[:, :-1] += near[:, 1:, 0]
        gradients[:, 1:] += near[:, :-1, 2]
    return found


def run(rng: np.random.Generator) -> float:
    """Returns the squared error on new frames, relative to the optimal estimator."""
    near, fall = 0.5 / math.sqrt(3 * CHANNELS), 0.5 / math.sqrt(CHANNELS)
    net: Net = [
        rng.standard_normal((3 * CHANNELS, CHANNELS)) * near,
        rng.standard_normal((4, CHANNELS)) * [[0.3], [0.3], [0.3], [0]],
        rng.standard_normal(CHANNELS) * fall,
    ]
    net = [part.astype(np.float32) for part in net]
    moments = [(np.zeros_like(part), np.zeros_like(part)) for part in net]
    for update in range(UPDATES):
        gradients = gradient(net, *draw(6, rng))
        length = max(1.0, math.sqrt(sum(float((slope**2).sum()) for slope in gradients)))
        size = 0.01 * min(1, 2 * (1 - update / UPDATES) + 0.02) / (1 - 0.9 ** (update + 1))
        for part, slope, (mean, square) in zip(net, gradients, moments, strict=True):
            mean += 0.1 * (slope / length - mean)
            square += 0.001 * ((slope / length) ** 2 - square)
            part -= size * mean / (np.sqrt(square / (1 - 0.999 ** (update + 1))) + 1e-8)
    texture, seen, flow = draw(128, rng)
    state = np.zeros((*flow.shape, CHANNELS), np.float32)
    for _ in range(108):
        state, _ = step(net, texture, seen, state)
    precision = np.linalg.inv(COVARIANCE) + texture[:, :, None] * np.eye(PIXELS) / NOISE**2
    best = np.linalg.solve(precision, seen[..., None] / NOISE**2)[..., 0]
    return float(((state @ net[2] - flow) ** 2).sum() / ((best - flow) ** 2).sum())
