"""Plain and accelerated gradient descent on a smooth, strongly convex loss."""

from __future__ import annotations

import math
from dataclasses import dataclass, field
from typing import Callable

import numpy as np

from .._program import InputError
from ._checks import Array

MAX_RESTARTS = 30
MAX_STEPS = 10**6
MAX_HESSIAN_SIZE = 1000


@dataclass
class Descent:
    """Optimiser state. A constant that is `None` is estimated from the Hessian."""

    theta: Array
    smoothness: float | None
    convexity: float | None
    accelerated: bool
    history: list[Array] = field(default_factory=list)

    def minimise(self, gradient: Callable[[Array], Array], accuracy: float) -> float | None:
        """Descends until ‖g‖²/(2μ) ≤ `accuracy`, and returns μ. Returns `None` if it does not converge."""
        backoff = 1
        # Estimated constants hold only locally, so each run is checked with the constants at its end.
        for _ in range(MAX_RESTARTS):
            g = gradient(self.theta)
            smoothness, convexity = self._constants(gradient, g)
            if not 0 < 1e-7 * smoothness < convexity:
                return None
            norm, target = float(np.linalg.norm(g)), math.sqrt(2 * convexity * accuracy)
            if norm <= target:
                return convexity
            if not self._run(gradient, backoff * max(smoothness, convexity), convexity, norm, target):
                if self.smoothness is not None:
                    return None
                backoff *= 2
        return None

    def _run(self, gradient: Callable[[Array], Array], L: float, mu: float, initial: float, target: float) -> bool:
        """Tries to reduce the gradient's norm from `initial` to `target`. Keeps the steps if they made progress."""
        root = math.sqrt(L / mu)
        momentum = (root - 1) / (root + 1) if self.accelerated else 0
        steps = math.ceil((2 * root if self.accelerated else L / mu) * math.log(5 * root * initial / target))
        if steps > MAX_STEPS:
            raise InputError(
                f"the condition number {L / mu:.1e} needs up to {steps:.1e} steps, above the limit of {MAX_STEPS:.0e}; "
                "standardise the data or add a ridge penalty"
            )
        y, path = self.theta, [self.theta]
        for _ in range(steps):
            g = gradient(y)
            path.append(y - g / L)
            y = path[-1] + momentum * (path[-1] - path[-2])
            norm = np.linalg.norm(g)
            if not target < norm < 10 * root * initial:
                break
        if not norm <= max(target, 0.9 * initial):
            return False
        self.theta = path[-1]
        self.history += path[1:]
        return True

    def _constants(self, gradient: Callable[[Array], Array], g: Array) -> tuple[float, float]:
        """Returns L and μ: as given, or the extreme eigenvalues of a finite-difference Hessian at θ."""
        if self.smoothness is not None and self.convexity is not None:
            return self.smoothness, self.convexity
        if len(g) > MAX_HESSIAN_SIZE:
            raise InputError(f"pass smoothness and convexity for more than {MAX_HESSIAN_SIZE} parameters")
        shifts = np.diag(1e-4 * (1 + np.abs(self.theta)))
        hessian = np.array([(gradient(self.theta + shift) - g) / shift.max() for shift in shifts])
        if not np.isfinite(hessian).all():
            return math.nan, math.nan
        eigenvalues = np.linalg.eigvalsh((hessian + hessian.T) / 2)
        return self.smoothness or float(eigenvalues[-1]), self.convexity or float(eigenvalues[0])
