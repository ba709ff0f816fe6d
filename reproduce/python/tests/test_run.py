"""Listing, running, verifying, comparing and exporting papers."""

from __future__ import annotations

import math
import os
import signal
import subprocess
import sys
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pyarrow.compute
import pyarrow.parquet
import pytest

import reproduce

RATES = "sgd-max-margin/rates"


def test_the_package_is_typed_and_runs_as_a_module() -> None:
    assert Path(reproduce.__file__).with_name("py.typed").is_file()
    printed = subprocess.run([sys.executable, "-m", "reproduce", "--version"], capture_output=True, check=True)
    assert printed.stdout.startswith(b"reproduce ")


def test_papers_experiments_and_claims_are_listed() -> None:
    mspd = reproduce.papers().row(by_predicate=pl.col("paper") == "mspd", named=True)
    assert mspd["year"] == 2018
    assert mspd["experiments"] == reproduce.experiments("mspd").height > 0
    assert mspd["claims"] == reproduce.claims("mspd").height > 0


def test_a_run_has_axes_as_columns_and_is_cached(tmp_path: Path, monkeypatch: pytest.MonkeyPatch) -> None:
    # Another test may already have put these cells into the shared cache.
    monkeypatch.setenv("XDG_CACHE_HOME", str(tmp_path / "cache"))

    def run() -> reproduce.Run:
        return reproduce.run(RATES, size="smoke", set={"step-factor": np.array([0.25, 0.75])}, replicates=2, jobs=1)

    first = run()
    assert sorted(first.curves["step-factor"].unique()) == [0.25, 0.75]
    assert sorted(first.cells["replicate"].unique()) == [0, 1]
    assert set(first.curves["cell"]) == set(first.cells["cell"])
    assert "C2" in first.claims["claim"] and "C1" not in first.claims["claim"]
    assert first.claims["estimate"].null_count() == 0
    assert "data:image/svg+xml" in first._repr_html_()
    again = run()
    assert (first.computed, again.computed) == (first.cells.height, 0)
    assert again.curves.equals(first.curves)


def test_frames_hold_exactly_what_a_python_paper_records(project: Path) -> None:
    run = reproduce.run("halving", root=project, jobs=1)
    curve = run.curves.filter(pl.col("axis.step") == 0.5, replicate=0)
    assert curve.select("step", "value").rows() == [(1, 0.5), (2, 0.25), (3, 0.125)]
    assert run.scalars.filter(metric="huge")["value"].unique().to_list() == [math.inf]
    assert run.cells.select("axis.step", "control").unique().sort("control").rows() == [(0.5, False), (0.0, True)]
    assert run.claims.select("claim", "verdict", "estimate").rows() == [("C1", "reproduced", 0.125)]
    assert "&lt;b&gt;" in run._repr_html_()


def test_a_failed_cell_raises_with_its_line(project: Path) -> None:
    with pytest.raises(reproduce.RunError, match=r"ValueError: too long \(experiment.py:\d+\)"):
        reproduce.run("halving", set={"step": 3}, root=project, jobs=1)


@pytest.mark.parametrize(
    ("target", "values", "message"),
    [("nothing", 1, "unknown paper"), ("--help", 1, "unknown paper"), (RATES, [], "at least one"), (RATES, "x", "x")],
)
def test_wrong_input_raises_the_programs_message(target: str, values: object, message: str) -> None:
    with pytest.raises(reproduce.InputError, match=message):
        reproduce.run(target, size="smoke", set={"step-factor": values})


def test_a_missing_program_is_named(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setenv("REPRODUCE_PROGRAM", "./missing")
    with pytest.raises(reproduce.ReproduceError, match="cannot start missing"):
        reproduce.papers()


def test_own_data_can_have_a_comma_in_its_path() -> None:
    rows = [f"{index % 2 + 0.1 * (index % 5)},{index % 7},{index % 2}" for index in range(64)]
    Path("a,b.csv").write_text("\n".join(["x,y,label", *rows]))
    own = reproduce.run("sparsified-sgd/stationary", size="smoke", data={"breast-cancer": Path("a,b.csv")}, jobs=1)
    shipped = reproduce.run("sparsified-sgd/stationary", size="smoke", jobs=1)
    assert own.curves["value"].to_list() != shipped.curves["value"].to_list()


def test_an_export_warns_once_its_table_is_edited():
    rows = ["x,y,label", *(f"{index % 2 + 0.1 * (index % 5)},{index % 7},{index % 2}" for index in range(64))]
    Path("mine.csv").write_text("\n".join(rows))
    run = reproduce.run("sparsified-sgd/stationary", size="smoke", data={"breast-cancer": "mine.csv"}, jobs=1)
    Path("mine.csv").write_text("\n".join(rows[:-1]))
    with pytest.warns(UserWarning, match=r"`mine.csv` changed; .*breast-cancer=mine.csv"):
        assert run.export("tables")


def test_a_run_named_like_its_paper_has_its_own_frames(project):
    own = reproduce.run("halving", root=project, jobs=1)
    named = reproduce.run("halving", root=project, name="halving", replicates=1, jobs=1)
    named.export("tables")
    assert pl.read_parquet("tables/cells.parquet").height == named.cells.height < own.cells.height


def test_progress_is_shown_only_if_asked_for(project: Path, capsys: pytest.CaptureFixture[str]) -> None:
    reproduce.run("halving", root=project, seed=1, jobs=1, progress=False)
    assert capsys.readouterr().err == ""
    reproduce.run("halving", root=project, seed=2, jobs=1)
    assert "halving: 12/12 cells" in capsys.readouterr().err


def test_verify_finds_an_edit(project: Path) -> None:
    reproduce.run("halving", root=project, jobs=1)
    verified = reproduce.verify(root=project, jobs=1)
    assert verified and verified.cells == 12
    program = project / "experiment.py"
    program.write_text(program.read_text().replace("(1 - step)", "(1 - step / 2)"))
    verified = reproduce.verify(root=project, jobs=1)
    assert not verified and verified.differences


def test_compare_finds_a_changed_verdict(project: Path) -> None:
    reproduce.run("halving", root=project, jobs=1)
    slow = reproduce.run("halving", set={"step": 0.1}, root=project, jobs=1)
    assert not reproduce.compare("quick", "quick", root=project).verdicts_changed
    compared = reproduce.compare("quick", slow.name, root=project)
    assert compared.verdicts_changed
    assert any("not reproduced" in row for table in compared.tables.values() for row in table.rows())


def test_pyarrow_and_pandas_can_filter_sort_and_join_exported_tables(project: Path) -> None:
    reproduce.run("halving", root=project, jobs=1).export("out")
    cells, values = (pyarrow.parquet.read_table(f"out/{name}.parquet") for name in ("cells", "values"))
    errors = values.filter(pyarrow.compute.field("metric") == "error").sort_by("cell")
    assert errors.join(cells.select(["cell", "outcome"]), "cell").num_rows == 36
    assert len(pd.read_parquet("out/values.parquet", filters=[("metric", "==", "huge")])) == 12


def test_an_interrupt_stops_the_program_and_the_run_resumes(project: Path) -> None:
    # The third cell interrupts this process, as Ctrl-C would, and is still running when the signal arrives.
    (project / "interrupt").write_text(str(os.getpid()))
    # A shell starts background jobs with SIGINT ignored, and Python then installs no handler.
    signal.signal(signal.SIGINT, signal.default_int_handler)
    with pytest.raises(KeyboardInterrupt):
        reproduce.run("halving", root=project, jobs=1)
    assert not list(project.glob("runs/status-*.json"))
    assert 0 < reproduce.run("halving", root=project, jobs=1).computed < 12


def test_the_table_of_a_sweep_holds_the_medians_of_the_final_values() -> None:
    run = reproduce.run(RATES, size="smoke", set={"step-factor": [0.75, 0.25]}, replicates=2, jobs=1)
    table = run.table.filter(metric="constant-error")
    assert table["step-factor"].unique(maintain_order=True).to_list() == [0.75, 0.25]
    axes = ["step-factor", "data", "sampler"]
    final = run.curves.filter(pl.col("step") == pl.max("step"), metric="constant-error", control=False)
    joined = table.join(final.group_by(axes).agg(pl.median("value")), on=axes)
    assert joined.height == table.height > 2
    assert np.allclose(joined["median"], joined["value"], rtol=1e-12, atol=0)


def test_a_tuned_run_has_one_value_for_each_method() -> None:
    grid = {"learning-rate": [0.25, 1, 4]}
    run = reproduce.run("sgd-max-margin/demo", size="smoke", set=grid, tune="learning-rate", tune_on="loss", jobs=1)
    table = run.table.filter(metric="loss")
    assert table["method"].to_list() == ["constant", "decaying"]
    assert table["tuned_on"].to_list() == ["loss", "loss"]
    assert table["at_edge"].to_list() == [rate != 1 for rate in table["learning-rate"]]
    winners = run.cells.filter("winner").select("method", "learning-rate")
    assert set(winners.rows()) == set(table.select("method", "learning-rate").rows())


def test_committed_results_load_without_a_run() -> None:
    results = reproduce.results("mspd")
    rounds = results.figures.filter(experiment="journal-rounds", figure="rounds", method="journal")
    table = results.tables.filter(experiment="journal-rounds", metric="rounds", method="journal")
    assert rounds["median"].to_list() == table["median"].to_list() != []
    assert set(results.parts["claim"]) <= set(results.claims["claim"])


def test_a_timed_run_has_seconds_in_its_table_and_curves() -> None:
    run = reproduce.run("sparsified-sgd/demo", size="smoke", time=2, jobs=1)
    times = run.table.filter(metric="seconds")
    assert sorted(times["method"]) == ["dense", "top-k"]
    assert (times["median"] > 0).all()
    seconds, loss = (run.curves.filter(metric=metric) for metric in ["seconds", "loss"])
    assert seconds.select("cell", "step").equals(loss.select("cell", "step"))
    assert "demo-loss-seconds" in run.figures
