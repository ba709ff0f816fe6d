"""Measures studies end to end: `studies.py PROGRAM [rows|files|settings|rates|tasks]`.

`rows` imports a million rows, `files` one file per run, and `settings` tunes among thousands of values.
`rates` and `tasks` measure false verdicts and power. Exits with 1 if a limit is exceeded.
"""

from __future__ import annotations

import itertools
import random
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

from study_files import MAX_BYTES, MAX_SECONDS, files, measure
from study_rates import rates

# The factor by which ten times as many tuned settings may take longer.
MAX_GROWTH = 15
CLAIM = '[[claim]]\ntest = "a beats b"\ntune = "lr"\n'


def run(program: str, folder: Path, keys: str) -> tuple[float, int]:
    """Runs a study, and returns its CPU seconds and peak memory in bytes."""
    start = 'schema = 2\npaper = { slug = "study", title = "Study" }\n[study]\nmetrics.loss = "lower"\n'
    (folder / "paper.toml").write_text(start + keys)
    return measure([program, "--root", str(folder), "run", "--quiet"], Path.cwd())


def rows(program: str, folder: Path) -> bool:
    """Times a million rows of 20 settings, as long runs and as one run per row."""
    rng, is_within = random.Random(0), True
    for seeds, steps in [(10, 5000), (50_000, 1)]:
        with (folder / "runs.csv").open("w") as file:
            file.write("method,lr,seed,step,loss\n")
            for method, lr, seed, step in itertools.product("abcd", range(5), range(seeds), range(steps)):
                file.write(f"{method},{lr},{seed},{step},{rng.random()}\n")
        keys = 'results = "runs.csv"\naxes = ["method", "lr"]\nseed = "seed"\n'
        seconds, memory = run(program, folder, keys + ('step = "step"\n' if steps > 1 else "") + CLAIM)
        print(f"{20 * seeds:,} runs of {steps:,} steps: {seconds:.1f} CPU seconds, {memory / 1e6:.0f} MB")
        is_within &= seconds <= MAX_SECONDS and memory <= MAX_BYTES
    return is_within


def settings(program: str, folder: Path) -> bool:
    """Checks that the time of a tuned claim grows in proportion to its settings."""
    rng, times = random.Random(0), []
    for count in [1000, 10_000]:
        runs = itertools.product("ab", range(1, count + 1), range(3))
        lines = (f"{method},{lr},{seed},{rng.random()}\n" for method, lr, seed in runs)
        (folder / "runs.csv").write_text("method,lr,seed,loss\n" + "".join(lines))
        seconds, _ = run(program, folder, 'results = "runs.csv"\naxes = ["method", "lr"]\nseed = "seed"\n' + CLAIM)
        print(f"{count:,} tuned settings for each method: {seconds:.1f} CPU seconds")
        times.append(seconds)
    return times[1] <= MAX_GROWTH * times[0]


def tasks(program: str, folder: Path) -> bool:
    """Compares with TensorBoard, autorank and rliable, which it installs in an environment of their own."""
    source, python = Path(__file__).with_name("tasks"), folder / "bin/python"
    subprocess.run([sys.executable, "-m", "venv", folder], check=True)
    subprocess.run([python, "-m", "pip", "install", "--quiet", "-r", source / "requirements.txt"], check=True)
    scripts = [source / "events.py", source / "run.py"]
    return not sum(abs(subprocess.run([python, script, program], check=False).returncode) for script in scripts)


def main() -> None:
    """Runs the measurements that the arguments name, or all."""
    program, is_within = shutil.which(sys.argv[1]) or sys.argv[1], True
    measurements = {"rows": rows, "files": files, "settings": settings, "rates": rates, "tasks": tasks}
    for name in sys.argv[2:] or measurements:
        with tempfile.TemporaryDirectory() as parent:
            folder = Path(parent, "study")
            folder.mkdir()
            is_within &= measurements[name](program, folder)
    sys.exit(not is_within)


if __name__ == "__main__":
    main()
