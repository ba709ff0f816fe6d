"""Every run writes its tables as Parquet files, which agree with the report's CSV files."""

import json
import math
import shutil
import statistics
from pathlib import Path

import numpy as np
import pandas as pd
import polars as pl
import pytest
from released import succeed, tables_folder

ROOT = Path(__file__).parents[3]
CORE = ["lpi-gd", "mspd", "resnet-scaling", "sgd-max-margin", "sparsified-sgd"]
ALWAYS = {"cells", "values", "claims", "parts", "figures", "tables"}


def load(folder):
    """Reads a folder's tables with polars, and checks that pandas gets the same rows and numbers."""
    frames = {}
    for file in folder.glob("*.parquet"):
        frame, other = pl.read_parquet(file), pd.read_parquet(file)
        assert (list(other.columns), len(other)) == (frame.columns, frame.height), file
        for name in frame.select(pl.col(pl.Float64)).columns:
            np.testing.assert_array_equal(other[name], frame[name].to_numpy())
        assert not {"low", "high"} & set(frame.columns), file
        frames[file.stem] = frame
    return frames


def run(line):
    return load(tables_folder(succeed(f"{line} --jobs 1")))


def normal(value):
    """Returns a form in which a typed value equals its text in a CSV file."""
    if isinstance(value, bool):
        return str(value).lower()
    try:
        return repr(float(value))
    except (TypeError, ValueError):
        return value or ""


def csv_rows(file):
    return pl.read_csv(file, infer_schema_length=0).rows(named=True)


def pairs(text):
    return dict(word.split("=") for word in text.split()) if text else {}


def assert_same_rows(frame, expected):
    """Checks that a frame has these rows in this order, and nulls in all other columns."""
    assert frame.height == len(expected)
    for found, row in zip(frame.iter_rows(named=True), expected):
        assert {name: normal(value) for name, value in found.items() if normal(value)} == {
            name: normal(value) for name, value in row.items() if normal(value)
        }


def with_axes(frame, axes, row):
    names = {name: f"axis.{name}" if f"axis.{name}" in frame.columns else name for name in axes}
    return {**{names[name]: value for name, value in axes.items()}, **row}


def check_claims(frame, report):
    rows = csv_rows(report / "claims.csv")
    assert_same_rows(frame, [with_axes(frame, pairs(row.pop("group")), row) for row in rows])


def check_parts(frame, report):
    claims = json.loads((report / "claims.json").read_text(encoding="utf-8"))["claims"]
    expected = [(claim, part) for claim in claims for part in claim["parts"]]
    found = frame.filter(ablation="").rows(named=True)
    assert len(found) == len(expected) > 0
    for row, (claim, part) in zip(found, expected):
        assert (row["claim"], row["verdict"], row["test"]) == (claim["id"], claim["verdict"], part["test"])
        assert (row["ci_low"] is None) != (row["min"] is None)
        ends = ["min", "max"] if row["ci_low"] is None else ["ci_low", "ci_high"]
        for name, value in zip(["estimate", *ends], [part["value"], *part["interval"]]):
            assert normal(row[name]) == normal("nan" if value is None else value)


def check_tables(frame, report):
    groups = frame.partition_by("experiment", "table", as_dict=True)
    files = {file.stem for file in report.glob("tables/*.csv") if "." not in file.stem and csv_rows(file)}
    assert {"-".join(key) for key in groups} == files != set()
    for (experiment, table), rows in groups.items():
        expected = []
        for axes in csv_rows(report / f"tables/{experiment}-{table}.csv"):
            row = {name: axes.pop(name) for name in ["metric", "median", "replicates"]}
            row.update(experiment=experiment, table=table, min=axes.pop("low"), max=axes.pop("high"))
            expected.append(with_axes(frame, axes, row))
        assert_same_rows(rows, expected)


def check_figures(frame, report, ends=("min", "max")):
    groups = frame.partition_by("experiment", "figure", as_dict=True)
    files = {file.stem for file in report.glob("figures/*.csv") if csv_rows(file)}
    assert {"-".join(key) for key in groups} == files != set()
    for (experiment, figure), rows in groups.items():
        expected = []
        for point in csv_rows(report / f"figures/{experiment}-{figure}.csv"):
            if point["kind"] == "published":
                continue
            row = {name: point[name] for name in ["metric", "kind", "x", "median"]}
            row.update(zip(ends, [point["low"], point["high"]]))
            row.update(experiment=experiment, figure=figure, replicates=point["n"])
            row = with_axes(frame, pairs(point["series"]), row)
            if point["panel"]:
                # The CSV file does not name the axis of the panels.
                found = rows.row(len(expected), named=True)
                [axis] = (name for name, value in found.items() if value is not None and name not in row)
                row[axis] = point["panel"]
            expected.append(row)
        assert_same_rows(rows, expected)


@pytest.mark.parametrize("slug", CORE)
def test_every_frame_of_a_core_paper_equals_its_csv_file(slug):
    result = json.loads(succeed(f"run {slug} --size smoke --name frames --jobs 1 --json"))
    frames, report = load(Path(result["tables"], slug)), Path(result["reports"], slug)
    assert set(frames) >= ALWAYS
    check_claims(frames["claims"], report)
    check_parts(frames["parts"], report)
    check_tables(frames["tables"], report)
    check_figures(frames["figures"], report)
    digests = [row["digest"] for row in csv_rows(report / "cells.csv")]
    assert frames["cells"]["digest"].to_list() == digests


@pytest.mark.parametrize(
    ("replicates", "sweep_ends", "figure_ends"),
    [(3, ("min", "max"), ("min", "max")), (10, ("ci_low", "ci_high"), ("q10", "q90"))],
)
def test_each_kind_of_interval_has_its_own_columns(replicates, sweep_ends, figure_ends):
    options = f"--size smoke --set learning-rate=0.5,4 --replicates {replicates} --name ends --jobs 1 --json"
    result = json.loads(succeed(f"run sgd-max-margin/demo {options}"))
    frames, report = load(Path(result["tables"], "sgd-max-margin")), Path(result["reports"], "sgd-max-margin")
    check_figures(frames["figures"], report, figure_ends)

    sweep = frames["sweep"]
    assert [sweep.schema[axis] for axis in ["learning-rate", "batch", "method"]] == [pl.Float64, pl.Int64, pl.String]
    rows = csv_rows(report / "tables/demo.sweep.csv")
    for row in rows:
        row.update(zip(sweep_ends, [row.pop("low"), row.pop("high")]), experiment="demo", runs=replicates, diverged=0)
    assert_same_rows(sweep, rows)


MANIFEST = """schema = 2
paper.title = "Unstable runs"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }

[[experiment]]
name = "train"
axes = { method = ["stable", "unstable"], lr = [0.1, 1], momentum = [0, 0.5], steps = 10 }
tune = ["lr", "momentum"]
replicates = 5
record = { every = 5 }
metrics = { accuracy = { says = "test accuracy", better = "higher" } }
figures = [{ id = "curve", title = "Accuracy", x = "step", y = "accuracy", series = "method", y-scale = "linear" }]
tables = [{ id = "final", title = "Final accuracy", metrics = "accuracy" }]

[[claim]]
id = "C1"
says = "The stable method is accurate."
experiment = "train"
estimand = "surely"
all = [{ metric = "accuracy", where = { method = "stable" }, above = 0.7 }]
controls = [{ name = "no momentum", set = { momentum = 0 }, because = "Momentum is needed." }]
"""

# Both methods are best with lr = 1 and momentum = 0.5. Two of five measured runs of the unstable one diverge.
EXPERIMENT = """import json, sys

for line in sys.stdin:
    cell = json.loads(line)
    axes, reply = cell["axes"], {"cell": cell["cell"]}
    finals = [0.6, 0.7, 0.9, None, None] if axes["method"] == "unstable" else [0.8, 0.81, 0.82, 0.83, 0.84]
    final = finals[cell["replicate"]] if cell["replicate"] < 5 else 0.5
    if final is None:
        reply.update(curves={"accuracy": [[5, 0.1]]}, outcome="diverged", step=6)
    else:
        reply.update(curves={"accuracy": [[5, 0.1], [10, final * axes["lr"] * (0.5 + axes["momentum"])]]})
    print(json.dumps(reply), flush=True)
"""


@pytest.fixture
def unstable():
    Path("trial").mkdir()
    Path("trial/paper.toml").write_text(MANIFEST)
    Path("trial/experiment.py").write_text(EXPERIMENT)


def test_a_diverged_run_has_the_lowest_accuracy(unstable):
    frames = run("--root trial run")
    expected = [("stable", 0.82, 0.8, 0.84), ("unstable", 0.6, -math.inf, 0.9)]
    assert frames["tables"].select("method", "median", "min", "max").rows() == expected
    assert frames["figures"].filter(x=10).select("method", "median", "min", "max").rows() == expected


def test_only_the_choices_of_the_grid_are_winners(unstable):
    frames = run("--root trial run")
    tuning, cells = frames["tuning"], frames["cells"]
    winners = tuning.filter("winner").select("method", "lr", "momentum", "median")
    assert winners.rows() == [("stable", 1, 0.5, 0.82), ("unstable", 1, 0.5, 0.6)]
    assert tuning.filter("for_claim", role="chosen").select("method", "momentum").rows() == [("stable", 0)]
    assert cells.filter(pilot=False, control=False).height == 8 * 5 < cells.height

    # One filter gives the runs behind the report's table.
    finals = frames["values"].filter(step=10).join(cells.filter("winner"), on="cell")
    assert cells.filter("winner").height == 2 * 5
    assert finals.filter(pl.col("axis.method") == "stable")["value"].median() == 0.82


def test_a_real_axis_is_a_float_column_in_every_sweep(unstable):
    # The Rust code takes a real number, and the worker's grid has a fraction.
    for line, axis in [("run sgd-max-margin/demo --size smoke", "learning-rate"), ("--root trial run", "lr")]:
        whole, halves = (run(f"{line} --set {axis}={values} --name types") for values in ["1,4", "0.5,2"])
        assert whole["sweep"].schema[axis] == whole["cells"].schema[f"axis.{axis}"] == pl.Float64
        for name, frame in whole.items():
            assert frame.schema == halves[name].schema, name
    assert whole["sweep"].schema["steps"] == pl.Int64


def test_a_run_leaves_no_table_of_an_earlier_one(unstable):
    assert set(run("--root trial run --set steps=10 --name mine")) == ALWAYS | {"tuning", "sweep"}
    manifest = MANIFEST.replace('tune = ["lr", "momentum"]\n', "").replace("[0.1, 1]", "1").replace("[0, 0.5]", "0.5")
    Path("trial/paper.toml").write_text(manifest)
    assert "tuning" not in run("--root trial run --name mine")


def test_a_study_has_the_means_of_its_table():
    shutil.copytree(ROOT / "examples/study", "study", ignore=shutil.ignore_patterns("runs", "reports"))
    frames = run("--root study run")
    assert set(frames) == ALWAYS | {"means", "tasks", "ranks", "profiles"}

    axes = ["optimiser", "problem", "lr"]
    runs = pl.read_csv("study/runs.csv").group_by(axes).agg(pl.mean("loss"), pl.len())
    means = frames["means"].join(runs, on=axes)
    assert means.height == runs.height and means["replicates"].to_list() == means["len"].to_list()
    assert means["mean"].to_list() == pytest.approx(means["loss"].to_list(), rel=1e-12)

    best = means.sort("loss").unique(["optimiser", "problem"], keep="first")
    assert set(frames["tasks"].select(axes).rows()) == set(best.select(axes).rows())
    compared = best.filter(pl.col("optimiser").is_in(["adam", "sgd"]))
    assert set(means.filter("winner").select(axes).rows()) == set(compared.select(axes).rows())
    cells = frames["cells"].filter("winner").select(f"axis.{axis}" for axis in axes)
    untuned = means.filter(~pl.col("optimiser").is_in(["adam", "sgd"]))
    assert set(cells.rows()) == set(pl.concat([compared, untuned]).select(axes).rows())
    assert frames["ranks"]["mean_rank"].sum() == pytest.approx(1 + 2 + 3 + 4)


def test_a_race_has_its_leaderboard_and_its_trials():
    line = "race optimisers --size smoke"
    frames = run(line)
    assert set(frames) == ALWAYS | {"leaderboard", "problems", "comparisons", "tuning"}

    values = frames["values"].filter(metric="score").join(frames["cells"].filter(control=False), on="cell")
    for row in frames["leaderboard"].iter_rows(named=True):
        scores = values.filter(pl.col("axis.method") == row["id"])["value"]
        assert row["score"] == pytest.approx(statistics.mean(scores))
    assert set(frames["figures"]["method"]) == set(frames["leaderboard"]["method"])

    trials = frames["tuning"]
    runs = trials.group_by("budget", "method", "problem", "replicate").agg(
        pl.sum("winner"), best=pl.min("loss"), chosen=pl.col("loss").filter("winner").first()
    )
    assert set(runs["winner"]) == {1} and runs["chosen"].to_list() == runs["best"].to_list()


def test_a_paper_on_a_users_table_lists_every_setting_and_escapes_the_name_of_the_file():
    points = np.random.default_rng(0).normal(size=(40, 2))
    table = pl.DataFrame({"length": points[:, 0], "width": points[:, 1], "kind": points.sum(axis=1) > 0})
    table.write_csv("__a]b__.csv")
    result = json.loads(succeed("run sparsified-sgd --data __a]b__.csv --size smoke --name own --jobs 1 --json"))

    frames = load(Path(result["tables"], "sparsified-sgd"))
    methods, cells = frames["methods"], frames["cells"].filter(experiment="your-table")
    winners = methods.filter("winner")
    assert cells.filter("winner").height == winners["replicates"].sum() < cells.height
    assert set(winners["name"]) == set(methods["name"]) and winners.height < methods.height
    assert (
        winners.group_by("name")
        .agg(pl.min("median"))
        .sort("name")
        .equals(methods.group_by("name").agg(pl.min("median")).sort("name"))
    )
    page = min(Path(result["reports"]).glob("*/experiments/*.md"))
    assert r"on \_\_a\]b\_\_.csv](../README.md)" in page.read_text(encoding="utf-8")


def test_a_csv_export_has_the_types_of_a_parquet_export():
    succeed("run lpi-gd --size smoke --jobs 1")
    succeed("export lpi-gd --size smoke --format csv csv")
    succeed("export lpi-gd --size smoke parquet")
    for name in ["cells", "values", "claims", "parts"]:
        found, expected = pl.read_csv(f"csv/{name}.csv"), pl.read_parquet(f"parquet/{name}.parquet")
        assert found.height == expected.height
        for column in expected.iter_columns():
            if column.dtype.is_numeric() and column.null_count() < expected.height:
                np.testing.assert_array_equal(np.sort(found[column.name].to_numpy()), np.sort(column.to_numpy()))


def test_the_committed_table_has_the_verdict_of_every_claim():
    claims = load(ROOT / "reports")["claims"]
    expected = []
    for slug in sorted(path.name for path in (ROOT / "papers").iterdir() if path.is_dir()):
        document = json.loads((ROOT / f"reports/paper/{slug}/claims.json").read_text(encoding="utf-8"))
        expected += [(slug, claim["id"], claim["verdict"]) for claim in document["claims"]]
    assert sorted(claims.select("paper", "claim", "verdict").rows()) == sorted(expected)
    for column in ["estimate", "says", "criterion"]:
        assert claims.filter(verdict="reproduced")[column].null_count() == 0
