"""The studies of someone who had installed revision c307930e, whose runs record what they observed."""

import json
import os
import shlex
import shutil
import sys
from pathlib import Path

import pytest
from released import assert_report_is_kept, enter_copy, load, succeed


@pytest.fixture(autouse=True)
def disk(empty_folder: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    enter_copy("c307930e", tmp_path, monkeypatch)
    # Saved runs are reused only under the version of Python that made them.
    python = tmp_path / "bin/python3"
    python.parent.mkdir()
    python.write_text(
        f'#!/bin/sh\n[ "$1" != --version ] || exec echo Python 3.11.2\nexec {shlex.quote(sys.executable)} "$@"\n'
    )
    python.chmod(0o755)
    monkeypatch.setenv("PATH", f"{python.parent}{os.pathsep}{os.environ['PATH']}")
    for name in ["LOSS_SCALE", "JOB_ID"]:
        monkeypatch.delenv(name, raising=False)


@pytest.mark.parametrize(("root", "slug"), [("script/study", "study"), ("json-study", "json-study")])
@pytest.mark.parametrize("command", ["report", "run --jobs 1"])
def test_a_study_keeps_its_verdict_estimate_keys_and_columns(command: str, root: str, slug: str) -> None:
    assert_report_is_kept(command, root, slug)


def test_a_study_of_json_files_keeps_its_difference_and_names() -> None:
    printed = succeed("--root json-study")
    assert all(text in printed for text in ["0.03100", "Seeds", "Test accuracy", "SGD"]), printed


def run() -> "tuple[int, str, float]":
    """Returns the number of runs that started, apart from checks, with the verdict and the difference."""
    started = json.loads(succeed("--root study run --jobs 1 --json"))["cells"]["ran"]
    [claim] = load(Path("study/reports/quick/study/claims.json"))["claims"]
    return started, claim["verdict"], round(claim["parts"][0]["value"], 4)


def test_the_records_of_saved_runs_still_decide_what_starts_again(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.chdir("script")
    monkeypatch.setenv("JOB_ID", "3")
    assert run() == (0, "reproduced", -0.2067)
    monkeypatch.delenv("JOB_ID")
    shutil.copy("model-earlier.py", "model.py")
    assert run() == (0, "not reproduced", 0.1933)
    Path("configs/new.json").write_text('{"rate": 0}\n')
    assert run()[:2] == (3, "reproduced")
    monkeypatch.setenv("LOSS_SCALE", "2")
    assert run()[:2] == (6, "reproduced")
    monkeypatch.delenv("LOSS_SCALE")
    for name, text in [("data/c.txt", "1\n"), ("local.json", "{}\n")]:
        Path(name).write_text(text)
        assert run()[:2] == (6, "reproduced")
    succeed("clean --stale --root study")
    assert run()[:2] == (0, "reproduced")
