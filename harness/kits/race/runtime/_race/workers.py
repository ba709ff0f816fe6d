"""Lets processes that are spawned and not forked, such as a loader's workers on macOS, use the user's code."""

from __future__ import annotations

import pickle
import sys
import types
from typing import Any

from . import SOURCES
from .errors import FILE, ROLE
from .loading import execute
from .seeding import replace_entropy

START = "\nsys.path[:] = path; install(*runtime); sys.modules['_race.workers'].start()"


class WorkerStart:
    """Installs the runtime and calls `start` when a new process unpickles it."""

    def __reduce__(self) -> tuple[Any, ...]:
        variables = {"__name__": "_race", "path": sys.path, "runtime": (SOURCES, ROLE, FILE)}
        return exec, (SOURCES["__init__"] + START, variables)


def start() -> None:
    """Imports the user's file, as `multiprocessing` does with a script, and with the parent's seeds."""
    sys.dont_write_bytecode = True
    sys.argv = [FILE]
    replace_entropy()
    execute(FILE, "__entry__")
    pickle_by_value()


def pickle_by_value() -> None:
    """Sends classes and functions that came from a notebook in the way that they came."""
    from multiprocessing.reduction import ForkingPickler

    def reduce(_: object, value: Any) -> Any:
        if isinstance(value, (type, types.FunctionType)) and "cloudpickle" in sys.modules:
            try:
                pickle.dumps(value)
            except (pickle.PicklingError, AttributeError):
                return pickle.loads, (sys.modules["cloudpickle"].dumps(value),)
        return NotImplemented

    ForkingPickler.reducer_override = reduce  # type: ignore[method-assign]


def support_spawning() -> None:
    from multiprocessing import spawn

    preparation = spawn.get_preparation_data
    spawn.get_preparation_data = lambda name: {**preparation(name), "race": WorkerStart()}
    pickle_by_value()
