"""Measures each peer and the same cell of this program in turns, and writes reports/performance/peers.csv."""

import argparse
import csv
import importlib
import itertools
import json
import os
import platform
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from importlib.metadata import version
from pathlib import Path
from typing import Any

# Before numpy is imported: one thread on both sides.
os.environ["OPENBLAS_NUM_THREADS"] = os.environ["OMP_NUM_THREADS"] = "1"

import numpy as np
from work import Work

ROOT = Path(__file__).resolve().parents[3]
TABLE = ROOT / "reports/performance/peers.csv"
PROGRAM = ROOT / "target/release/reproduce"
LIBRARIES = {"NumPy": "", "numba": "compiled."}
"""The packages that peers are written with, and where their modules are."""
REPEATS = 3
COLUMNS = ["paper", "experiment", "peer", "seconds", "peer_seconds", "date", "revision", "cpu"]


def output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def processor_time(command: list[str | Path]) -> float:
    """Seconds that another program computes."""

    def spent() -> float:
        usage = resource.getrusage(resource.RUSAGE_CHILDREN)
        return usage.ru_utime + usage.ru_stime

    before = spent()
    subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.DEVNULL)
    return spent() - before


def cells(paper: str, work: Work) -> list[str]:
    """The identities of a cell's first replicates."""
    listed = output(PROGRAM, "show", f"{paper}/{work.experiment}", "--cells", "--json")
    known: list[dict[str, Any]] = json.loads(listed)["cells"]
    found = [cell["identity"] for cell in known if cell["axes"] == work.cell and cell["replicate"] < work.replicates]
    return found or sys.exit(f"{paper}/{work.experiment} has no cell `{work.cell}`")


def cells_time(paper: str, identities: list[str]) -> float:
    """Runs cells anew; what the program does beside is measured apart and left out.

    Both are the least of some runs: the difference of two single ones can be mostly noise.
    """

    def once(*more: str) -> float:
        with tempfile.TemporaryDirectory() as store:
            run: list[str | Path] = [PROGRAM, "run", paper, "--cell", ",".join(identities)]
            return processor_time([*run, "--jobs", "1", "--store", store, "--json", *more])

    seconds = min(once() for _ in range(REPEATS)) - min(once("--plan") for _ in range(REPEATS))
    return seconds if seconds > 0 else sys.exit(f"{paper}: too short to be timed; its WORK needs more replicates")


def committed(paper: str, work: Work) -> float:
    """The median that the committed report gives for the cell."""
    axes = dict(axis.split("=", 1) for axis in work.cell.split())
    for table in (ROOT / "reports/quick" / paper / "tables").glob(f"{work.experiment}-*.csv"):
        for row in csv.DictReader(table.open()):
            if row["metric"] == work.metric and all(row[axis] == value for axis, value in axes.items()):
                return float(row["median"])
    sys.exit(f"{paper}: no table of {work.experiment} has `{work.metric}` at {work.cell}")


def measure(paper: str, library: str, turns: int) -> dict[str, str]:
    module = paper.replace("-", "_")
    peer, work = importlib.import_module(LIBRARIES[library] + module), importlib.import_module(module).WORK
    if library != "NumPy":
        peer.run(np.random.default_rng())  # compiles it
    expected, identities = committed(paper, work), cells(paper, work)
    here, there, found = [], [], []
    for turn in range(turns):
        here.append(cells_time(paper, identities))
        start = time.process_time()
        found += [peer.run(np.random.default_rng([turn, replicate])) for replicate in range(len(identities))]
        there.append(time.process_time() - start)
    median = statistics.median(found)
    if not abs(median - expected) <= work.within * abs(expected):
        sys.exit(f"{paper}: `{work.metric}` is {median:.4g} in {library} and {expected:.4g} in the committed report")
    seconds, peer_seconds = statistics.median(here), min(there)
    print(
        f"{paper}/{work.experiment}: {seconds:.3g} s, {library} {peer_seconds:.3g} s, ratio {peer_seconds / seconds:.3g}"
    )
    names = [line for line in Path("/proc/cpuinfo").read_text().splitlines() if line.startswith("model name")]
    values = [
        paper,
        work.experiment,
        f"{library} {version(library)}",
        f"{seconds:.4g}",
        f"{peer_seconds:.4g}",
        output("git", "show", "--no-patch", "--format=%cs", "HEAD"),
        output("git", "rev-parse", "--short=10", "HEAD"),
        names[0].split(":", 1)[1].strip() if names else platform.machine(),
    ]
    return dict(zip(COLUMNS, values, strict=True))


def main() -> None:
    others = {"data", "run", "work"}
    papers = sorted(
        path.stem.replace("_", "-") for path in Path(__file__).parent.glob("*.py") if path.stem not in others
    )
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("papers", nargs="*", metavar="PAPER", help="all by default")
    parser.add_argument("--turns", type=int, default=3)
    arguments = parser.parse_args()
    unknown = set(arguments.papers) - set(papers)
    if unknown:
        sys.exit(f"no peer of {', '.join(sorted(unknown))}; there are {', '.join(papers)}")
    known = csv.DictReader(TABLE.open()) if TABLE.exists() else []
    rows = {(row["paper"], row["peer"].split()[0]): row for row in known}
    for paper, library in itertools.product(arguments.papers or papers, LIBRARIES):
        if not (
            Path(__file__).parent / LIBRARIES[library].replace(".", "/") / f"{paper.replace('-', '_')}.py"
        ).exists():
            continue
        rows[paper, library] = measure(paper, library, arguments.turns)
        with TABLE.open("w", newline="") as file:
            writer = csv.DictWriter(file, COLUMNS, lineterminator="\n")
            writer.writeheader()
            writer.writerows(rows[name] for name in sorted(rows))


if __name__ == "__main__":
    main()
