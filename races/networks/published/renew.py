"""Races published PyTorch optimisers on `networks` and writes reports/published.

usage: renew.py [MODULE:CLASS ...]

Without arguments, every class in classes.txt is raced. Each result is saved at once and cached, so a stopped run resumes.
"""

from __future__ import annotations

import csv
import json
import os
import platform
import statistics
import subprocess
import sys
import tempfile
from importlib import metadata
from pathlib import Path
from typing import Any

import costs
import page

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
FOLDER = ROOT / "reports/published"
TABLE = FOLDER / "optimisers.csv"
PROGRAM = os.environ.get("REPRODUCE_PROGRAM", str(ROOT / "target/release/reproduce"))

NUMBERS = ("loss", "speedup", "speedup_low", "speedup_high", "speedup_above", "speedup_below")
CONFIRMED_BASELINES = "adamw,lion,muon,soap,strong-adam"


def package_of(entry: str) -> str:
    module = entry.partition(":")[0].partition(".")[0].removesuffix("_authors")
    name = metadata.packages_distributions().get(module, [module])[0]
    return f"{name} {metadata.version(name)}"


def median_setting(result: Any, method: str, names: tuple[str, ...]) -> str:
    rows = [row for row in result["settings"] if row["method"] == method]
    values = [float(row[name]) for row in rows for name in names if row.get(name) is not None]
    return f"{statistics.median_low(values):.2g}" if values else ""


def race(*arguments: str) -> Any:
    with tempfile.TemporaryDirectory() as folder:
        command = [PROGRAM, "race", "networks", *arguments, "--json", "--python", sys.executable, "--out", folder]
        return json.loads(subprocess.run(command, cwd=ROOT, stdout=subprocess.PIPE, check=True).stdout)


def measure(entry: str) -> dict[str, page.Row]:
    """Returns the rows of one entry and of the baselines, by name."""
    target = entry if ":" in entry else str(HERE / entry)
    result, confirmed = race(target), [target] if entry in page.LARGE_SCALE else []
    longer = race(*confirmed, "--confirm", "--replicates", "4", "--baselines", CONFIRMED_BASELINES)
    long_losses = {row["method"]: f"{row['loss']:.4f}" for row in longer["leaderboard"]}
    program = f"reproduce {result['version']}"
    environment = f"{program}, Python {platform.python_version()} and {package_of('torch')} on {platform.machine()}"
    rows = {}
    for row in result["leaderboard"]:
        name = entry if row["is_entry"] else row["method"]
        seconds, state_bytes = costs.measure(target if row["is_entry"] else name)
        rows[name] = {
            "optimiser": name,
            "package": package_of(entry) if row["is_entry"] else "",
            **{key: "" if row[key] is None else f"{row[key]:.4f}" for key in NUMBERS},
            "speedup_text": row["speedup_text"],
            "long_loss": long_losses.get(row["method"], ""),
            "update_seconds": f"{seconds:.6f}",
            "state_bytes": str(state_bytes),
            "rate": median_setting(result, row["method"], ("lr", "rate")),
            "momentum": median_setting(result, row["method"], ("momentum",)),
            "environment": environment,
        }
    return rows


def write(rows: list[page.Row]) -> None:
    rows.sort(key=lambda row: (float(row["loss"]), row["optimiser"]))
    FOLDER.mkdir(exist_ok=True)
    with TABLE.open("w", newline="", encoding="utf-8") as file:
        writer = csv.DictWriter(file, list(rows[0]), lineterminator="\n")
        writer.writeheader()
        writer.writerows(rows)
    (FOLDER / "README.md").write_text(page.render(rows), "utf-8")


def main() -> None:
    listed = [line for line in (HERE / "classes.txt").read_text().splitlines() if line and not line.startswith("#")]
    if unlisted := [entry for entry in sys.argv[1:] if entry not in listed]:
        sys.exit(f"{HERE / 'classes.txt'} does not list {unlisted[0]}; add it there first")
    stored = csv.DictReader(TABLE.read_text("utf-8").splitlines() if TABLE.exists() else [])
    rows = {row["optimiser"]: row for row in stored if row["optimiser"] in listed}
    for entry in sys.argv[1:] or listed:
        rows.update(measure(entry))
        write(list(rows.values()))


if __name__ == "__main__":
    main()
