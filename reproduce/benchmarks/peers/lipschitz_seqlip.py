"""The Lipschitz constant of networks of two layers, by branch and bound over their activation patterns."""

import numpy as np
from numpy.typing import NDArray
from work import Work

WORK = Work("two-layers", "bases=own networks=20 spectrum=gaussian width=12", "overestimate", within=0.1, replicates=5)
Matrix = NDArray[np.float64]


def norm(matrix: Matrix) -> float:
    return float(np.linalg.svd(matrix, compute_uv=False)[0])


def greedy(units: Matrix) -> float:
    """Flips one unit at a time greedily, starting with all active, until no flip improves the norm."""
    signs, product = -np.ones(len(units)), units.sum(axis=0)
    best = norm(product)
    while True:
        flipped = product + signs[:, None, None] * units
        norms = np.linalg.svd(flipped, compute_uv=False)[:, 0]
        unit = int(norms.argmax())
        if norms[unit] <= best * (1 + 1e-12):
            return best
        best, product = float(norms[unit]), flipped[unit]
        signs[unit] *= -1


def exact(left: Matrix, right: Matrix) -> float:
    """Returns the maximum norm of left · diag(pattern) · right over all patterns of 0 and 1."""
    factor = np.sqrt(np.linalg.norm(right, axis=1) / np.linalg.norm(left, axis=0))
    left, right = left * factor, right / factor[:, None]
    order = np.argsort(-np.linalg.norm(right, axis=1))
    left, right = left[:, order], right[order]
    units = left.T[:, :, None] * right[:, None, :]
    rest = [0.5 * norm(left[:, index:]) * norm(right[index:]) for index in range(len(units))] + [0.0]
    best = greedy(units)

    def visit(product: Matrix, decided: int) -> None:
        nonlocal best
        here = norm(product)
        if here + rest[decided] <= best * (1 + 1e-12):
            return
        if decided == len(units):
            best = here
            return
        visit(product + 0.5 * units[decided], decided + 1)
        visit(product - 0.5 * units[decided], decided + 1)

    visit(0.5 * units.sum(axis=0), 0)
    return best


def run(rng: np.random.Generator) -> float:
    """Returns the product of the layers' norms over the true constant, as a geometric mean of 20 networks."""
    ratios = []
    for _ in range(20):
        first, second = rng.standard_normal((2, 12, 12))
        ratios.append(norm(first) * norm(second) / exact(second, first))
    return float(np.exp(np.log(ratios).mean()))
