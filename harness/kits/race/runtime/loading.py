"""Imports the user's file, validates it, and finds everything that its results depend on."""

from __future__ import annotations

import ast
import hashlib
import importlib
import os
import random
import re
import sys
import traceback
import types
from typing import Any, Callable

import numpy as np

from .errors import FILE, ROLE, EntryError, fail, is_local


def seed_globals(seed: int) -> None:
    """Seeds the global generators, so that code that ignores `problem.rng` is still reproducible."""
    random.seed(seed)
    np.random.seed(seed % 2**32)
    if "torch" in sys.modules:
        sys.modules["torch"].manual_seed(seed % 2**63)


def prepare_torch() -> None:
    """Takes one optimiser step. The first one imports modules for seconds, which every fork would repeat."""
    try:
        torch = importlib.import_module("torch")
    except ImportError:
        return  # Reported at the user's own import.
    torch.optim.SGD([torch.zeros(1)], lr=0.0).step()


def load() -> tuple[Any, set[str]]:
    """Imports the user's file and returns it with the local files that the import read."""
    opened: set[str] = set()
    is_loading = True

    def audit(event: str, arguments: tuple[Any, ...]) -> None:
        # Only files that the user's own code asks for: libraries also probe the system on import.
        if is_loading and event == "open" and isinstance(arguments[0], (str, os.PathLike)):
            frames = [frame.f_code for frame, _ in traceback.walk_stack(sys._getframe(1))]
            importer = next((code.co_filename for code in frames if code.co_name == "<module>"), "")
            if arguments[2] & os.O_ACCMODE == os.O_RDONLY and is_local(importer):
                opened.add(os.fspath(arguments[0]))

    sys.dont_write_bytecode = True
    sys.path.insert(0, os.path.dirname(os.path.abspath(FILE)))
    sys.argv = [FILE]
    module = sys.modules["__entry__"] = types.ModuleType("__entry__")
    module.__file__ = FILE
    with open(FILE, "rb") as file:
        source = file.read()
    code = compile(source, FILE, "exec", dont_inherit=True)
    if re.search(rb"(import|from) +torch\b", source):
        prepare_torch()
    seed_globals(0)
    sys.addaudithook(audit)
    exec(code, module.__dict__)  # noqa: S102 - running the user's file is the point
    import_deferred(FILE, {FILE})
    is_loading = False
    return module, {path for path in opened if is_local(path) and not path.endswith((".py", ".pyc"))}


def import_deferred(path: str, seen: set[str]) -> None:
    """Imports what functions would import later, so that it enters the digest and loads only once."""
    with open(path, "rb") as file:
        tree = ast.parse(file.read())
    functions = (node for node in ast.walk(tree) if isinstance(node, ast.FunctionDef))
    for node in (node for function in functions for node in ast.walk(function)):
        names = [alias.name for alias in node.names] if isinstance(node, ast.Import) else []
        if isinstance(node, ast.ImportFrom) and node.module and not node.level:
            names = [node.module, *(f"{node.module}.{alias.name}" for alias in node.names)]
        for name in names:
            try:
                importlib.import_module(name)
            except ImportError:
                pass  # Reported if the function reaches the import.
    for other in local_modules():
        if other not in seen and other.endswith(".py"):
            seen.add(other)
            import_deferred(other, seen)


def module_files() -> dict[str, str]:
    files = {name: getattr(module, "__dict__", {}).get("__file__") for name, module in list(sys.modules.items())}
    return {name: path for name, path in files.items() if isinstance(path, str)}


def local_modules() -> list[str]:
    return [path for path in module_files().values() if is_local(path)]


def package_versions() -> dict[str, str]:
    versions = {"python": sys.version.split()[0]}
    for name, path in module_files().items():
        if "." not in name and not name.startswith("_") and re.search(r"/(site|dist)-packages/", path):
            version = vars(sys.modules[name]).get("__version__")
            if not isinstance(version, str):
                from importlib import metadata

                version = next((found.version for found in metadata.distributions(name=name)), None)
            if version:
                versions[name] = str(version)
    return versions


def line_of(name: str) -> str:
    """Returns FILE:LINE of a top-level assignment."""
    with open(FILE, errors="replace") as file:
        lines = (number for number, line in enumerate(file, 1) if re.match(rf"{name}\b", line))
        return next((f"{FILE}:{number}" for number in lines), FILE)


def is_range(spec: Any) -> bool:
    return isinstance(spec, (tuple, list)) and len(spec) == 3 and spec[0] in ("log", "linear") and spec[1] != "linear"


def tuned_parameters(tune: Any) -> list[dict[str, Any]]:
    usage = 'write TUNE = {"rate": ("log", 1e-3, 3)}, with ("log", low, high), ("linear", low, high) or a list'
    if not isinstance(tune, dict):
        fail(f"{line_of('TUNE')}: TUNE is not a dict; {usage}")
    parameters = []
    for name, spec in tune.items():
        search: dict[str, list[str]] = {}
        if is_range(spec):
            if all(isinstance(bound, (int, float)) for bound in spec[1:]):
                low, high = map(float, spec[1:])
                if (0 if spec[0] == "log" else -np.inf) < low < high < np.inf:
                    search = {spec[0]: [repr(low), repr(high)]}
        elif isinstance(spec, (list, range)) and 0 < len(spec) <= 1000:
            search = {"choice": [str(getattr(choice, "__name__", choice)).split(" at 0x")[0] for choice in spec]}
        if not (search and isinstance(name, str) and name.isidentifier()):
            fail(f"{line_of('TUNE')}: invalid range {spec!r} for {name!r}; {usage} (0 < low < high for log)")
        parameters.append({"name": name, "range": search})
    return parameters


def check_signature(function: Callable[..., Any], name: str, tune: dict[str, Any]) -> None:
    import inspect

    try:
        inspect.signature(function).bind(None, **tune)
    except TypeError as error:
        expected = ", ".join(["problem", *tune])
        source = function.__init__ if isinstance(function, type) else function  # type: ignore[misc]
        raise EntryError(f"`{name}` must accept ({expected}) to match TUNE: {error}", source) from None


def declare(module: Any, data_files: set[str]) -> dict[str, Any]:
    digests = []
    for path in {*local_modules(), *data_files, FILE}:
        with open(path, "rb") as file:
            digests.append(hashlib.sha256(file.read()).hexdigest())
    declaration: dict[str, Any] = {
        "sources": hashlib.sha256(" ".join(sorted(digests)).encode()).hexdigest(),
        "versions": package_versions(),
    }
    race = getattr(module, "RACE", None)
    if ROLE == "problem":
        required = ["start", "gradient", "loss"]
    elif race == "compression" or (race is None and hasattr(module, "Encoder") and not hasattr(module, "method")):
        race, required = "compression", ["Encoder", "Decoder"]
    else:
        required = ["method"]
    for name in required:
        if not callable(getattr(module, name, None)):
            fail(f"{FILE}: `{name}` is not defined; a {ROLE} file defines {', '.join(required)} (see docs/races.md)")
    if ROLE == "problem":
        budgets = getattr(module, "BUDGETS", [])
        if not isinstance(budgets, (list, tuple)) or not all(type(n) is int and 0 < n <= 10**9 for n in budgets):
            fail(f"{line_of('BUDGETS')}: BUDGETS must be a list of integers from 1 to 10**9, such as [500]")
        if not isinstance(getattr(module, "MINIMUM", 0.0), (int, float, np.floating)):
            fail(f"{line_of('MINIMUM')}: MINIMUM must be a number")
        return {**declaration, "budgets": sorted(set(budgets))}
    tune = getattr(module, "TUNE", {})
    declaration.update(race=None if race is None else str(race), tune=tuned_parameters(tune))
    for name in required:
        function = getattr(module, name)
        if not (isinstance(function, type) and function.__init__ is object.__init__):  # type: ignore[misc]
            check_signature(function, name, tune)
    return declaration
