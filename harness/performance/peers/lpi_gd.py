"""SVRG on logistic regression with sixteen choices of step size and epoch: calls of the best one to a gap of 1e-6."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "race",
    "budget=100000 condition=100 data=uniform degree=3 grid-factor=11 loss=varied method=svrg samples=10000 target=1e-6",
    "calls",
    within=0.5,
    replicates=5,
)
Vector = NDArray[np.float64]
COUNT, WIDTH, CONDITION, TARGET = 10_000, 10, 100, 1e-6


def sigmoid(z: Vector) -> Vector:
    return 1 / (1 + np.exp(-z))


def run(random: np.random.Generator) -> float:
    points = random.uniform(0.1, 0.9, COUNT)
    features = np.cos(np.outer(points, 3 * random.standard_normal(WIDTH)) + random.uniform(0, 2 * np.pi, WIDTH))
    features *= np.sqrt(2 / WIDTH)
    labels = 0.5 + 0.4 * np.cos(random.uniform(9, 12) * points + random.uniform(0, 2 * np.pi))
    convexity = 0.25 * 2 / (CONDITION - 1)
    smoothness = CONDITION * convexity

    def loss(theta: Vector) -> float:
        z = features @ theta
        return float((np.logaddexp(0, z) - labels * z).mean() + convexity / 2 * theta @ theta)

    def gradient(theta: Vector) -> Vector:
        return features.T @ (sigmoid(features @ theta) - labels) / COUNT + convexity * theta

    best = np.zeros(WIDTH)
    for _ in range(20):
        share = sigmoid(features @ best)
        curvature = (features.T * (share * (1 - share))) @ features / COUNT + convexity * np.eye(WIDTH)
        best -= np.linalg.solve(curvature, gradient(best))
    goal, least, order = loss(best) + TARGET, 100 * COUNT, int(random.integers(2**32))

    def calls(length: int, step_size: float) -> int:
        draws, theta, calls, since = np.random.default_rng(order), np.zeros(WIDTH), 0, 0
        while True:
            if since == 0:
                snapshot = theta.copy()
                calls += COUNT
                full = gradient(snapshot)
            steps = min(COUNT // 50, length - since)
            for row in features[draws.integers(COUNT, size=steps)]:
                difference = sigmoid(row @ theta) - sigmoid(row @ snapshot)
                theta -= step_size * (difference * row + convexity * (theta - snapshot) + full)
            since = (since + steps) % length
            calls += 2 * steps
            if calls > least or loss(theta) <= goal:
                return calls

    for length in (2 * CONDITION, 8 * CONDITION, COUNT // 2, 2 * COUNT):
        for factor in (1, 0.5, 0.25, 0.1):
            least = min(least, calls(length, factor / smoothness))
    return float(least)
