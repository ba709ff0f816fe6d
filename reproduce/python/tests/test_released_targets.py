"""The targets, page texts and further looks of someone who had installed revision f098c3fd."""

import json
import math
import shutil
from pathlib import Path
from xml.etree import ElementTree

import polars as pl
import pytest
from released import RELEASED, check, commit, edited, enter_copy, load, rows, succeed, tables_folder
from released_tables import assert_same_table

OLD = RELEASED / "f098c3fd/work"
TABLE = "reports/stability/held-out/aims.csv"
LOOKS = {"No noise": 1, "Short runs": 1, "Small gain": 3, "Equal filters": 4, "Another gain": 1}
STORED = {*LOOKS, "Stopped early"}
WINDOW = '{ name = "window", at-least = 1, whole = true }'
LIMITED_WINDOW = '{ name = "window", at-least = 1, at-most = 2, whole = true }'


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    enter_copy("f098c3fd", tmp_path, monkeypatch)
    monkeypatch.chdir("aims")


def withheld_for_window(claims):
    """The release only warned that the baseline of C2 still improves at the edge of `window`."""
    return [claim["id"] for claim in claims if claim["verdict"] == "inconclusive" and "window" in claim["reason"]]


def test_the_stored_results_are_current():
    check()
    for old, new in [
        ("crawls along flat directions", "is slow"),
        ("adds up small gradients", "accumulates"),
        ("Should I bother?", "Is it worth it?"),
        ("lower the level yourself", "try another level"),
        ("at-least = 0.5, at-most = 1 }", "at-least = 0.25, at-most = 2 }"),
        (WINDOW, LIMITED_WINDOW),
    ]:
        with edited("paper.toml", old, new):
            check()


@pytest.mark.parametrize(
    ("old", "new", "affected"),
    [
        # "Short runs" tests `bits-needed`, but is tuned on `steps-needed`.
        ("at-most = 0.1 }", "at-most = 0.2 }", {"No noise", "Short runs"}),
        ("at-most = 0.1 }", "at-most = 0.1, stays = false }", {"No noise", "Short runs"}),
        ("at-most = 0.1 }", 'at-most = 0.1, cost = "bits" }', {"No noise", "Short runs"}),
        ("at-most = 0.1, cost", "at-most = 0.2, cost", {"Short runs"}),
        ("stays = true", "stays = false", {"Short runs"}),
        ('cost = "bits", ', "", {"Short runs"}),
        ("at-least = 0.98", "at-least = 0.97", set()),
    ],
)
def test_an_edit_of_a_target_outdates_only_the_problems_that_read_it(old, new, affected):
    with edited("paper.toml", old, new):
        problems = "\n".join(json.loads(succeed("check --json --store ../../empty", 1))["problems"])
    assert {name for name in STORED if name in problems} == affected


def test_the_stored_report_is_exported_with_the_ranges_of_its_costs():
    succeed("export aims --size full full --format csv --store ../../empty")
    parts = {row["test"]: row for row in rows("full/parts.csv") if not row["ablation"]}
    assert float(parts["steps"]["estimate"]) == 0.25
    assert 0 < float(parts["steps"]["low"]) < 0.15
    assert parts["close"]["state"] == "met" and math.isfinite(float(parts["close"]["high"]))
    assert math.inf in [float(row["median"]) for row in rows("full/tables.csv")]

    succeed("export aims --size full junit --format junit --store ../../empty")
    assert "`window`" in ElementTree.tostring(ElementTree.parse("junit/verdicts.xml").getroot(), encoding="unicode")


def test_the_pages_keep_the_authors_text_and_name_the_edge():
    found = "Momentum took 0.25 of the steps"
    Path("README.md").write_text(Path("README.md").read_text().replace(found, ""))
    succeed("report")
    assert found in Path("README.md").read_text()
    pages = "".join(page.read_text() for page in Path("reports").rglob("*.md")).replace("\\", "")
    texts = [
        "Plain descent crawls along flat directions.",
        "the ratio of the steps is 0.25 [",
        "A heavy ball",
        "Where the speed comes from",
        "New seeds gave the ratio 0.23.",
        "Braces in a block stay: {C9.nothing}",
        "Without noise the ratio became 0.25.",
        "It doubles the bits of a step.",
        "with a ratio of 0.5 in bits",
        "Then lower the level yourself.",
        "gain=0.2",
    ]
    assert [text for text in [*STORED, *texts] if text not in pages] == []

    table = Path("reports/claims.parquet")
    assert_same_table(OLD / "aims" / table, table, corrected=["C2"])
    assert set(pl.read_parquet(table).filter(pl.col("verdict") == "inconclusive")["claim"]) == {"C2"}
    for size in ["quick", "paper"]:
        assert withheld_for_window(load(Path("reports", size, "aims/claims.json"))["claims"]) == ["C2"]


def test_only_the_interrupted_problem_continues():
    stored = rows(TABLE)
    commit()
    [paper] = json.loads(succeed("stability --held-out --json"))["papers"]
    problems = {problem["name"]: problem for problem in paper["problems"]}
    # It tests C2, whose baseline still improves at the edge of `window`.
    assert problems.pop("Stopped early")["result"] == "inconclusive"
    assert {name: problem["looks"] for name, problem in problems.items()} == LOOKS

    now = rows(TABLE)
    assert [{name: row[name] for name in stored[0]} for row in now[: len(stored)]] == stored
    assert {(row["problem"], row["run"]) for row in now[len(stored) :]} == {("Stopped early", "1")}


def test_a_run_writes_the_same_tables():
    stored = Path("runs/tables/paper/aims")
    shutil.rmtree(stored)
    # The verdict of C2 changes.
    succeed("run --size full", 1)
    check()
    for name in ["cells", "values", "claims", "parts", "tables"]:
        assert_same_table(OLD / "aims" / stored / f"{name}.parquet", stored / f"{name}.parquet", corrected=["C2"])


def test_a_run_names_the_edge_and_reuses_its_cells_for_another_level():
    # Each of these runs changes the verdict of C2.
    [paper] = json.loads(succeed("run --json", 1))["papers"]
    assert withheld_for_window(paper["claims"]) == ["C2"]

    with edited("paper.toml", WINDOW, LIMITED_WINDOW):
        [paper] = json.loads(succeed("run --json", 1))["papers"]
        assert withheld_for_window(paper["claims"]) == []
    with edited("paper.toml", "at-least = 0.98", "at-least = 0.97"):
        cells = json.loads(succeed("run --json", 1))["cells"]
        assert cells["ran"] == 0 and cells["cached"] > 0


def test_a_study_keeps_the_bound_of_a_target_that_its_baseline_misses(monkeypatch):
    monkeypatch.chdir("../epochs")
    check()
    succeed("report")
    bound, time = load(Path("reports/quick/epochs/claims.json"))["claims"]
    assert bound["verdict"] == time["verdict"] == "reproduced"
    assert math.isfinite(float(bound["parts"][0]["interval"][1]))
    assert "sgd" in " ".join(bound["warnings"])

    shutil.rmtree("runs")
    new, old = tables_folder(succeed("run")), OLD / "epochs/runs/tables/quick/epochs"
    for name in ["cells", "parts", "means"]:
        assert_same_table(old / f"{name}.parquet", new / f"{name}.parquet")
