"""The Python examples of the manual run as printed, at size smoke."""

from __future__ import annotations

import re
from pathlib import Path
from typing import Any

import polars
import pytest
from released import link_tables, succeed

import reproduce

pytestmark = pytest.mark.usefixtures("fast_start")

DOCS = Path(__file__).parents[3] / "docs"


def run_examples(page: str) -> dict[str, Any]:
    blocks = re.findall(r"(?s)```python\n(.*?)```", (DOCS / page).read_text(encoding="utf-8"))
    variables: dict[str, Any] = {}
    exec("\n".join(blocks), variables)  # noqa: S102
    return variables


@pytest.fixture(autouse=True)
def size_smoke(monkeypatch: pytest.MonkeyPatch) -> None:
    def at_smoke(function: Any) -> Any:
        return lambda *arguments, **keywords: function(*arguments, **{**keywords, "size": "smoke", "jobs": 1})

    monkeypatch.setattr(reproduce, "run", at_smoke(reproduce.run))
    monkeypatch.setattr(reproduce, "race", at_smoke(reproduce.race))


def test_the_guide_to_the_package() -> None:
    variables = run_examples("python.md")
    assert {0.1, 1} <= set(variables["run"].curves["percent"])
    assert Path("curves.png").is_file() and Path("latex/main.tex").is_file()


def test_the_guide_to_pytorch(torch: Any) -> None:
    pytest.importorskip("pytorch_optimizer")
    variables = run_examples("pytorch.md")
    assert "NAdam" in variables["result"].leaderboard["method"]
    assert "NAdam(parameters, weight_decay=0.0, lr=" in variables["result"].code["NAdam"]


def test_reading_the_tables_of_a_run() -> None:
    [command] = re.findall(r"just reproduce (.* --name steps)", (DOCS / "tables.md").read_text(encoding="utf-8"))
    link_tables(succeed(command), "runs/tables/quick/variant-steps/sgd-max-margin")
    assert run_examples("tables.md")["loss"].height > 0


def test_polars_reads_every_committed_table() -> None:
    files = sorted((DOCS.parent / "reports").rglob("*.csv"))
    assert len(files) > 1000
    for file in files:
        assert polars.read_csv(file).width > 0, file
