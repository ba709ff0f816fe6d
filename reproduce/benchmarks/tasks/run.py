"""Measures verdicts across tasks and folds, beside SciPy, autorank and rliable: `run.py PROGRAM`.

Prints the tables of reports/reliability/studies.md, and exits with 1 if a rate of false verdicts exceeds 5 %.
"""

from __future__ import annotations

import contextlib
import io
import json
import subprocess
import sys
import tempfile
import warnings
from collections.abc import Callable, Iterator
from functools import partial
from pathlib import Path

import numpy as np
import pandas as pd
from autorank import autorank
from rliable import library, metrics
from scipy import stats

TRIALS, MAX_RATE = 400, 0.05
# autorank and rliable are slow, so they judge only the first trials.
PEER_TRIALS, PEER_RESAMPLES = 100, 200
Simulation = Callable[[np.random.Generator], pd.DataFrame]


def benchmark(
    rng: np.random.Generator,
    tasks: int = 12,
    seeds: int = 3,
    gain: float = 0.0,
    settings: tuple[int, int] = (1, 1),
    interaction: float = 0.05,
    decades: float = 6,
    missing: int = 0,
) -> pd.DataFrame:
    """Returns the losses of a and b. All settings of a method are equally good, and a lacks the hardest tasks."""
    rows = []
    for task, scale in enumerate(np.sort(10 ** rng.uniform(0, decades, tasks))):
        for method, factor, count in zip("ab", [1 - gain, 1], settings):
            mean = scale * factor * np.exp(rng.normal(0, interaction))
            losses = mean * np.exp(rng.normal(0, 0.05, (count, seeds)))
            if method == "b" or task < tasks - missing:
                rows += [(method, lr, task, seed, loss) for (lr, seed), loss in np.ndenumerate(losses)]
    return pd.DataFrame(rows, columns=["method", "lr", "task", "seed", "loss"])


def without_worst(rng: np.random.Generator, blank: int) -> pd.DataFrame:
    """Returns equal methods on 24 tasks, of which a lacks those where it is furthest behind."""
    table = benchmark(rng, tasks=24, seeds=1, decades=0)
    losses = table.pivot(index="task", columns="method", values="loss")
    worst = (losses["a"] - losses["b"]).nlargest(blank).index
    return table[(table.method == "b") | ~table.task.isin(worst)]


def cross_validation(rng: np.random.Generator, signal: float = 1.0) -> pd.DataFrame:
    """Returns the errors of two nearest-mean classifiers, each on its own feature, under 10 × 5-fold validation."""
    labels = np.arange(100) % 2
    features = {"a": signal * labels + rng.normal(size=100), "b": labels + rng.normal(size=100)}
    rows = []
    for repeat in range(10):
        folds = rng.permutation(100) % 5
        for method, x in features.items():
            for fold in range(5):
                near = [abs(x - x[(folds != fold) & (labels == label)].mean()) for label in (0, 1)]
                rows.append((method, 0, fold, repeat, ((near[1] < near[0]) != labels)[folds == fold].mean()))
    return pd.DataFrame(rows, columns=["method", "lr", "fold", "seed", "loss"])


NO_DIFFERENCE: dict[str, Simulation] = {
    "12 tasks": benchmark,
    "6 tasks, one seed": partial(benchmark, tasks=6, seeds=1),
    "a lacks the hardest 8 of 16 tasks": partial(benchmark, tasks=16, missing=8),
    "a lacks its worst 3 of 24 tasks": partial(without_worst, blank=3),
    "a lacks its worst 6 of 24 tasks": partial(without_worst, blank=6),
    "12 tasks, best of five settings against one": partial(benchmark, settings=(5, 1)),
    "The same with one seed": partial(benchmark, settings=(5, 1), seeds=1),
    "4 fixed tasks": partial(benchmark, tasks=4, interaction=0),
    "4 fixed tasks, best of five settings against one": partial(benchmark, tasks=4, interaction=0, settings=(5, 1)),
    "Cross-validation": cross_validation,
}
A_IS_BETTER: dict[str, Simulation] = {
    "12 tasks, 10 % better": partial(benchmark, gain=0.1),
    "12 tasks of one scale, 10 % better": partial(benchmark, gain=0.1, decades=0),
    "12 tasks, 5 % better": partial(benchmark, gain=0.05),
    "20 tasks, one result missing, 10 % better": partial(benchmark, tasks=20, gain=0.1, missing=1),
    "12 tasks, five settings each, 10 % better": partial(benchmark, gain=0.1, settings=(5, 5)),
    "4 fixed tasks, 10 % better": partial(benchmark, tasks=4, interaction=0, gain=0.1),
    "Cross-validation, half the errors": partial(cross_validation, signal=2),
}


@contextlib.contextmanager
def report(program: str, table: pd.DataFrame, keys: str) -> Iterator[Path]:
    """Runs a study of a table, and yields the folder of its report."""
    with tempfile.TemporaryDirectory() as folder:
        table.to_csv(Path(folder, "runs.csv"), index=False)
        start = 'schema = 2\npaper = { slug = "study", title = "Study" }\n[study]\nresults = "runs.csv"\n'
        Path(folder, "paper.toml").write_text(start + 'seed = "seed"\nmetrics.loss = "lower"\n' + keys)
        subprocess.run([program, "--root", folder, "run", "--quiet", "--jobs", "1"], check=True)
        yield Path(folder, "reports/quick/study")


def ours(program: str, trials: list[pd.DataFrame]) -> list[bool]:
    """Judges each trial as one part of a claim, which is met as a claim would be."""
    table = pd.concat(trial.assign(trial=index) for index, trial in enumerate(trials))
    role = 'folds = "fold"' if "fold" in table else 'tasks = "task"\ndifferences = "relative"'
    keys = f'axes = ["trial", "method", "lr"]\n{role}\n[[claim]]\ntest = "a beats b"\ntune = "lr"\n'
    with report(program, table, keys) as folder:
        parts = json.loads((folder / "claims.json").read_text())["claims"][0]["parts"]
    assert len(parts) == len(trials)
    return [part["state"] == "met" for part in parts]


def tuned(trial: pd.DataFrame) -> np.ndarray:
    """Returns the losses by method, seed and shared task, at each method's best setting, as a plain script would."""
    methods, tasks, losses = (trial[column].to_numpy() for column in ["method", "task", "loss"])
    seeds, shared = trial.seed.max() + 1, np.unique(tasks[methods == "a"])

    def best(method: str, task: int) -> np.ndarray:
        return min(losses[(methods == method) & (tasks == task)].reshape(-1, seeds), key=np.sum)

    return np.array([[best(method, task) for task in shared] for method in "ab"]).transpose(0, 2, 1)


def wilcoxon(losses: np.ndarray) -> bool:
    return stats.wilcoxon(*losses.mean(axis=1), alternative="less").pvalue <= 0.025


def with_autorank(losses: np.ndarray) -> bool:
    if losses.shape[2] < 5:
        return False
    with contextlib.redirect_stdout(io.StringIO()):
        result = autorank(pd.DataFrame(losses.mean(axis=1).T, columns=["a", "b"]), order="ascending")
    return result.pvalue < 0.05 and result.rankdf.meanrank["a"] < result.rankdf.meanrank["b"]


def iqm_interval(scores: np.ndarray) -> np.ndarray:
    def iqm(resample: np.ndarray) -> np.ndarray:
        return np.array([metrics.aggregate_iqm(resample)])

    options = {"task_bootstrap": len(scores) == 1, "reps": PEER_RESAMPLES}
    return library.get_interval_estimates({"": scores}, iqm, **options)[1][""].ravel()


def with_rliable(losses: np.ndarray) -> bool:
    a, b = (losses - losses.min(axis=(0, 1))) / np.ptp(losses, axis=(0, 1))
    return iqm_interval(a)[1] < iqm_interval(b)[0]


def percent(outcomes: list[bool]) -> str:
    return f"{100 * np.mean(outcomes):.1f} %"


def verdicts(program: str, title: str, simulations: dict[str, Simulation]) -> float:
    """Prints how often each tool finds that a beats b, and returns our highest rate."""
    print(f"| {title} | Ours | SciPy | autorank | rliable |\n|---|--:|--:|--:|--:|")
    highest = 0.0
    for name, simulate in simulations.items():
        rng = np.random.default_rng(0)
        trials = [simulate(rng) for _ in range(TRIALS)]
        if "fold" in trials[0]:
            repeats = [trial.groupby(["method", "seed"]).loss.mean() for trial in trials]
            tests = [stats.ttest_rel(means["a"], means["b"], alternative="less") for means in repeats]
            others = [percent([test.pvalue <= 0.025 for test in tests]), "–", "–"]
        else:
            losses = [tuned(trial) for trial in trials]
            tools = [(wilcoxon, TRIALS), (with_autorank, PEER_TRIALS), (with_rliable, PEER_TRIALS)]
            others = [percent([tool(one) for one in losses[:count]]) for tool, count in tools]
        met = ours(program, trials)
        highest = max(highest, float(np.mean(met)))
        print("|", " | ".join([name, percent(met), *others]), "|", flush=True)
    print()
    return highest


def coverage(program: str) -> None:
    """Prints how often the interval contains the true interquartile mean, which is 0 by symmetry."""
    print("| Seeds on 12 tasks | Ours | rliable |\n|---|--:|--:|")
    rng, keys = np.random.default_rng(0), 'axes = ["method"]\ntasks = "task"\nnormalised = true\n'
    for seeds in [3, 5, 10]:
        batches, covered = np.linspace(-1, 1, 12) + rng.normal(0, 0.5, (10, 40, seeds, 12)), []
        for scores in batches:
            rows = [(*index, score) for index, score in np.ndenumerate(scores)]
            with report(program, pd.DataFrame(rows, columns=["method", "seed", "task", "loss"]), keys) as folder:
                table = pd.read_csv(folder / "tables/tasks-aggregates.csv", index_col="metric")["median"]
            covered += list(table["iqm-over-seeds:ci-low"].to_numpy() * table["iqm-over-seeds:ci-high"].to_numpy() < 0)
        theirs = [iqm_interval(scores).prod() < 0 for scores in np.concatenate(batches)[:PEER_TRIALS]]
        print(f"| {seeds} | {percent(covered)} | {percent(theirs)} |", flush=True)


def main() -> None:
    warnings.simplefilter("ignore")
    np.random.seed(0)  # rliable draws from the global generator.
    program = sys.argv[1]
    false_rate = verdicts(program, "No difference", NO_DIFFERENCE)
    verdicts(program, "a is better", A_IS_BETTER)
    coverage(program)
    sys.exit(false_rate > MAX_RATE)


if __name__ == "__main__":
    main()
