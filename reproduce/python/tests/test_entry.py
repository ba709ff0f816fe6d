"""Entry files, written from functions and classes. Cached results are found by the bytes of these files."""

from __future__ import annotations

import os
import runpy
import subprocess
import sys
import threading
from pathlib import Path
from typing import Any

import numpy as np
import pytest

import reproduce
from reproduce._entry import rewritten_after_failure, write_entry, write_module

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


def write_files(files: dict[str, str]) -> None:
    for name, text in files.items():
        Path(name).parent.mkdir(parents=True, exist_ok=True)
        Path(name).write_text(text)


def python(script: str, seed: int = 0) -> str:
    environment = {**os.environ, "PYTHONHASHSEED": str(seed)}
    script = f"import gc; gc.disable()\n{script}"  # Garbage collections take a quarter of PyTorch's import.
    return subprocess.check_output([sys.executable, "-B", "-c", script], text=True, env=environment).strip()


def written(cell: str, seed: int = 0) -> Path:
    """Runs a cell that defines `method` in a new process, and writes its entry."""
    write = "from reproduce._entry import write_entry\nprint(write_entry('optimisers', 'mine', {'method': method}, {}))"
    return Path(python(f"{cell}\n{write}", seed))


def result(entry: Path) -> str:
    """Calls an entry in a process that cannot import the modules of the working directory."""
    return python(f"import runpy, sys; sys.path.remove(''); print(runpy.run_path({str(entry)!r})['method'](3))")


ORDINARY_OBJECTS = """
import abc, collections, dataclasses, enum, functools, typing
from random import random

T = typing.TypeVar("T")
Rate = typing.NewType("Rate", float)
Pair = collections.namedtuple("Pair", "a b")
Mode = enum.Enum("Mode", "SIGN NORM CLIP")
SETS = [{"a", "b", "c"}, frozenset({("x", 1), ("y", 2), None}), {frozenset("pq"), frozenset("rs")}, set(Mode)]

class Rule(abc.ABC, typing.Generic[T]):
    @abc.abstractmethod
    def first(self): ...
    @abc.abstractmethod
    def second(self): ...

@dataclasses.dataclass(eq=False)
class Both(Rule[int]):
    base: Rate = 2
    def first(self): return self.base
    @functools.lru_cache(maxsize=4)
    def second(self): return 5
    @functools.cached_property
    def third(self): return 7

member = Both()
member.group = {member, "other"}

@functools.lru_cache(maxsize=None)
def fibonacci(n): return n if n < 2 else fibonacci(n - 1) + fibonacci(n - 2)

@functools.singledispatch
def size(value): return 0
size.register(list, len)

def doubled(function):
    @functools.wraps(function)
    def wrapper(*arguments, **keywords): return 2 * function(*arguments, **keywords)
    return wrapper

@doubled
def total(x: T, kind):
    assert kind in {"sign", "norm", "clip", "none"} and random() < 1 and member in member.group
    return sum(Pair(fibonacci(10 * x), size(SETS))) + member.first() * Both().second() * Both().third

method = functools.partial(total, kind="sign")
"""


def test_ordinary_objects_give_the_same_bytes_in_every_process() -> None:
    entry = written(ORDINARY_OBJECTS, seed=1)
    source = entry.read_bytes()
    for seed in (2, 3):
        entry.unlink()
        assert written(ORDINARY_OBJECTS + "method(3)", seed) == entry
        assert entry.read_bytes() == source
    assert result(entry) == str(2 * (832040 + 4 + 2 * 5 * 7))


def test_only_behaviour_changes_the_file() -> None:
    cell = "KINDS = {'a', 'b'}\ndef method(x, rate=2):\n    'Old.'\n    return rate * x + len(KINDS)"
    entry = written(cell)
    source = entry.read_bytes()
    assert written("unused = 1\n" + cell.replace("'Old.'", "'New.'\n    # A comment.")) == entry
    assert entry.read_bytes() == source
    edits = [("'b'", "'c'"), ("rate=2", "rate=2.0"), ("+", "-")]
    assert len({entry, *(written(cell.replace(old, new)) for old, new in edits)}) == 4


def test_own_packages_are_embedded_as_far_as_they_are_used() -> None:
    steps = """
import functools, threading
from . import constants
LOCK = threading.Lock()
calls = 0
def unused(): return 1
@functools.lru_cache(maxsize=None)
def scale(x):
    global calls
    from .late import OFFSET
    calls += 1
    return constants.RATE * x + OFFSET
"""
    files = {"lab/__init__.py": "", "lab/steps.py": steps, "lab/constants.py": "RATE = 2", "lab/late.py": "OFFSET = 1"}
    write_files({**files, "loose/names.py": "ten = 10", "inner.py": "def hundred(): return 100"})
    cell = """
import lab.steps, loose.names
def method(x):
    import inner
    return lab.steps.scale(x), lab.steps.calls, getattr(loose.names, "ten"), inner.hundred()
"""
    entry = written(cell)
    assert result(entry) == "(7, 1, 10, 100)"
    write_files({"lab/steps.py": "# A comment.\n" + steps.replace("return 1", "return 2")})
    assert written(cell) == entry
    write_files({"lab/late.py": "OFFSET = 2", "inner.py": "def hundred(): return 101"})
    assert result(written(cell)) == "(8, 1, 10, 101)"


def test_a_folder_of_modules_is_embedded_whatever_python_calls_its_path() -> None:
    write_files({"utils/steps.py": "def double(x): return 2 * x"})
    cell = "import utils.steps\ntype(utils.__path__).__name__ = 'Other'\ndef method(x): return utils.steps.double(x)"
    assert result(written(cell)) == "6"


def test_an_object_that_can_only_be_imported_is_found_and_tracked() -> None:
    module = "class Kernel:\n    rate = 2\n    def __reduce__(self): return 'kernel'\nkernel = Kernel()"
    for rate in (2, 5):
        write_files({"compiled.py": module.replace("2", str(rate))})
        assert result(written("from compiled import kernel\ndef method(x): return kernel.rate * x")) == str(3 * rate)


def test_a_package_that_is_installed_in_any_folder_is_not_embedded() -> None:
    write_files({"vendor/__init__.py": "rate = 2", "vendor-1.dist-info/RECORD": "vendor/__init__.py,,\n"})
    entry = written("import vendor\ndef method(x): return vendor.rate * x")
    write_files({"vendor/__init__.py": "rate = 5"})
    assert python(f"import runpy; print(runpy.run_path({str(entry)!r})['method'](3))") == "15"


def test_tensors_and_optimiser_classes(torch: Any, request: pytest.FixtureRequest) -> None:
    cell = """
import torch
WEIGHTS = [torch.arange(6.0).reshape(2, 3).T, torch.tensor(2, dtype=torch.bfloat16), torch.empty(0, 2)]
START = torch.nn.Parameter(torch.ones(1))
class Shift(torch.optim.Optimizer):
    def __init__(self, parameters): super().__init__(parameters, {})
    @torch.no_grad()
    def step(self): self.param_groups[0]["params"][0].add_(WEIGHTS[0][2, 0] * WEIGHTS[1])
def method(x):
    Shift([START]).step()
    return x * START.item(), tuple(WEIGHTS[2].shape)
"""
    entry = written(cell, seed=1)
    assert result(entry) == "(15.0, (0, 2))"
    request.getfixturevalue("fast_start")  # A fork's hash seed is 0, which also differs from the first.
    assert written(cell + "Shift([START])", seed=2) == entry


def test_a_damaged_or_failed_file_is_written_again() -> None:
    def write(blank_lines: int) -> Path:
        variables: dict[str, object] = {}
        exec("\n" * blank_lines + "def loss(x): return x", variables)  # noqa: S102
        return write_module("problem", "lr-0.1", {"loss": variables["loss"]}, {"BUDGETS": [5]})

    path = write(0)
    source = path.read_bytes()
    path.write_bytes(source[:-100])
    assert write(0).read_bytes() == source
    (pickled,) = path.parent.glob("*.pickle")
    pickled.write_bytes(b"damaged")
    assert runpy.run_path(str(write(0)))["loss"](3) == 3
    with pytest.raises(reproduce.RunError), rewritten_after_failure([path]):
        raise reproduce.RunError("line 1")
    problem = runpy.run_path(str(write(4)))
    assert (problem["loss"].__code__.co_firstlineno, problem["BUDGETS"]) == (5, [5])
