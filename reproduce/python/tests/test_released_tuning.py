"""The tuned experiments, step lines and private inputs of someone who had installed revision c2147d69."""

import shutil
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
    rows,
    succeed,
)

FIRST_PILOT = 2**31


@pytest.fixture(autouse=True)
def disk(empty_folder, tmp_path, monkeypatch):
    enter_copy("c2147d69", tmp_path, monkeypatch)


def result(folder):
    """Returns the verdict and the rounded estimate of a report's only claim."""
    [claim] = load(Path(folder, "claims.json"))["claims"]
    return claim["verdict"], float(f"{claim['parts'][0]['value']:.4g}")


def test_a_tuned_report_is_stale_only_after_its_tuning_changes(monkeypatch):
    monkeypatch.chdir("tuned")
    assert check() == ""
    succeed("check")
    with edited("paper.toml", "Tuned momentum", "Another title"):
        assert check() == ""
    for old, new in [('tune-on = "score"', 'tune-on = "loss"'), ("1.25, 4]", "1.5, 4]")]:
        with edited("paper.toml", old, new):
            check(1)


def test_a_tuned_variant_opens_without_a_run(monkeypatch):
    monkeypatch.chdir("tuned")
    cells = export_without_a_run("noisy", "runs")
    measured = [cell for cell in cells if int(cell["replicate"]) < FIRST_PILOT]
    assert len(measured) == 48
    comparison = succeed("compare reports/quick/tuned noisy", 1)
    assert all(text in comparison for text in ["--set", "0.045", "0.30"]), comparison
    assert "variant-noisy" in succeed("open noisy")


def test_pilots_choose_the_same_values_again(monkeypatch):
    monkeypatch.chdir("tuned")
    points = figure_points("reports/quick/tuned/figures/descent-loss.csv")
    succeed("run")
    assert result("reports/quick/tuned") == ("reproduced", 0.04522)
    assert len(points) == 4 and figure_points("reports/quick/tuned/figures/descent-loss.csv") == points

    succeed("run --set noise=0.05 --store ../empty --name again")
    assert result("scratch/quick/variant-again/tuned") == ("inconclusive", 0.3001)


@pytest.mark.parametrize(("name", "key"), [("all", "step-line"), ("each", "step-line.loss")])
def test_the_step_line_keeps_its_digest_and_its_meaning(monkeypatch, name, key):
    monkeypatch.chdir(f"footer/{name}")
    assert check() == ""
    for new in [f'{key} = "above"', ""]:
        with edited("paper.toml", f'{key} = "below"', new):
            check(1)

    figure = f"reports/quick/{name}/figures/runs-loss.csv"
    points = figure_points(figure)
    succeed("run")
    assert result(f"reports/quick/{name}") == ("reproduced", -0.198)
    assert len(points) == 8 and figure_points(figure) == points


def test_a_study_without_its_logs_exports_what_an_earlier_version_read(monkeypatch):
    monkeypatch.chdir("footer/all")
    cells = export_without_a_run("all", "runs")
    assert len(cells) == 6
    assert round(first_value(cells, "new", "loss", "3"), 3) == 0.801
    done = subprocess.run([PROGRAM, "export", "all", "again"], capture_output=True, text=True, check=True)
    assert "the logs of 6 runs are gone" in done.stderr and "an earlier version read" in done.stderr

    # Those values are not the results of another manifest, and a clean-up removes them.
    with edited("paper.toml", 'step-line = "below"', 'step-line = "above"'):
        succeed("export all edited", 2)
    succeed("clean")
    succeed("export all cleaned", 2)


def test_a_study_with_a_step_line_gives_its_stored_numbers_again(monkeypatch):
    monkeypatch.chdir("footer/all")
    stored = rows("reports/quick/all/claims.csv")
    # Logs are read again when their readers change, and this disk has none.
    succeed("run all --store runs --jobs 1")
    assert rows("reports/quick/all/claims.csv") == stored
    cells = export_without_a_run("all", "runs")
    assert len(cells) == 6
    assert round(first_value(cells, "new", "loss", "3"), 3) == 0.801


def test_private_inputs_are_compared_only_beside_the_cache(monkeypatch):
    subprocess.run(["git", "init", "--quiet", "private"], check=True)
    Path("private/.gitignore").write_text("my offset.txt\nscans/\n")
    monkeypatch.chdir("private/study")
    assert "cannot be compared" in check()
    for name, shown in [("gap.txt", "gap.txt"), ("scans/first.txt", "scans")]:
        with edited(f"../{name}", "\n", " \n"):
            assert shown in check(1)

    succeed("check")
    with edited("../my offset.txt", "\n", " \n"):
        check()
        assert "my offset.txt" in succeed("check --json", 1)

    succeed("run")
    assert result("reports/quick/study") == ("reproduced", -0.202)
    report = "".join(file.read_text() for file in Path("reports").rglob("*.json"))
    assert "my offset" not in report and "first.txt" not in report

    Path("../my offset.txt").unlink()
    shutil.rmtree("../scans")
    check()
