"""The studies and the table of someone who had installed revision 210e506b, moved to another folder."""

import csv
import json
import shutil
from pathlib import Path

import pytest
from released import assert_has_keys, enter_copy, succeed


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    return enter_copy("210e506b", tmp_path, monkeypatch)


def header(path):
    with path.open(encoding="utf-8", newline="") as file:
        return set(next(csv.reader(file)))


def load(path):
    return json.loads(path.read_text(encoding="utf-8"))


@pytest.mark.parametrize(("root", "slug"), [("script/study", "study"), ("logged", "logged")])
@pytest.mark.parametrize("command", ["report", "run --jobs 1"])
def test_a_study_keeps_its_verdict_estimate_keys_and_columns(command, root, slug):
    new = Path(root, "reports/quick", slug)
    old = shutil.copytree(new, Path("old"))
    succeed(f"--root {root} {command}")
    assert (new / "README.md").exists()
    for file in old.glob("*.json"):
        assert_has_keys(load(file), load(new / file.name), file.name)
    for file in old.rglob("*.csv"):
        assert header(file) <= header(new / file.relative_to(old)), file
    [before], [after] = (load(folder / "claims.json")["claims"] for folder in (old, new))
    assert after["verdict"] == "reproduced"
    assert after["parts"][0]["value"] == before["parts"][0]["value"]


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
