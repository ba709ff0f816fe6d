"""The suboptimality, for benchopt."""

from __future__ import annotations

from algorithms import Array, Problem
from benchopt import BaseObjective


class Objective(BaseObjective):
    name = "suboptimality"

    def set_data(self, problem: Problem, minimum: float) -> None:
        self.problem, self.minimum = problem, minimum

    def get_objective(self) -> dict[str, Problem]:
        return {"problem": self.problem}

    def evaluate_result(self, w: Array) -> dict[str, float]:
        return {"value": self.problem.loss(w) - self.minimum}

    def get_one_result(self) -> dict[str, Array]:
        return {"w": self.problem.zero()}
