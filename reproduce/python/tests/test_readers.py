"""Every reader of Parquet finds the same rows, and every format carries the warnings of its verdicts."""

import json
import math
import operator
from pathlib import Path
from xml.etree import ElementTree

import duckdb
import polars as pl
import pyarrow.parquet
import pytest
from released import succeed, tables_folder

import reproduce

MANIFEST = """schema = 2
paper.title = "Odd numbers"
worker = { command = ["python3", "experiment.py"], sources = "*.py" }

[[experiment]]
name = "walk"
axes = { kind = ["finite", "nan", "infinite"], steps = 140_000 }
replicates = 1
record = { every = 1 }
metrics = { x = "the position" }
scalars = { end = "the last position" }
"""

# A curve fills more than one page of 1 MiB. A scalar has a null step.
EXPERIMENT = """import json, sys

for line in sys.stdin:
    cell = json.loads(line)
    points = [[step, step / 1000 - 70] for step in range(1, cell["axes"]["steps"] + 1)]
    odd = {"finite": [0, 0], "nan": ["nan", "nan"], "infinite": ["inf", "-inf"]}[cell["axes"]["kind"]]
    points[9][1], points[-1][1] = odd
    print(json.dumps({"cell": cell["cell"], "curves": {"x": points}, "scalars": {"end": odd[0]}}), flush=True)
"""

OPERATORS = {"<": operator.lt, "=": operator.eq, ">": operator.gt}


def assert_readers_agree(file, column, sign, limit):
    """Compares filtered reads with a loop over all rows, and returns their count. Readers disagree on whether NaN is
    the largest number, so it is left out."""
    compare = OPERATORS[sign]
    everything = pyarrow.parquet.read_table(file)[column].to_pylist()
    expected = sorted(value for value in everything if value is not None and compare(value, limit))
    query = f'select "{column}" from read_parquet(?) where "{column}" {sign} ?'
    found = {
        "polars": pl.scan_parquet(file).filter(compare(pl.col(column), limit)).collect()[column].to_list(),
        "pyarrow": pyarrow.parquet.read_table(file, filters=[(column, sign, limit)])[column].to_pylist(),
        "DuckDB": [value for (value,) in duckdb.execute(query, [str(file), limit]).fetchall()],
    }
    for reader, values in found.items():
        numbers = sorted(value for value in values if isinstance(value, str) or not math.isnan(value))
        assert numbers == expected, f"{reader}: {file}: {column} {sign} {limit}"
    return len(expected)


def test_filters_find_every_row_beside_nan_infinities_and_nulls():
    Path("paper.toml").write_text(MANIFEST)
    Path("experiment.py").write_text(EXPERIMENT)
    file = tables_folder(succeed("run --jobs 1")) / "values.parquet"
    assert pl.read_parquet(file)["value"].is_nan().sum() == 3

    for column, sign, limit, count in [
        ("value", "<", -69.9, 3 * 98 + 1),
        ("value", ">", 69.9, 3 * 99 + 2),
        ("value", "=", math.inf, 2),
        ("value", "=", -math.inf, 1),
        ("step", ">", 139_990, 30),
        ("metric", "=", "end", 3),
    ]:
        assert assert_readers_agree(file, column, sign, limit) == count
    assert duckdb.execute("select count(*) from read_parquet(?) where step is null", [str(file)]).fetchone() == (3,)
    assert pl.scan_parquet(file).filter(pl.col("value").is_nan()).collect().height == 3


def test_filters_find_every_row_of_an_exported_report():
    succeed("export resnet-scaling --size full tables")
    assert pl.read_parquet("tables/figures.parquet")["median"].is_nan().any()
    for file in Path("tables").glob("*.parquet"):
        for column in pl.read_parquet(file).select(pl.col(pl.Float64)).columns:
            assert_readers_agree(file, column, "<", 1.0)


STUDY = """schema = 2
paper = { slug = "ridge", title = "Neighbours against ridge regression" }
study = { results = "runs.csv", axes = ["model", "alpha"], seed = "seed", metrics = { error = "lower" } }
claim = [{ test = "knn beats ridge", tune = "alpha" }]
"""


@pytest.mark.parametrize("is_coarse", [False, True])
def test_a_warning_about_tuning_is_in_every_result(is_coarse):
    errors = {"ridge": [20, 2, 2.1, 20] if is_coarse else [20, 10, 10.5, 20], "knn": [1.6, 1.5, 1.55, 1.6]}
    rows = [
        (model, alpha, seed, error * (1 + (seed * len(model) % 7) / 100))
        for model in errors
        for alpha, error in zip([1, 10, 100, 1000], errors[model])
        for seed in range(6)
    ]
    pl.DataFrame(rows, ["model", "alpha", "seed", "error"], orient="row").write_csv("runs.csv")
    Path("paper.toml").write_text(STUDY)

    result = json.loads(succeed("run --json"))
    [paper] = result["papers"]
    [claim] = paper["claims"]
    warnings = claim["warnings"]
    assert claim["verdict"] == "reproduced" and paper["warnings"] == warnings
    assert ["so coarse" in warning for warning in warnings] == [True] * is_coarse

    [stored] = json.loads(Path(result["reports"], "ridge/claims.json").read_text(encoding="utf-8"))["claims"]
    assert stored.get("warnings", []) == warnings

    text = "".join(warnings) or None
    succeed("export ridge --format junit junit")
    assert ElementTree.parse("junit/verdicts.xml").findtext(".//testcase/system-err") == text
    run = reproduce.run("ridge", progress=False)
    assert list(run.warnings) == warnings
    for table in [pl.read_parquet(Path(result["tables"], "ridge/parts.parquet")), run.parts, run.claims]:
        assert set(table["warnings"]) == {text}
