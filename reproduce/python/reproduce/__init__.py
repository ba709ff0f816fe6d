"""Run published optimisation results, and race your own method against tuned baselines.

>>> import reproduce
>>> run = reproduce.run("sparsified-sgd/digits-methods", set={"percent": [0.1, 1]})
>>> run.table, run.curves, run.scalars, run.claims

Every function calls the `reproduce` program that is installed with this package, and shares its cache.
"""

from ._commands import Comparison, Results, Verification, claims, compare, experiments, export, papers, results, verify
from ._problems import Problem, Workload
from ._program import InputError, ReproduceError, RunError, find_program
from ._race import Race, race
from ._run import Run, run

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
