"""Runs a paper or one of its experiments."""

from __future__ import annotations

import hashlib
import json
import os
import tempfile
import warnings
from collections import Counter
from collections.abc import Iterable, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

import polars as pl

from . import _html
from ._commands import export
from ._frames import frame, sweep_table, tidy
from ._program import InputError, RunError, StrPath, call, data_options, escape, options


@dataclass(frozen=True, repr=False, eq=False)
class Run:
    """The results of `run`. In a notebook it displays its main figure and its claims."""

    paper: str
    size: str
    name: str
    """The name under which `reproduce export` and `reproduce open` find this run."""
    report: Path
    """The folder of the report."""
    cells: pl.DataFrame
    """One row for each cell: `experiment`, the axes, `replicate`, `control`, `outcome`, `step`, `reason`, `cell`,
    `winner`."""
    curves: pl.DataFrame
    """One row for each point: `experiment`, the axes, `replicate`, `control`, `metric`, `step`, `value`, `cell`,
    `winner`. The rows with `winner` are the curves of the report."""
    scalars: pl.DataFrame
    """Like `curves`, without `step`, for metrics that are recorded once."""
    claims: pl.DataFrame
    """One row for each claim, with the estimate and confidence interval of the test that decides it, and its
    `warnings`."""
    parts: pl.DataFrame
    """One row for each test, group and control of each claim."""
    computed: int
    """The number of cells that were not in the cache."""
    root: StrPath | None = None
    table: pl.DataFrame = field(default_factory=pl.DataFrame)
    """The table that a sweep or a single experiment prints, with one row for each setting and metric: `experiment`,
    the axes, `metric`, `median`, `low`, `high`, `replicates`, `diverged`. It is empty for other runs."""
    warnings: tuple[str, ...] = ()
    """What to know before trusting the verdicts, such as a coarse grid of a tuned value."""

    @property
    def figures(self) -> dict[str, Path]:
        """The SVG files of the report, by name."""
        files = sorted(self.report.glob("figures/*.svg"))
        return {file.stem: file for file in files if not file.stem.endswith("-wide")}

    def export(self, folder: StrPath, format: str = "parquet") -> list[Path]:
        """Writes the results into a new or empty folder; see `reproduce.export`."""
        # A bare name may also be a paper's slug.
        is_variant = self.report.parent.name == f"variant-{self.name}"
        source = f"{self.name}/{self.paper}" if is_variant else self.name
        return export(source, folder, format=format, size=self.size, root=self.root)

    def _verdicts(self) -> str:
        counts = Counter(self.claims["verdict"]).most_common()
        return ", ".join(f"{count} {verdict}" for verdict, count in counts) or "none"

    def __repr__(self) -> str:
        summary = f"<Run of {self.paper} at size {self.size}: {self.cells.height} cells; claims: {self._verdicts()}>"
        return "\nwarning: ".join([summary, *self.warnings])

    def _repr_html_(self) -> str:
        table = self.claims.select("claim", "verdict", "estimate", "low", "high", "says")
        sentence = " ⚠️ ".join([f"{self.cells.height} cells. Claims: {self._verdicts()}.", *self.warnings])
        figure = _html.lead_figure(self.report)
        return _html.summary(f"{self.paper}, size {self.size}", sentence, figure, table, self.report)


def run(
    target: str,
    *,
    size: str = "quick",
    set: Mapping[str, object] | None = None,
    tune: str | Sequence[str] | None = None,
    tune_on: str | None = None,
    data: Mapping[str, StrPath] | None = None,
    claim: str | None = None,
    replicates: int | None = None,
    seed: int | None = None,
    with_: StrPath | None = None,
    time: bool | int = False,
    name: str | None = None,
    jobs: int | None = None,
    root: StrPath | None = None,
    progress: bool = True,
) -> Run:
    """Runs `PAPER` or `PAPER/EXPERIMENT`, judges its claims and writes its report. Cached cells are reused.

    Args:
        target: The paper, or one experiment of it.
        size: `smoke`, `quick`, `full` or `large`.
        set: Other values of axes, each a single value or a list: `{"percent": [0.1, 1]}`.
        tune: The axis, or the axes, on which each method and setting gets its best value. Separate runs choose it.
        tune_on: The metric by which tuning chooses; by default the experiment's `tune-on`, or its only metric.
        data: Your own files in place of datasets: `{"breast-cancer": "mine.csv"}`.
        claim: Run only the cells that this claim reads.
        replicates: The number of replicates of every cell.
        seed: Another root seed.
        with_: A TOML file with experiments or claims to add or change.
        time: Whether to measure running times, which adds the metric `seconds`, or the number of rounds.
        name: A name for the run. By default one is derived from the arguments.
        jobs: The number of parallel jobs; by default one per core.
        root: The project folder; by default the nearest one above the working directory.
        progress: Whether to show progress on standard error.

    Raises:
        InputError: An argument or a file was refused.
        RunError: A cell failed.
    """
    tuned = [tune] if isinstance(tune, str) else tune or []
    changes = set_options(set) + [f"--tune={axis}" for axis in tuned] + options(tune_on=tune_on)
    changes += data_options(data) + options(claim=claim, replicates=replicates, seed=seed, with_=with_, time=time)
    if name is None and (changes or "/" in target):
        identity = json.dumps([os.getcwd(), target, size, changes]).encode()
        name = "python-" + hashlib.sha256(identity).hexdigest()[:12]
    reply = call("run", changes + options(size=size, name=name, jobs=jobs, root=root), [target], progress)
    document = reply.document
    if document["cells"]["failed"]:
        raise RunError(reply.messages or f"{document['cells']['failed']} cells failed")
    if not reply.succeeded or document["cells"]["skipped"]:
        warnings.warn(reply.messages or "the run was incomplete; see its report", stacklevel=2)
    (judged,) = document["papers"]
    paper = judged["paper"]
    report = Path(judged.get("report") or Path(document["reports"], paper)).absolute()
    with tempfile.TemporaryDirectory() as folder:
        files = export(f"{name}/{paper}" if name else paper, folder, size=size, root=root)
        tables = {file.stem: pl.read_parquet(file.read_bytes()) for file in files if file.suffix == ".parquet"}
    cells, curves, scalars = tidy(tables["cells"], tables["values"])
    ids = [claim["id"] for claim in judged["claims"]]
    return Run(
        paper=paper,
        size=size,
        name=name or paper,
        report=report,
        cells=cells,
        curves=curves,
        scalars=scalars,
        claims=_claims(report, ids),
        parts=tables["parts"].filter(pl.col("claim").is_in(ids)),
        computed=document["cells"]["ran"],
        root=root,
        table=sweep_table(judged.get("table", []), tables["cells"]),
        warnings=tuple(judged["warnings"]),
    )


def set_options(axes: Mapping[str, object] | None) -> list[str]:
    """Returns the `--set` options."""
    return [f"--set={axis}={_values(axis, values)}" for axis, values in (axes or {}).items()]


def _values(axis: str, values: object) -> str:
    """Returns the values of an axis as the command line takes them."""
    items = list(values) if isinstance(values, Iterable) and not isinstance(values, str) else [values]
    if not items:
        raise InputError(f"axis `{axis}` needs at least one value")
    return ",".join(map(_value, items))


def _value(value: object) -> str:
    if isinstance(value, os.PathLike):
        return escape(f"file:{os.fspath(value)}")
    text = str(value)
    # By its text, so that NumPy's booleans count too.
    return text.lower() if not isinstance(value, str) and text in ("True", "False") else escape(text)


def _claims(report: Path, ids: list[str]) -> pl.DataFrame:
    rows: list[dict[str, Any]] = []
    for claim in json.loads((report / "claims.json").read_bytes())["claims"]:
        if claim["id"] in ids:
            part = claim["parts"][claim["deciding_part"]] if "deciding_part" in claim else {}
            low, high = part.get("interval", (None, None))
            claim["warnings"] = "\n".join(claim.get("warnings", [])) or None
            rows.append(
                {**part, **claim, "claim": claim["id"], "estimate": part.get("value"), "low": low, "high": high}
            )
    numbers = {"estimate": float, "low": float, "high": float, "n": int}
    texts = {"says": str, "reason": str, "warnings": str}
    return frame(rows, claim=str, kind=str, verdict=str, test=str, group=str, **numbers, **texts)
