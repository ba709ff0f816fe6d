"""The problem of the experiment `solvers`, for benchopt."""

from __future__ import annotations

from typing import ClassVar

from algorithms import Problem
from benchopt import BaseDataset


class Dataset(BaseDataset):
    name = "gaussian"
    parameters: ClassVar[dict[str, list[int]]] = {"samples": [4000], "features": [100], "draw": [0]}

    def get_data(self) -> dict[str, object]:
        problem = Problem.draw(self.samples, self.features, self.draw)
        return {"problem": problem, "minimum": problem.minimum()}
