"""The constants of a loss near a point, from a finite-difference Hessian."""

from __future__ import annotations

from dataclasses import dataclass

import numpy as np

from .._program import InputError
from ._checks import Array
from ._rules import Gradient

MAX_HESSIAN_SIZE = 1000
# Above this condition number, estimated constants come with a preconditioner.
MAX_CONDITION = 2
# Up to this one, finite differences are precise enough to trust the preconditioner without measuring again.
MAX_TRUSTED_CONDITION = 100
MAX_RESCALINGS = 4


@dataclass(frozen=True, eq=False)
class Curvature:
    """L and μ in the coordinates φ of θ = θ₀ + `basis` @ φ. Without a basis, they refer to θ itself."""

    smoothness: float
    convexity: float
    basis: Array | None = None

    def step(self, phi: Array) -> Array:
        """Converts a step in φ to one in θ."""
        return phi if self.basis is None else np.asarray(self.basis @ phi)

    def local(self, g: Array) -> Array:
        """Converts a gradient in θ to one in φ."""
        return g if self.basis is None else np.asarray(g @ self.basis)

    def excess_loss(self, g: Array) -> float:
        """Returns the bound ‖g‖²/(2μ), for a gradient in θ."""
        g = self.local(g)
        return float(g @ g) / (2 * self.convexity)


def estimate_curvature(
    gradient: Gradient, theta: Array, g: Array, smoothness: float | None, convexity: float | None, basis: Array | None
) -> Curvature | None:
    """Completes the given constants at θ, whose gradient is g. Returns `None` if the loss is not strongly convex there.

    `basis` is the last estimate's preconditioner, if it had one.
    """
    if smoothness is not None and convexity is not None:
        return Curvature(smoothness, convexity)
    if len(g) > MAX_HESSIAN_SIZE:
        raise InputError(f"pass smoothness and convexity for more than {MAX_HESSIAN_SIZE} parameters")
    # Given constants refer to θ, so they rule out other coordinates.
    may_rescale = smoothness is None and convexity is None
    for _ in range(MAX_RESCALINGS + 1):
        hessian = _hessian(gradient, theta, g, basis)
        if hessian is None:
            return None
        eigenvalues = np.linalg.eigvalsh(hessian)
        L, mu = smoothness or float(eigenvalues[-1]), convexity or float(eigenvalues[0])
        if not may_rescale:
            return Curvature(max(L, mu), mu) if mu > 0 else None
        if 0 < L <= mu * MAX_CONDITION:
            return Curvature(L, mu, basis)
        whitening = _whitening(hessian)
        if whitening is None:
            return None
        basis = whitening if basis is None else basis @ whitening
        if 0 < L <= mu * MAX_TRUSTED_CONDITION:
            return Curvature(1, 1, basis)
    return None


def _hessian(gradient: Gradient, theta: Array, g: Array, basis: Array | None) -> Array | None:
    """Returns the Hessian in the coordinates of `basis`, or `None` if it is not finite."""
    directions = np.eye(len(g)) if basis is None else basis.T
    units = np.abs(directions) @ np.abs(theta) / (directions * directions).sum(axis=1)
    # A step must survive its addition to θ. A preconditioner's directions have about the right length already.
    lengths = 1e-4 * (1 + (units if basis is None else 1e-4 * units))
    rows = [_derivative(gradient, theta, g, direction, length) for direction, length in zip(directions, lengths)]
    hessian = np.array(rows) @ directions.T
    return (hessian + hessian.T) / 2 if np.isfinite(hessian).all() else None


def _derivative(gradient: Gradient, theta: Array, g: Array, direction: Array, length: float) -> Array:
    """Returns a forward difference, with a shorter step if it overflows and a longer one if it drowns in rounding."""
    for _ in range(4):
        change = gradient(theta + length * direction) - g
        derivative: Array = change / length
        if not np.isfinite(change).all():
            length *= 1e-4
        elif np.abs(change).max() < 1e-11 * np.abs(g).max():
            length *= 1e3
        else:
            break
    return derivative


def _whitening(hessian: Array) -> Array | None:
    """Returns coordinates in which the Hessian is near the identity, as far as its precision permits."""
    if not (hessian.diagonal() > 0).all():
        return None
    scales = hessian.diagonal() ** -0.5
    eigenvalues, vectors = np.linalg.eigh(scales[:, None] * hessian * scales)
    return np.asarray(scales[:, None] * vectors / np.sqrt(np.maximum(np.abs(eigenvalues), 1e-6)))
