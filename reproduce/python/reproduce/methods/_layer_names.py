"""Finds a model's layers by a pattern of their names, and notices missing ones."""

from __future__ import annotations

import difflib
import re

from .._program import InputError
from ._checks import warn


def match_layers(names: list[str], pattern: str, *, check: bool = True) -> list[str]:
    """Returns the names that match, in numerical order. With `check`, warns if layers seem to be missing."""
    parts = [re.escape(part) for part in pattern.split("*")]
    regex = re.compile(r"(\d+)".join(parts))
    found = sorted((_numbers(match), name) for name in names if (match := regex.fullmatch(name)))
    if not found:
        patterns = {re.sub(r"(?<![^\W_])\d+(?![^\W_])", "*", name) for name in names}
        closest = ", ".join(map(repr, difflib.get_close_matches(pattern, patterns, cutoff=0)))
        raise InputError(f"no tensor matches {pattern!r}; " + (f"try {closest}" if names else "there are no tensors"))
    if check and (missing := _first_missing([numbers for numbers, _ in found], names, parts)):
        name = pattern.replace("{", "{{").replace("}", "}}").replace("*", "{}").format(*missing, *"*" * len(parts))
        warn(f"{name} is missing, so the depth counts as {len(found)}; check for absent shards and tied layers")
    return [name for _, name in found]


def _numbers(match: re.Match[str]) -> tuple[int, ...]:
    return tuple(map(int, match.groups()))


def _first_missing(layers: list[tuple[int, ...]], names: list[str], parts: list[str]) -> tuple[int, ...] | None:
    """Returns the numbers of a layer that has other tensors but not this one, or that leaves an irregular gap."""
    for stars in range(1, len(parts)):
        present = {numbers[:stars] for numbers in layers}
        # The separator after the number belongs to the layer's name.
        prefix = re.compile(r"(\d+)".join(parts[:stars]) + r"(\d+)[./]")
        if incomplete := {_numbers(match) for name in names if (match := prefix.match(name))} - present:
            return min(incomplete)
        for parent in sorted({numbers[:-1] for numbers in present}):
            gap = _first_gap(sorted(numbers[-1] for numbers in present if numbers[:-1] == parent))
            if gap is not None:
                return (*parent, gap)
    return None


def _first_gap(numbers: list[int]) -> int | None:
    """Returns the first absent number. Even spacing is no gap: `Sequential` also numbers its activations."""
    stride = min((b - a for a, b in zip(numbers, numbers[1:])), default=max(numbers[0], 1))
    if numbers[0] > stride:
        return numbers[0] - stride
    return next((a + stride for a, b in zip(numbers, numbers[1:]) if b - a != stride), None)
