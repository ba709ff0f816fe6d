"""The confirmation and the other seeds that release 0.15.0 recorded for a whole paper. Its claim C2 failed there."""

import json
import shutil
from pathlib import Path

import pytest
from released import check, commit, enter_copy, load, rows, succeed

REPORT = Path("reports/paper/confirmed")
CONFIRMATION = Path("reports/stability/confirmation/confirmed.csv")
OTHER_SEEDS = Path("reports/stability/quick/confirmed.csv")
NEW_CLAIM = """
[[experiment]]
name = "shifted"
runs = "values"
axes = { shift = 5 }
replicates = 1
streams = { noise = "paper" }
scalars = { noise = "a uniform number" }

[[claim]]
id = "C3"
kind = "headline"
says = "The number is large."
experiment = "shifted"
estimand = "surely"
all = [{ metric = "noise", at-least = 5 }]
"""


@pytest.fixture(autouse=True)
def clone(empty_folder, tmp_path, monkeypatch):
    enter_copy("9b7445170", tmp_path, monkeypatch)
    monkeypatch.chdir("confirmed")
    for cache in ["runs", "scratch"]:
        shutil.rmtree(cache)
    commit()


def numbers(table):
    """Returns a table's rows without their digests."""
    return [{**row, "cells": ""} for row in rows(table)]


def edit_manifest(old, new, addition=""):
    manifest = Path("paper.toml")
    text = manifest.read_text(encoding="utf-8")
    assert old in text
    manifest.write_text(text.replace(old, new) + addition, encoding="utf-8")


def planned():
    runs = json.loads(succeed("update --plan --json"))["runs"]
    return {run["target"]: (run["names"], run["cells"]) for run in runs}


def test_the_tables_count_before_and_after_their_conversion():
    before = [numbers(table) for table in [CONFIRMATION, OTHER_SEEDS]]
    statements = load(REPORT / "conclusion.json")["statements"]
    assert [statement["result"] for statement in statements] == ["held", "inconclusive"]

    for command in ["report", "check --fix"]:
        succeed(command)
        assert "reports/stability" not in check()
        assert load(REPORT / "conclusion.json")["statements"] == statements
        assert "3 other seeds" in (REPORT / "claims/C1.md").read_text(encoding="utf-8")
        assert [numbers(table) for table in [CONFIRMATION, OTHER_SEEDS]] == before
    assert planned() == {}


def test_a_claim_that_was_added_before_the_conversion_runs_alone():
    before = numbers(CONFIRMATION)
    edit_manifest('claims = "C1"', 'claims = ["C1", "C3"]', NEW_CLAIM)
    assert planned() == {
        "report at size quick": (["shifted"], 1),
        "report at size full": (["shifted"], 1),
        "3 other seeds at size quick": (["C3"], 3),
        "confirmation": (["C3"], 1),
    }

    succeed("update --jobs 1")
    assert "reports/stability" not in check()
    assert numbers(CONFIRMATION)[: len(before)] == before
    assert load(REPORT / "conclusion.json")["answer"] == "Undecided"


def test_the_failed_confirmation_stays_visible_after_a_new_one():
    edit_manifest("within = [0.", "within = [-0.")
    edit_manifest("] }]\nrevised", "e3] }]\nrevised")
    assert planned() == {"confirmation": (["C2"], 1)}

    succeed("update --jobs 1")
    assert load(REPORT / "conclusion.json")["reservations"] == [{"kind": "changed-test", "name": "C2"}]
    evidence = (REPORT / "evidence.md").read_text(encoding="utf-8")
    assert "C2 failed in an earlier run on new seeds (root seed 1001)" in evidence
