"""The records of inputs of someone who had installed revision c86afccf."""

import subprocess
from pathlib import Path

import pytest
from released import (
    PROGRAM,
    check,
    edited,
    enter_copy,
    export_without_a_run,
    figure_points,
    first_value,
    load,
    succeed,
)


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    enter_copy("c86afccf", tmp_path, monkeypatch)


def test_the_optional_keys_keep_their_digests(monkeypatch):
    monkeypatch.chdir("script/explicit")
    assert "`extras`" in check()
    with edited("paper.toml", "[0, 1, 2]", "[0, 1, 3]"):
        assert "`seeds` changed" in check(1)


def test_a_study_is_stale_only_after_an_edit(monkeypatch):
    monkeypatch.chdir("script/study")
    assert check() == ""
    for name in ["data/loss levels.json", "curve.py"]:
        with edited(f"../{name}", "\n", " \n"):
            assert f"`{name}` changed" in check(1)
    with edited("paper.toml", "step = 100", "step = 150"):
        check(1)
    with edited("paper.toml", "An early lead", "Another title"), edited("../curve.py", "\n", "\r\n"):
        assert check() == ""


def test_a_study_keeps_its_numbers(monkeypatch):
    monkeypatch.chdir("script/study")
    cells = export_without_a_run("wide", "runs")
    assert len(cells) == 9
    assert round(first_value(cells, "wide net", "loss", "100"), 4) == 0.8056
    assert round(first_value(cells, "my net", "loss", "0"), 3) == 1.107
    assert "wide net" in succeed("compare reports/quick/study wide")

    points = figure_points("reports/quick/study/figures/runs-loss.csv")
    with edited("../train.py", "import sys", "import sys  # A comment."):
        succeed("check study --fix")
        assert check() == ""
        succeed("run")
    claims = load(Path("reports/quick/study/claims.json"))["claims"]
    results = [(claim["verdict"] == "reproduced", round(claim["parts"][0]["value"], 4)) for claim in claims]
    assert results == [(True, -0.1931), (False, 0.2069)]
    assert len(points) == 18 and figure_points("reports/quick/study/figures/runs-loss.csv") == points


def test_the_entry_of_an_ignored_file_is_removed(monkeypatch):
    subprocess.run(["git", "init", "--quiet", "script"], check=True)
    Path("script/.gitignore").write_text("data\nruns\n")
    monkeypatch.chdir("script/study")
    assert "private files" in check()
    succeed("check --fix --store ../../empty")
    assert load(Path("reports/quick/study/inputs.json"))["files"].keys() == {"curve.py", "train.py"}
    assert "cannot be compared" in check()


def test_a_table_is_compared_by_its_numbers(monkeypatch):
    monkeypatch.chdir("table/imported")
    assert check() == ""
    with edited("../all runs.csv", "0.91", "0.95"):
        check(1)


def test_a_worker_records_an_unlisted_file(monkeypatch):
    monkeypatch.chdir("averaging")
    assert check() == ""
    for name in ["noise level.txt", "experiment.py"]:
        with edited(name, "\n", " \n"):
            assert check(1).count(f"`{name}` changed") == 2


def test_a_race_entry_records_its_imports(monkeypatch):
    def warnings():
        command = [PROGRAM, "open", "my-signs", "--store", "store"]
        return subprocess.run(command, capture_output=True, text=True, check=True).stderr

    monkeypatch.chdir("race")
    assert ".py` changed" not in warnings()
    cells = export_without_a_run("my-signs", "store")
    assert len(cells) == 16
    assert round(first_value(cells, "adam", "score"), 6) == 1.013622
    with edited("decay.py", "\n", " \n"):
        assert "decay.py` changed" in warnings()
