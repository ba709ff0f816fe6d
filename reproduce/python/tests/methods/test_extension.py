"""The compiled extension: its absence, its slices of time, a lack of memory, and the wheel's version."""

import os
import re
import shutil
import signal
import subprocess
import sys
from pathlib import Path

import numpy as np
import pytest

import reproduce
from reproduce.methods import _progress, max_margin

ROOT = Path(__file__).parents[4]


def test_an_unbuilt_clone_names_the_script_that_builds_it():
    package = Path("my clone/reproduce/python/reproduce").resolve()
    shutil.copytree(Path(reproduce.__file__).parent, package, ignore=shutil.ignore_patterns("*.so"))
    code = "from reproduce.methods import *; print(layer_smoothness([1, 2, 4]).depth); top_k([1, 2], 1)"
    environment = {**os.environ, "PYTHONPATH": str(package.parent)}
    process = subprocess.run([sys.executable, "-c", code], env=environment, capture_output=True, text=True, check=False)
    script = "reproduce/extension/build"
    assert process.stdout == "3\n" and (ROOT / script).is_file()
    assert process.stderr.endswith(f"build it with `bash '{package.parents[2] / script}'`\n")


@pytest.mark.parametrize(("shape", "epochs", "unit"), [((20_000, 20), 10**4, "epochs"), ((4000, 1500), 0, "pivots")])
def test_a_long_call_returns_to_python_for_ctrl_c(shape, epochs, unit, monkeypatch):
    def interrupt(progress, count=1):
        if progress.settings["unit"] == f" {unit}":
            signal.raise_signal(signal.SIGINT)

    monkeypatch.setattr(_progress.Progress, "advance", interrupt)
    X = np.random.default_rng(0).normal(size=shape)
    # A background job inherits SIGINT as ignored.
    handler = signal.signal(signal.SIGINT, signal.default_int_handler)
    try:
        with pytest.raises(KeyboardInterrupt):
            max_margin(X, X[:, 0] > 0, epochs=epochs)
    finally:
        signal.signal(signal.SIGINT, handler)


LIMITED = """
import resource
import numpy as np
from reproduce.methods import ErrorFeedback, max_margin, top_k

ties, X = np.ones(2**22, np.float32), np.random.default_rng(0).normal(size=(2, 2**20))
worker = ErrorFeedback(2**21, 2**22)
worker.residual = 0 * ties
calls = [lambda: top_k(ties, 5), lambda: worker.compress(1, ties), lambda: max_margin(X, [0, 1], epochs=1)]
max_margin(X, [0, 1], epochs=1)  # Libraries allocate their own buffers on first use.

used = int(open("/proc/self/statm").read().split()[0]) * resource.getpagesize()
_, hard = resource.getrlimit(resource.RLIMIT_AS)
for call in calls:
    outcomes = []
    for megabytes in [8, 24, 40, 56, 72, 400]:
        resource.setrlimit(resource.RLIMIT_AS, (used + megabytes * 2**20, hard))
        try:
            call()
            outcomes.append("done")
        except MemoryError:
            outcomes.append("refused")
    print(outcomes[0], outcomes[-1])
"""


@pytest.mark.skipif(sys.platform != "linux", reason="it reads /proc")
def test_a_lack_of_memory_is_an_exception():
    environment = {**os.environ, "OPENBLAS_NUM_THREADS": "1"}
    process = subprocess.run(
        [sys.executable, "-c", LIMITED], env=environment, capture_output=True, text=True, check=False
    )
    assert (process.returncode, process.stdout) == (0, "refused done\n" * 3), process.stderr


def test_the_wheel_has_the_programs_version():
    texts = [(ROOT / file).read_text(encoding="utf-8") for file in ("pyproject.toml", "reproduce/Cargo.toml")]
    wheel, program = (re.search(r'(?m)^version = "(.*?)"', text)[1] for text in texts)
    assert wheel == program
