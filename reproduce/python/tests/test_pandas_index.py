"""A named pandas index in a Parquet file does not silently become a feature."""

import subprocess

import numpy as np
import pandas as pd
import pytest
from released import PROGRAM

ROWS = 40


@pytest.mark.parametrize(
    ("index", "options", "features", "note"),
    [
        (["patient"], "", 2, "ignored column `patient`, which is the pandas index"),
        (["day"], "", 2, "ignored column `day`, which is the pandas index"),
        (["site", "patient"], "", 3, "column `site` belongs to the pandas index but is kept"),
        (["label"], "", 2, "in column `label`"),
        (["patient"], ",row-numbers=no", 3, None),
        (["patient"], ",without=patient", 2, None),
    ],
)
def test_a_named_index_is_dropped_or_noted(index, options, features, note):
    rng = np.random.default_rng(0)
    columns = {
        "width": rng.normal(size=ROWS),
        "height": rng.normal(size=ROWS),
        "label": np.arange(ROWS) % 2,
        "patient": rng.permutation(1000)[:ROWS],
        "site": np.arange(ROWS) % 5,
        "day": pd.date_range("2020-01-01", periods=ROWS),
    }
    frame = pd.DataFrame({name: columns[name] for name in ["width", "height", "label", *index]})
    frame.set_index(index).to_parquet("mine.parquet")

    command = [PROGRAM, "sparsified-sgd/stationary", "--plan", "--data", f"mine.parquet{options}"]
    done = subprocess.run(command, capture_output=True, text=True, check=True)
    printed = done.stdout + done.stderr
    assert f"{ROWS} rows of {features} numbers" in printed
    assert note in printed if note else "pandas index" not in printed
