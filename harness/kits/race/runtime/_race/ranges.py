"""Reads the search ranges in a user's TUNE."""

from __future__ import annotations

import re
from typing import Any

import numpy as np

from .errors import FILE, fail


def line_of(name: str) -> str:
    """Returns FILE:LINE of a top-level assignment."""
    with open(FILE, errors="replace") as file:
        lines = (number for number, line in enumerate(file, 1) if re.match(rf"{name}\b", line))
        return next((f"{FILE}:{number}" for number in lines), FILE)


def is_range(spec: Any) -> bool:
    if not (isinstance(spec, (tuple, list)) and len(spec) == 3 and isinstance(spec[0], str)):
        return False
    # A list of three words is a list of choices, even if the first is "log".
    return spec[0] in ("log", "linear") and (isinstance(spec, tuple) or not isinstance(spec[1], str))


def is_choice(spec: Any) -> bool:
    if isinstance(spec, tuple) and spec and isinstance(spec[0], str):
        # ("logarithmic", 0.1, 1) is a misspelt range.
        return not any(isinstance(item, (int, float)) for item in spec)
    return isinstance(spec, (list, range))


def choice_name(choice: Any) -> str:
    return str(getattr(choice, "__name__", choice)).split(" at 0x")[0]


def tuned_parameters(tune: Any) -> list[dict[str, Any]]:
    usage = 'write TUNE = {"rate": ("log", 1e-3, 3)}, with ("log", low, high), ("linear", low, high) or a list'
    if not isinstance(tune, dict):
        fail(f"{line_of('TUNE')}: TUNE is not a dict; {usage}")
    parameters = []
    for name, spec in tune.items():
        search: dict[str, list[str]] = {}
        if is_range(spec):
            if all(isinstance(bound, (int, float, np.integer, np.floating)) for bound in spec[1:]):
                low, high = map(float, spec[1:])
                if (0 if spec[0] == "log" else -np.inf) < low < high < np.inf:
                    search = {spec[0]: [repr(low), repr(high)]}
        elif is_choice(spec) and 0 < len(spec) <= 1000:
            search = {"choice": [choice_name(choice) for choice in spec]}
        if not (search and isinstance(name, str) and name.isidentifier()):
            fail(f"{line_of('TUNE')}: invalid range {spec!r} for {name!r}; {usage} (0 < low < high for log)")
        parameters.append({"name": name, "range": search})
    return parameters


def settings_of(module: Any, values: list[float]) -> dict[str, Any]:
    """Pairs the names in TUNE with their values; a choice travels as its index."""
    pairs = zip(getattr(module, "TUNE", {}).items(), values)
    return {name: value if is_range(spec) else spec[int(value)] for (name, spec), value in pairs}


def is_outside_ranges(module: Any, settings: dict[str, Any]) -> bool:
    ranges = {name: spec for name, spec in getattr(module, "TUNE", {}).items() if is_range(spec)}
    return any(not low <= settings.get(name, low) <= high for name, (_, low, high) in ranges.items())
