"""Times each peer alternately with the same cells of this program, and writes reports/performance/peers.csv."""

import argparse
import csv
import importlib
import json
import os
import resource
import statistics
import subprocess
import sys
import tempfile
import time
from importlib.metadata import version
from pathlib import Path

# One thread on both sides. This must precede the import of NumPy.
os.environ["OPENBLAS_NUM_THREADS"] = os.environ["OMP_NUM_THREADS"] = "1"

import data
import numpy as np
from work import Cell, Peer, Work

sys.path.append(str(Path(__file__).resolve().parents[3] / "harness/performance"))
from executables import git
from history import cpu
from timing import interval

HERE = Path(__file__).resolve().parent
ROOT = HERE.parents[2]
TABLE = ROOT / "reports/performance/peers.csv"
COLUMNS = ["paper", "experiment", "peer", "seconds", "peer_seconds", "date", "revision", "cpu", "low", "high"]
COLUMNS += ["start_up_seconds"]


def output(*command: str | Path) -> str:
    return subprocess.run(command, cwd=ROOT, check=True, stdout=subprocess.PIPE, text=True).stdout.strip()


def children_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def identities(program: Path, paper: str, work: Work) -> list[str]:
    """Returns the ids of the cell's first replicates."""
    listed = output(program, "show", f"{paper}/{work.experiment}", "--size", work.size, "--cells", "--json")
    cells = json.loads(listed)["cells"]
    found = [cell["identity"] for cell in cells if cell["axes"] == work.cell and cell["replicate"] < work.replicates]
    return found or sys.exit(f"{paper}/{work.experiment} has no cell `{work.cell}`")


def run_cells(program: Path, paper: str, work: Work, ids: list[str], store: str) -> tuple[float, str]:
    """Runs the cells that the cache lacks, and returns the CPU time and the output."""
    selection = [f"{paper}/{work.experiment}", "--size", work.size, "--cell", ",".join(ids)]
    before = children_seconds()
    printed = output(program, "run", *selection, "--jobs", "1", "--store", store, "--json")
    return children_seconds() - before, printed


def metric(cell: Cell, name: str) -> float:
    return float(cell["scalars"][name] if name in cell["scalars"] else cell["curves"][name][-1][1])


def measure(program: Path, paper: str, peer: Peer, turns: int) -> tuple[list[float], list[float], float]:
    """Returns our CPU time and the peer's in each turn, and the start-up that ours omits. Exits if the results disagree."""
    work = peer.work
    ids = identities(program, paper, work)
    ours, start_up, theirs = [], [], []
    for turn in range(turns):
        with tempfile.TemporaryDirectory() as store:
            seconds, printed = run_cells(program, paper, work, ids, store)
            ours.append(seconds)
            # The second run finds every cell in the cache, and otherwise does the same work.
            start_up.append(run_cells(program, paper, work, ids, store)[0])
        cells: list[Cell] = json.loads(printed)["cells"]
        if turn == 0:
            peer.run(np.random.default_rng(0), cells[0])  # Compiles it.
        start = time.process_time()
        found = [peer.run(np.random.default_rng(replicate), cell) for replicate, cell in enumerate(cells)]
        theirs.append(time.process_time() - start)
    median, expected = statistics.median(found), statistics.median(metric(cell, work.metric) for cell in cells)
    if not abs(median - expected) <= work.within * abs(expected):
        sys.exit(f"{paper}/{work.name}: `{work.metric}` is {median:.4g} in {peer.library} and {expected:.4g} here")
    ours = [seconds - statistics.median(start_up) for seconds in ours]
    if min(ours) <= 0:
        sys.exit(f"{paper}/{work.name}: too short to time; raise its `replicates`")
    return ours, theirs, statistics.median(start_up)


def peers(paper: str) -> list[Peer]:
    return importlib.import_module(f"compiled.{paper.replace('-', '_')}").PEERS


def papers() -> list[str]:
    slugs = (path.stem.replace("_", "-") for path in HERE.glob("compiled/*.py"))
    return sorted(slug for slug in slugs if (ROOT / "papers" / slug).is_dir())


def save(paper: str, measured: list[list[str]]) -> None:
    """Replaces a paper's rows."""
    modified = git(ROOT, "status", "--porcelain", "--untracked-files=no", "--", "harness", "papers")
    revision = git(ROOT, "rev-parse", "--short=10", "HEAD") + ("+" if modified else "")
    origin = [git(ROOT, "show", "--no-patch", "--format=%cs", "HEAD"), revision, cpu()]
    known = list(csv.reader(TABLE.read_text().splitlines()))[1:] if TABLE.exists() else []
    kept = [[*row, "", "", ""][: len(COLUMNS)] for row in known if row[0] != paper]
    rows = kept + [row[:5] + origin + row[5:] for row in measured]
    with TABLE.open("w", newline="") as file:
        csv.writer(file, lineterminator="\n").writerows([COLUMNS, *sorted(rows)])


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("papers", nargs="*", metavar="PAPER", help="default: all")
    parser.add_argument("--turns", type=int, default=20, help="runs of each program (default: 20)")
    parser.add_argument("--dry-run", action="store_true", help="print the ratios and write nothing")
    parser.add_argument("--program", type=Path, default=ROOT / "target/release/reproduce")
    arguments = parser.parse_args()
    if arguments.turns < 1:
        parser.error("--turns must be at least 1")
    known = papers()
    if unknown := sorted(set(arguments.papers) - set(known)):
        parser.error(f"no such peer for {', '.join(unknown)}; choose from {', '.join(known)}")
    data.table(data.DIGITS)  # Parsed outside the timing.
    for paper in arguments.papers or known:
        measured = []
        for peer in peers(paper):
            *times, start_up = measure(arguments.program.resolve(), paper, peer, arguments.turns)
            ours, theirs = map(statistics.geometric_mean, times)
            ends = interval([a / b for a, b in zip(*times)])[1:] if arguments.turns >= 5 else ()
            low, high = [f"{end:.4g}" for end in ends] or ["", ""]
            print(
                f"{paper}/{peer.work.name}: {ours:.3g} s, {peer.library} {theirs:.3g} s, ratio {ours / theirs:.3g} [{low}, {high}]"
            )
            library = f"{peer.library} {version(peer.library)}"
            measured.append(
                [paper, peer.work.name, library, f"{ours:.4g}", f"{theirs:.4g}", low, high, f"{start_up:.3g}"]
            )
        if not arguments.dry_run:
            save(paper, measured)


if __name__ == "__main__":
    main()
