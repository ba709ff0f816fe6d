"""Decides whether one criterion benchmark is slower than another.

Each round runs both executables at once on one core, so that a change in the machine's speed affects both alike, and
times each by its own CPU clock. Benchmarks that use threads or wait, and all benchmarks outside Linux, take turns on
the wall clock instead. Rounds continue until the confidence interval lies on one side of the threshold, and further
rounds confirm a slowdown that exceeds it only narrowly.
"""

from __future__ import annotations

import filecmp
import functools
import itertools
import json
import math
import os
import re
import statistics
import subprocess
import tempfile
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from pathlib import Path
from typing import NamedTuple

SLOWER, UNDECIDED = "SLOWER", "undecided"
CONFIRMATION = 4
"""A narrow slowdown needs this many times the minimum number of rounds."""
MEASUREMENT = re.compile(r"Benchmarking .*: (Collecting \d+ samples|Analyzing)")
"""The lines that criterion prints before and after it measures."""


class BenchmarkError(Exception):
    """A benchmark did not run to its end."""


class Clocks(NamedTuple):
    wall: float
    cpu: float
    waits: int
    threads: int


def read_clocks(pid: int) -> Clocks:
    # This is the clock that Linux's clock_getcpuclockid(pid) returns.
    wall, cpu = time.monotonic(), time.clock_gettime(~pid << 3 | 2)
    status = dict(re.findall(r"(?m)^(\w+):\s*(\d+)$", Path(f"/proc/{pid}/status").read_text(errors="replace")))
    return Clocks(wall, cpu, int(status.get("voluntary_ctxt_switches", 0)), int(status["Threads"]))


class Run(NamedTuple):
    wall: float
    """The lower quartile of the samples' seconds per iteration, which other programs barely disturb."""
    cpu: float | None
    """The CPU seconds per iteration, or None if the CPU clock does not describe this run."""
    load: float
    """The wall-clock time per CPU second."""
    workload: object


@dataclass(frozen=True)
class Benchmark:
    executable: Path
    id: str
    folder: Path
    """The working directory, which `cargo bench` sets to the package's folder."""

    def call(self, home: Path, seconds: float, *options: str) -> list[Clocks]:
        """Runs criterion with its output in `home`, and returns the clocks before and after each measurement."""
        times = ["--warm-up-time", str(seconds / 4), "--measurement-time", str(seconds)]
        # Outside a repository, the benchmark spends no time on recording its revision.
        env = {**os.environ, "CRITERION_HOME": str(home), "GIT_DIR": str(home / "none")}
        command, clocks, errors = [str(self.executable), "--bench", *times, *options], [], ""
        with subprocess.Popen(
            command, cwd=self.folder, env=env, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, errors="replace"
        ) as process:
            for line in process.stderr or ():
                errors += line
                if MEASUREMENT.match(line) and hasattr(os, "sched_setaffinity"):
                    clocks.append(read_clocks(process.pid))
        if process.returncode != 0 or not any(home.rglob("sample.json")):
            raise BenchmarkError(f"benchmark `{self.id}` failed:\n{errors}")
        return clocks

    def run(self, seconds: float, samples: int = 10, core: int | None = None) -> Run:
        if core is not None:
            os.sched_setaffinity(0, {core})  # This pins only the calling thread and its children.
        with tempfile.TemporaryDirectory() as home:
            options = ["--noplot", "--nresamples", "1001", "--sample-size", str(samples), "--exact", self.id]
            clocks = self.call(Path(home), seconds, *options)
            path = min(Path(home).rglob("new/sample.json"))
            sample, declared = (json.loads(file.read_bytes()) for file in (path, path.with_name("benchmark.json")))
        times = sorted(1e-9 * total / iterations for total, iterations in zip(sample["times"], sample["iters"]))
        timed, cpu, load = 1e-9 * sum(sample["times"]), None, 1.0
        if len(clocks) == 2:
            start, end = clocks
            is_computing = end.waits - start.waits < len(times) / 2 and start.threads == 1
            # Clocks that were read late miss a part of the measurement.
            if is_computing and end.wall - start.wall > 0.8 * timed and end.cpu > start.cpu:
                # Scaling criterion's time, unlike dividing the CPU time, leaves out the set-up of `iter_batched`.
                load = (end.wall - start.wall) / (end.cpu - start.cpu)
                cpu = timed / sum(sample["iters"]) / load
        return Run(times[len(times) // 4], cpu, load, (self.id, declared["throughput"]))


@functools.lru_cache(maxsize=None)
def probe(benchmark: Benchmark) -> Run:
    """Runs a benchmark alone, to learn its workload and which clock suits it."""
    short = benchmark.run(0.1)
    # On a busy machine, a short run can end before its clocks are read.
    return short if short.cpu else benchmark.run(0.5)


def interval(ratios: list[float]) -> tuple[float, float, float]:
    """Returns the geometric mean of some ratios, and the ends of its 95 % Student's t interval."""
    logs, z, degrees = [math.log(ratio) for ratio in ratios], statistics.NormalDist().inv_cdf(0.975), len(ratios) - 1
    # The Cornish–Fisher expansion of the quantile, which is within 1.2 % from four degrees of freedom on.
    t = z + (z**3 + z) / (4 * degrees) + (5 * z**5 + 16 * z**3 + 3 * z) / (96 * degrees**2)
    mean, half = statistics.fmean(logs), t * statistics.stdev(logs) / math.sqrt(len(logs))
    return math.exp(mean), math.exp(mean - half), math.exp(mean + half)


class Comparison(NamedTuple):
    before: float
    after: float
    ratio: tuple[float, float, float]
    """The time after divided by the time before, with its interval."""
    rounds: int
    """Zero if the executables are identical."""

    def verdict(self, bar: float) -> str:
        value, low, high = self.ratio
        if value > 1 + bar and low > 1:
            return SLOWER
        if value < 1 / (1 + bar) and high < 1:
            return "faster"
        return UNDECIDED if high > 1 + bar else ""


class Budget(NamedTuple):
    rounds: int
    max_rounds: int
    seconds: float
    """The CPU time that one run should measure."""


def rounds(before: Benchmark, after: Benchmark, seconds: float) -> Iterator[tuple[float | None, float | None]]:
    """Times both benchmarks again and again. Their order alternates, so that a drift of the machine cancels."""
    load = 1 + max(probe(before).load, probe(after).load)
    for index in itertools.count():
        order = (after, before) if index % 2 else (before, after)
        if probe(before).cpu and probe(after).cpu:
            cores = sorted(os.sched_getaffinity(0))
            core = cores[index // 2 % len(cores)]
            with ThreadPoolExecutor(2) as pool:
                # criterion plans by the wall clock. A run of only a few time slices would be imprecise.
                started = {one: pool.submit(one.run, seconds * min(load, 30), core=core) for one in order}
            old, new = started[before].result(), started[after].result()
            load = max(old.load, new.load, 2)
            yield old.cpu, new.cpu
        else:
            # Short samples mostly run without an interruption.
            samples = int(min(max(seconds / probe(before).wall, 10), 50))
            times = {one: one.run(seconds, samples).wall for one in order}
            yield times[before], times[after]


def is_decided(low: float, high: float, bar: float, is_confirmed: bool) -> bool:
    """Returns whether the interval of a ratio needs no more rounds."""
    # A disturbance can last for several rounds, which then agree with each other and give too narrow an interval.
    return high <= 1 + bar or low > 1 + (bar if is_confirmed else 2 * bar)


@functools.lru_cache(maxsize=None)
def compare(before: Benchmark, after: Benchmark, bar: float, budget: Budget) -> Comparison:
    """Times two benchmarks until it is known whether `after` takes over 1 + `bar` times as long, or the budget ends."""
    if before.id == after.id and filecmp.cmp(before.executable, after.executable, shallow=False):
        seconds = probe(after).cpu or probe(after).wall
        return Comparison(seconds, seconds, (1, 1, 1), 0)
    pairs, ratio = [], None
    for old, new in itertools.islice(rounds(before, after, budget.seconds), max(budget.max_rounds, 2 * budget.rounds)):
        if old and new:
            pairs.append((old, new))
        if len(pairs) >= budget.rounds:
            ratio = interval([new / old for old, new in pairs])
            if is_decided(*ratio[1:], bar, is_confirmed=len(pairs) >= CONFIRMATION * budget.rounds):
                break
    if ratio is None:
        raise BenchmarkError(f"the machine is too busy to time `{after.id}`; raise --seconds")
    old, new = map(statistics.geometric_mean, zip(*pairs))
    return Comparison(old, new, ratio, len(pairs))
