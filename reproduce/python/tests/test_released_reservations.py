"""The reservations, held-out data files and audit rows of someone who had installed revision 7e71da22."""

import json
import math
import re
from pathlib import Path

import pytest
from released import check, commit, edited, enter_copy, load, rows, succeed

TABLE = "reports/stability/held-out/doubts.csv"
PROBLEMS = {"Named file", "Whole folder", "Other code", "Other argument", "Other data"}
RESERVATIONS = [
    {"kind": "replaced-test", "name": "C2"},
    {"kind": "removed-test", "name": "C4"},
    {"kind": "failed-problem", "name": "Other argument"},
    {"kind": "failed-problem", "name": "Other data"},
]


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    enter_copy("7e71da22", tmp_path, monkeypatch)
    monkeypatch.chdir("doubts")


def named_by_a_failed_check():
    problems = "\n".join(json.loads(succeed("check --json --store ../../empty", 1))["problems"])
    return {name for name in PROBLEMS if name in problems}


def reservations(paper):
    return sorted(paper["reservations"], key=lambda it: it["name"])


def written_reservations(size="paper"):
    return reservations(load(Path("reports", size, "doubts/conclusion.json")))


def verdicts(folder):
    return {claim["id"]: claim["verdict"] for claim in load(Path(folder, "claims.json"))["claims"]}


def pages():
    return "".join(page.read_text(encoding="utf-8") for page in sorted(Path("reports").rglob("*.md")))


def test_the_stored_results_are_current(monkeypatch):
    check()
    for old, new in [
        ("Perhaps. The new method", "The new method"),
        ("Rely on the sign alone.", "Trust the sign."),
        ('authors-claims = ["C1"]', 'authors-claims = ["C2"]'),
        ("A set is written", "We write a set as"),
        ('id = "C1"', 'id = "C1"\nrevised = { change = "The limit was raised.", failed = true }'),
    ]:
        with edited("paper.toml", old, new):
            check()
    monkeypatch.chdir("../logs")
    check()


@pytest.mark.parametrize(
    ("name", "affected"),
    [
        ("start.txt", {"Named file"}),
        ("batches/1.txt", {"Whole folder"}),
        ("batches/2.txt", {"Whole folder"}),
        ("table.txt", {"Other data"}),
        ("offset.txt", PROBLEMS),
    ],
)
def test_a_new_or_edited_data_file_outdates_only_the_problems_that_read_it(name, affected):
    Path(name).write_text("0.5\n")
    assert named_by_a_failed_check() == affected


def test_every_command_gives_the_stored_reservations():
    assert json.loads(succeed("list --json"))["papers"][0]["reservations"] == RESERVATIONS
    for size in ["paper", "quick"]:
        Path("reports", size, "doubts/conclusion.json").unlink()
    succeed("report")
    assert written_reservations() == written_reservations("quick") == RESERVATIONS
    assert json.loads(succeed("run --size full --json"))["papers"][0]["reservations"] == RESERVATIONS


@pytest.mark.parametrize(
    ("name", "old", "new"),
    [
        ("paper.toml", 'start = "large"', "start = 3"),
        ("paper.toml", 'name = "Other argument"', 'name = "Another argument"'),
        ("paper.toml", '[[held-out]]\nname = "Other argument"\ntests = "C1"\nset = { start = "large" }', ""),
        ("paper.toml", 'metric = "error", below = 1 }', 'metric = "error", below = 10 }'),
        ("experiment.py", "random() / 100\n    cell.once", "random() / 200\n    cell.once"),
        ("table.txt", "4", "5"),
    ],
    ids=["edited", "renamed", "removed", "criterion", "code", "data"],
)
def test_a_failed_problem_stays_a_reservation_while_it_is_outdated(name, old, new):
    with edited(name, old, new):
        # The quick run comes first, so that it meets the stale full-size report too.
        for size in ["quick", "full", "quick"]:
            assert reservations(json.loads(succeed(f"run --size {size} --json"))["papers"][0]) == RESERVATIONS
        assert "outdated" in pages()
        assert written_reservations() == RESERVATIONS
        assert "with reservations" in Path("reports/paper/doubts/README.md").read_text(encoding="utf-8")


def test_the_pages_keep_the_authors_text_and_the_verdicts():
    stored = verdicts("reports/paper/doubts")
    Path("reports/paper/doubts/README.md").unlink()
    succeed("report")
    assert verdicts("reports/paper/doubts") == stored
    page = Path("reports/paper/doubts/README.md").read_text(encoding="utf-8")
    texts = [
        "The error is 0.102.",
        "Perhaps. The new method stopped after 0.533 of the tuned crawler's steps.",
        "Rely on the sign alone. A named file gave the error 0.302.",
        "e^{-t}",
        "whatever `{start}` holds",
        r"A set is written \{a, b\}.",
        "The problem is a toy.",
    ]
    assert [text for text in texts if text not in page] == []


def test_a_study_keeps_its_verdicts_and_the_bound_against_a_diverged_baseline(monkeypatch):
    monkeypatch.chdir("../logs")
    stored = verdicts("reports/quick/logs")
    succeed("report")
    assert verdicts("reports/quick/logs") == stored
    [lost] = [claim for claim in load(Path("reports/quick/logs/claims.json"))["claims"] if claim["id"] == "lost"]
    assert math.isfinite(float(lost["parts"][0]["interval"][1]))


@pytest.mark.parametrize(
    ("table", "kind"),
    [
        ("logs/reports/quick/logs/claims.csv", "audit: costs up to the longest run"),
        ("logs/reports/quick/logs/claims.csv", "audit: reading 1"),
        ("logs/reports/quick/logs/claims.csv", "audit: runs that met the target at their first checkpoint"),
        ("logs/reports/quick/logs/claims.csv", "audit: runs that missed the level by only a rounding error"),
        ("logs/reports/quick/logs/claims.csv", "audit: runs that seem to log only their improvements"),
        ("logs/reports/quick/logs/claims.csv", "audit: runs that start at a cost that exceeds all its later growth"),
        ("logs/reports/quick/logs/tables/runs-means.csv", "Some runs lack a cost"),
        ("doubts/reports/paper/doubts/claims.csv", "audit: runs that stopped as converged between two checkpoints"),
        ("doubts/reports/paper/doubts/tables/descent.candidates.csv", "stopped:"),
    ],
)
def test_each_new_kind_of_row_is_read(table, kind, monkeypatch):
    root, path = table.split("/", 1)
    monkeypatch.chdir(f"../{root}")
    succeed("report")
    before = pages()
    text, count = re.subn(rf"(?m)^.*{kind}.*\n", "", Path(path).read_text(encoding="utf-8"))
    assert count > 0
    Path(path).write_text(text, encoding="utf-8")
    succeed("report")
    assert pages() != before


def test_a_rerun_keeps_the_stored_rows_and_the_correction():
    stored = rows(TABLE)
    commit()
    succeed("stability --held-out")
    assert rows(TABLE) == stored

    succeed("stability --held-out --rerun 'Other code'")
    now = rows(TABLE)
    assert [{name: row[name] for name in stored[0]} for row in now[: len(stored)]] == stored
    assert {row["problem"] for row in now[len(stored) :]} <= {"Other code"}
    assert written_reservations() == RESERVATIONS
    assert "passed after our correction" in Path("reports/paper/doubts/evidence.md").read_text(encoding="utf-8")
