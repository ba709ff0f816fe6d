"""Writes the finished runs as the tables of reports/performance/measurements.md."""

from __future__ import annotations

import math
import re
from collections.abc import Iterable
from pathlib import Path
from statistics import mean, stdev

from experiments import BASELINE, EXPERIMENTS, METHODS, SEEDS, Result, Runs

FOLDER = Path(__file__).resolve().parent
ROOT = FOLDER.parents[2]
# The 97.5 % quantile of Student's t with len(SEEDS) − 1 degrees of freedom.
T_QUANTILE = {3: 4.303}[len(SEEDS)]


def scored(runs: Runs, experiment: str, method: str) -> dict[int, Result]:
    """Returns the result of each seed, at the tuned learning rate."""
    return {key[3]: it for key, it in runs.items() if key[:2] == (experiment, method) and key[3] in SEEDS}


def has_all_seeds(runs: Runs, experiment: str, method: str) -> bool:
    return len(scored(runs, experiment, method)) == len(SEEDS)


def results(runs: Runs, experiment: str, method: str) -> list[Result]:
    return [scored(runs, experiment, method)[seed] for seed in SEEDS]


def table(header: list[str], rows: Iterable[list[str]]) -> str:
    lines = [header, [":--", *["--:"] * (len(header) - 1)], *rows]
    return "\n".join(f"| {' | '.join(line)} |" for line in lines)


def percent(fractions: Iterable[float], decimals: int = 0) -> str:
    return f"{100 * mean(fractions):.{decimals}f} %"


def details(runs: Runs, experiment: str) -> str:
    def row(method: str) -> list[str]:
        own = results(runs, experiment, method)
        gaps = [ours.loss - theirs.loss for ours, theirs in zip(own, results(runs, experiment, BASELINE))]
        gap, error = mean(gaps), T_QUANTILE * stdev(gaps) / math.sqrt(len(gaps))
        return [
            *(method, percent(it.upload for it in own), percent((it.accuracy for it in own), 1)),
            f"{mean(it.loss for it in own):.3f}",
            "" if method == BASELINE else f"{gap:+.3f} [{gap - error:+.3f}, {gap + error:+.3f}]".replace("-", "−"),
        ]

    header = ["Method", "Upload", "Accuracy", "Loss", "Loss minus all-reduce's"]
    return table(header, map(row, METHODS))


def write(runs: Runs) -> None:
    tables = {name: details(runs, name) for name in EXPERIMENTS}
    section = (FOLDER / "page.txt").read_text(encoding="utf-8").format(**tables)
    page = ROOT / "reports/performance/measurements.md"
    old = r"(?s)## What the top-k hook.*?\n(?=\n## |\Z)"
    page.write_text(re.sub(old, lambda _: section, page.read_text(encoding="utf-8")), encoding="utf-8")
