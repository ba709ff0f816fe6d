"""Compares the working tree's criterion benchmarks with those of another revision, on this machine.

Given a range A..B, it compares B with A, and finds the commit of the largest slowdown.

Exit codes suit `git bisect run`: 0 if nothing is slower, 1 on a regression, 125 if the working tree does not
build, and 128 for any other error. The script needs only Python 3.9 and can be copied anywhere.
"""

from __future__ import annotations

import argparse
import difflib
import functools
import io
import json
import math
import os
import re
import shutil
import statistics
import subprocess
import sys
import tarfile
import tempfile
import traceback
from dataclasses import dataclass
from pathlib import Path
from typing import Any, NoReturn

REGRESSION, SKIP, ABORT = 1, 125, 128
UNDECIDED = "too noisy to tell"
TARGETS = {"kernels", "overhead", "reading"}
"""The criterion targets that measure our code and need nothing but Rust."""
WORK = re.compile(r" \[[^\]]*\]")
"""The work per element in a benchmark's id, which is no part of its name."""
Pairs = list[tuple[float, float]]
"""The seconds before and after, in each round."""


def fail(message: str, code: int = ABORT) -> NoReturn:
    print(f"error: {message}", file=sys.stderr)
    sys.exit(code)


def output(folder: Path, *command: str | Path, env: dict[str, str] | None = None, code: int = ABORT) -> bytes:
    done = subprocess.run(command, cwd=folder, env=env, stdout=subprocess.PIPE, check=False)
    if done.returncode != 0:
        fail(f"`{' '.join(map(str, command[:3]))} …` failed in {folder}", code)
    return done.stdout


def git(root: Path, *arguments: str) -> str:
    return output(root, "git", *arguments).decode().strip()


def metadata(folder: Path, code: int = ABORT) -> dict[str, Any]:
    return json.loads(output(folder, "cargo", "metadata", "--no-deps", "--format-version=1", code=code))


def committed_files(root: Path, revision: str) -> dict[str, bytes]:
    archive = output(root, "git", "archive", "--end-of-options", revision, ".", ":!reports")
    with tarfile.open(fileobj=io.BytesIO(archive)) as tar:
        return {member.name: file.read() for member in tar if member.isfile() and (file := tar.extractfile(member))}


def working_files(root: Path) -> dict[str, bytes]:
    listed = output(root, "git", "ls-files", "-zco", "--exclude-standard", "--", ".", ":!reports")
    names = os.fsdecode(listed).split("\0")
    return {name: (root / name).read_bytes() for name in names if (root / name).is_file()}


def synchronise(files: dict[str, bytes], source: Path) -> None:
    """Makes `source` hold exactly `files`. Unchanged files keep their times, so cargo rebuilds only what differs."""
    for path in list(source.rglob("*")):
        if path.is_file() and path.relative_to(source).as_posix() not in files:
            path.unlink()
    # An empty folder would match the workspace's globs.
    for path in sorted(source.rglob("*"), reverse=True):
        if path.is_dir() and not any(path.iterdir()):
            path.rmdir()
    for name, content in files.items():
        path = source / name
        if not path.is_file() or path.read_bytes() != content:
            path.parent.mkdir(parents=True, exist_ok=True)
            path.write_bytes(content)


def select(packages: list[dict[str, Any]], pattern: str) -> list[tuple[str, str]]:
    """Returns the packages and targets that can hold a matching benchmark, judging by their sources."""
    sources = {
        (package["name"], target["name"]): Path(target["src_path"]).read_text()
        for package in packages
        for target in package["targets"]
        if "bench" in target["kind"] and target["name"] in TARGETS
    }
    head = pattern.split("/")[0]
    by_crate = [key for key, text in sources.items() if any(head in name for name in re.findall(r'"([\w-]+)/', text))]
    return [key for key in sources if key[0] == head] or by_crate or [key for key in sources if head in sources[key]]


def unused_libraries(packages: list[dict[str, Any]], selected: set[str]) -> list[Path]:
    """Returns the root files of the workspace's libraries that the selected packages' benchmarks cannot call."""
    by_name = {package["name"]: package for package in packages}
    pending = list(selected)
    for name in selected:
        benches = Path(by_name[name]["manifest_path"]).with_name("benches")
        text = "".join(path.read_text() for path in benches.rglob("*.rs"))
        named = [
            one for one in by_name[name]["dependencies"] if (one["rename"] or one["name"]).replace("-", "_") in text
        ]
        pending += [one["name"] for one in named]
    used = set()
    while pending:
        name = pending.pop()
        if name in by_name and name not in used:
            used.add(name)
            pending += [one["name"] for one in by_name[name]["dependencies"] if one["kind"] != "dev"]
    targets = [target for name in by_name.keys() - used for target in by_name[name]["targets"]]
    return [Path(target["src_path"]) for target in targets if target["kind"] == ["lib"]]


@dataclass(frozen=True)
class Benchmark:
    executable: Path
    id: str

    def workload(self) -> tuple[str, object]:
        """Returns the id, which has the work per element, and the declared throughput."""
        return self.id, probe(self)[1]

    def seconds(self, duration: float) -> float:
        """Times many short samples where it can, so that most of them run without an interruption."""
        return self.sample(duration, int(min(max(duration / probe(self)[0], 10), 50)))[0]

    def sample(self, duration: float, count: int) -> tuple[float, object]:
        """Returns the lower quartile of the time per iteration, which load barely changes, and the throughput."""
        with tempfile.TemporaryDirectory() as home:
            self.run(Path(home), duration, "--noplot", "--sample-size", str(count), "--nresamples", "1001")
            (path,) = Path(home).rglob("new/sample.json")
            sample, declared = (json.loads(file.read_text()) for file in (path, path.with_name("benchmark.json")))
        times = sorted(time / iterations for time, iterations in zip(sample["times"], sample["iters"]))
        return 1e-9 * times[len(times) // 4], declared["throughput"]

    def run(self, home: Path, duration: float, *options: str) -> None:
        times = ["--warm-up-time", str(duration / 4), "--measurement-time", str(duration)]
        command = [str(self.executable), "--bench", *options, *times, "--exact", self.id]
        # Outside a repository, the benchmark spends no time on recording its revision.
        env = {**os.environ, "CRITERION_HOME": str(home)}
        done = subprocess.run(command, cwd=home, env=env, capture_output=True, text=True, check=False)
        if done.returncode != 0:
            fail(f"benchmark `{self.id}` failed:\n{done.stderr}")


@functools.cache
def probe(benchmark: Benchmark) -> tuple[float, object]:
    return benchmark.sample(0.001, 10)


def build(files: dict[str, bytes], target: Path, pattern: str, keep: Path, code: int) -> dict[str, Benchmark]:
    """Builds the benchmarks that match, copies their executables to `keep`, and returns them by name."""
    source = target / "bench-compare"
    synchronise(files, source)
    packages = metadata(source, code)["packages"]
    selected = select(packages, pattern)
    if not selected:
        return {}
    # Cargo builds every dev-dependency, although most serve only the tests. Emptying them, unlike removing them, keeps
    # the features of the compiled third-party crates.
    for library in unused_libraries(packages, {package for package, _ in selected}):
        library.write_text("//! Not used by these benchmarks.\n")
    command = ["cargo", "bench", "--no-run", "--message-format=json-render-diagnostics"]
    command += sorted({f"--package={package}" for package, _ in selected} | {f"--bench={name}" for _, name in selected})
    # Without debug information this setting has no effect on the code. It gives the workspace's crates hashes of
    # their own, so they share the compiled dependencies with ordinary builds and overwrite nothing.
    command += [f'--config=profile.release.package.{package["name"]}.split-debuginfo="off"' for package in packages]
    messages = output(source, *command, env={**os.environ, "CARGO_TARGET_DIR": str(target)}, code=code)
    keep.mkdir()
    found = {}
    for message in map(json.loads, messages.splitlines()):
        if message.get("executable") and "bench" in message["target"]["kind"]:
            executable = Path(shutil.copy(message["executable"], keep))
            for line in output(source, executable, "--bench", "--list").decode().splitlines():
                if line.endswith(": benchmark"):
                    benchmark = Benchmark(executable, line.rpartition(": ")[0])
                    found[WORK.sub("", benchmark.id)] = benchmark
    return {name: benchmark for name, benchmark in found.items() if pattern in name}


def benchmarks_at(root: Path, commit: str, pattern: str) -> dict[str, Benchmark]:
    """Builds the matching benchmarks of a commit. They are kept in the target folder, so a killed run resumes."""
    target, head = Path(metadata(root)["target_directory"]), pattern.split("/")[0]
    folder = target / "bench-history" / commit[:10] / (re.sub(r"[^\w-]", "_", head) or "_all")
    index = folder.with_suffix(".json")
    if not index.exists():
        shutil.rmtree(folder, ignore_errors=True)
        folder.parent.mkdir(parents=True, exist_ok=True)
        built = build(committed_files(root, commit), target, head, folder, ABORT)
        partial = index.with_suffix(".partial")
        partial.write_text(json.dumps({name: [found.executable.name, found.id] for name, found in built.items()}))
        partial.replace(index)
    listed = json.loads(index.read_text()).items()
    return {name: Benchmark(folder / file, label) for name, (file, label) in listed if pattern in name}


def change(pairs: Pairs) -> tuple[float, float, float]:
    """Returns the relative change of paired times, with the 95 % Student's t interval of their mean log ratio."""
    logs = [math.log(after / before) for before, after in pairs]
    z, degrees = statistics.NormalDist().inv_cdf(0.975), len(logs) - 1
    # The Cornish–Fisher expansion of the quantile, which is within 1.2 % from four degrees of freedom on.
    t = z + (z**3 + z) / (4 * degrees) + (5 * z**5 + 16 * z**3 + 3 * z) / (96 * degrees**2)
    mean, half = statistics.fmean(logs), t * statistics.stdev(logs) / math.sqrt(len(logs))
    return math.expm1(mean), math.expm1(mean - half), math.expm1(mean + half)


def verdict(value: float, low: float, high: float, bar: float) -> str:
    if value > bar and low > 0:
        return "SLOWER"
    if value < 1 / (1 + bar) - 1 and high < 0:
        return "faster"
    return UNDECIDED if high > bar else ""


def paired_times(before: Benchmark, after: Benchmark, rounds: int, duration: float, bar: float) -> Pairs:
    """Times both versions in the order AB, BA, AB, …, so that a drift of the machine cancels.

    A slowdown beyond the bar must last for three times the rounds. An interval that contains the bar gets six times.
    """

    def needed(pairs: Pairs) -> int:
        _, low, high = change(pairs)
        return rounds * (1 if high <= bar else 3 if low > bar else 6)

    pairs: Pairs = []
    while not pairs or len(pairs) < needed(pairs):
        for _ in range(rounds):
            order = (before, after) if len(pairs) % 2 == 0 else (after, before)
            seconds = {benchmark: benchmark.seconds(duration) for benchmark in order}
            pairs.append((seconds[before], seconds[after]))
    return pairs


def describe(pairs: Pairs) -> str:
    value, low, high = (100 * number for number in change(pairs))
    times = "  ".join(f"{1e6 * statistics.geometric_mean(side):9.4g} µs" for side in zip(*pairs))
    return f"{times}  {value:+6.1f} %  [{low:+.1f} %, {high:+.1f} %]"


def bisect(root: Path, commits: list[str], name: str, slowdown: float, arguments: argparse.Namespace) -> None:
    """Prints the first commit that has half of a benchmark's slowdown, with its own change."""

    def at(index: int) -> Benchmark:
        found = benchmarks_at(root, commits[index], name)
        return found[name] if name in found else fail(f"{commits[index][:10]} lacks `{name}`; choose another range")

    def timed(before: int, after: int) -> Pairs:
        return paired_times(at(before), at(after), arguments.rounds, arguments.seconds, slowdown / 2)

    fast, slow = 0, len(commits) - 1
    while slow - fast > 1:
        middle = (fast + slow) // 2
        pairs = timed(0, middle)
        is_slow = change(pairs)[0] > slowdown / 2
        print(f"{commits[middle][:10]}  {describe(pairs)}  {'slow' if is_slow else 'fast'}", flush=True)
        fast, slow = (fast, middle) if is_slow else (middle, slow)
    pairs = timed(fast, slow)
    where = "at" if change(pairs)[1] > 0 else "in several commits, or by noise; the largest step may be"
    print(f"{name} became slower {where} {git(root, 'log', '-1', '--format=%h %s', commits[slow])}\n{describe(pairs)}")


def write_html(old: dict[str, Benchmark], new: dict[str, Benchmark], names: list[str], home: Path) -> None:
    """Lets criterion draw the distributions of both versions."""
    shutil.rmtree(home, ignore_errors=True)
    home.mkdir(parents=True)
    for name in names:
        old[name].run(home, 1, "--noplot", "--save-baseline", "before")
        new[name].run(home, 1, "--baseline", "before")
    print(
        f"criterion's report, from one more run of each version, whose ratio load can distort: {home / 'report/index.html'}"
    )


class Parser(argparse.ArgumentParser):
    def error(self, message: str) -> NoReturn:
        fail(f"{message}; see --help")


def main() -> int:
    parser = Parser(description=__doc__)
    parser.add_argument("revision", metavar="REV", help="the baseline, or a range A..B")
    parser.add_argument("filter", metavar="FILTER", nargs="?", default="", help="text in the name, such as mspd/outer")
    parser.add_argument("--bar", type=float, default=10, metavar="PERCENT", help="ignore smaller changes (default: 10)")
    parser.add_argument("--rounds", type=int, default=8, help="runs of each version (default: 8)")
    parser.add_argument("--seconds", type=float, default=0.2, help="measurement time of one run (default: 0.2)")
    parser.add_argument("--html", action="store_true", help="also write criterion's report; needs gnuplot")
    arguments = parser.parse_args()
    if arguments.html and not shutil.which("gnuplot"):
        fail("--html needs gnuplot; on Debian and Ubuntu, run `sudo apt-get install gnuplot-nox`")
    if not (arguments.rounds >= 5 and arguments.seconds > 0 and arguments.bar > 0):
        parser.error("--rounds must be at least 5, and --seconds and --bar must be positive")
    root = Path.cwd() / git(Path.cwd(), "rev-parse", "--show-cdup")
    first, is_range, last = arguments.revision.partition("..")
    commits = [git(root, "rev-parse", "--verify", "--end-of-options", f"{first}^{{commit}}")]
    if is_range:
        commits += git(root, "rev-list", "--first-parent", "--reverse", f"{commits[0]}..{last}").split()
        if len(commits) < 2:
            fail(f"{arguments.revision} has no commits; put the older revision first")
    baseline, workspace = committed_files(root, commits[0]), metadata(root, SKIP)
    target, head = Path(workspace["target_directory"]), arguments.filter.split("/")[0]
    # Refuse a typing error before anything is built. During a bisection, the baseline may have the benchmark.
    is_in_baseline = any(head.encode() in text for name, text in baseline.items() if "/benches/" in name)
    if not is_in_baseline and not select(workspace["packages"], arguments.filter):
        close = difflib.get_close_matches(head, [package["name"] for package in workspace["packages"]], n=1)
        fail(f"no benchmark's name contains `{head}`" + "".join(f"; did you mean `{name}`?" for name in close))
    with tempfile.TemporaryDirectory() as folder:
        old = benchmarks_at(root, commits[0], arguments.filter)
        if is_range:
            new = benchmarks_at(root, commits[-1], arguments.filter)
        else:
            new = build(working_files(root), target, arguments.filter, Path(folder, "new"), SKIP)
        for name in sorted(old.keys() ^ new.keys()):
            print(f"{name}: {'new' if name in new else 'removed'}")
        names = sorted(old.keys() & new.keys())
        if not names:
            message = f"both revisions need a benchmark whose name contains `{arguments.filter}`"
            fail(f"{message}; names start with the crate, as in mspd/outer", SKIP if old else ABORT)
        changed = [name for name in names if old[name].workload() != new[name].workload()]
        for name in changed:
            print(f"{name}: not compared, because its workload changed")
            names.remove(name)
        if not names:
            fail("no benchmark has the same workload in both revisions", SKIP)
        width, bar, slower, undecided = max(map(len, names)), arguments.bar / 100, {}, 0
        print(f"{'benchmark':{width}}  {'before':>12}  {'after':>12}  {'change':>8}  95 % confidence interval")
        for name in names:
            pairs = paired_times(old[name], new[name], arguments.rounds, arguments.seconds, bar)
            word = verdict(*change(pairs), bar)
            undecided += word == UNDECIDED
            if word == "SLOWER":
                slower[name] = change(pairs)[0]
            print(f"{name:{width}}  {describe(pairs)}  {word}".rstrip(), flush=True)
        print(f"{len(slower)} of {len(names)} slower than {first} by more than {arguments.bar:g} %")
        if undecided:
            print(f"{undecided} may be slower too; run it again on an idle machine, or with more --rounds")
        if arguments.html:
            write_html(old, new, names, target / "bench-report")
    if is_range and slower:
        bisect(root, commits, *max(slower.items(), key=lambda item: item[1]), arguments)
    return REGRESSION if slower else 0


if __name__ == "__main__":
    try:
        sys.exit(main())
    except OSError as error:
        fail(str(error))
    except Exception:  # noqa: BLE001
        # An uncaught exception would exit with 1, which `git bisect` reads as a regression.
        fail(traceback.format_exc())
