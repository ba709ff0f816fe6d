"""Runs a Python entry or problem for a race.

The program embeds these modules and passes their sources in an environment variable, so nothing is written to disk.
This file runs as `python -c`, installs the others and starts `runs.main`.
"""

import os
import sys

# Files in the current folder must not shadow the standard library.
sys.path[:] = filter(None, sys.path)


def install(package: str) -> None:
    import json
    import types

    sys.modules[package] = types.ModuleType(package)
    for name, source in json.loads(os.environ.pop("REPRODUCE_RUNTIME")):
        module = sys.modules[f"{package}.{name}"] = types.ModuleType(f"{package}.{name}")
        module.__package__ = package
        exec(compile(source, f"<race {name}>", "exec"), vars(module))  # noqa: S102 - our own sources


if __name__ == "__main__":
    try:
        install("_race")
        sys.modules["_race.runs"].main()
    except BaseException as error:  # noqa: BLE001 - reported to the race, such as a missing NumPy
        sys.modules["_race.errors"].report(error)
