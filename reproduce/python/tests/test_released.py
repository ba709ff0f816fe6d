"""The working folder and cache of someone who raced with revision 9408df16, moved to another folder."""

from __future__ import annotations

import json
import shlex
import sys
from pathlib import Path

import pytest
from released import assert_latex_keeps_its_names, assert_stored_runs_work, enter_copy, succeed

pytestmark = pytest.mark.usefixtures("fast_start")

RUNS = ["lion", "signs", "diffusion", "lion-ridge", "heavy-ball", "steps"]


@pytest.fixture(autouse=True)
def disk(empty_folder: None, tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> Path:
    return enter_copy("9408df16", tmp_path, monkeypatch)


def test_stored_runs_open_compare_and_export_without_running_and_survive_cleaning(disk: Path) -> None:
    assert_stored_runs_work(disk, RUNS)


def test_exports_keep_their_scores_columns_files_labels_and_styles() -> None:
    succeed("export lion csv --format csv")
    for old in Path("exported-csv").iterdir():
        old_rows, new_rows = old.read_text().splitlines(), Path("csv", old.name).read_text().splitlines()
        assert len(old_rows) == len(new_rows)
        assert all(f"{new},".startswith(f"{old},") for old, new in zip(old_rows, new_rows))
    assert_latex_keeps_its_names("lion")


@pytest.mark.parametrize("files", ["lion.py", "signs.py", "diffusion.py", "lion.py --problem ridge.py"])
def test_each_race_runs_again(files: str) -> None:
    result = json.loads(succeed(f"race {files} --size smoke --python {shlex.quote(sys.executable)} --json"))
    assert Path(files.split()[0]).stem in [row["method"] for row in result["leaderboard"]]


@pytest.mark.skipif(sys.version_info[:2] != (3, 11), reason="the entry was pickled by Python 3.11")
def test_the_pickled_entry_still_runs() -> None:
    (entry,) = Path(".reproduce-entries").glob("*/heavy-ball.py")
    python = shlex.quote(sys.executable)
    assert "Does heavy-ball beat" in succeed(f"race {entry} --size smoke --python {python}")
