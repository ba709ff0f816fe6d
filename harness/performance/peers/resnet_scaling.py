"""Training residual networks of 16 to 256 layers with Adam: how the scale of the branches falls with the depth."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "released-steps",
    "activation=tanh data=synthetic delta=shared depth-divisor=1 depth-ratio=2 max-depth=256 max-epochs=200 min-depth=16 "
    "steps=released tolerance=0.01",
    "alpha",
    within=0.1,
    replicates=5,
)
Array = NDArray[np.float32]
WIDTH, BATCH, SAMPLES = 10, 32, 1024


class Adam:
    def __init__(self, parameters: Array) -> None:
        self.parameters, self.step = parameters, 0
        self.mean, self.square = np.zeros_like(parameters), np.zeros_like(parameters)

    def update(self, gradient: Array) -> None:
        self.step += 1
        self.mean += np.float32(0.1) * (gradient - self.mean)
        self.square += np.float32(0.001) * (gradient * gradient - self.square)
        root = np.sqrt(self.square / np.float32(1 - 0.999**self.step)) + np.float32(1e-8)
        self.parameters -= np.float32(0.01 / (1 - 0.9**self.step)) * self.mean / root


def train(depth: int, inputs: Array, targets: Array, random: np.random.Generator) -> float:
    """The trained scale of all branches."""
    start = random.standard_normal((depth, WIDTH + 1, WIDTH)) * 0.01 / (depth * WIDTH)
    start[:, WIDTH] *= np.sqrt(WIDTH)
    parameters = np.append(start.ravel(), 1 / depth).astype(np.float32)
    layers = parameters[:-1].reshape(start.shape)
    adam, gradient = Adam(parameters), np.zeros_like(parameters)
    slopes = gradient[:-1].reshape(start.shape)
    branches = np.empty((depth, BATCH, WIDTH), np.float32)
    states = np.empty((depth + 1, BATCH, WIDTH), np.float32)
    best, idle = np.inf, 0
    for _ in range(200):
        loss = 0.0
        for rows in random.permutation(SAMPLES).reshape(-1, BATCH):
            scale, states[0] = abs(parameters[-1]), inputs[rows]
            for layer, state, branch, after in zip(layers, states, branches, states[1:], strict=False):
                np.tanh(state @ layer[:-1] + layer[-1], out=branch)
                np.add(state, scale * branch, out=after)
            error = states[-1] - targets[rows]
            loss += float((error * error).mean()) * BATCH / SAMPLES
            error *= np.float32(2 / error.size)
            in_scale = np.float32(0)
            for place in range(depth - 1, -1, -1):
                branch, layer = branches[place], layers[place]
                in_scale += np.vdot(error, branch)
                inner = scale * error * (1 - branch * branch)
                np.matmul(states[place].T, inner, out=slopes[place, :-1])
                inner.sum(axis=0, out=slopes[place, -1])
                error += inner @ layer[:-1].T
            gradient[-1] = in_scale * np.sign(parameters[-1])
            adam.update(gradient)
        best, idle = (loss, 0) if loss < 0.99 * best else (best, idle + 1)
        if loss < 0.01 or idle == 5:
            break
    return float(abs(parameters[-1]))


def run(random: np.random.Generator) -> float:
    inputs = random.uniform(-1, 1, (SAMPLES, WIDTH))
    targets = inputs.copy()
    for angle in 5 * np.pi * np.arange(100) / 100:
        targets += 0.1 * np.tanh(np.sin(angle) * targets + np.cos(angle))
    pair = [(rows / np.linalg.norm(rows, axis=1, keepdims=True)).astype(np.float32) for rows in (inputs, targets)]
    depths = [16, 32, 64, 128, 256]
    scales = [train(depth, pair[0], pair[1], random) for depth in depths]
    return float(-np.polyfit(np.log(depths), np.log(scales), 1)[0])
