"""Races on problems and tables that exist only in this process."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import numpy as np
import pandas as pd
import polars as pl
import pytest

import reproduce
from reproduce._tables import READERS

pytestmark = pytest.mark.usefixtures("fast_start")

SMALL: dict[str, Any] = {"size": "smoke", "jobs": 1, "progress": False}
X = np.random.default_rng(0).normal(size=(60, 3))
Y = np.where(X.sum(axis=1) + np.random.default_rng(1).normal(size=60) > 0, "yes", "no")

BOWL = reproduce.Problem(
    start=lambda rng: np.ones(6),
    gradient=lambda x, rng: (x @ x / 2 + 3, x),
    loss=lambda x: x @ x / 2 + 3,
    budgets=[2],
    minimum=3,
    shapes=[(2, 2), (2,)],
)


def descent(problem: Any, rate: float = 0.5, clip: float | None = None) -> Any:
    assert problem.shapes == [(2, 2), (2,)]
    x = problem.start
    for _ in range(problem.budget):
        x -= rate * problem.gradient(x)[1].clip(max=np.inf if clip is None else clip)
    return x


def test_functions_are_a_problem_and_settings_come_back_as_values() -> None:
    names = ["lr-0.001", "löwe", "läwe"]
    tune = {"rate": [0.5], "clip": [0.01, None]}
    result = reproduce.race("optimisers", dict.fromkeys(names, descent), tune=tune, problem=BOWL, **SMALL)
    scores = dict(result.leaderboard.filter("is_entry").select("method", "score").rows())
    # Two steps halve x twice, which divides the error by 16.
    assert scores == pytest.approx(dict.fromkeys(names, np.log10(16)))
    assert set(result.settings.filter(method="löwe").select("rate", "clip").rows()) == {(0.5, None)}
    assert set(result.curves["problem"]) == {"problem"}


def test_the_time_estimate_comes_first(capsys: pytest.CaptureFixture[str]) -> None:
    reproduce.race("optimisers", problem=BOWL, size="smoke", jobs=1, seed=1)
    assert re.match(r"\d+ cells: 0 cached, \d+ to run, about ", capsys.readouterr().err)


def test_tables_in_memory_give_the_results_of_their_file_without_other_problems() -> None:
    table = pl.DataFrame({"a": X[:, 0], "b": X[:, 1], "c": X[:, 2], "label": Y})
    table.write_csv("mine.csv")
    expected = reproduce.race("optimisers", data={"breast-cancer": "mine.csv"}, set={"problem": "logistic"}, **SMALL)
    assert not expected.leaderboard.equals(
        reproduce.race("optimisers", set={"problem": "logistic"}, **SMALL).leaderboard
    )
    in_pandas = pd.DataFrame(table.to_dict(as_series=False)).astype({"label": "category"})
    for data in (table, {"breast-cancer": in_pandas}, (X, Y), (in_pandas[["a", "b", "c"]], in_pandas["label"])):
        result = reproduce.race("optimisers", data=data, **SMALL)
        assert set(result.curves["problem"]) == {"logistic"}
        assert result.leaderboard.equals(expected.leaderboard)


@pytest.mark.parametrize(
    ("race", "keywords", "message"),
    [
        ("optimisers", {"data": (X, Y[1:])}, "one label for each of 60 rows"),
        ("optimisers", {"data": X}, "a pair"),
        ("compression", {"data": (X, Y)}, "pass data={'digits': table}"),
        ("optimisers", {"problem": descent}, "expected a `reproduce.Problem`"),
    ],
)
def test_mistakes_are_explained(race: str, keywords: dict[str, Any], message: str) -> None:
    with pytest.raises(reproduce.InputError, match=re.escape(message)):
        reproduce.race(race, **keywords, **SMALL)


@pytest.mark.parametrize("race", READERS)
def test_the_readers_of_datasets_are_those_of_the_manifests(race: str) -> None:
    manifest = (Path(__file__).parents[3] / "races" / race / "paper.toml").read_text(encoding="utf-8")
    datasets = re.findall(r"(?m)^datasets = (.*)", manifest)[0]
    assert set(re.findall(r'"(.*?)"', datasets)) == set(READERS[race])
    assert all(f'"{problem}"' in manifest for problems in READERS[race].values() for problem in problems)
