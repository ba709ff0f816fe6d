"""Writes the page of reports/published from its table."""

from __future__ import annotations

import csv
import statistics
from collections.abc import Iterator
from pathlib import Path

from scipy.stats import spearmanr  # type: ignore[import-untyped, unused-ignore]

Row = dict[str, str]

HERE = Path(__file__).resolve().parent
# The columns of large-scale.csv, by our name for the method.
LARGE_SCALE = {
    "adamw": "adamw",
    "lion": "lion",
    "muon": "muon",
    "soap": "soape",
    "adam_mini_authors.py": "mini",
    "pytorch_optimizer:MARS": "mars",
    "torch.optim:NAdam": "nadamw",
}
MATRIX_METHODS = ("muon", "soap")
# The size of their steps follows that of the gradient, which the tuned initial scales make uneven across layers.
HANDICAPPED = ("nesterov", "torch.optim:SGD", "torch.optim:Adadelta")


def tiers(rows: list[Row]) -> Iterator[int]:
    """Numbers the tiers of ranked rows. A new one starts at an interval that lies below that of the tier's first row."""
    tier, first = 1, rows[0]
    for row in rows:
        high = row["speedup_high"] or row["speedup_below"] or "inf"
        if float(high) < float(first["speedup_low"] or first["speedup_above"] or 0):
            tier, first = tier + 1, row
        yield tier


def correlations(losses: dict[str, float]) -> list[float]:
    """Returns the rank correlation of our losses with those of each large-scale setting."""
    settings = csv.DictReader((HERE / "large-scale.csv").read_text().splitlines())
    theirs = ([float(setting[LARGE_SCALE[name]]) for name in losses] for setting in settings)
    return [float(spearmanr(list(losses.values()), it).statistic) for it in theirs]


def table_line(*cells: str) -> str:
    return f"| {' | '.join(cells)} |"


def agreement(rows: list[Row]) -> str:
    """Returns the rows of the table of correlations."""
    shared, lines = [row for row in rows if row["optimiser"] in LARGE_SCALE], []
    for label, omitted in (("All shared methods", ()), ("Without Muon and SOAP", MATRIX_METHODS)):
        kept = [row for row in shared if row["optimiser"] not in omitted]
        found = [correlations({row["optimiser"]: float(row[key]) for row in kept}) for key in ("loss", "long_loss")]
        cells = (f"{statistics.median(it):.2f} ({min(it):.2f} to {max(it):.2f})".replace("-", "−") for it in found)
        lines.append(table_line(f"{label} ({len(kept)})", *cells))
    return "\n".join(lines)


def standing(tier: int, row: Row) -> str:
    name = row["optimiser"]
    return table_line(
        str(tier),
        (f"`{name}`" if row["package"] else f"*{name}*") + " (handicapped)" * (name in HANDICAPPED),
        f"{float(row['loss']):.3f}",
        row["speedup_text"].replace(" ", "\N{NO-BREAK SPACE}"),
        f"{float(row['long_loss']):.3f}" if row["long_loss"] else "–",
        f"{1e3 * float(row['update_seconds']):.2f}",
        f"{int(row['state_bytes']) / 1e3:.0f}",
        row["rate"],
        row["momentum"] or "–",
    )


def render(rows: list[Row]) -> str:
    template = (HERE / "page.txt").read_text("utf-8")
    return template.format(
        count=sum(bool(row["package"]) for row in rows),
        rows="\n".join(map(standing, tiers(rows), rows)),
        agreement=agreement(rows),
        environments="; ".join(sorted({row["environment"] for row in rows})),
    )
