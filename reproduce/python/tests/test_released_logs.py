"""The studies and the table of someone who had installed revision 210e506b, moved to another folder."""

import json
from pathlib import Path

import pytest
from released import accept_grid_edge, assert_report_is_kept, enter_copy, succeed


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    return enter_copy("210e506b", tmp_path, monkeypatch)


@pytest.mark.parametrize(("root", "slug"), [("script/study", "study"), ("logged", "logged")])
@pytest.mark.parametrize("command", ["report", "run --jobs 1"])
def test_a_study_keeps_its_verdict_estimate_keys_and_columns(command, root, slug):
    if root == "script/study":
        accept_grid_edge(root)
    assert_report_is_kept(command, root, slug)


def test_the_cache_and_the_saved_logs_open_and_survive_a_run():
    files = [file for file in Path("script/study/runs").rglob("*") if file.suffix == ".log" or file.name == "log.txt"]
    before = [file.read_bytes() for file in files]
    succeed("--root script/study run --jobs 1")
    assert [file.read_bytes() for file in files] == before
    assert json.loads(succeed("--root script/study clean --stale --json"))["kept"] >= 12
    assert json.loads(succeed("--root script/study run --json"))["cells"]["ran"] == 0


def test_an_experiment_still_runs_on_the_users_table():
    line = "run sparsified-sgd/stationary --data breast-cancer=mine.csv,label=kind --name mine --json"
    [paper] = json.loads(succeed(line))["papers"]
    assert {claim["id"]: claim["verdict"] for claim in paper["claims"]}["C7"] != "untested"
