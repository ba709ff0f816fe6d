"""Times papers' criterion benchmarks at several revisions, each in alternation with the previous one.

Writes reports/performance/revisions.csv, from which `reproduce report` draws the charts. Changes that the file already
has are kept, except for the newest.
"""

from __future__ import annotations

import argparse
import csv
import platform
import re
import statistics
from pathlib import Path

from compare import Benchmark, benchmarks_at, change, fail, git, paired_times

TABLE, RELEASES = Path("reports/performance/revisions.csv"), Path(".ci/releases.txt")
COLUMNS = ["bench", "date", "revision", "seconds", "change", "change_low", "change_high", "rounds", "cpu", "version"]
MAX_COMMITS = 10
Row = dict[str, str]


def default_papers(root: Path, rows: list[Row]) -> list[str]:
    """Returns the core papers and those with a history, or else all papers with benchmarks."""
    slugs = [path.parents[1].name for path in sorted(root.glob("papers/*/benches/kernels.rs"))]
    timed = {row["bench"].split("/")[0] for row in rows}
    manifests = {slug: (root / "papers" / slug / "paper.toml").read_bytes() for slug in slugs}
    return [slug for slug in slugs if slug in timed or re.search(rb"(?m)^featured *=", manifests[slug])] or slugs


def default_revisions(root: Path, paper: str, releases: list[str]) -> list[str]:
    """Returns the releases that have a paper's benchmarks, or else the last commits that changed its code."""
    folder = f"papers/{paper}"
    commits = [commit for commit in releases if git(root, "ls-tree", commit, "--", f"{folder}/benches/kernels.rs")]
    log = git(root, "log", f"-{MAX_COMMITS}", "--first-parent", "--format=%H", "--", f"{folder}/*.rs").split()
    # HEAD stands for the last of these commits.
    return [*(commits or log[:0:-1]), "HEAD"]


def cpu() -> str:
    info = Path("/proc/cpuinfo")
    name = re.search(r"model name\s*: (.+)", info.read_text()) if info.exists() else None
    return name[1] if name else platform.machine()


def measure(old: dict[str, Benchmark], new: dict[str, Benchmark], rounds: int, duration: float) -> list[Row]:
    """Returns the time of each new benchmark, and its change if the old revision has the same workload."""
    rows = []
    for name, benchmark in new.items():
        if name in old and old[name].workload() == benchmark.workload():
            pairs = paired_times(old[name], benchmark, rounds, duration, bar=0.1)
            times, ratios = [after for _, after in pairs], [f"{1 + value:.4g}" for value in change(pairs)]
        else:
            times, ratios = [benchmark.seconds(duration) for _ in range(rounds)], ["", "", ""]
        seconds = f"{statistics.geometric_mean(times):.4g}"
        interval = f", {ratios[0]}× [{ratios[1]}, {ratios[2]}]" if ratios[0] else ""
        print(f"  {name}: {seconds} s{interval}", flush=True)
        measured = {"bench": name, "seconds": seconds, "rounds": str(len(times)), "cpu": cpu()}
        rows.append({**measured, **dict(zip(COLUMNS[4:], ratios))})
    return rows


def paper_rows(
    root: Path, paper: str, commits: list[str], known: list[Row], arguments: argparse.Namespace
) -> list[Row]:
    """Returns a paper's rows at these commits. Its `known` rows are kept where the previous commit is the same."""
    order = list(dict.fromkeys(row["revision"] for row in known if "change" in row and not row.get("ratio")))
    rows = []
    for previous, commit in zip([None, *commits], commits):
        if (previous, commit) in zip([None, *order], order) and commit != commits[-1]:
            rows += [row for row in known if row["revision"] == commit]
            continue
        print(f"{paper} at {commit}", flush=True)
        old = benchmarks_at(root, previous, f"{paper}/") if previous else {}
        new = benchmarks_at(root, commit, f"{paper}/")
        origin = {"revision": commit, "date": git(root, "log", "-1", "--format=%cs", commit)}
        rows += [{**row, **origin} for row in measure(old, new, arguments.rounds, arguments.seconds)]
    if not any(row["revision"] == commits[-1] for row in rows):
        fail(f"no benchmark's name starts with `{paper}/` at {commits[-1]}; commit papers/{paper}/benches/kernels.rs")
    return rows


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("names", metavar="PAPER|REV", nargs="*", help="papers, and revisions from the oldest on")
    parser.add_argument("--rounds", type=int, default=8, help="runs of each version (default: 8)")
    parser.add_argument("--seconds", type=float, default=0.1, help="measurement time of one run (default: 0.1)")
    arguments = parser.parse_args()
    if arguments.rounds < 5 or not arguments.seconds > 0:
        parser.error("give at least 5 --rounds and positive --seconds")
    root = Path.cwd() / git(Path.cwd(), "rev-parse", "--show-cdup")
    table, releases = root / TABLE, root / RELEASES

    def commit_of(revision: str) -> str:
        return git(root, "rev-parse", "--verify", "--end-of-options", f"{revision}^{{commit}}")[:10]

    lines = releases.read_text().splitlines() if releases.exists() else []
    labels = {commit_of(revision): label for revision, label in map(str.split, lines)}
    rows = list(csv.DictReader(table.read_text(encoding="utf-8").splitlines())) if table.exists() else []
    named = [name for name in arguments.names if (root / "papers" / name).is_dir()]
    revisions = [commit_of(name) for name in arguments.names if name not in named]
    papers = named or default_papers(root, rows)
    if not papers:
        fail("no paper has benchmarks; add papers/PAPER/benches/kernels.rs")
    for paper in papers:
        commits = list(dict.fromkeys(revisions or map(commit_of, default_revisions(root, paper, list(labels)))))
        known = [row for row in rows if row["bench"].startswith(f"{paper}/")]
        rows = [row for row in rows if row not in known]
        for row in paper_rows(root, paper, commits, known, arguments):
            rows.append({**row, "version": labels.get(row["revision"], row["revision"][:7])})
        # Saved after each paper, so that a killed run resumes. Rows of an earlier format keep their columns.
        columns = list(dict.fromkeys([*COLUMNS, *(column for row in rows for column in row if row[column])]))
        table.parent.mkdir(parents=True, exist_ok=True)
        with table.with_suffix(".partial").open("w", newline="", encoding="utf-8") as file:
            writer = csv.DictWriter(file, columns, lineterminator="\n", extrasaction="ignore")
            writer.writeheader()
            writer.writerows(sorted(rows, key=lambda row: row["bench"].split("/")[0]))
        table.with_suffix(".partial").replace(table)


if __name__ == "__main__":
    main()
