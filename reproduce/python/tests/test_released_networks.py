"""The working folder and cache of someone who raced networks with revision 8a7bd516, moved to another folder."""

import json
import shlex
import sys
from pathlib import Path

import pytest
from released import assert_latex_keeps_its_names, assert_stored_runs_work, enter_copy, succeed

pytestmark = pytest.mark.usefixtures("fast_start")

RUNS = ["layerwise", "torch", "workload", "py-problem", "py-data", "py-workload"]


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    return enter_copy("8a7bd516", tmp_path, monkeypatch)


@pytest.fixture
def shared_disk(disk, tmp_path_factory, monkeypatch):
    """Moves to a copy that the races on the transformer share, so that its baselines are trained once."""
    return enter_copy("8a7bd516", tmp_path_factory.getbasetemp() / "transformer", monkeypatch)


def smoke():
    return f"--size smoke --python {shlex.quote(sys.executable)}"


def methods_of(line):
    return [row["method"] for row in json.loads(succeed(f"{line} {smoke()} --json"))["leaderboard"]]


def test_stored_runs_open_compare_and_export_without_running_and_survive_cleaning(disk):
    assert_stored_runs_work(disk, RUNS)


def test_the_latex_export_keeps_its_files_labels_and_styles():
    assert_latex_keeps_its_names("layerwise")


def test_a_numpy_entry_that_reads_layers_still_runs(shared_disk):
    assert "layerwise" in methods_of("race layerwise.py")


def test_an_optimiser_class_and_a_function_with_a_scheduler_still_run(torch, shared_disk):
    assert "cosine" in methods_of("race networks signum.py:Signum cosine.py --name torch")


def test_a_workload_still_runs(torch):
    assert "layerwise" in methods_of("race layerwise.py --problem model.py --name workload --set trials=1")


@pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="the files were pickled by Python 3.11")
def test_the_pickled_entry_and_problem_still_run():
    (entry,) = Path(".reproduce-entries").glob("*/plain.py")
    (problem,) = Path(".reproduce-entries").glob("*/squares.py")
    assert "plain" in methods_of(f"race {entry} --problem {problem}")


def test_only_the_sign_error_is_a_regression():
    compared = json.loads(succeed("compare results/before results/after --fail-on-regression --json", 1))
    scores = compared["comparisons"][0]["Scores"][0]
    # That release printed these scores.
    assert (scores["was"], scores["is"], scores["change"]) == (0.7786657650784253, 0, -0.7786657650784253)
    succeed("compare results/after results/before --fail-on-regression")
    succeed("compare results/before results/before --fail-on-regression")
