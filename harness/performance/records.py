"""Reads and writes reports/performance/revisions.csv. Rows are added or renewed, and never removed."""

from __future__ import annotations

import csv
import math
from collections.abc import Iterable
from pathlib import Path

TABLE = Path("reports/performance/revisions.csv")
CHANGE, RATIO = ["change", "change_low", "change_high"], ["ratio", "low", "high"]
SINCE, PLAIN = ["since", "since_low", "since_high"], ["plain", "plain_low", "plain_high"]
REQUIRED = ["bench", "date", "revision", "seconds"]
COLUMNS = [*REQUIRED, *CHANGE, "rounds", "cpu", "version", *RATIO, "baseline", *SINCE, *PLAIN, "previous"]


def cells(columns: list[str], numbers: Iterable[float]) -> dict[str, str]:
    return {column: f"{number:.4g}" for column, number in zip(columns, numbers)}


def numbers(row: dict[str, str], columns: list[str]) -> list[float]:
    return [float(row[column]) for column in columns]


def product(first: list[float], second: list[float], power: int) -> list[float]:
    """Returns the product or the quotient of two independent ratios, with its confidence interval."""
    spread = math.exp(math.hypot(math.log(first[2] / first[1]), math.log(second[2] / second[1])) / 2)
    return [first[0] * second[0] ** power * factor for factor in (1, 1 / spread, spread)]


class History:
    """The rows of one paper."""

    def __init__(self) -> None:
        self.order: list[str] = []
        """The revisions, oldest first."""
        self.rows: dict[str, dict[str, dict[str, str]]] = {}
        """The rows by revision and benchmark."""

    def add(self, row: dict[str, str], index: int) -> None:
        """Adds or renews a row. A new revision is inserted at `index`."""
        if row["revision"] not in self.rows:
            self.order.insert(index, row["revision"])
        known = self.rows.setdefault(row["revision"], {}).setdefault(row["bench"], {})
        # If the previous revision can no longer be built, the recorded comparison says more than a new time.
        if row.get("change") or not known.get("change"):
            known.update(row)

    def upgrade(self) -> None:
        """Fills in what earlier versions left implicit: the previous revision, and up to 0.4.0 the changes."""
        for previous, commit in zip(self.order, self.order[1:]):
            for name, row in self.rows[commit].items():
                before = self.rows[previous].get(name, {})
                if "change" not in row and row.get("ratio") and before.get("ratio"):
                    row.update(cells(CHANGE, product(numbers(row, RATIO), numbers(before, RATIO), -1)))
                if row.get("change") and not row.get("previous"):
                    row["previous"] = previous

    def update_ratios(self) -> None:
        """Sets each time relative to the newest revision's, along the shortest chain of comparisons."""
        for name in {name for rows in self.rows.values() for name in rows}:
            series = {commit: rows[name] for commit, rows in self.rows.items() if name in rows}
            links: dict[str, list[tuple[str, list[float], int]]] = {}
            for commit, row in series.items():
                for other, columns in (("baseline", SINCE), ("previous", CHANGE)):
                    if row.get(other) and row.get(columns[0]):
                        links.setdefault(commit, []).append((row[other], numbers(row, columns), -1))
                        links.setdefault(row[other], []).append((commit, numbers(row, columns), 1))
            ratios, pending = {self.order[-1]: [1.0] * 3}, self.order[-1:]
            while pending:
                commit = pending.pop(0)
                for other, ratio, power in links.get(commit, []):
                    if other not in ratios:
                        ratios[other] = product(ratios[commit], ratio, power)
                        pending.append(other)
            for commit, row in series.items():
                row.update(cells(RATIO, ratios[commit]) if commit in ratios else dict.fromkeys(RATIO, ""))


def is_valid(row: dict[str, str]) -> bool:
    ratios = [columns for columns in (CHANGE, RATIO, SINCE, PLAIN) if row.get(columns[0])]
    try:
        return all(row[column] for column in REQUIRED) and all(min(numbers(row, columns)) > 0 for columns in ratios)
    except (KeyError, ValueError):
        return False


def read(root: Path) -> dict[str, History]:
    """Returns the history of each paper. Refuses a damaged file, because writing it back could lose rows."""
    lines = (root / TABLE).read_text(encoding="utf-8-sig").splitlines() if (root / TABLE).exists() else []
    reader = csv.reader(lines)
    header = next(reader, [])
    histories: dict[str, History] = {}
    for fields in filter(None, reader):
        row = dict(zip(header, fields))
        if len(fields) != len(header) or not is_valid(row):
            raise OSError(f"{TABLE}: line {reader.line_num} is not a timing; correct or delete that line")
        history = histories.setdefault(row["bench"].split("/")[0], History())
        history.add(row, len(history.order))
    for history in histories.values():
        history.upgrade()
    return histories


def write(root: Path, histories: dict[str, History]) -> None:
    papers = [histories[slug] for slug in sorted(histories)]
    rows = [row for history in papers for commit in history.order for row in history.rows[commit].values()]
    columns = list(dict.fromkeys([*COLUMNS, *(column for row in rows for column in row)]))
    partial = (root / TABLE).with_suffix(".partial")
    partial.parent.mkdir(parents=True, exist_ok=True)
    with partial.open("w", newline="", encoding="utf-8") as file:
        writer = csv.DictWriter(file, columns, lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)
    partial.replace(root / TABLE)
