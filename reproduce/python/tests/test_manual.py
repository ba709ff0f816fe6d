"""The Python examples of the manual run as printed, at size smoke."""

from __future__ import annotations

import re
import subprocess
from pathlib import Path
from typing import Any

import polars
import pytest
from released import link_tables, load, succeed

import reproduce

pytestmark = pytest.mark.usefixtures("fast_start")

DOCS = Path(__file__).parents[3] / "docs"


def blocks(page: str, language: str) -> list[str]:
    return re.findall(rf"(?s)```{language}\n(.*?)```", (DOCS / page).read_text(encoding="utf-8"))


def run_examples(page: str) -> dict[str, Any]:
    variables: dict[str, Any] = {}
    exec("\n".join(blocks(page, "python")), variables)  # noqa: S102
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


def test_from_the_starter_to_a_held_out_problem(monkeypatch: pytest.MonkeyPatch) -> None:
    def verdicts(code: int = 0) -> list[str]:
        succeed("--jobs 1", code)
        return [claim["verdict"] for claim in load(Path("reports/quick/my-paper/claims.json"))["claims"]]

    succeed("new my-paper --python")
    monkeypatch.chdir("my-paper")
    manifest, program = Path("paper.toml"), Path("experiment.py")
    text = manifest.read_text(encoding="utf-8")
    assert set(blocks("workers.md", "toml")[0].splitlines()[1:]) <= set(text.splitlines())
    [code] = blocks("workers.md", "python")
    program.write_text(code, encoding="utf-8")
    assert verdicts() == ["reproduced"]

    tuning, _, target, held_out = blocks("comparisons.md", "toml")
    text = re.sub(r"(?m)^axes = .*\n", tuning, text) + target
    manifest.write_text(text, encoding="utf-8")
    assert verdicts(code=1) == ["not reproduced", "reproduced"]

    program.write_text(code.replace("20", "dimension").replace("steps):", "steps, dimension):"), encoding="utf-8")
    manifest.write_text(text.replace("axes = {", "axes = { dimension = 20,") + held_out, encoding="utf-8")
    succeed("--jobs 1")
    succeed("--size full --jobs 1")
    git = ["git", "-c", "user.name=test", "-c", "user.email=test@localhost"]
    for arguments in (["init"], ["add", "."], ["commit", "-m", "Declare a held-out problem"]):
        subprocess.run([*git, *arguments], capture_output=True, check=True)
    assert "1 passed" in succeed("stability my-paper --held-out --jobs 1")
    succeed("stability my-paper --seeds 3 --jobs 1")
    succeed("check")


def test_the_starter_verifies_with_the_blas_kernels_of_another_processor(monkeypatch: pytest.MonkeyPatch) -> None:
    succeed("new my-paper --python")
    monkeypatch.chdir("my-paper")
    succeed("--jobs 1")
    monkeypatch.setenv("OPENBLAS_CORETYPE", "Nehalem")
    assert "compared: 0 differences" in succeed("verify --jobs 1")


def test_the_starter_matches_the_manuals_points(monkeypatch: pytest.MonkeyPatch) -> None:
    succeed("new my-paper --python")
    monkeypatch.chdir("my-paper")
    Path("published").mkdir()
    [points] = blocks("published-curves.md", "text")
    Path("published/figure-2.csv").write_text(points, encoding="utf-8")
    manifest = Path("paper.toml")
    text = manifest.read_text(encoding="utf-8").replace(
        'series = "method"', 'series = "method", published = "figure-2"'
    )
    text = text.replace("replicates = 8", "replicates = 10")
    manifest.write_text(text + "".join(blocks("published-curves.md", "toml")), encoding="utf-8")

    assert "We repeated the paper's Figure 2, and it matched." in succeed("--size full --jobs 1")
    published = reproduce.results("my-paper").published
    assert published.select("method", "x", "y").sort("y").row(0) == ("averaged", 1000, 0.011)
    assert published.select("result", "gap").unique().rows() == [("matched", 0.0)]


def test_polars_reads_every_committed_table() -> None:
    files = sorted((DOCS.parent / "reports").rglob("*.csv"))
    assert len(files) > 1000
    for file in files:
        assert polars.read_csv(file).width > 0, file
