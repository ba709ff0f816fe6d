"""The excess risk of interpolating series with and without memory: five spikes over a flat tail of n² dimensions."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work(
    "rates",
    "dimension=square lengths=4 processes=AR:0.7/white/AR:0.7 shortest=48 spike-draws=1 tail-draws=4",
    "risk-ratio",
    within=0.1,
    replicates=10,
)
Matrix = NDArray[np.floating]
SPIKES = 5


def risk(inverse: Matrix, noise: Matrix, normals: Matrix, target: Matrix, variances: Matrix) -> float:
    """Bias and variance, exact over the noise; `inverse` is that of the tail's Gram matrix."""
    samples, colour = len(noise), np.linalg.cholesky(noise)
    spikes = colour @ normals * np.sqrt(variances)
    images = inverse @ spikes
    missed = np.linalg.inv(np.eye(SPIKES) + spikes.T @ images)
    errors = missed @ target
    bias = variances @ errors**2 + errors @ (target - errors) / samples**2
    products = images.T @ noise @ images
    seen = missed @ products
    squares = np.diag(seen @ missed)
    whole = np.vdot(noise, inverse)
    return float(bias + variances @ squares + (whole - np.trace(seen) - squares.sum()) / samples**2)


def run(random: np.random.Generator) -> float:
    """The risk of the longest series with memory, over that without."""
    target = random.standard_normal(SPIKES)
    target /= np.linalg.norm(target)
    variances = 2 ** random.uniform(-1, 1, SPIKES)
    for samples in (48, 96, 192, 384):
        places = np.arange(samples)
        processes = np.eye(samples), 0.7 ** np.abs(places[:, None] - places)
        risks = np.zeros(2)
        for _ in range(4):
            # Bartlett's decomposition of the Gram matrix.
            factor = np.tril(random.standard_normal((samples, samples)), -1)
            factor[places, places] = np.sqrt(random.chisquare(samples**2 - places))
            inverse = np.linalg.inv(factor @ factor.T / samples**2)
            normals = random.standard_normal((samples, SPIKES))
            risks += [risk(inverse, noise, normals, target, variances) for noise in processes]
    return float(risks[1] / risks[0])
