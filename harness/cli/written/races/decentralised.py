"""An entry of the `decentralised` race: subgradient steps and gossip. Run it with `reproduce race FILE.py`."""

from typing import Any

RACE = "decentralised"
# Each name is an argument of `method`: ("log", low, high), ("linear", low, high) or a list of choices.
TUNE = {"rate": ("log", 0.03, 30)}


def method(problem: Any, rate: float) -> Any:
    """Spends at most `problem.budget` units of time and returns one row per node."""
    x = problem.start  # Zeros of shape (nodes, dimension).
    steps = problem.budget // (1 + problem.delay)
    for t in range(steps):
        x -= rate * (1 - t / steps) * problem.subgradients(x)  # Takes one unit.
        x -= problem.gossip(x)  # Takes `problem.delay` units. Only gossip may combine rows.
    return x
