"""Simulates the columns of a table that a study does not use: bookkeeping, and marks of failed runs."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from random import Random

Row = dict[str, object]
Rows = Callable[[Random], Iterator[Row]]

# The values of each bookkeeping column. Every run draws its own, which gives the most ways to divide the runs.
BOOKKEEPING: dict[str, list[object]] = {
    "host": ["node1", "node2", "node3", "node4"],
    "date": ["2026-03-02", "2026-03-03", "2026-03-04"],
    "gpu": [0, 1],
}
# The columns that tell the rows of one run apart, or hold its results.
WITHIN_RUN = {"epoch", "step", "loss", "val"}


def with_bookkeeping(rows: list[Row], copies: int = 1) -> tuple[list[Row], list[str]]:
    """Returns the rows with columns that are unrelated to their results, and the names of those columns."""
    rng = Random(1)
    columns = {f"{name}{copy or ''}": values for copy in range(copies) for name, values in BOOKKEEPING.items()}
    runs: dict[tuple[object, ...], Row] = {}
    extended = []
    for row in rows:
        run = tuple(value for name, value in row.items() if name not in WITHIN_RUN)
        if run not in runs:
            runs[run] = {name: rng.choice(values) for name, values in columns.items()}
        extended.append({**row, **runs[run]})
    return extended, list(columns)


def giving_up(count: int, failed: int, spread: float, good: object, bad: list[object]) -> Rows:
    """Returns solvers whose times vary by 3 s. Method a needs 85 s and b 74 s, but some runs of a give up early."""

    def rows(rng: Random) -> Iterator[Row]:
        for seed in range(count):
            if seed < failed:
                yield {"method": "a", "seed": seed, "info": rng.choice(bad), "loss": rng.uniform(5, 5 + spread)}
            else:
                yield {"method": "a", "seed": seed, "info": good, "loss": rng.gauss(85, 3)}
            yield {"method": "b", "seed": seed, "info": good, "loss": rng.gauss(74, 3)}

    return rows
