"""Learning a sparse vector by a diagonal linear network, from 16 samples of 400 inputs."""

import math

import numpy as np
from work import Work

WORK = Work(
    "nested",
    "common=1 features=few few-features=4 inputs=400 method=single-task pretrained-features=20 samples=16 strength=1",
    "error",
    within=0.2,
    replicates=20,
)


def run(rng: np.random.Generator) -> float:
    """Returns the squared distance from the unit-norm target."""
    inputs = rng.standard_normal((16, 400))
    inputs *= math.sqrt(400) / np.linalg.norm(inputs, axis=1, keepdims=True)
    vector = np.zeros(400)
    vector[:4] = rng.choice([-0.5, 0.5], 4)
    step_size = np.float32(1 / np.linalg.norm(inputs, 2) ** 2)
    targets = (inputs @ vector).astype(np.float32)
    inputs = inputs.astype(np.float32)
    # The vector is rising[0] * rising[1] - falling[0] * falling[1].
    rising, falling = np.full((2, 2, 400), 1e-3, np.float32)
    for _ in range(200_000):
        solution = rising[0] * rising[1] - falling[0] * falling[1]
        errors = inputs @ solution - targets
        if errors @ errors < 16e-6:
            break
        change = step_size * (errors @ inputs)
        rising -= change * rising[::-1]
        falling += change * falling[::-1]
    return float(((solution - vector) ** 2).sum())
