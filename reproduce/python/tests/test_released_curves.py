"""The published curves, the retired claim and the confirmations of a paper that release 0.16.0 recorded.

Its claim C3 failed and was deleted. C2 was then tightened, and confirmed again. It matched Figure 1, and missed Figure 2.
"""

import json
import shutil
from pathlib import Path

import pytest
from released import check, commit, enter_copy, export_without_a_run, load, rows, succeed

REPORT = Path("reports/paper/curves")
RECORDS = [Path(f"reports/stability/{name}/curves.csv") for name in ["confirmation", "quick", "retired"]]
RESERVATIONS = [{"kind": "removed-test", "name": "C3"}]
VERDICTS = {"C1": "reproduced", "C2": "reproduced", "M1": "reproduced", "M2": "not reproduced"}


@pytest.fixture(autouse=True)
def paper(empty_folder, tmp_path, monkeypatch):
    enter_copy("9bbaa1e09", tmp_path, monkeypatch)
    monkeypatch.chdir("curves")
    commit()


def records():
    return [path.read_bytes() for path in RECORDS]


def assert_same_results():
    conclusion = load(REPORT / "conclusion.json")
    assert (conclusion["answer"], conclusion["reservations"]) == ("Yes, in these tests", RESERVATIONS)
    assert {claim["id"]: claim["verdict"] for claim in load(REPORT / "claims.json")["claims"]} == VERDICTS
    assert "Its root seeds are 1001 and 1002." in (REPORT / "evidence.md").read_text(encoding="utf-8")


def test_the_stored_reports_keep_their_results_without_a_cache():
    shutil.rmtree("runs")
    before = records()
    succeed("report")
    assert_same_results()
    figures = {figure["source"]: figure["result"] for figure in load(REPORT / "conclusion.json")["figures"]}
    assert figures == {"Figure 1": "matched", "Figure 2": "missed"}
    assert "reports/stability" not in check()
    assert records() == before


def test_an_update_repeats_neither_the_confirmation_nor_the_other_seeds():
    before = records()
    targets = [run["target"] for run in json.loads(succeed("update --plan --json"))["runs"]]
    assert "confirmation" not in targets
    succeed("update --jobs 1")
    assert_same_results()
    assert records() == before


def test_a_new_run_gives_the_same_cells_and_verdicts():
    cells, before = (REPORT / "cells.csv").read_bytes(), records()
    shutil.rmtree("runs")
    succeed("run --size full --jobs 1")
    assert_same_results()
    assert (REPORT / "cells.csv").read_bytes() == cells
    assert "reports/stability" not in check()
    assert records() == before


def test_the_stored_runs_export_their_values_and_published_points():
    assert len(export_without_a_run("longer", "runs")) == 12
    succeed("export curves now --size full --format csv")
    old, new = rows("../exported-curves/values.csv"), rows("now/values.csv")
    assert old and old == [{column: row[column] for column in old[0]} for row in new]

    succeed("export curves tex --size full --format latex")
    for folder in ["../latex-curves", "tex"]:
        assert "6.46" in Path(folder, "figures/descent-long.tex").read_text(encoding="utf-8")


def test_a_figure_keeps_its_stored_result_until_it_runs_again():
    def rules():
        return {figure["rule"] for figure in load(REPORT / "conclusion.json")["figures"]}

    succeed("report")
    assert "bands.csv" not in succeed("check --json")
    succeed("update --jobs 1")
    succeed("export curves stored --size full --format csv")
    assert rules() == {"tolerance"}
    assert {row["ours"] for row in rows("stored/published.csv")} == {""}

    succeed("run --size full --jobs 1")
    assert rules() == {"band"}
