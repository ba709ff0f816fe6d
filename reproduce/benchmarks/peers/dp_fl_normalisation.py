"""Private federated learning of odd and even digits with normalised messages, at each of eight step sizes."""

import math

import numpy as np
from data import digits
from work import Work

WORK = Work(
    "digits",
    "clients=100 draws=2 epsilon=4 images=mixed images-per-client=17 least-reach=-3 local-steps=2 "
    "method=normalise most-reach=4 rounds=30 threshold=any",
    "loss",
    within=0.05,
    replicates=10,
)


def run(rng: np.random.Generator) -> float:
    """Returns the loss at the best step size."""
    images, classes = digits(rng, 1700)
    images = np.column_stack([images, np.ones(1700)])
    images /= np.linalg.norm(images, axis=1, keepdims=True)
    images[classes % 2 == 1] *= -1
    clients, losses = images.reshape(100, 17, 65), []
    tail = math.log(1e5)
    noise = 2 / 100 * math.sqrt(30 / 2) / (math.sqrt(tail + 4) - math.sqrt(tail))
    draws = noise * rng.standard_normal((2, 30, 65))
    for reach in 2.0 ** np.arange(-3, 5):
        loss = 0.0
        for draw in draws:
            weights = np.zeros(65)
            for hidden in draw:
                message = np.zeros((100, 65, 1))
                for _ in range(2):
                    margins = clients @ (weights[:, None] - 4 * message)
                    message -= clients.swapaxes(1, 2) @ (1 / (1 + np.exp(margins))) / 17
                unit = message / np.linalg.norm(message, axis=1, keepdims=True)
                weights -= reach * (unit.mean(axis=0)[:, 0] + hidden)
            loss += np.logaddexp(0, -images @ weights).mean() / 2
        losses.append(loss)
    return float(min(losses))
