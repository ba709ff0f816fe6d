"""Writes runs.csv: four optimisers on ten noisy quadratics, whose losses differ by orders of magnitude."""

import csv
import itertools
import math
import random
from pathlib import Path

DIMENSION, STEPS, NOISE = 20, 300, 0.1


def train(optimiser: str, lr: float, condition: int, scale: float, seed: int) -> float:
    """Returns the final loss. The learning rate decays linearly to 0."""
    rng = random.Random(f"{condition} {scale} {seed}")
    curvature = [condition ** (-i / (DIMENSION - 1)) for i in range(DIMENSION)]
    x = [rng.gauss(0, 1) for _ in curvature]
    first, second = [0.0] * DIMENSION, [0.0] * DIMENSION
    for step, (i, h) in itertools.product(range(1, STEPS + 1), enumerate(curvature)):
        gradient = h * x[i] + NOISE * math.sqrt(h) * rng.gauss(0, 1)
        first[i] += 0.1 * (gradient - first[i])
        second[i] += 0.01 * (gradient * gradient - second[i])
        adam = first[i] / (1 - 0.9**step) / math.sqrt(second[i] / (1 - 0.99**step))
        direction = {"sgd": gradient, "momentum": first[i], "sign": math.copysign(1, gradient), "adam": adam}
        x[i] -= lr * (1 - step / STEPS) * direction[optimiser]
    return scale * sum(h * (xi * xi) for h, xi in zip(curvature, x)) / 2


RATES = {"sgd": [0.3, 1, 3], "momentum": [1.0, 3, 10], "sign": [0.01, 0.03, 0.1], "adam": [0.01, 0.03, 0.1]}
PROBLEMS = list(itertools.product([30, 100, 300, 1000, 3000], [1, 1000]))

with Path(__file__).with_name("runs.csv").open("w", newline="") as file:
    table = csv.writer(file, lineterminator="\n")
    table.writerow(["optimiser", "lr", "problem", "seed", "loss"])
    for optimiser, rates in RATES.items():
        for lr, (condition, scale), seed in itertools.product(rates, PROBLEMS, range(3)):
            loss = train(optimiser, lr, condition, scale, seed)
            table.writerow([optimiser, lr, f"k{condition}-x{scale}", seed, f"{loss:.4g}"])
