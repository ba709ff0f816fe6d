"""The excess risk of interpolating AR(0.7) and white series, with five spikes over a flat tail of n² dimensions."""

from functools import partial

import numpy as np
from scipy.linalg import blas, lapack, toeplitz  # type: ignore[import-untyped]
from scipy.signal import lfilter  # type: ignore[import-untyped]
from work import Cell, Peer, Work

from compiled import F64

SPIKES, MEMORY = 5, 0.7


def bartlett(rng: np.random.Generator, factor: F64) -> None:
    """Overwrites the lower triangle with the Bartlett factor of a Wishart matrix."""
    n = len(factor)
    for i, row in enumerate(factor):
        rng.standard_normal(out=row[:i])
    np.fill_diagonal(factor, np.sqrt(rng.chisquare(n * n - np.arange(n))))


def risk(spikes: F64, images: F64, filtered: F64, trace: float, target: F64, variances: F64) -> float:
    """Returns bias plus variance, exact over the noise, from G⁻¹X, ΥG⁻¹X and tr(ΥG⁻¹)."""
    dimension = len(spikes) ** 2
    missed = np.linalg.inv(np.eye(SPIKES) + spikes.T @ images)
    errors, seen = missed @ target, missed @ (images.T @ filtered)
    squares = np.diag(seen @ missed)
    bias = variances @ errors**2 + errors @ (target - errors) / dimension
    return float(bias + variances @ squares + (trace - np.trace(seen) - squares.sum()) / dimension)


def run(lengths: list[int], rng: np.random.Generator, _cell: Cell) -> float:
    """Returns the ratio of the risks with and without memory, for the longest series."""
    target, variances = rng.standard_normal(SPIKES), 2 ** rng.uniform(-1, 1, SPIKES)
    target /= np.linalg.norm(target)
    for n in lengths:
        noise, factor, risks = toeplitz(MEMORY ** np.arange(n)), np.zeros((n, n)), np.zeros(2)
        for _ in range(4):
            bartlett(rng, factor)
            # The upper triangle of G⁻¹/n², in Fortran order.
            inverse = lapack.dpotri(factor.T, overwrite_c=True)[0]
            white = rng.standard_normal((n, SPIKES)) * np.sqrt(variances)
            innovations = white * np.sqrt(1 - MEMORY**2)
            innovations[0] = white[0]
            coloured = lfilter([1], [1, -MEMORY], innovations, axis=0)
            plain, images = np.hsplit(blas.dsymm(n * n, inverse, np.hstack([white, coloured])), 2)
            trace = n * n * np.trace(inverse)
            risks[0] += risk(white, plain, plain, trace, target, variances)
            trace = 2 * n * n * np.vdot(noise, inverse.T) - trace
            risks[1] += risk(coloured, images, noise @ images, trace, target, variances)
    return float(risks[1] / risks[0])


def peer(size: str, shortest: int, count: int, replicates: int) -> Peer:
    cell = (
        f"dimension=square lengths={count} processes=AR:0.7/white/AR:0.7 shortest={shortest} spike-draws=1 tail-draws=4"
    )
    work = Work("rates", cell, "risk-ratio", 0.15, replicates, size, case=size)
    return Peer(work, partial(run, [shortest << doubling for doubling in range(count)]), "SciPy")


PEERS = [peer("quick", 48, 4, 10), peer("full", 64, 5, 3)]
