"""Measures studies end to end: `studies.py PROGRAM [rows|noise]`. Exits with 1 if a limit is exceeded.

`rows` imports a million rows. `noise` counts how often "a beats b" is met although both are the same noise.
"""

from __future__ import annotations

import itertools
import json
import os
import random
import shutil
import subprocess
import sys
import tempfile
from pathlib import Path

MAX_SECONDS, MAX_BYTES, MAX_RATE = 10, 10**9, 0.05
CLAIM = '[[claim]]\ntest = "a beats b"\ntune = "lr"\n'
# A sum of four uniform numbers, from a hash of the arguments.
SCRIPT = """hash=$(sha256sum <<<"$*")
echo "loss $((16#${hash:0:4} + 16#${hash:4:4} + 16#${hash:8:4} + 16#${hash:12:4}))"
"""


def run(program: str, folder: Path, keys: str) -> tuple[float, int]:
    """Runs a study, and returns its CPU seconds and peak memory in bytes."""
    start = 'schema = 2\npaper = { slug = "study", title = "Study" }\n[study]\nmetrics.loss = "lower"\n'
    (folder / "paper.toml").write_text(start + keys)
    process = subprocess.Popen([program, "--root", str(folder), "run", "--quiet"])
    _, status, usage = os.wait4(process.pid, 0)
    if status:
        sys.exit("the study failed")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss * (1 if sys.platform == "darwin" else 1024)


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


def noise(program: str, folder: Path) -> bool:
    """Counts false positives with three seeds. Each trial is one part of a claim, and is met as a claim would be."""
    rng, is_within = random.Random(0), True
    grid = itertools.product(range(2000), "ab", range(3), range(3))
    lines = [f"{trial},{method},{lr},{seed},{rng.gauss(0, 1)}\n" for trial, method, lr, seed in grid]
    (folder / "runs.csv").write_text("trial,method,lr,seed,loss\n" + "".join(lines))
    (folder / "script").mkdir()
    (folder / "script/noise.sh").write_text(SCRIPT)
    routes = {
        "table": 'results = "runs.csv"\naxes = ["trial", "method", "lr"]\nseed = "seed"\n',
        "command": 'command = "bash noise.sh {trial} {method} {lr} {seed}"\nfolder = "script"\nreplicates = 3\n'
        f'axes = {{ trial = {list(range(400))}, method = ["a", "b"], lr = [0, 1, 2] }}\n',
    }
    claims = {"untuned": CLAIM + "where.lr = 0\n", "both tuned": CLAIM, "a tuned": CLAIM.replace(' b"', ' b, lr=0"')}
    for route, keys in routes.items():
        run(program, folder, keys + "".join(claims.values()))
        report = json.loads((folder / "reports/quick/study/claims.json").read_text())
        for name, claim in zip(claims, report["claims"]):
            met = [part["state"] == "met" for part in claim["parts"]]
            print(f"{route}, {name}: {sum(met)} of {len(met)}")
            is_within &= sum(met) / len(met) <= MAX_RATE
    return is_within


def main() -> None:
    """Runs the measurements that the arguments name, or both."""
    program, is_within = shutil.which(sys.argv[1]) or sys.argv[1], True
    for name in sys.argv[2:] or ["rows", "noise"]:
        with tempfile.TemporaryDirectory() as parent:
            folder = Path(parent, "study")
            folder.mkdir()
            is_within &= {"rows": rows, "noise": noise}[name](program, folder)
    sys.exit(not is_within)


if __name__ == "__main__":
    main()
