"""Reads the features and the response from a CSV, Parquet or LIBSVM file, whose format its content shows."""

from __future__ import annotations

import bz2
import gzip
import re
from pathlib import Path
from typing import Any

import numpy as np
import polars as pl

LIBSVM_ROW = re.compile(rb"^[-+]?[\d.]+([eE][-+]?\d+)?[ \t]+(qid|\d+):", re.MULTILINE)
# The names under which pandas and R write the row labels, which are no feature.
ROW_LABELS = re.compile(r"|Unnamed: 0|__index_level_\d+__")


def read(file: str) -> tuple[Any, Any]:
    """Reads `PATH` or `PATH:label=COLUMN`. The features of a LIBSVM file are sparse."""
    path, _, label = file.partition(":label=")
    try:
        content = Path(path).read_bytes()
        if path.endswith((".bz2", ".gz")):
            content = bz2.decompress(content) if path.endswith(".bz2") else gzip.decompress(content)
        if content.startswith(b"PAR1"):
            features, response = split(pl.read_parquet(content), label)
        elif LIBSVM_ROW.search(content, endpos=100_000):
            features, response = read_libsvm(path, label)
        else:
            features, response = split(read_csv(content.decode("utf-8-sig", errors="replace")), label)
        if min(features.shape) < 2 or np.ptp(response) == 0:
            raise ValueError("expected at least two rows, two features and a response that varies")
    except (OSError, EOFError, ValueError, pl.exceptions.PolarsError) as error:
        raise ValueError(f"{path}: " + str(error).partition("\n")[0]) from error
    return features, response


def read_libsvm(path: str, label: str) -> tuple[Any, Any]:
    from sklearn.datasets import load_svmlight_file

    if label:
        raise ValueError(f"the response of a LIBSVM file starts each line; remove `:label={label}`")
    features, response = load_svmlight_file(path)
    if not (np.isfinite(features.data).all() and np.isfinite(response).all()):
        raise ValueError("expected finite numbers")
    return features, response


def numbers(texts: pl.Series) -> pl.Series:
    """Returns a column as numbers, with a null for every other value."""
    if texts.dtype == pl.String:
        texts = texts.str.strip_chars().str.to_lowercase().replace({"false": "0", "true": "1"})
    return texts.cast(pl.Float64, strict=False)


def read_csv(text: str) -> pl.DataFrame:
    """Returns the cells as texts. The header may be absent, or be a comment as `numpy.savetxt` writes it."""
    lines = [line for line in text.splitlines() if line.strip()]
    rows = [line for line in lines if not line.startswith("#")]
    if not rows:
        raise ValueError("expected rows of numbers")
    separator = next((sign for sign in "\t;,|" if sign in rows[-1]), " ")

    def parse(rows: list[str]) -> pl.DataFrame:
        if separator == " ":
            rows = [" ".join(row.split()) for row in rows]
        cells = pl.read_csv("\n".join(rows).encode(), has_header=False, separator=separator, infer_schema_length=0)
        # Where commas separate no cells, they are decimal signs.
        return cells.select(pl.all().str.replace(",", ".")) if separator == ";" else cells

    table = parse(rows)
    names = [(name or "").strip() for name in table.row(0)]
    first = numbers(pl.Series([name for name in names if name], dtype=pl.String))
    is_numbered = [name for name in names if name] == [str(index) for index in range(len(first))]
    if first.null_count() or is_numbered:
        table = table[1:]
    else:
        comments = [line.lstrip("# ") for line in lines[: lines.index(rows[0])] if separator in line.lstrip("# ")]
        names = [(name or "").strip() for name in parse(comments[-1:]).row(0)] if comments else []
        if len(names) != table.width:
            names = [str(number) for number in range(1, table.width + 1)]
    # A separator at the end of each line leaves a last column without a name or values.
    if table[:, -1].null_count() == table.height:
        table, names = table[:, :-1], names[:-1]
    return table.rename(dict(zip(table.columns, names)))


def split(table: pl.DataFrame, label: str) -> tuple[Any, Any]:
    """Returns a table's features and its response, which is the column `label` or else the last one."""
    names = [name for name in table.columns if not ROW_LABELS.fullmatch(name)]
    if label and label not in names:
        raise ValueError(f"expected a column `{label}`, but found {', '.join(names)}")
    if len(names) < 3:
        raise ValueError("expected at least two features and a response")

    columns = {name: numbers(table[name]).to_numpy() for name in names}
    for name, values in columns.items():
        for row in np.flatnonzero(~np.isfinite(values))[:1].tolist():
            found = "nothing" if table[row, name] is None else f"`{table[row, name]}`"
            raise ValueError(f"expected a finite number in row {row + 1} of the column `{name}`, but found {found}")
    response = columns.pop(label or names[-1])
    return np.column_stack(list(columns.values())), response
