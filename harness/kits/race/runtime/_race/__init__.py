"""Runs a Python entry or problem for a race.

The program embeds these modules and sends their sources as the first frame, so nothing is written to disk. This file
runs as `python -c`, installs the package and starts `runs.main`. Importing the package has no side effects.
"""

from __future__ import annotations

import sys

# Whether this process serves a method or a problem, and the user's file.
ARGUMENTS = ("method", "")
# The runtime's sources by module, in import order.
SOURCES: dict[str, str] = {}


def install_module(name: str, source: str) -> object:
    """Adds a module to the package `_race`, unless it is there."""
    full_name = "_race" if name == "__init__" else f"_race.{name}"
    if full_name not in sys.modules:
        module = sys.modules[full_name] = type(sys)(full_name)
        module.__package__ = "_race"
        exec(compile(source, f"<race {name}>", "exec"), vars(module))  # noqa: S102 - our own sources
    return sys.modules[full_name]


def install(sources: dict[str, str], role: str, file: str) -> None:
    vars(install_module("__init__", sources["__init__"])).update(SOURCES=sources, ARGUMENTS=(role, file))
    for name, source in sources.items():
        install_module(name, source)


def receive_sources() -> dict[str, str]:
    import json

    # The race sends nothing more until it has a reply, so buffering loses nothing.
    with open(0, "rb", closefd=False) as stream:
        length = int.from_bytes(stream.read(16)[4:8], "little")
        return dict(json.loads(stream.read(length)))


if __name__ == "__main__":
    # Files in the current folder must not shadow the standard library.
    sys.path[:] = filter(None, sys.path)
    try:
        install(receive_sources(), *sys.argv[1:3])
        sys.modules["_race.runs"].main()
    except BaseException as error:  # noqa: BLE001 - reported to the race, such as a missing NumPy
        sys.modules["_race.errors"].report(error)
