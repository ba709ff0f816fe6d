"""An entry of the `optimisers` race: SGD with linear decay. Run it with `reproduce race FILE.py`."""

from typing import Any

RACE = "optimisers"
# Each name is an argument of `method`: ("log", low, high), ("linear", low, high) or a list of choices.
TUNE = {"rate": ("log", 0.01, 10)}


def method(problem: Any, rate: float) -> Any:
    """Spends at most `problem.budget` gradients and returns the final parameters."""
    x = problem.start  # A float64 vector; `problem.shapes` lists its layers.
    for t in range(problem.budget):
        _loss, gradient = problem.gradient(x)
        x -= rate * (1 - t / problem.budget) * gradient
    return x
