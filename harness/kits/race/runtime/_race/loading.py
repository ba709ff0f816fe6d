"""Imports the user's file or class."""

from __future__ import annotations

import difflib
import gc
import importlib
import inspect
import os
import re
import sys
import types
from typing import Any

from .classes import adapt_class, is_class
from .errors import FILE, ROLE, EntryError, fail
from .ranges import tuned_parameters
from .seeding import seed_globals
from .sources import import_deferred, local_modules
from .stepping import as_method
from .trials import example_of, try_function
from .workload import is_workload


def prepare_torch() -> None:
    """Takes one optimiser step. The first one imports modules for seconds, which every fork would repeat."""
    try:
        torch = importlib.import_module("torch")
    except ImportError:
        return  # Reported at the user's own import.
    torch.optim.SGD([torch.zeros(1)], lr=0.0).step()


def execute(path: str, name: str) -> Any:
    """Executes a user's file as a new module."""
    folder = os.path.dirname(os.path.abspath(path))
    if folder not in sys.path:
        sys.path.insert(0, folder)
    module = sys.modules[name] = types.ModuleType(name)
    module.__file__ = path
    with open(path, "rb") as file:
        source = file.read()
    code = compile(source, path, "exec", dont_inherit=True)
    seed_globals(0)
    exec(code, module.__dict__)  # noqa: S102 - running the user's file is the point
    import_deferred()
    return module


def split_class(path: str) -> tuple[str, str]:
    """Returns the module or file, and the class; the class is empty for an ordinary file."""
    source, _, name = path.rpartition(":")
    return (source, name) if source and re.fullmatch(r"\w+", name) and not os.path.exists(path) else (path, "")


def import_class(path: str, module_name: str) -> Any:
    source, name = split_class(path)
    if source.endswith(".py"):
        module = execute(source, module_name)
    else:
        if not all(part.isidentifier() for part in source.split(".")):
            fail(f"{path}: no such file; a PyTorch class is written MODULE:CLASS or FILE.py:CLASS")
        package = source.partition(".")[0]
        if (os.path.isfile(f"{package}.py") or os.path.isdir(package)) and os.getcwd() not in sys.path:
            sys.path.insert(0, os.getcwd())
        seed_globals(0)
        module = importlib.import_module(source)
        import_deferred()
    if not hasattr(module, name):
        names = {it.lower(): it for it in dir(module) if is_class(vars(module).get(it))}
        hint = "".join(f"; did you mean `{names[it]}`?" for it in difflib.get_close_matches(name.lower(), names, 1))
        fail(f"{path}: `{source}` has no class `{name}`{hint}")
    if not is_class(getattr(module, name)):
        fail(f"{path}: `{name}` is not a class; name a function `optimizer` or `method`, and pass its file alone")
    return getattr(module, name)


def load_method(path: str, name: str) -> Any:
    """Loads an entry. A class, or a file that defines `optimizer`, becomes a module with a `method`."""
    module: Any
    if split_class(path)[1]:
        module = types.SimpleNamespace(optimizer=import_class(path, name))
    else:
        module = execute(path, name)
        if hasattr(module, "method") or not callable(getattr(module, "optimizer", None)):
            return module
    prepare_torch()
    tune = getattr(module, "TUNE", {})
    tuned_parameters(tune)
    example = {key: example_of(spec) for key, spec in tune.items()}
    if is_class(module.optimizer):
        try:
            adapted = adapt_class(module.optimizer, tune, example)
        except EntryError as error:
            fail(f"{path}: {error}")
    else:
        try:
            inspect.signature(module.optimizer).bind(None, None, **tune)
        except TypeError as error:
            expected = ", ".join(["model", "steps", *tune])
            raise EntryError(f"`optimizer` must accept ({expected}) to match TUNE: {error}", module.optimizer) from None
        adapted = {"__closure_use__": try_function(module.optimizer, example)}
        # The trial may have changed the file's global variables.
        module = execute(path, name)
    # A copy, so that the user's code still finds its own global variables.
    entry = types.SimpleNamespace(**{**vars(module), "__file__": path, **adapted})
    entry.method, entry.__factory__ = as_method(entry.optimizer, entry.__closure_use__), entry.optimizer
    return entry


def load() -> Any:
    """Loads the entry or problem of this process."""
    module = load_method(FILE, "__entry__") if ROLE == "method" else execute(FILE, "__entry__")
    if "torch" in sys.modules or (ROLE == "problem" and is_workload(module)):
        prepare_torch()
    return module


def reload() -> Any:
    """Executes the user's file and local modules again. Installed packages stay imported."""
    for name, path in local_modules().items():
        if path.endswith(".py"):
            del sys.modules[name]
    # The old module's data must be freed before the new one loads its own.
    gc.collect()
    return load()
