"""Listing, verifying, comparing and exporting."""

from __future__ import annotations

import os
import tempfile
import warnings
from dataclasses import dataclass, fields
from pathlib import Path
from typing import Any

import polars as pl

from ._frames import frame
from ._program import InputError, StrPath, call, options


def papers(*, root: StrPath | None = None) -> pl.DataFrame:
    """Returns one row for each paper: `paper`, `title`, `year`, and its numbers of `experiments` and `claims`."""
    rows = (
        {**paper, "paper": paper["slug"], "experiments": len(paper["experiments"]), "claims": len(paper["claims"])}
        for paper in _listed(None, root)
    )
    return frame(rows, paper=str, title=str, year=int, experiments=int, claims=int)


def experiments(paper: str | None = None, *, root: StrPath | None = None) -> pl.DataFrame:
    """Returns one row for each experiment of a paper, or of all papers: `paper`, `experiment`, `question`."""
    rows = (
        {**experiment, "paper": listed["slug"], "experiment": experiment["name"]}
        for listed in _listed(paper, root)
        for experiment in listed["experiments"]
    )
    return frame(rows, paper=str, experiment=str, question=str)


def claims(paper: str | None = None, *, root: StrPath | None = None) -> pl.DataFrame:
    """Returns one row for each claim of a paper, or of all papers: `paper`, `claim`, `kind`, `says`."""
    rows = (
        {**claim, "paper": listed["slug"], "claim": claim["id"], "kind": claim["weight"]}
        for listed in _listed(paper, root)
        for claim in listed["claims"]
    )
    return frame(rows, paper=str, claim=str, kind=str, says=str)


def _listed(paper: str | None, root: StrPath | None) -> list[dict[str, Any]]:
    return list(call("list", options(root=root), [paper] if paper else []).document["papers"])


@dataclass(frozen=True)
class Verification:
    """The result of `verify`, which is true if cells were compared and nothing differs."""

    cells: int
    """The number of cells that ran again."""
    differences: list[str]
    not_compared: list[str]
    """What was left out, such as experiments whose dataset is not installed."""
    passed: bool

    def __bool__(self) -> bool:
        return self.passed


def verify(
    *papers: str,
    size: str = "quick",
    minutes: float | None = None,
    jobs: int | None = None,
    root: StrPath | None = None,
    progress: bool = True,
) -> Verification:
    """Runs papers again without the cache and compares every bit with the released reports.

    `minutes` limits the run to a sample of about that much CPU time.
    """
    reply = call("verify", options(size=size, minutes=minutes, jobs=jobs, root=root), papers, progress)
    found = reply.document
    return Verification(found["cells"], found["differences"], found["not_compared"], reply.succeeded)


@dataclass(frozen=True)
class Comparison:
    """The result of `compare`."""

    verdicts_changed: bool
    tables: dict[str, pl.DataFrame]
    """The tables that `reproduce compare` prints, by title."""


def compare(before: StrPath, after: StrPath, *, root: StrPath | None = None) -> Comparison:
    """Compares two reports. Each is a size, the name of a run, a report folder or a git revision."""
    reply = call("compare", options(root=root), [before, after])
    (found,) = reply.document["comparisons"]
    tables = {
        title: pl.DataFrame([_with_floats(row) for row in rows], infer_schema_length=None, strict=False)
        for title, rows in found.items()
        if isinstance(rows, list)
    }
    return Comparison(not reply.succeeded, tables)


def _with_floats(value: Any) -> Any:
    """Converts the texts that stand for non-finite numbers in JSON."""
    if isinstance(value, dict):
        return {name: _with_floats(item) for name, item in value.items()}
    if isinstance(value, list):
        return [_with_floats(item) for item in value]
    return float(value) if value in ("inf", "-inf", "nan") else value


@dataclass(frozen=True, eq=False)
class Results:
    """The numbers of a paper's full-size report."""

    claims: pl.DataFrame
    """One row for each measurement of a claim: `claim`, `test`, `group`, `replicate`, `value` and others."""
    parts: pl.DataFrame
    """One row for each test, group and control of each claim, with its estimate and confidence interval."""
    figures: pl.DataFrame
    """One row for each point of a figure: `experiment`, `figure`, the axes, `metric`, `x`, `median` and others."""
    tables: pl.DataFrame
    """Like `figures`, for the final values in the report's tables."""
    published: pl.DataFrame
    """One row for each point from the paper's own figures: `curve`, `source`, the axes, `x`, `y` and others. May be empty."""


_RESULTS = {field.name for field in fields(Results)}


def results(paper: str, *, root: StrPath | None = None) -> Results:
    """Returns the numbers of a paper's committed full-size report, without running anything."""
    with tempfile.TemporaryDirectory() as folder:
        files = {file.stem: file for file in export(paper, folder, size="full", root=root)}
        if "figures" not in files:
            raise InputError(f"`{paper}` is not a paper; `reproduce.papers()` lists them")
        frames = {name: pl.read_parquet(file.read_bytes()) for name, file in files.items() if name in _RESULTS}
        return Results(**{"published": pl.DataFrame(), **frames})


def export(
    source: str,
    folder: StrPath,
    *,
    format: str = "parquet",
    size: str = "quick",
    root: StrPath | None = None,
) -> list[Path]:
    """Writes cached results into a new or empty folder, and returns the files.

    `source` is `PAPER`, `PAPER/EXPERIMENT` or the name of a run. `format` is `parquet`, `csv`, `json`, `latex`,
    `junit` or `ro-crate`. Warns if the results are outdated or incomplete.
    """
    reply = call("export", options(format=format, size=size, root=root), [source, folder])
    for line in reply.messages.splitlines():
        is_outdated = "may be outdated" in line or " is stale: " in line
        if is_outdated or "no longer cached" in line or line.startswith("not cached"):
            warnings.warn(line, stacklevel=2)
    return [Path(os.fspath(folder), name) for name in reply.document["files"]]
