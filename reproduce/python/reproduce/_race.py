"""Races a method against tuned baselines."""

from __future__ import annotations

import functools
import inspect
import os
import sys
from collections.abc import Iterator, Mapping, Sequence
from dataclasses import dataclass, field
from pathlib import Path
from typing import TYPE_CHECKING, Any, Callable, Tuple, Union

import polars as pl

from . import _html
from ._commands import export
from ._entry import rewritten_after_failure, write_entry, write_module
from ._frames import frame, open_frame
from ._own_modules import is_own
from ._problems import Problem, Workload, problem_file
from ._program import InputError, RunError, StrPath, call, data_options, options
from ._run import set_options
from ._tables import Table, data_files

if TYPE_CHECKING:
    from matplotlib.figure import Figure

Entry = Union[Callable[..., Any], Tuple[type, type], StrPath]
"""A function, a PyTorch optimiser class, an encoder class with its decoder class, a file, or `"MODULE:CLASS"`."""

_SPEEDUP_COLUMNS = ("loss", "speedup", "speedup_low", "speedup_high", "speedup_above", "speedup_below")


@dataclass(frozen=True, repr=False, eq=False)
class Race:
    """The results of `race`. In a notebook it displays its answer, its main figure and the leaderboard."""

    race: str
    size: str
    name: str
    """The name under which `reproduce export` and `reproduce open` find this race."""
    report: Path
    """The folder of the report."""
    replicates: int
    answer: str
    """Whether the entries beat the baselines, in a sentence."""
    leaderboard: pl.DataFrame
    """One row for each method: `method`, `score`, its confidence interval `low` and `high`, `is_entry`.

    `networks` adds `loss`, `speedup`, `speedup_low` and `speedup_high`. A speed-up beyond the reference's budgets is
    null, and `speedup_above` or `speedup_below` holds its bound. A `Workload` adds its `metric`, the `seconds` of a
    run and the `time_speedup`. The runs are not timed in alternation, so these times do not rank methods.
    """
    comparisons: pl.DataFrame
    """One row for each pair: `entry`, `baseline`, the `ratio` of their errors, `low`, `high`, `verdict`.

    For a metric or a negative loss, the ratio is null, and `lead`, `lead_low` and `lead_high` hold the difference.
    """
    curves: pl.DataFrame
    """Convergence of the tuned methods: `problem`, `budget`, `method`, `spent`, `error`."""
    settings: pl.DataFrame = field(default_factory=pl.DataFrame)
    """The settings that tuning chose: `method`, `problem`, `budget`, `replicate` and a column for each setting."""
    trials: pl.DataFrame = field(default_factory=pl.DataFrame)
    """Every tuning trial: the columns of `settings`, `trial` and its `loss`, which is infinite if it diverged."""
    entry_comparisons: pl.DataFrame = field(default_factory=pl.DataFrame)
    """Like `comparisons`, for each entry against each other entry."""
    warnings: tuple[str, ...] = ()
    """What to know before trusting the leaderboard, such as runs that diverged."""
    recipe_comparisons: pl.DataFrame = field(default_factory=pl.DataFrame)
    """Like `comparisons`, for each method against a workload's recipe."""
    code: Mapping[str, str] = field(default_factory=dict)
    """Python code that trains a workload with each tuned method, best first."""

    def plot(self) -> Figure:
        """Returns the convergence curves, with a row for each budget and a column for each problem."""
        try:
            from matplotlib.figure import Figure
        except ImportError as error:
            raise ImportError("Race.plot needs matplotlib: pip install matplotlib") from error
        problems = self.curves["problem"].unique(maintain_order=True).to_list()
        panels = {
            problem: self.curves.filter(pl.col("problem") == problem).sort("budget", "spent") for problem in problems
        }
        rows = max((panel["budget"].n_unique() for panel in panels.values()), default=1)
        columns = max(len(problems), 1)
        figure = Figure(figsize=(3.2 * columns + 1.5, 2.7 * rows), layout="constrained")
        lines = {}
        for column, (problem, curves) in enumerate(panels.items()):
            for row, panel in enumerate(curves.partition_by("budget")):
                axes = figure.add_subplot(rows, columns, row * columns + column + 1)
                axes.set(
                    xlabel="budget spent", ylabel="error", yscale="linear" if (panel["error"] < 0).any() else "log"
                )
                axes.set_title(f"{problem}, budget {panel['budget'][0]:g}", fontsize="medium", parse_math=False)
                methods = self.leaderboard.select("method", "is_entry").iter_rows()
                for index, (method, is_entry) in enumerate(methods):
                    x, y = panel.filter(pl.col("method") == method).select("spent", "error").to_numpy().T
                    (lines[method],) = axes.plot(x, y, color=f"C{index}", linewidth=2.5 if is_entry else 1)
        figure.legend(lines.values(), lines.keys(), loc="outside right upper", frameon=False)
        # Imported for its side effect: it activates a notebook's backend, which displays figures.
        if "ipykernel" in sys.modules:
            from matplotlib import pyplot

            pyplot.close(pyplot.figure())
        return figure

    def export(self, folder: StrPath, format: str = "latex") -> list[Path]:
        """Writes the results into a new or empty folder; see `reproduce.export`."""
        return export(self.name, folder, format=format, size=self.size)

    def __repr__(self) -> str:
        return f"{self.race}, size {self.size}, {self.replicates} replicates\n{self.leaderboard}\n{self.answer}"

    def _repr_html_(self) -> str:
        title = f"{self.race}, size {self.size}, {self.replicates} replicates"
        chart = self.report / "figures/leaderboard-chart.svg"
        return _html.summary(title, self.answer, chart if chart.is_file() else None, self.leaderboard, self.report)


def race(
    race: str,
    *entries: Entry | Mapping[str, Entry],
    tune: Mapping[str, object] | None = None,
    problem: Problem | Workload | StrPath | None = None,
    data: Mapping[str, Table] | Table | None = None,
    set: Mapping[str, object] | None = None,
    size: str = "quick",
    seed: int | None = None,
    until_decided: bool = False,
    name: str | None = None,
    jobs: int | None = None,
    timeout: float | None = None,
    progress: bool = True,
    baselines: Sequence[str] | str | None = None,
    speedups: bool = True,
    replicates: int | None = None,
    minutes: float | None = None,
    confirm: bool = False,
) -> Race:
    """Tunes each entry and compares it with equally tuned baselines. Without entries, only the baselines run.

    Args:
        race: `networks`, `optimisers`, `compression` or `decentralised`.
        entries: Functions `method(problem, ...)` or `optimizer(model, steps, ...)`, PyTorch optimiser classes, pairs
            `(Encoder, Decoder)` for `compression`, entry files, or `"MODULE:CLASS"`. An entry takes the name of its
            function, class or file; a dictionary gives other names.
        tune: The range of each parameter of the functions or classes: `("log", low, high)`, `("linear", low, high)`
            or a list of choices. An entry file has its own `TUNE`. PyTorch classes need none, and ignore it if there
            are functions among the entries.
        problem: Your own problem: a `Problem`, a `Workload` or a Python file.
        data: Your own tables in place of datasets: `{"breast-cancer": table}`, or the table alone for that dataset. A
            table is a file, a DataFrame or a pair `(X, y)`. With a table in memory, only the problems that read your
            tables are raced.
        set: Other values of the axes `problem`, `budget`, `trials` or `steps`: `{"trials": 12}`.
        size: `smoke`, `quick` or `full`.
        seed: Another root seed.
        until_decided: Whether to add replicates while a comparison is undecided.
        name: A name for the report.
        jobs: The number of parallel jobs; by default one per core.
        timeout: The seconds that your code may compute between two gradients; 60 by default.
        progress: Whether to show progress on standard error.
        baselines: The baselines to run; by default all.
        speedups: Whether to include the runs that only measure speed-ups.
        replicates: The number of scored runs of each method.
        minutes: A time budget on a workload. The speed-ups and the slowest baselines are left out until it suffices.
        confirm: Whether to race `networks` at eight times the steps, with one tuning and without speed-ups.

    Raises:
        InputError: An argument or an entry was refused.
        RunError: An entry raised an exception or crashed.
    """
    named = list(_named(entries))
    if tune and all(isinstance(entry, (str, os.PathLike)) for _, entry in named):
        raise InputError("`tune` applies to functions and classes; an entry file declares its own TUNE")
    has_functions = any(callable(entry) and not _is_optimiser_class(entry) for _, entry in named)
    files = [
        _file(race, own_name, entry, {} if has_functions and _is_optimiser_class(entry) else tune or {})
        for own_name, entry in named
    ]
    problem = None if problem is None else problem_file(problem)
    tables, readers = data_files(race, data)
    flags = options(problem=problem, size=size, seed=seed, until_decided=until_decided, name=name, jobs=jobs)
    flags += data_options(tables) + set_options({**({"problem": readers} if readers else {}), **(set or {})})
    chosen = baselines if baselines is None or isinstance(baselines, str) else ",".join(baselines)
    flags += options(
        baselines=chosen, no_speedups=not speedups, replicates=replicates, minutes=minutes, confirm=confirm
    )
    written = [file.rpartition(":")[0] if isinstance(file, str) else file for file in files]
    with rewritten_after_failure([*written, problem or ""]):
        reply = call("race", [*flags, *options(timeout=timeout, python=sys.executable)], [race, *files], progress)
        if not reply.succeeded:
            raise RunError(reply.messages or "a cell of the race failed")
    found = reply.document
    interval = {"low": float, "high": float}
    numbers = dict.fromkeys(_SPEEDUP_COLUMNS if "loss" in found["leaderboard"][0] else (), float)
    pair = {"entry": str, "baseline": str, "ratio": float, **interval, "verdict": str}
    numbers.update({name: float for name in ("metric", "seconds", "time_speedup") if name in found["leaderboard"][0]})
    run = {"method": str, "problem": str, "budget": int, "replicate": int}
    return Race(
        race=found["race"],
        size=size,
        name=found["name"],
        report=Path(found["report"]).absolute(),
        replicates=found["replicates"],
        answer=found["answer"],
        leaderboard=frame(found["leaderboard"], method=str, score=float, **interval, is_entry=bool, **numbers),
        comparisons=open_frame(found["comparisons"], **pair),
        curves=frame(found["curves"], problem=str, budget=int, method=str, spent=float, error=float),
        settings=open_frame(found["settings"], **run),
        trials=open_frame(found["trials"], **run, trial=int, loss=float),
        entry_comparisons=open_frame(found["entry_comparisons"], **pair),
        warnings=tuple(found["warnings"]),
        recipe_comparisons=open_frame(found["recipe_comparisons"], **pair),
        code={row["method"]: row["code"] for row in found["leaderboard"] if row.get("code")},
    )


def _named(entries: tuple[Entry | Mapping[str, Entry], ...]) -> Iterator[tuple[str | None, Entry]]:
    for entry in entries:
        if isinstance(entry, Mapping):
            yield from entry.items()
        else:
            yield None, entry


def _file(race: str, name: str | None, entry: Entry, tune: Mapping[str, object]) -> StrPath:
    """Returns the file of an entry, writing it if necessary."""
    objects: dict[str, object]
    if isinstance(entry, (str, os.PathLike)):
        if name is not None:
            raise InputError(f"an entry file is named after its file, so pass {os.fspath(entry)!r} without a name")
        return entry
    if isinstance(entry, tuple) and len(entry) == 2:
        objects = {"Encoder": entry[0], "Decoder": entry[1]}
    elif _is_optimiser_class(entry) and isinstance(entry, type) and name is None and not tune:
        return _class_entry(entry)
    elif callable(entry):
        objects = {"optimizer" if _is_optimiser_class(entry) or _takes_model(entry) else "method": entry}
    else:
        raise InputError(f"expected a function, a class, a pair (Encoder, Decoder) or a file, found {entry!r}")
    if name is None:
        first = next(iter(objects.values()))
        first = first.func if isinstance(first, functools.partial) and _is_optimiser_class(first) else first
        name = getattr(first, "__name__", type(first).__name__).strip("_").replace("_", "-").lower()
    return write_entry(race, name, objects, tune)


def _is_optimiser_class(entry: object) -> bool:
    cls = entry.func if isinstance(entry, functools.partial) else entry
    return isinstance(cls, type) and hasattr(cls, "step")


def _takes_model(function: Callable[..., Any]) -> bool:
    """Returns whether a function is an `optimizer(model, steps, ...)`."""
    try:
        return list(inspect.signature(function).parameters)[:1] == ["model"]
    except ValueError:
        return False


def _class_entry(cls: type) -> str:
    """Returns `MODULE:CLASS` with the shortest installed module that has the class, or else writes a file for it."""
    name, parts = cls.__name__, cls.__module__.split(".")
    for end in range(len(parts)):
        module = sys.modules.get(".".join(parts[: end + 1]))
        if module and parts[0] != "__main__" and not is_own(module) and vars(module).get(name) is cls:
            return f"{module.__name__}:{name}"
    return f"{write_module('entry', 'class', {name: cls}, {})}:{name}"
