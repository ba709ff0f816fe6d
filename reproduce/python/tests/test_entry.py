"""Entry files, written from functions and classes. Cached results are found by the bytes of these files."""

from __future__ import annotations

import runpy
import subprocess
import sys
import threading
from pathlib import Path

import numpy as np
import pytest

import reproduce
from reproduce._entry import write_entry

CELL = """
import numpy as np
from helper import scale

class Encoder:
    def encode(self, gradient):
        return scale(np.sum([x for x in gradient]))

def method(problem):
    return Encoder().encode(problem)
"""


def written_in_a_new_kernel(process: int) -> Path:
    script = (
        f"exec(compile({CELL!r}, '/tmp/ipykernel_{process}/{process}.py', 'exec'))\n"
        "from reproduce._entry import write_entry\n"
        "print(write_entry('optimisers', 'mine', {'method': method}, {}))"
    )
    printed = subprocess.run([sys.executable, "-B", "-c", script], stdout=subprocess.PIPE, text=True, check=True)
    return Path(printed.stdout.strip())


def test_the_file_changes_with_local_code_and_not_with_the_session() -> None:
    helper = Path("helper.py")
    helper.write_text("def scale(x): return 2 * x")
    first = written_in_a_new_kernel(1)
    assert written_in_a_new_kernel(2) == first
    helper.write_text("def scale(x): return 3 * x")
    edited = written_in_a_new_kernel(3)
    helper.unlink()
    assert [runpy.run_path(str(file))["method"]([1, 4]) for file in (first, edited)] == [10, 15]


def test_tuning_ranges_become_literals() -> None:
    tune = {"rate": ("log", np.float64(0.5), 3), "steps": np.arange(2), "kind": ["a'", True]}
    entry = runpy.run_path(str(write_entry("optimisers", "mine", {"method": abs}, tune)))
    assert entry["RACE"] == "optimisers"
    assert entry["TUNE"] == {"rate": ("log", 0.5, 3), "steps": [0, 1], "kind": ["a'", True]}


def test_entries_that_cannot_be_written_are_refused() -> None:
    lock = threading.Lock()
    with pytest.raises(reproduce.InputError, match="cannot be sent to another process"):
        reproduce.race("optimisers", {"locked": lambda problem: lock})
    with pytest.raises(reproduce.InputError, match="cannot name an entry"):
        reproduce.race("optimisers", lambda problem: problem.start)
    with pytest.raises(reproduce.InputError, match="expected finite numbers"):
        reproduce.race("optimisers", abs, tune={"rate": ("log", 1, np.inf)})
    with pytest.raises(reproduce.InputError, match="declares its own TUNE"):
        reproduce.race("optimisers", "lion.py", tune={"rate": [1]})
