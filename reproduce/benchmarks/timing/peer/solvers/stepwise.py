"""The solvers for benchopt, with its callback after every step, which times a single run."""

from __future__ import annotations

from collections.abc import Callable
from typing import ClassVar

from algorithms import SOLVERS, Array, Problem
from benchopt import BaseSolver
from benchopt.stopping_criterion import NoCriterion


class Solver(BaseSolver):
    name = "stepwise"
    parameters: ClassVar[dict[str, list[object]]] = {"method": ["gd"], "steps": [1]}
    stopping_criterion = NoCriterion(strategy="callback")

    def set_objective(self, problem: Problem) -> None:
        self.problem = problem

    def get_next(self, stop_val: int) -> int:
        return stop_val + 1

    def warm_up(self) -> None:
        next(SOLVERS[self.method](self.problem))

    def run(self, callback: Callable[[], bool]) -> None:
        self.w = self.problem.zero()
        iterates = SOLVERS[self.method](self.problem)
        for _ in range(self.steps):
            callback()
            self.w = next(iterates)
        callback()

    def get_result(self) -> dict[str, Array]:
        return {"w": self.w}
