"""Minimises a smooth, strongly convex loss with a first-order rule, estimating the constants that are not given."""

from __future__ import annotations

import itertools
import math
from dataclasses import dataclass, field

import numpy as np

from .._program import InputError
from ._checks import Array
from ._curvature import Curvature, estimate_curvature
from ._rules import Gradient, Rule, enough_steps

MAX_RUNS = 200
MAX_STEPS = 10**6
MAX_BACKOFF = 1e20
# Momentum is unstable from 4/3 of the assumed smoothness on.
MAX_SECANT = 1.3
# Below this fraction of the estimated convexity, the steps are so short that a new Hessian pays.
MIN_SECANT = 0.5


class TooManySteps(InputError):
    """The condition number needs more steps than the limit."""


@dataclass(frozen=True, eq=False)
class Path:
    """A converged descent."""

    history: list[Array]
    curvature: Curvature
    """The constants at the last iterate."""
    excess_loss: float
    gradients: int
    """The mean gradients that it took, including those for Hessians."""


@dataclass
class _Run:
    """Steps with fixed constants. A run that diverged has none."""

    iterates: list[Array] = field(default_factory=list)
    secant: float = 0.0
    """If the run met more curvature than it assumed, their ratio."""


@dataclass(frozen=True, eq=False)
class Descent:
    """A rule and its settings. A constant that is `None` is estimated from the Hessian."""

    rule: Rule
    start: Array
    smoothness: float | None
    convexity: float | None
    accuracy: float

    def minimise(self, mean_gradient: Gradient, g: Array) -> Path | None:
        """Descends from the start, whose gradient is g, until ‖g‖²/(2μ) ≤ `accuracy`. Returns `None` on failure."""
        history, backoff, gradients = [self.start], 1.0, 1

        def gradient(theta: Array) -> Array:
            nonlocal gradients
            gradients += 1
            return mean_gradient(theta)

        curvature = estimate_curvature(gradient, self.start, g, self.smoothness, self.convexity, None)
        if curvature is None or not np.isfinite(g).all():
            return None
        for _ in range(MAX_RUNS):
            if (excess := curvature.excess_loss(g)) <= self.accuracy:
                return Path(history, curvature, excess, gradients)
            run = self._run(gradient, history[-1], g, curvature, backoff)
            end = self._check(gradient, history[-1], g, run.iterates[-1], curvature) if run.iterates else None
            may_retry = self.smoothness is None and backoff < MAX_BACKOFF
            if (end is None and not may_retry) or len(history) > MAX_STEPS:
                return None
            backoff *= min(max(run.secant, 2), 16) if run.secant else 16 if end is None else 1 / 4
            if end is not None:
                old, (g, curvature) = curvature, end
                history += run.iterates
                if curvature.basis is old.basis:
                    # The new Hessian may already show the curvature that the run met.
                    backoff *= min(1, old.smoothness / curvature.smoothness)
            backoff = max(1, backoff)
        return None

    def _check(
        self, gradient: Gradient, origin: Array, first: Array, theta: Array, old: Curvature
    ) -> tuple[Array, Curvature] | None:
        """Returns the gradient and the constants at a run's end θ, or `None` if the run overshot."""
        g, step = gradient(theta), theta - origin
        # Where the gradient is bounded, a step can be far too long and still pass the secant test.
        if not np.isfinite(g).all() or (self.smoothness is None and g @ step > -(first @ step) / 2):
            return None
        curvature = estimate_curvature(gradient, theta, g, self.smoothness, self.convexity, old.basis)
        return None if curvature is None else (g, curvature)

    def _run(self, gradient: Gradient, origin: Array, first: Array, curvature: Curvature, backoff: float) -> _Run:
        """Descends from `origin`, whose gradient is `first`, with L multiplied by `backoff`."""
        L, mu = backoff * curvature.smoothness, curvature.convexity
        condition, target = curvature.smoothness / mu, math.sqrt(2 * mu * self.accuracy)
        reduction = math.sqrt(curvature.excess_loss(first) / self.accuracy)
        steps = enough_steps(self.rule, condition, reduction)
        if steps > MAX_STEPS:
            raise TooManySteps(
                f"the condition number {condition:.1e} needs up to {steps:.1e} steps, above the limit of "
                f"{MAX_STEPS:.0e}; standardise the data, add a ridge penalty, or omit smoothness and convexity"
            )
        if backoff > 1:
            # The Hessian misled the last run, so renew it soon.
            steps = min(steps, enough_steps(self.rule, condition, 1))

        def theta(phi: Array) -> Array:
            return np.asarray(origin + curvature.step(phi))

        def local_gradient(phi: Array) -> Array:
            return curvature.local(gradient(theta(phi)) if phi.any() else first)

        run, last = _Run(), None
        for y, g, iterate in itertools.islice(self.rule(local_gradient, np.zeros(len(origin)), L, mu), steps):
            norm = math.sqrt(g @ g)
            if last is not None and self.smoothness is None:
                secant = _secant(y - last[0], g - last[1], target) / L
                if not secant <= MAX_SECANT:
                    # Go back to the last point that passed this test.
                    run.iterates[-2:] = [theta(last[0])] if len(run.iterates) > 1 else []
                    run.secant = float(np.nan_to_num(secant, nan=math.inf))
                    return run
            if not norm < 10 * math.sqrt(L / mu) * reduction * target:
                return _Run()
            if norm <= target:
                return _Run([*run.iterates, theta(y - g / L)])
            run.iterates.append(theta(iterate))
            # A Hessian costs one gradient per parameter, so a run takes at least as many steps.
            if last is not None and self.smoothness is None and self.convexity is None and len(run.iterates) >= len(g):
                step = y - last[0]
                if 0 < step @ (g - last[1]) < MIN_SECANT * mu * (step @ step):
                    return run
            last = y, g
        # With a checked smoothness the loss falls, even where the gradient's norm does not.
        return run if self.smoothness is None or norm <= 0.9 * reduction * target else _Run()


def _secant(step: Array, change: Array, noise: float) -> float:
    """Returns the smoothness that a convex loss needs for this change of its gradient, which is accurate to `noise`."""
    size = max(math.sqrt(change @ change), noise) - noise if np.isfinite(change).all() else math.nan
    return float(size * size / (abs(change @ step) + noise * math.sqrt(step @ step))) if size else 0.0
