"""First-order update rules for an L-smooth, μ-strongly convex loss.

Each rule evaluates one gradient per step, and yields the point, its gradient and the new iterate.
"""

from __future__ import annotations

import math
from collections.abc import Iterator
from typing import TYPE_CHECKING, Callable

from ._checks import Array

if TYPE_CHECKING:
    from typing import TypeAlias

Gradient: TypeAlias = "Callable[[Array], Array]"
Steps: TypeAlias = "Iterator[tuple[Array, Array, Array]]"
Rule: TypeAlias = "Callable[[Gradient, Array, float, float], Steps]"


def plain(gradient: Gradient, theta: Array, L: float, mu: float) -> Steps:
    """Gradient descent with the step size 1/L."""
    while True:
        y, g = theta, gradient(theta)
        theta = y - g / L
        yield y, g, theta


def nesterov(gradient: Gradient, theta: Array, L: float, mu: float) -> Steps:
    """Nesterov's method with constant momentum."""
    momentum, y = (math.sqrt(L / mu) - 1) / (math.sqrt(L / mu) + 1), theta
    while True:
        g = gradient(y)
        previous, theta = theta, y - g / L
        yield y, g, theta
        y = theta + momentum * (theta - previous)


def similar_triangles(gradient: Gradient, theta: Array, L: float, mu: float) -> Steps:
    """The method of similar triangles. After a step, the excess loss is at most ‖θ₀ − θ*‖²/(2A)."""
    u, A = theta, 0.0
    while True:
        c = 1 + mu * A
        a = (c + math.sqrt(c) * math.sqrt(c + 4 * L * A)) / (2 * L)
        fraction = a / (A + a)
        y = theta + fraction * (u - theta)
        g = gradient(y)
        u = u + a / (c + mu * a) * (mu * (y - u) - g)
        theta = theta + fraction * (u - theta)
        yield y, g, theta
        # By then all ratios have converged, and A would soon overflow.
        A = min(A + a, 1e100 / mu)


def catalyst(gradient: Gradient, theta: Array, L: float, mu: float) -> Steps:
    """Catalyst (Lin, Mairal and Harchaoui, 2018): gradient descent on h(z) = F(z) + κ‖z − y‖²/2, with momentum on y."""
    kappa = max(L - 2 * mu, mu)
    root = math.sqrt(mu / (mu + kappa))
    momentum, delta = (1 - root) / (1 + root), root / (2 - root)
    y = z = theta
    while True:
        point, g = z, gradient(z)
        h = g + kappa * (z - y)
        # The relative criterion h(z) − min h ≤ δκ‖z − y‖²/2, through the bound ‖∇h‖²/(2(μ + κ)).
        if h @ h / (mu + kappa) <= delta * kappa * ((z - y) @ (z - y)):
            y, theta = z + momentum * (z - theta), z
            z = y
        else:
            z = z - h / (L + kappa)
        yield point, g, theta


ACCELERATIONS: dict[str, Rule] = {"nesterov": nesterov, "similar-triangles": similar_triangles, "catalyst": catalyst}


def enough_steps(rule: Rule, condition: float, reduction: float) -> int:
    """Returns about the most steps that a rule needs to divide the gradient's norm by `reduction`."""
    root = math.sqrt(condition)
    per_e_fold = condition if rule is plain else 12 * root if rule is catalyst else 2 * root
    return math.ceil(per_e_fold * math.log(5 * root * reduction))
