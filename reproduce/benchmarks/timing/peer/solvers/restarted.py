"""scikit-learn's solver for benchopt, which restarts it with one more iteration each time."""

from __future__ import annotations

from typing import ClassVar

from algorithms import Array, Problem, restarted
from benchopt import BaseSolver
from benchopt.stopping_criterion import SufficientProgressCriterion


class Solver(BaseSolver):
    name = "restarted"
    parameters: ClassVar[dict[str, list[object]]] = {"method": ["restarted"], "steps": [1]}
    stopping_criterion = SufficientProgressCriterion(strategy="iteration")

    def set_objective(self, problem: Problem) -> None:
        self.problem = problem

    def get_next(self, stop_val: int) -> int:
        return min(stop_val + 1, self.steps)

    def warm_up(self) -> None:
        restarted(self.problem, 1)

    def run(self, n_iter: int) -> None:
        self.w = restarted(self.problem, n_iter) if n_iter else self.problem.zero()

    def get_result(self) -> dict[str, Array]:
        return {"w": self.w}
