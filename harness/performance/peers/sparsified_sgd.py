"""Four nodes that each send a sixteenth of their gradients and remember the rest, beside four that send all."""

import numpy as np
from work import Work

WORK = Work(
    "level",
    "dimension=64 horizon=4000 method=topk-ef nodes=4 sparsity=16 step-size=1",
    "price",
    within=0.3,
    replicates=4,
)
DIMENSION, STEPS, NODES, KEPT, STEP_SIZE, RIDGE = 64, 4_000, 4, 4, 1, 0.05


def run(random: np.random.Generator) -> float:
    """By how much the excess loss is higher, as a share."""
    rows = random.standard_normal((16 * DIMENSION, DIMENSION))
    rows /= np.linalg.norm(rows, axis=1, keepdims=True)
    targets = rows @ random.standard_normal(DIMENSION) + 0.5 * random.standard_normal(len(rows))
    hessian = rows.T @ rows / len(rows) + RIDGE * np.eye(DIMENSION)
    minimiser = np.linalg.solve(hessian, rows.T @ targets / len(rows))
    parts = random.permutation(len(rows)).reshape(NODES, -1)
    drawn = parts[np.arange(NODES), random.integers(parts.shape[1], size=(STEPS, NODES))]

    def level(is_sparse: bool) -> float:
        point, memory, levels = minimiser.copy(), np.zeros((NODES, DIMENSION)), []
        for step, places in enumerate(drawn, 1):
            inputs = rows[places]
            residuals = inputs @ point - targets[places]
            memory += STEP_SIZE * (residuals[:, None] * inputs + RIDGE * point)
            if is_sparse:
                largest = np.argpartition(np.abs(memory), -KEPT, axis=1)[:, -KEPT:]
                sent = np.zeros_like(memory)
                np.put_along_axis(sent, largest, np.take_along_axis(memory, largest, axis=1), axis=1)
            else:
                sent = memory.copy()
            memory -= sent
            point -= sent.mean(axis=0)
            if step >= STEPS // 4 and step % 5 == 0:
                away = point - minimiser
                levels.append(0.5 * away @ hessian @ away)
        return float(np.mean(levels))

    return level(is_sparse=True) / level(is_sparse=False) - 1
