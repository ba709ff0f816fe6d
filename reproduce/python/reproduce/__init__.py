"""Run published optimisation results, and race your own method against tuned baselines.

>>> import reproduce
>>> run = reproduce.run("sparsified-sgd/digits-methods", set={"percent": [0.1, 1]})
>>> run.table, run.curves, run.scalars, run.claims

Every function calls the `reproduce` program that is installed with this package, and shares its cache.
"""

from __future__ import annotations

from importlib import import_module
from typing import TYPE_CHECKING

from ._program import InputError, ReproduceError, RunError, find_program

if TYPE_CHECKING:
    from ._commands import (
        Comparison,
        Results,
        Verification,
        claims,
        compare,
        experiments,
        export,
        papers,
        results,
        verify,
    )
    from ._problems import Problem, Workload
    from ._race import Race, race
    from ._run import Run, run
else:

    def __getattr__(name: str) -> object:
        # These modules import polars, which `reproduce.methods` does not need.
        if name not in __all__:
            raise AttributeError(f"module {__name__!r} has no attribute {name!r}")
        for module in ("._commands", "._problems", "._race", "._run"):
            for key, value in vars(import_module(module, __name__)).items():
                if key in __all__:
                    globals().setdefault(key, value)
        return globals()[name]

    def __dir__() -> list[str]:
        return sorted({*globals(), *__all__})


__all__ = [
    "Comparison",
    "InputError",
    "Problem",
    "Race",
    "ReproduceError",
    "Results",
    "Run",
    "RunError",
    "Verification",
    "Workload",
    "claims",
    "compare",
    "experiments",
    "export",
    "find_program",
    "papers",
    "race",
    "results",
    "run",
    "verify",
]
