"""PyTorch classes and models in the real program, at size smoke."""

from __future__ import annotations

import functools
import re
from pathlib import Path
from typing import Any

import pytest

import reproduce

SMALL: dict[str, Any] = {"size": "smoke", "jobs": 1, "progress": False}
EXAMPLES = Path(__file__).parents[3] / "examples/races"
MODEL = """
import math, torch
def model():
    return torch.nn.Sequential(torch.nn.Linear(3, 8), torch.nn.BatchNorm1d(8), torch.nn.Dropout(), torch.nn.Linear(8, 1))
def loss(model, batch):
    return (model(batch) - batch[:, :1]).square().mean()
train = torch.utils.data.DataLoader(torch.randn(40, 3), 8, shuffle=True)
validation = list(torch.randn(2, 15, 3))
steps = 12
"""
FACTORY = """
import torch
TUNE = {"lr": [0.05]}
def optimizer(model, steps, lr):
    return torch.optim.SGD(model.parameters(), lr), None
"""
DESCENT = """
def method(problem):
    x = problem.start
    for _ in range(problem.budget):
        x -= 0.05 * problem.gradient(x)[1]
    return x
"""


def write(name: str, text: str) -> str:
    Path(name).write_text(text)
    return name


def losses(result: reproduce.Race) -> dict[str, float]:
    return dict(result.leaderboard.select("method", "loss").rows())


def test_classes_race_and_adamw_ties_with_its_baseline(torch: Any, fast_start: None) -> None:
    class Mine(torch.optim.AdamW):  # type: ignore[misc]
        def __init__(self, params: Any, **keywords: Any) -> None:
            super().__init__(params, **{**keywords, "betas": (keywords.get("betas", [0.9])[0], 0.99)})

    write("local.py", "from torch.optim import SGD as Plain")
    found = losses(reproduce.race("networks", Mine, "local:Plain", **SMALL))
    assert found["Mine"] == pytest.approx(found["adamw"], rel=1e-4)
    assert found["Plain"] < 4.4


def test_all_kinds_of_entry_train_a_model_on_the_same_batches(torch: Any, fast_start: None) -> None:
    adam = functools.partial(torch.optim.AdamW, betas=(0.9, 0.99))
    entries = [write("factory.py", FACTORY), write("descent.py", DESCENT), torch.optim.Adagrad, {"fixed": adam}]
    result = reproduce.race("networks", *entries, problem=write("model.py", MODEL), **SMALL)
    found = losses(result)
    assert found["factory"] == pytest.approx(found["descent"], rel=1e-4)
    assert len(found) == 11 and result.leaderboard["score"].min() > 0  # type: ignore[operator]
    assert result.settings.filter(method="Adagrad")["lr"].n_unique() == 1


def test_a_workload_in_memory_gives_the_same_losses_in_any_order(torch: Any, request: pytest.FixtureRequest) -> None:
    rows = torch.linspace(-1, 1, 120).view(40, 3)
    workload = reproduce.Workload(
        model=lambda: torch.nn.Sequential(torch.nn.Linear(3, 8), torch.nn.Dropout(), torch.nn.Linear(8, 1)),
        train=torch.utils.data.DataLoader(rows, 8, shuffle=True, generator=torch.Generator().manual_seed(0)),
        validation=lambda: rows.split(7),
        loss=lambda model, batch: (model(batch) - 1).square().mean(),
        steps=4,
    )
    first = reproduce.race("networks", problem=workload, set={"trials": 1}, **SMALL)
    request.getfixturevalue("fast_start")  # The first race had new interpreters, so nothing is shared.
    with pytest.MonkeyPatch.context() as patch:
        patch.setenv("XDG_CACHE_HOME", str(Path("other").absolute()))
        second = reproduce.race("networks", problem=workload, set={"trials": 1}, **{**SMALL, "jobs": 2})
    assert losses(first) == losses(second) and len(set(losses(first).values())) == 7


@pytest.mark.parametrize(
    ("race", "model", "entry", "message"),
    [
        ("networks", MODEL, FACTORY.replace("SGD", "Sgd"), "entry.py:5: AttributeError"),
        ("networks", MODEL.replace(".mean()", ""), DESCENT, "model.py:5: `loss` returned shape"),
        ("networks", MODEL.replace("steps = 12", ""), DESCENT, "`steps` is not defined"),
        (
            "networks",
            MODEL.replace("    return (", "    open('entry.py', 'a').write('#')\n    return ("),
            DESCENT,
            "changed",
        ),
        ("optimisers", MODEL, DESCENT, "runs only in `reproduce race networks`"),
    ],
    ids=["entry", "loss", "steps", "edit", "race"],
)
def test_a_mistake_is_blamed_on_its_file(
    torch: Any, fast_start: None, race: str, model: str, entry: str, message: str
) -> None:
    with pytest.raises(reproduce.InputError, match=re.escape(message)):
        reproduce.race(race, write("entry.py", entry), problem=write("model.py", model), **SMALL)


def test_the_examples_run(torch: Any, fast_start: None) -> None:
    quickly: dict[str, Any] = {"set": {"trials": 1, "budget": 4}, **SMALL}
    assert reproduce.race("optimisers", EXAMPLES / "adamw.py", **quickly).leaderboard["is_entry"].any()
    assert reproduce.race("networks", problem=EXAMPLES / "model.py", **quickly).leaderboard.height == 7
