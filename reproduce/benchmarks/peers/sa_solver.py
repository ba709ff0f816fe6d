"""SA-Solver with the noise of the usual reverse diffusion: 10,000 samples from a mixture in 20 steps, on three grids."""

import math
from collections.abc import Callable

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "stochastic",
    "data=mixture method=sa-solver noise-level=1 particles=10000 prediction=data steps=20",
    "error",
    within=0.5,
    replicates=10,
)
Array = NDArray[np.floating]
COUNT, STEPS, FIRST, LAST = 10_000, 20, -5.0246, 4.5576
NODES, WEIGHTS = np.polynomial.legendre.leggauss(16)
ERF = np.vectorize(math.erf)


def signal(at: Array | float) -> Array | float:
    return 1 / np.sqrt(1 + np.exp(-2 * at))


def quantiles(fractions: Array, means: Array, deviations: Array) -> Array:
    """Returns equally spaced quantiles of a Gaussian mixture."""
    places = np.linspace((means - 9 * deviations).min(), (means + 9 * deviations).max(), 4000)
    inside = ERF((places[:, None] - means) / (math.sqrt(2) * deviations))
    return np.interp((np.arange(COUNT) + 0.5) / COUNT, 0.5 + 0.5 * inside @ fractions, places)


def coefficient(nodes: Array, index: int, start: float, end: float) -> float:
    """Returns the weight of the denoiser's value at a node in the integral of a step."""
    back = 0.5 * (end - start) * (1 + NODES)
    others = np.delete(nodes, index)
    lagrange = ((end - back[:, None] - others) / (nodes[index] - others)).prod(axis=1)
    return float((end - start) * signal(end) * (WEIGHTS * lagrange * np.exp(-2 * back)).sum())


def solve(grid: Array, denoise: Callable[[float, Array], Array], x: Array, rng: np.random.Generator) -> Array:
    """Samples with three evaluations in each predictor and four in each corrector, fewer in the first and last steps."""
    history = [denoise(grid[0], x)]

    def integral(last: int, count: int, start: float, end: float) -> Array:
        nodes = grid[last + 1 - count : last + 1]
        weights = [coefficient(nodes, index, start, end) for index in range(count)]
        return np.tensordot(weights, history[-count:], 1)

    for n in range(1, STEPS + 1):
        start, end, most = grid[n - 1], grid[n], STEPS - n + 1
        kept = np.exp(start - end) * signal(-end) / signal(-start)
        base = kept * x + signal(-end) * np.sqrt(-np.expm1(-2 * (end - start))) * rng.standard_normal(COUNT)
        x = base + integral(n - 1, min(3, n, most), start, end)
        if n < STEPS:
            history.append(denoise(end, x))
            x = base + integral(n, min(4, n + 1, most + 1), start, end)
    return x


def run(rng: np.random.Generator) -> float:
    """Returns the Wasserstein distance to the target distribution, on the best grid."""
    fractions, means, deviations = rng.uniform([0.5, -1.5, 0.1], [1.5, 1.5, 0.4], (4, 3)).T
    fractions = fractions / fractions.sum()
    means = means - fractions @ means
    scale = np.sqrt(fractions @ (means**2 + deviations**2))
    means, deviations = means / scale, deviations / scale

    def denoise(at: float, x: Array) -> Array:
        variances = (signal(at) * deviations) ** 2 + signal(-at) ** 2
        away = x[:, None] - signal(at) * means
        logarithms = np.log(fractions / np.sqrt(variances)) - away**2 / (2 * variances)
        chances = np.exp(logarithms - logarithms.max(axis=1, keepdims=True))
        guesses = means + signal(at) * deviations**2 / variances * away
        return (chances * guesses).sum(axis=1) / chances.sum(axis=1)

    fraction = np.arange(STEPS + 1) / STEPS
    times = 1 - 0.999 * fraction
    logarithm = -0.25 * times**2 * 19.9 - 0.05 * times
    roots = np.exp(-np.array([FIRST, LAST]) / 7)
    grids = [
        FIRST + fraction * (LAST - FIRST),
        logarithm - 0.5 * np.log(-np.expm1(2 * logarithm)),
        -7 * np.log(roots[0] + fraction * (roots[1] - roots[0])),
    ]
    start = quantiles(np.ones(1), np.zeros(1), np.ones(1))
    noisy = np.hypot(signal(LAST) * deviations, signal(-LAST))
    right = quantiles(fractions, signal(LAST) * means, noisy)
    return min(float(np.abs(np.sort(solve(grid, denoise, start, rng)) - right).mean()) for grid in grids)
