"""Training a ResNet on digits by Adam, with the time steps of its six layers."""

import math

import numpy as np
from data import digits
from work import Work

WORK = Work(
    "digits",
    "batch=25 data=digits depth=6 epochs=10 examples=500 horizon=1 layers=plain network=resnet order=0.5 problems=1 "
    "rate=0.01 step-sizes=learned tests=1000 width=12",
    "steps-sum",
    within=0.15,
    replicates=10,
)


def run(rng: np.random.Generator) -> float:
    """Returns the sum of the time steps after ten epochs."""
    images, classes = digits(rng, 500)
    images, answers = images.astype(np.float32), np.eye(10, dtype=np.float32)[classes]
    shapes = [(64, 12), *[(12, 12)] * 6, (12, 10)]
    weights = [(rng.standard_normal(shape) / math.sqrt(shape[0])).astype(np.float32) for shape in shapes]
    biases = [np.zeros(shape[1], np.float32) for shape in shapes]
    parameters = [*weights, *biases, np.full(6, 1 / 6)]
    steps = parameters[-1]
    moments = [(np.zeros_like(part), np.zeros_like(part)) for part in parameters]
    count = 0
    for epoch in range(10):
        for batch in rng.permutation(500).reshape(-1, 25):
            count += 1
            states, layers = [np.tanh(images[batch] @ weights[0] + biases[0])], []
            for layer in range(6):
                layers.append(np.tanh(states[-1] @ weights[layer + 1] + biases[layer + 1]))
                states.append(states[-1] + np.float32(steps[layer]) * layers[-1])
            gradients = np.exp(states[-1] @ weights[-1] + biases[-1])
            gradients = (gradients / gradients.sum(axis=1, keepdims=True) - answers[batch]) / 25
            found = [states[-1].T @ gradients]
            sums, in_steps = [gradients.sum(axis=0)], np.zeros(6)
            gradients = gradients @ weights[-1].T
            for layer in range(5, -1, -1):
                in_steps[layer] = (gradients * layers[layer]).sum()
                inner = np.float32(steps[layer]) * gradients * (1 - layers[layer] ** 2)
                found.insert(0, states[layer].T @ inner)
                sums.insert(0, inner.sum(axis=0))
                gradients = gradients + inner @ weights[layer + 1].T
            gradients = gradients * (1 - states[0] ** 2)
            found.insert(0, images[batch].T @ gradients)
            sums.insert(0, gradients.sum(axis=0))
            size = 0.01 * (1 - epoch / 10) / (1 - 0.9**count)
            for part, slope, (mean, square) in zip(parameters, [*found, *sums, in_steps], moments, strict=True):
                mean += 0.1 * (slope - mean)
                square += 0.001 * (slope**2 - square)
                part -= size * mean / (np.sqrt(square / (1 - 0.999**count)) + 1e-8)
            np.maximum(steps, 1e-4, out=steps)
    return float(steps.sum())
