"""Races of functions and classes that are defined here."""

from __future__ import annotations

from pathlib import Path
from typing import Any

import numpy as np
import pytest

import reproduce

pytestmark = pytest.mark.usefixtures("fast_start")

TUNE = {"rate": ("log", 1e-3, 1)}


def plain_sgd(problem: Any, rate: float) -> Any:
    x = problem.start
    for _ in range(problem.budget):
        x -= rate * problem.gradient(x)[1]
    return x


def test_a_function_races_and_ties_with_its_copy() -> None:
    result = reproduce.race("optimisers", plain_sgd, {"copy": plain_sgd}, tune=TUNE, size="smoke", jobs=1)
    scores = dict(result.leaderboard.filter("is_entry").select("method", "score").rows())
    assert scores["plain-sgd"] == scores["copy"] > 0
    assert "adam" in result.comparisons["baseline"]
    assert set(result.curves["method"]) == set(result.leaderboard["method"])
    assert "data:image/svg+xml" in result._repr_html_()

    figure = result.plot()
    figure.savefig("curves.png")
    assert len(figure.axes) == result.curves.select("problem", "budget").n_unique()
    assert all(len(axes.lines) == result.leaderboard.height for axes in figure.axes)
    assert any("plain-sgd" in file.read_text() for file in result.export("latex"))


def test_classes_race_as_a_compressor() -> None:
    class Half:
        def __init__(self, problem: Any) -> None:
            pass

        def encode(self, gradient: Any) -> bytes:
            return bytes(gradient.astype(np.float16).tobytes())

        def decode(self, node: int, message: bytes) -> Any:
            return np.frombuffer(message, np.float16).astype(np.float64)

    result = reproduce.race("compression", (Half, Half), size="smoke", jobs=1)
    assert result.leaderboard.filter(method="half")["score"].item() > 0


def test_a_second_race_is_cached() -> None:
    log = Path("calls").absolute()

    def logged(problem: Any) -> Any:
        with log.open("a") as file:
            file.write(".")
        return problem.start

    reproduce.race("optimisers", logged, size="smoke", jobs=1)
    calls = log.read_text()
    reproduce.race("optimisers", logged, size="smoke", jobs=1)
    # Only the run for the fingerprint is repeated.
    assert log.read_text() == calls + "." and len(calls) > 1


def test_an_exception_in_an_entry_is_raised_with_its_line() -> None:
    def broken(problem: Any) -> None:
        raise KeyError("no such thing")

    with pytest.raises(reproduce.ReproduceError, match=r"(?s)(?=.*no such thing)(?=.*test_race\.py)"):
        reproduce.race("optimisers", broken, size="smoke", jobs=1)
