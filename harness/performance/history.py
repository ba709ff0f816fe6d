"""Times the core papers' criterion benchmarks at several revisions, in alternation on this machine.

Writes reports/performance/revisions.csv, from which `reproduce report` draws the charts.
"""

from __future__ import annotations

import argparse
import csv
import json
import platform
import re
import shutil
import statistics
import subprocess
from pathlib import Path

from compare import ABORT, Benchmark, build, change, committed_files, fail, metadata, output

TABLE = Path("reports/performance/revisions.csv")
COLUMNS = ["bench", "date", "revision", "seconds", "ratio", "low", "high", "rounds", "cpu", "version"]


def core_papers(root: Path) -> list[str]:
    manifests = sorted(root.glob("papers/*/paper.toml"))
    return [path.parent.name for path in manifests if re.search(rb"(?m)^featured *=", path.read_bytes())]


def describe(root: Path, revision: str) -> tuple[str, str]:
    """Returns a revision's date and abbreviated commit."""
    line = output(root, "git", "log", "-1", "--format=%cs %H", "--end-of-options", revision, "--")
    date, commit = line.decode().split()
    return date, commit[:10]


def version(root: Path, commit: str) -> str:
    """Returns the program's version at a commit, or the commit if there is none."""
    for manifest in ("reproduce/Cargo.toml", "Cargo.toml"):
        done = subprocess.run(["git", "show", f"{commit}:{manifest}"], cwd=root, capture_output=True, check=False)
        if found := re.search(rb'(?m)^version = "(.+)"', done.stdout):
            return found[1].decode()
    return commit[:8]


def benchmarks(root: Path, commit: str, paper: str) -> dict[str, Benchmark]:
    """Builds a paper's benchmarks at a commit. They are kept in the target folder, so a killed run resumes."""
    target = Path(metadata(root)["target_directory"])
    folder = target / "bench-history" / commit / paper
    index = folder.with_suffix(".json")
    if not index.exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.parent.mkdir(parents=True, exist_ok=True)
        built = build(committed_files(root, commit), target, f"{paper}/", folder, ABORT)
        partial = index.with_suffix(".partial")
        partial.write_text(json.dumps({name: [found.executable.name, found.id] for name, found in built.items()}))
        partial.replace(index)
    return {name: Benchmark(folder / file, label) for name, (file, label) in json.loads(index.read_text()).items()}


def alternate(versions: list[Benchmark], rounds: int, duration: float) -> list[list[float]]:
    """Returns each version's times. The order reverses in every round, so that a drift of the machine cancels."""
    times: dict[Benchmark, list[float]] = {version: [] for version in versions}
    for index in range(rounds):
        for version in versions[:: -1 if index % 2 else 1]:
            times[version].append(version.seconds(duration))
    return list(times.values())


def cpu() -> str:
    info = Path("/proc/cpuinfo")
    name = re.search(r"model name\s*: (.+)", info.read_text()) if info.exists() else None
    return name[1] if name else platform.machine()


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("revisions", metavar="REV", nargs="+", help="oldest first; times are relative to the last")
    parser.add_argument("--rounds", type=int, default=8, help="runs of each version (default: 8)")
    parser.add_argument("--seconds", type=float, default=0.1, help="measurement time of one run (default: 0.1)")
    arguments = parser.parse_args()
    root = Path(output(Path.cwd(), "git", "rev-parse", "--show-toplevel").decode().strip())
    points = list(dict.fromkeys(describe(root, revision) for revision in arguments.revisions))
    if len(points) < 2 or arguments.rounds < 5 or not arguments.seconds > 0:
        parser.error("give at least two different revisions, at least 5 --rounds and positive --seconds")
    built = {
        (date, commit): dict(item for paper in core_papers(root) for item in benchmarks(root, commit, paper).items())
        for date, commit in points
    }
    labels = [version(root, commit) for _, commit in points]
    if labels[-1] == labels[-2]:
        # The last commit is not released yet.
        labels[-1] += "+"
    rows = []
    for name, newest in built[points[-1]].items():
        workload = newest.workload()
        having = {point: found[name] for point, found in built.items() if name in found}
        versions = {point: benchmark for point, benchmark in having.items() if benchmark.workload() == workload}
        times = alternate(list(versions.values()), arguments.rounds, arguments.seconds)
        for point, seconds in zip(versions, times):
            ratios = [1 + value for value in change(list(zip(times[-1], seconds)))]
            numbers = [f"{value:.4g}" for value in (statistics.geometric_mean(seconds), *ratios)]
            rows.append([name, *point, *numbers, arguments.rounds, cpu(), labels[points.index(point)]])
        print(f"{name}:", ", ".join(f"{row[4]}×" for row in rows[-len(versions) :]), flush=True)
    if not rows:
        fail("no core paper has a benchmark; add `featured` to a paper.toml, and benches/kernels.rs beside it")
    rows.sort(key=lambda row: points.index((row[1], row[2])))
    (root / TABLE).parent.mkdir(parents=True, exist_ok=True)
    with (root / TABLE).open("w", newline="", encoding="utf-8") as file:
        csv.writer(file, lineterminator="\n").writerows([COLUMNS, *rows])


if __name__ == "__main__":
    main()
