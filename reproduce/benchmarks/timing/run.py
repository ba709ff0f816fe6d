"""Measures how precise timed runs are: `run.py PROGRAM [PART] [--load N] [--seed N] [--runs N]`.

`spread` runs the same solvers through benchopt and through a worker. `rates` counts false, found and withheld
differences, and `evaluation` slows the evaluation down. `starter` compares the times of `new --python --solvers` with a
direct measurement. `--load` keeps that many other processes busy, and `--runs` replaces each part's number of runs.
"""

from __future__ import annotations

import argparse
import contextlib
import json
import os
import resource
import shutil
import statistics
import subprocess
import sys
import tempfile
from collections import Counter, defaultdict
from collections.abc import Iterator
from dataclasses import dataclass, replace
from pathlib import Path
from typing import Any

import pandas as pd
import tomllib

HERE = Path(__file__).parent
BASELINE = "lbfgs"
REPEATS = 10
RATE_RUNS = 100
STARTER_ROUNDS = 7
# The default of benchopt is one repetition, which would make it less precise.
BENCHOPT_REPETITIONS = 5
LEVEL = 1e-6


@dataclass
class Bench:
    """A scratch copy of the benchmark."""

    program: str
    folder: Path
    seed: int
    runs: int | None

    def call(self, command: list[str]) -> tuple[str, float]:
        """Returns a command's output and its CPU seconds, with those of its child processes."""
        threads = dict.fromkeys(["OMP_NUM_THREADS", "OPENBLAS_NUM_THREADS", "MKL_NUM_THREADS"], "1")
        environment = {**os.environ, **threads, "PYTHONPATH": str(self.folder)}
        before = resource.getrusage(resource.RUSAGE_CHILDREN)
        done = subprocess.run(command, cwd=self.folder, env=environment, capture_output=True, text=True, check=False)
        after = resource.getrusage(resource.RUSAGE_CHILDREN)
        if done.returncode:
            sys.exit(done.stdout + done.stderr)
        return done.stdout, after.ru_utime + after.ru_stime - before.ru_utime - before.ru_stime

    def timed_run(self, experiment: str, *options: str) -> tuple[dict[str, Any], float]:
        """Times an experiment with an empty cache, and returns its results and CPU seconds."""
        shutil.rmtree(self.folder / "runs", ignore_errors=True)
        selection = ["--experiment", experiment, "--set", f"seed={self.seed}", *options]
        output, seconds = self.call([self.program, "run", "--time", "--json", *selection])
        return json.loads(output)["papers"][0], seconds

    def ours(self) -> tuple[dict[str, float], float]:
        """Returns each solver's ratio in the ranking, and the program's CPU seconds."""
        paper, seconds = self.timed_run("solvers")
        return {row["axis.method"]: row["ratio"] for row in paper["table"] if row["metric"] == "needed"}, seconds

    def benchopt(self) -> tuple[dict[str, float], float]:
        """Like `ours`, with each solver's median time to the level. benchopt's repetitions are not paired."""
        cases = tomllib.loads((HERE / "manifest.toml").read_text())["experiment"][0]["cases"]
        kinds = ["restarted" if case["method"] == "restarted" else "stepwise" for case in cases]
        solvers = [f"--solver={kind}[method={it['method']},steps={it['steps']}]" for kind, it in zip(kinds, cases)]
        options = f"--n-repetitions={BENCHOPT_REPETITIONS} --max-runs=1000 --no-timeout --no-plot --no-cache".split()
        outputs = self.folder / "peer/outputs"
        shutil.rmtree(outputs, ignore_errors=True)
        _, seconds = self.call(["benchopt", "run", "peer", f"--dataset=gaussian[draw={self.seed}]", *solvers, *options])

        rows = pd.read_parquet(next(outputs.glob("*.parquet")))
        arrivals = rows[rows["objective_value"] <= LEVEL].groupby(["p_solver_method", "idx_rep"])["time"].min()
        return arrivals.groupby("p_solver_method").median().to_dict(), seconds


def medians(paper: dict[str, Any], metric: str) -> dict[str, float]:
    return {row["axis.method"]: row["median"] for row in paper["table"] if row["metric"] == metric}


def spread(bench: Bench) -> None:
    """Prints the relative standard deviation of each time ratio. The programs take turns."""
    runs = [(bench.ours(), bench.benchopt()) for _ in range(bench.runs or REPEATS)]
    for name, results in zip(["reproduce", "benchopt"], zip(*runs)):
        deviations = []
        for method in sorted(results[0][0].keys() - {BASELINE}):
            ratios = [times[method] / times[BASELINE] for times, _ in results]
            deviations.append(statistics.stdev(ratios) / statistics.mean(ratios))
            print(f"{name}: {method} ÷ {BASELINE} = {statistics.mean(ratios):.2f} ± {deviations[-1]:.1%}")
        cpu = statistics.median(seconds for _, seconds in results)
        print(f"{name}: mean deviation {statistics.mean(deviations):.1%}, {cpu:.1f} CPU seconds for each run")


def rates(bench: Bench) -> None:
    """Prints the verdicts on two identical methods, and on true factors of 1.2 and 1.5."""
    verdicts: Counter[tuple[str, str]] = Counter()
    runs = bench.runs or RATE_RUNS
    for _ in range(runs):
        for claim in bench.timed_run("planted")[0]["claims"]:
            is_withheld = "could reverse the claim" in claim["reason"]
            verdicts[claim["id"], "withheld" if is_withheld else claim["verdict"]] += 1
    for (claim, verdict), count in sorted(verdicts.items()):
        print(f"{claim}: {verdict} in {count} of {runs} runs")
    print(f"ordinary comparisons withheld: {verdicts['ordinary', 'withheld']} of {runs}")


def starter(bench: Bench) -> None:
    """Prints each time of the Lasso starter beside a direct measurement, which needs an idle machine."""
    bench.call([bench.program, "new", "lasso", "--python", "--solvers"])
    lasso = replace(bench, folder=bench.folder / "lasso")
    shutil.copy(HERE / "direct.py", lasso.folder)
    # Both measurements must draw the same problem.
    code = lasso.folder / "experiment.py"
    code.write_text(code.read_text().replace('cell.seeds["data"]', str(bench.seed)))

    # The speed of a virtual machine drifts within a minute, so the two measurements take short turns.
    pairs: defaultdict[tuple[float, str], list[tuple[float, float]]] = defaultdict(list)
    for _ in range(bench.runs or REPEATS):
        output, _ = lasso.call([bench.program, "run", f"--time={STARTER_ROUNDS}", "--json"])
        rows = [row for row in json.loads(output)["papers"][0]["table"] if row["metric"] == "seconds-needed"]
        for penalty in {row["axis.penalty"] for row in rows}:
            own = [row for row in rows if row["axis.penalty"] == penalty]
            [momentum] = [row["axis.momentum"] for row in own if "axis.momentum" in row]
            direct = json.loads(
                lasso.call([sys.executable, "direct.py", *map(str, [bench.seed, penalty, momentum])])[0]
            )
            for row in own:
                pairs[penalty, row["axis.method"]].append((row["median"], direct[row["axis.method"]]))

    for (penalty, method), turns in sorted(pairs.items()):
        ours, directly = (1e3 * statistics.median(times) for times in zip(*turns))
        times = f"{ours:.2f} ms, and {directly:.2f} ms directly"
        print(f"starter: {method} at penalty {penalty}: {times} ({ours / directly - 1:+.1%})")


def evaluation(bench: Bench) -> None:
    """Prints the change of a method's time if its evaluation takes a hundred times as long."""
    changes = []
    for _ in range(bench.runs or REPEATS):
        times = medians(bench.timed_run("planted", "--set", "method=first,evaluated")[0], "seconds")
        changes.append(times["evaluated"] / times["first"] - 1)
    print(f"slower evaluation: {statistics.median(changes):+.1%}, from {min(changes):+.1%} to {max(changes):+.1%}")


@contextlib.contextmanager
def busy(processes: int) -> Iterator[None]:
    """Keeps some processes computing."""
    children = [subprocess.Popen([sys.executable, "-c", "while True: pass"]) for _ in range(processes)]
    try:
        yield
    finally:
        for child in children:
            child.kill()
            child.wait()


def main() -> None:
    parts = {part.__name__: part for part in [spread, rates, evaluation, starter]}
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("program", type=os.path.abspath)
    parser.add_argument("part", nargs="?", choices=parts)
    parser.add_argument("--load", type=int, default=0)
    parser.add_argument("--seed", type=int, default=0)
    parser.add_argument("--runs", type=int)
    arguments = parser.parse_args()

    with tempfile.TemporaryDirectory() as scratch, busy(arguments.load):
        folder = Path(shutil.copytree(HERE, Path(scratch, "timing")))
        (folder / "manifest.toml").rename(folder / "paper.toml")
        shutil.copy(HERE.parents[2] / "examples/python-paper/worker.py", folder)
        for name in [arguments.part] if arguments.part else parts:
            parts[name](Bench(arguments.program, folder, arguments.seed, arguments.runs))


if __name__ == "__main__":
    main()
