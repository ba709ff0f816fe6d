"""The named sweeps, the paper and the study with shared data of someone who had installed revision d15149c7."""

from __future__ import annotations

import json
import statistics
from pathlib import Path

import pytest
from released import assert_report_is_kept, enter_copy, export_without_a_run, header, load, rows, succeed


@pytest.fixture(autouse=True)
def disk(empty_folder: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    enter_copy("d15149c7", tmp_path, monkeypatch)


def test_named_runs_of_a_demo_keep_their_numbers(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir("demo")
    compared = succeed("compare before after --store store")
    assert compared.index("0.1738") < compared.index("0.4535")
    cells = export_without_a_run("densities", "store")
    assert len(cells) == 36
    sparsest = {row["cell"] for row in cells if (row["axis.method"], row["axis.density"]) == ("top-k", "0.002")}
    final = [row for row in rows("tables/values.csv") if (row["metric"], row["step"]) == ("loss", "500")]
    assert round(statistics.median(float(row["value"]) for row in final if row["cell"] in sparsest), 4) == 0.1525


def test_an_old_sweep_compares_with_a_new_one(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir("demo")
    succeed("sparsified-sgd/demo --set density=0.002,0.01,0.1 --name again --store store")
    table = "reports/scratch/quick/variant-{}/sparsified-sgd/tables/demo.sweep.csv"
    assert header(Path(table.format("densities"))) <= header(Path(table.format("again")))
    assert "0.1525" in succeed("compare densities again --store store")


def test_an_included_experiment_runs_only_on_request(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir("paper")
    assert len(export_without_a_run("rates", "runs")) == 32
    [paper] = json.loads(succeed("run --json"))["papers"]
    assert [claim["verdict"] for claim in paper["claims"]] == ["reproduced"]
    assert {row["experiment"] for row in rows("reports/quick/paper/cells.csv")} == {"descent"}
    succeed("paper/long --name again")
    assert {row["experiment"] for row in rows("scratch/quick/variant-again/paper/cells.csv")} == {"long"}


@pytest.mark.parametrize("command", ["report", "run --jobs 1"])
def test_a_study_keeps_its_verdict_estimate_keys_and_columns(command: str) -> None:
    assert_report_is_kept(command, "shared-data/script/study", "study")


def test_a_study_follows_its_shared_data(monkeypatch: pytest.MonkeyPatch) -> None:
    def run() -> tuple[str, float]:
        succeed("--root study")
        [claim] = load(Path("study/reports/quick/study/claims.json"))["claims"]
        return claim["verdict"], round(claim["parts"][0]["value"], 4)

    monkeypatch.chdir("shared-data/script")
    assert run() == ("reproduced", -0.208)
    Path("../data/levels.json").write_text('{"new": 0.75, "old": 0.5}\n')
    assert run() == ("not reproduced", 0.242)
