"""Builds DataFrames from the program's output."""

from __future__ import annotations

from collections.abc import Iterable, Mapping, Sequence
from typing import Any

import polars as pl

_AXIS = "axis."


def frame(rows: Iterable[Mapping[str, Any]], /, **columns: type) -> pl.DataFrame:
    """Returns JSON objects as a table. JSON has no infinity, so the program writes such numbers as text."""
    rows = list(rows)
    data = {
        name: [None if row.get(name) is None else kind(row[name]) for row in rows] for name, kind in columns.items()
    }
    return pl.DataFrame(data, schema=columns)


def open_frame(rows: Sequence[Mapping[str, Any]], /, **columns: type) -> pl.DataFrame:
    """Like `frame`, followed by all other keys in alphabetical order. A column of mixed types holds text."""
    types: dict[str, set[type]] = {}
    for row in rows:
        for name in row.keys() - columns.keys():
            types.setdefault(name, set()).add(type(row[name]))
    for name in sorted(types):
        found = types[name] - {type(None)}
        columns[name] = float if found == {int, float} else found.pop() if len(found) == 1 else str
    return frame(rows, **columns)


def sweep_table(rows: Sequence[Mapping[str, Any]], cells: pl.DataFrame) -> pl.DataFrame:
    """Returns the table of a sweep, with a column for each axis. Those that are floats in `cells` are so here."""
    last = {"metric": str, "median": float, "low": float, "high": float, "replicates": int, "diverged": int}
    if any("tuned_on" in row for row in rows):
        last |= {"tuned_on": str, "at_edge": bool}
    table = open_frame(rows, experiment=str, **last)
    names = _axis_names(table.columns, {*table.columns})
    table = table.cast({name: pl.Float64 for name in names if cells.schema.get(name) == pl.Float64})
    return table.rename(names).select("experiment", *names.values(), *last)


def _axis_names(columns: Iterable[str], taken: set[str]) -> dict[str, str]:
    """Returns the new name of each axis, which keeps its prefix only where its name is taken."""
    axes = [name for name in columns if name.startswith(_AXIS)]
    return {name: name if name[len(_AXIS) :] in taken else name[len(_AXIS) :] for name in axes}


def tidy(cells: pl.DataFrame, values: pl.DataFrame) -> tuple[pl.DataFrame, pl.DataFrame, pl.DataFrame]:
    """Returns cells, curves and scalars with a column for each axis.

    An axis keeps its prefix only where its name is taken: `axis.step`, for example.
    """
    names = _axis_names(cells.columns, {*cells.columns, *values.columns})
    keys = ["experiment", *names.values(), "replicate", "control"]
    cells = cells.rename(names).select(*keys, "outcome", "step", "reason", "cell", "winner")
    numbered = values.drop("experiment").with_row_index(_AXIS)
    joined = numbered.join(cells.select(*keys, "cell", "winner"), on="cell").sort(_AXIS)
    is_curve = pl.col("step").is_not_null()
    curves = joined.filter(is_curve).select(*keys, "metric", "step", "value", "cell", "winner")
    scalars = joined.filter(~is_curve).select(*keys, "metric", "value", "cell", "winner")
    return cells, curves, scalars
