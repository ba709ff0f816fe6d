"""The kept named runs and the diverted report of someone who had installed revision 631cbce5."""

import json
import platform
import shutil
import statistics
from pathlib import Path

import pytest
from released import assert_has_keys, enter_copy, export_without_a_run, header, load, rows, succeed


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    enter_copy("631cbce5", tmp_path, monkeypatch)


def exported_values(cells, axis, value, metric):
    """Returns the last exported value of a metric in each cell that has this value of an axis."""
    last = {row["cell"]: float(row["value"]) for row in rows("tables/values.csv") if row["metric"] == metric}
    return [last[cell["cell"]] for cell in cells if cell[f"axis.{axis}"] == value]


def test_the_runs_of_a_demo_keep_their_numbers(monkeypatch):
    monkeypatch.chdir("demo")
    compared = succeed("compare try.1 try --store store")
    assert all(text in compared for text in ["0.0407", "0.0158", "nodes"])
    cells = export_without_a_run("try", "store")
    assert len(cells) == 35
    assert round(statistics.median(exported_values(cells, "nodes", "4", "error")), 5) == 0.01579
    assert "variant-try.1" in succeed("open try.1 --store store")

    figure = Path("reports/scratch/quick/variant-try/mspd/figures/demo-sweep.csv")
    columns = header(figure)
    succeed("mspd/demo --set method=mspd --set time=500 --set nodes=4,5,6,7,8 --name try --store store")
    assert columns <= header(figure)
    compared = succeed("compare try.1 try.2 --store store")
    assert compared.index("0.0407") < compared.index("0.0158")
    succeed("race decentralised --baselines mspd-decay --plan --store store")


def test_the_runs_of_a_study_keep_their_numbers(monkeypatch):
    monkeypatch.chdir("script/study")
    compared = succeed("compare all-features.1 all-features", code=1)
    assert all(text in compared for text in ["-0.2080", "0.2420", "levels.json"])
    cells = export_without_a_run("all-features", "runs")
    assert len(cells) == 6
    assert round(exported_values(cells, "method", "new", "loss")[0], 4) == 0.8519
    assert "untested" in succeed("compare reports/quick/study scratch/quick/study", code=1)
    assert Path(json.loads(succeed("open study --json"))["page"]).is_file()

    assert "0.4065" in succeed("run --set features=1.0 --name all-features")
    assert "0.2420" in succeed("compare all-features.1 all-features.2", code=1)


def test_a_failed_run_is_diverted(monkeypatch):
    monkeypatch.chdir("script/study")
    cells = rows("reports/quick/study/cells.csv")
    Path("../levels.json").write_text('{"new": 0.3}\n')
    run = json.loads(succeed("run --json", code=1))
    assert_has_keys(load(Path("../failed-run.json")), run, "run")
    assert "scratch/quick/study" in run["papers"][0]["report"]
    assert rows("reports/quick/study/cells.csv") == cells


def test_a_quick_report_without_a_record_gets_one(monkeypatch):
    def doubts(line):
        return [warning for warning in json.loads(succeed(line))["warnings"] if "cannot tell" in warning]

    monkeypatch.chdir("script/study")
    # The cached runs record their Python's version, so under any other they show that the report is stale.
    if platform.python_version() != "3.11.7":
        shutil.rmtree("runs")
    assert len(doubts("check --json")) == 1
    assert doubts("check --fix --json") == []
